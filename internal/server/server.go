// Package server accepts connections, limits them, and connects all parts of a server.
// It starts and stops the chat and the warm-up service in order.
package server

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"parley/internal/access"
	"parley/internal/buffers"
	"parley/internal/cluster"
	"parley/internal/control"
	"parley/internal/errno"
	"parley/internal/history"
	"parley/internal/hub"
	"parley/internal/loop"
	"parley/internal/room"
	"parley/internal/session"
	"parley/internal/wire"
)

// Connections with a place do not get these reserved descriptors. The program itself
// and the administrator need some. At each of four gates, connections may be closing
// without a place. A full server also accepts connections, to refuse them with a
// message.
const (
	maxAdminVisits = 32
	reservedFiles  = 32 + 2*maxAdminVisits + 4*maxClosing + 128
)

// HTTP connections to the page get one of visitsShare of the descriptors, but at most
// mostVisits.
const (
	visitsShare = 8
	mostVisits  = 1024
)

// fewConns is less than a class needs.
const fewConns = 100

// Server runs the chat, the warm-up service, the page and the administrator's address.
type Server struct {
	// Fixed after Listen.
	log      *slog.Logger
	loop     *loop.Loop
	outside  room.Outside
	sessions session.Options
	room     room.Room
	partRoom func()               // ends the waits of sessions for the disk or for other nodes
	cluster  *cluster.Room        // nil where the server is alone
	history  *history.Log         // nil in a cluster
	commits  prometheus.Histogram // the time until the history's groups are on disk
	gate     *gate
	bans     atomic.Pointer[access.BanIndex] // an index does not change
	bansFile string
	services []*service
	admin    *service // one of them, or nil: it is closed last
	// bansSaved is closed after the latest write of bansFile. It belongs to the caller of Operate.
	bansSaved chan struct{}
	// peerTimeout is [Options.PeerTimeout].
	peerTimeout time.Duration
	// inherited has the listeners of [Options.Inherited] that no service has taken.
	inherited inherited
	// maxVisits is the maximum number of HTTP connections to the page.
	maxVisits int
	cgroup    buffers.Cgroup
	proxies   Proxies
	headers   chan struct{} // places of connections whose PROXY header has not arrived
	turns     wire.Turns    // of all connections that the loop does not poll
	// certificate and secure are nil without TLS.
	certificate *certificate
	secure      *tls.Config

	seldom       *seldom // the log for events that clients cause
	stats        session.Stats
	refusals     atomic.Uint64 // refused connections
	overBudget   atomic.Uint64 // refused commands
	memoryDrops  atomic.Uint64 // messages that inboxes lost because of the memory limit
	memoryCuts   atomic.Uint64 // sessions disconnected because of it
	memoryResets atomic.Uint64 // connections reset because of the cgroup's limit

	// Owned by the loop.
	peers    map[peer]struct{} // everybody who is connected
	ids      uint64            // the number of the newest session
	observer func(Connection) Observer
	ended    []control.Session // the latest sessions of the chat, oldest first
	// Sessions that the log tells about, in the minute that began then.
	minute time.Time
	logged int

	// accepting ends when the server stops. The lock prevents new goroutines after
	// that.
	mu            sync.Mutex
	accepting     context.Context //nolint:containedctx // the lifetime of the server
	stopAccepting context.CancelFunc

	lastTails lastTails
	stopGuard func() // nil without a cgroup

	open    sync.WaitGroup // sessions
	running sync.WaitGroup // goroutines outside the loop: guests, and work that may wait
}

// Addr is an address that the server listens on.
type Addr struct {
	Service string // chat, tls, sum, web, board or admin
	Addr    *net.TCPAddr
	Secure  bool // over TLS
}

// Listen checks the options and opens the listeners. Call [Server.Start] next. The
// error is an [*OptionError] for an invalid option, or a network error.
func Listen(opts Options) (*Server, error) {
	if err := opts.Validate(); err != nil {
		return nil, err
	}
	s := &Server{log: opts.Log, sessions: opts.Options, peers: make(map[peer]struct{}), observer: opts.Observer, peerTimeout: opts.PeerTimeout, cgroup: opts.Cgroup}
	if s.log == nil {
		s.log = slog.New(slog.DiscardHandler)
	}
	s.seldom = newSeldom(s.log)
	s.accepting, s.stopAccepting = context.WithCancel(context.Background())
	if err := s.openTLS(opts); err != nil {
		return nil, err
	}
	if err := s.openGate(opts); err != nil {
		return nil, err
	}
	s.shareMemory(opts.MemoryLimit, opts.MaxConns)
	if err := s.startLoop(opts.PeerTimeout, sessionMemory(opts.MemoryLimit, opts.OutboxLimit)); err != nil {
		return nil, err
	}
	if err := s.openRoom(opts); err != nil {
		s.loop.Stop()
		return nil, err
	}
	ctx := cmp.Or(opts.Starting, context.Background())
	_ = ctx.Err() // if it has ended, a start that need not wait is followed by a stop in order
	if err := s.listenWithInherited(ctx, opts); err != nil {
		s.stopAccepting()
		s.closeRoom(s.accepting) // it has ended, so the history does not wait long for a locked file
		return nil, err
	}
	return s, nil
}

// startLoop starts the loop, whose sessions may hold held bytes together.
func (s *Server) startLoop(silence time.Duration, held int) (err error) {
	if s.loop, err = loop.New(silence); err != nil {
		return err
	}
	s.outside = room.Outside{Now: s.loop.Now, Post: s.loop.Post, Go: s.running.Go}
	s.sessions.Memory = session.NewMemory(held, func() { s.loop.Post(s.relieve) })
	s.sessions.Spool = new(hub.Spool)
	s.sessions.Congestion = &session.Congestion{Sessions: s.chatSessions, Blocks: s.logCongestion}
	go s.loop.Run()
	return nil
}

// openRoom opens the history and the room.
func (s *Server) openRoom(opts Options) (err error) {
	if opts.Cluster.URLs != "" {
		return s.openCluster(opts)
	}
	retention, _ := history.ParseRetention(opts.HistoryRetention) // validated
	s.commits = prometheus.NewHistogram(prometheus.HistogramOpts{
		Name:    "parley_history_commit_seconds",
		Help:    "Time to write each group of public messages to the history file.",
		Buckets: prometheus.ExponentialBuckets(0.0005, 2, 16), // to 16 s
	})
	var alone *room.Alone
	err = s.takeOver(func() (err error) {
		s.history, err = history.Open(history.Options{
			File: opts.History, Retention: retention, Log: s.log,
			Backup: opts.HistoryBackup, BackupEvery: opts.HistoryBackupEvery,
			MemoryBytes: historyMemory(opts.MemoryLimit, history.DefaultMemoryBytes),
			Committed: func(upTo int64, kept bool, took time.Duration) {
				if kept {
					s.commits.Observe(took.Seconds())
				}
				alone.Settled(upTo, kept)
			},
			Overdue: func(upTo int64) { alone.Settled(upTo, false) },
		})
		return err
	})
	if err != nil {
		return &OptionError{"history", err.Error()}
	}
	alone = room.NewAlone(s.outside, s.history)
	s.room, s.partRoom = alone, alone.Hurry
	s.sessions.CanSearch = opts.History != ""
	return nil
}

// stopTime is how long a server may take to stop (P-73).
const stopTime = 6 * time.Second

// takeOver calls open again while another server uses what it needs. That server may be stopping:
// it holds its history and its admin address until the end.
func (s *Server) takeOver(open func() error) error {
	inUse := func(err error) bool {
		return errors.Is(err, history.ErrInUse) || errno.IsInUse(err)
	}
	err := open()
	if inUse(err) {
		s.log.Info("waiting in case another server is stopping", "error", err)
	}
	for until := time.Now().Add(stopTime); inUse(err) && time.Now().Before(until); err = open() {
		time.Sleep(stopTime / 100)
	}
	return err
}

// openCluster joins the cluster.
func (s *Server) openCluster(opts Options) (err error) {
	opts.Cluster.Log, opts.Cluster.MaxBlock = s.log, session.MaxBlock(opts.MaxLine)
	opts.Cluster.Memory = historyMemory(opts.MemoryLimit, history.DefaultMemoryBytes)
	opts.Cluster.ReadAhead = opts.MemoryLimit / 8
	opts.Cluster.Do, opts.Cluster.DoInTurn = s.loop.Do, s.loop.DoInTurn
	if s.cluster, err = cluster.Open(s.accepting, opts.Cluster); err != nil {
		return fmt.Errorf("--cluster: %w", err)
	}
	s.room, s.partRoom = room.NewTogether(s.outside, s.cluster, s.cluster.History()), s.cluster.Disconnect
	return nil
}

// closeRoom closes the cluster or the history, after everybody has left. ctx is that of
// the stop.
func (s *Server) closeRoom(ctx context.Context) {
	if s.cluster != nil {
		s.cluster.Close()
	} else {
		s.history.Close(ctx)
	}
	s.loop.Stop()
}

// visitFiles returns the number of file descriptors for connections to the page.
func visitFiles() int {
	if files := fileLimit(); files > 0 {
		return min(mostVisits, max(files/visitsShare, 1))
	}
	return mostVisits
}

// maxConns returns the maximum number of connections to the chat: asked, or as many as file
// descriptors are left.
func (s *Server) maxConns(asked int) int {
	files := fileLimit()
	if files == 0 {
		return asked
	}
	allowed := max(files-reservedFiles-visitFiles(), 1)
	if asked > allowed || allowed < fewConns && asked == 0 {
		s.log.Warn("the limit on open files bounds the connections: raise it (ulimit -n)",
			"max_conns", asked, "open_files", files, "allowed", allowed)
	}
	if asked == 0 || asked > allowed {
		return allowed
	}
	return asked
}

// listen opens all listeners or none.
func (s *Server) listen(ctx context.Context, opts Options) error {
	secure := s.chat("tls", "tls-listen", opts.TLSListen)
	secure.opts.Transport = 2 * maxRecord
	if secure.secure = s.secure.Clone(); s.secure == nil {
		secure.address = Off
	} else {
		// A client that closes with an unread ticket sends a reset instead of its last lines (P-10).
		secure.secure.SessionTicketsDisabled = true
	}
	for _, svc := range []*service{s.chat("chat", "listen", opts.Listen), secure, s.sum(opts.Sum), s.browsers(opts), s.administration("board", opts.Board, opts.BoardPage, origins(opts))} {
		err := s.listenFor(ctx, svc, opts.PeerTimeout)
		if errno.IsInUse(err) && svc.name == "web" && opts.Web == "" { // the page's address is only a default
			s.log.Warn("no web page: its port is taken; give --web another one, or off", "address", svc.address)
		} else if err != nil {
			s.closeServices(nil)
			return err
		}
	}
	if opts.Admin == Off {
		return nil
	}
	s.admin = s.administration("admin", opts.Admin, s.reports(), origins(opts))
	err := s.takeOver(func() error {
		if err := s.listenFor(ctx, s.admin, opts.PeerTimeout); err != nil {
			return cmp.Or(ctx.Err(), err)
		}
		return nil
	})
	if err != nil {
		s.closeServices(nil)
	}
	return err
}

// listenFor opens the listener of a service, unless that is off.
func (s *Server) listenFor(ctx context.Context, svc *service, silence time.Duration) (err error) {
	if svc.address == Off {
		return nil
	}
	if svc.listener, err = s.inherited.listen(ctx, svc.address, silence); err != nil {
		return listenError(svc.option, svc.address, err)
	}
	if !svc.polled() {
		svc.opts.Patient = true
	}
	s.services = append(s.services, svc)
	if at := svc.listener.Addr().(*net.TCPAddr); svc.private && !at.IP.IsLoopback() {
		s.log.Warn("other machines can reach an address for administrators: it shows what users and this program do",
			"service", svc.name, "address", at.String())
	}
	return nil
}

// listenError returns an [*OptionError] if the address is the cause.
func listenError(option, address string, err error) error {
	var addrErr *net.AddrError
	var dnsErr *net.DNSError
	if errors.As(err, &addrErr) || errors.As(err, &dnsErr) {
		return &OptionError{option, fmt.Sprintf("%q is not an address to listen on: %v", address, err)}
	}
	advice := "choose another address"
	switch {
	case errno.IsInUse(err):
		advice = "stop the other program or " + advice
	case errno.IsUnavailable(err):
		advice = "this machine does not have this address now; " + advice
	case errors.Is(err, syscall.EACCES):
		advice = "only administrators may use this port; " + advice
	}
	return fmt.Errorf("%w; %s with --%s", err, advice, option)
}

// Addrs returns the addresses that the server listens on.
func (s *Server) Addrs() []Addr {
	var addrs []Addr
	for _, svc := range s.services {
		addrs = append(addrs, Addr{svc.name, svc.listener.Addr().(*net.TCPAddr), svc.secure != nil})
	}
	return addrs
}

// Start accepts and serves connections until [Server.Shutdown] or [Server.Close].
func (s *Server) Start() {
	for _, svc := range s.services {
		if err := svc.serve(); err != nil {
			s.log.Error("cannot accept connections", "service", svc.name, "error", err)
		}
	}
	if s.certificate != nil {
		s.running.Go(func() { s.certificate.follow(s.accepting) })
	}
	if s.cgroup != "" {
		s.stopGuard = s.guardBuffers()
	}
}

// Ping returns when the loop has had a turn. If the server is stuck, it does not return.
func (s *Server) Ping() { s.loop.Do(func() {}) }

// partTime is how long a stopping server waits for the disk or for other nodes.
const partTime = 3 * time.Second

// Shutdown stops the server in order (P-73). It refuses new connections, handles no
// further line, sends all output, and then ends the streams. If ctx ends first,
// Shutdown disconnects the rest and returns the error of ctx.
func (s *Server) Shutdown(ctx context.Context) error {
	defer s.seldom.Flush() // last, because the guard logs too
	if s.stopGuard != nil {
		defer s.stopGuard() // buffers still grow during a stop
	}
	err := s.drain(ctx)
	s.closeRoom(ctx)
	s.closeServices(nil) // the administrator could watch so far; now another server can start
	return cmp.Or(err, s.lastTails.flush(ctx))
}

// drain ends all sessions, and waits for them.
func (s *Server) drain(ctx context.Context) error {
	s.mu.Lock()
	s.stopAccepting()
	s.mu.Unlock()
	s.closeServices(s.admin)
	s.end(peer.Stop)
	// Sessions may wait for the disk or for NATS longer than a stop may take.
	defer time.AfterFunc(partTime, s.partRoom).Stop()
	done := make(chan struct{})
	go func() {
		s.wait()
		close(done)
	}()
	select {
	case <-done:
		return nil
	case <-ctx.Done():
	}
	s.end(func(p peer) {
		p.Kill(session.Stopping)
		p.Touch()
	})
	s.partRoom()
	<-done
	return ctx.Err()
}

// Close stops the server at once. Unsent output is lost.
func (s *Server) Close() {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_ = s.Shutdown(ctx) // its error is the expired context
}

// wait waits until all sessions and their goroutines have ended.
func (s *Server) wait() {
	s.running.Wait() // first, because a guest may still begin a session, which must not happen during a Wait
	s.open.Wait()
	s.loop.Do(func() {}) // posted functions may still make a member leave
	s.running.Wait()
}

// end ends all sessions.
func (s *Server) end(how func(peer)) {
	s.loop.Do(func() {
		for p := range s.peers {
			how(p)
		}
	})
}

// goWithConnection runs f in a goroutine, unless the server is stopping.
func (s *Server) goWithConnection(f func()) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.accepting.Err() != nil {
		return false
	}
	s.running.Go(f)
	return true
}

// closeServices stops accepting connections, except for one service.
func (s *Server) closeServices(but *service) {
	for _, svc := range s.services {
		if svc != but {
			svc.close()
		}
	}
}
