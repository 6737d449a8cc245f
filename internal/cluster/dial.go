package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"golang.org/x/sync/semaphore"
)

const (
	// minMajor.minMinor is the first version of nats-server that can delete a key
	// after a time.
	minMajor, minMinor = 2, 11
	// headers is more than what an entry has besides its value.
	headers = 256
	// pullBytes is how much one request for entries may bring. All answers and pongs wait behind it.
	pullBytes = 1 << 20
	// readBytes is the same for old messages, which any client can ask for.
	readBytes = 256 << 10
	// duplicates is how long NATS remembers the ID of a block, so that a second
	// attempt does not make a second message.
	duplicates = time.Minute
	// baseField is a stream's metadata field with the first ID at the time of its creation.
	baseField = "parley-first-id"
	// probe is an address that no node has.
	probe = "node.probe.0"
	// heartbeat is how often NATS reports that it has nothing new. After two missing
	// ones the consumer has ended.
	heartbeat = time.Second
	// unused is how long NATS keeps a consumer that nobody reads from.
	unused = 10 * time.Second
	// gathered is how many entries may wait for the loop at most.
	gathered = 512
	// serveBytes bounds the memory of the requests that are handled at once. requestCost is that of
	// a goroutine.
	serveBytes, requestCost = 16 << 20, 4 << 10
)

var errNoJetStream = errors.New("it has no JetStream: start nats-server with -js")

// remote is NATS over the network.
type remote struct {
	opts    *Options
	conn    *nats.Conn
	js      jetstream.JetStream
	streams [2]jetstream.Stream    // by Log
	bases   [2]string              // their baseField, if known: it tells them from later streams of the same names
	marks   [2]highWater           // by Log
	broken  atomic.Bool            // the library has lost its connection
	deaf    atomic.Bool            // NATS has removed a subscription of Serve, and never restores it
	server  atomic.Pointer[string] // the address of its latest connection
	known   atomic.Uint64          // see [NATS.Known]
	serving *semaphore.Weighted    // see serveBytes
	reading *semaphore.Weighted    // see maxReads
	held    sync.Map               // by Entry.ID: a channel that Append closes; see Entry.Held

	mu     sync.Mutex      // guards breaks
	breaks context.Context //nolint:containedctx // it ends when the library loses its present connection
}

// dialer gives up when its context ends. The library holds its lock while it connects or writes,
// and then its requests ignore their contexts. So neither may take long (P-11, P-73).
type dialer struct {
	ctx       context.Context //nolint:containedctx // the library's interface has none
	closeLast func()          // nil before the first connection
}

// Dial tries the addresses of a host in random order. It closes the previous connection, which the library
// leaves open if its handshake has failed.
func (d *dialer) Dial(network, address string) (net.Conn, error) {
	if d.closeLast != nil {
		d.closeLast()
	}
	host, port, _ := net.SplitHostPort(address) // the lookup refuses an empty host
	ips, err := net.DefaultResolver.LookupIPAddr(d.ctx, host)
	for _, i := range rand.Perm(len(ips)) {
		var conn net.Conn
		conn, err = (&net.Dialer{Timeout: attempt}).DialContext(d.ctx, network, net.JoinHostPort(ips[i].String(), port))
		if err == nil {
			// After a close, the kernel must not deliver old messages behind those of the next connection (P-80).
			_ = conn.(*net.TCPConn).SetLinger(0) // fails only if the connection has ended
			// The library's Close waits behind all writes, so this limits the time to return the lease.
			stop := context.AfterFunc(d.ctx, func() { time.AfterFunc(farewell, func() { _ = conn.Close() }) })
			d.closeLast = func() {
				stop()
				_ = conn.Close() // usually it is closed already
			}
			return impatient{conn}, nil
		}
	}
	return nil, err
}

// impatient is a connection that closes if a write takes too long. After a mere timeout, the next
// write would wait again.
type impatient struct{ net.Conn }

func (c impatient) Write(b []byte) (int, error) {
	defer time.AfterFunc(attempt, func() { _ = c.Close() }).Stop()
	return c.Conn.Write(b)
}

// dial connects to NATS until ctx ends, and finds both logs or creates them. The first
// ID of a new log of messages is firstID.
func dial(ctx context.Context, opts *Options, firstID int64) (_ NATS, err error) {
	n := &remote{opts: opts}
	if err := n.connect(ctx); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			n.conn.Close()
		}
	}()
	if err := n.check(); err != nil {
		return nil, err
	}
	// A later dial does not try advertised servers: an old address may belong to another NATS by then.
	if others := n.conn.DiscoveredServers(); len(others) > 0 && n.conn.ConnectedClusterName() != "" && !opts.dialed {
		opts.Log.Warn("after a partition, this node tries only the address in --cluster: list all NATS servers there, unless it leads to all",
			"advertised", strings.Join(others, ","))
	}
	for log, config := range []jetstream.StreamConfig{Names: namesConfig(opts, firstID), Messages: messagesConfig(opts, firstID)} {
		if n.streams[log], err = n.stream(ctx, config); err != nil {
			return nil, fmt.Errorf("the stream %s: %w", config.Name, err)
		}
		n.bases[log] = n.streams[log].CachedInfo().Config.Metadata[baseField]
	}
	return n, nil
}

// connect dials NATS. The library reconnects when the connection is lost, but does not
// repeat requests.
func (n *remote) connect(ctx context.Context) (err error) {
	n.serving, n.reading = semaphore.NewWeighted(n.serveLimit()), semaphore.NewWeighted(maxReads)
	reported, broke := "", n.beginConnection() // of the library's goroutine for these handlers
	opts := []nats.Option{
		nats.Name("parley node " + n.opts.Node),
		nats.SetCustomDialer(&dialer{ctx: ctx}), nats.SkipHostLookup(), nats.Timeout(attempt),
		// To ask the library for its state would need its lock.
		nats.DisconnectErrHandler(func(*nats.Conn, error) {
			n.broken.Store(true)
			broke()
			broke = n.beginConnection()
		}),
		nats.ReconnectHandler(func(c *nats.Conn) {
			n.broken.Store(false)
			n.server.Store(new(c.ConnectedUrl()))
		}),
		nats.MaxReconnects(-1), nats.ReconnectWait(retryPause), nats.ReconnectBufSize(-1),
		nats.ReconnectJitter(nats.DefaultReconnectJitter, nats.DefaultReconnectJitter), // the default for TLS is half of the grace
		nats.PingInterval(time.Second), nats.MaxPingsOutstanding(2),
		nats.IgnoreAuthErrorAbort(), // else a NATS that refuses us twice is never asked again
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) {
			if refuses(err, n.opts.node("")) {
				n.deaf.Store(true)
			}
			// Every write to a broken connection reports the same. A failed check reports its probe.
			if text := err.Error(); text != reported && !refuses(err, n.opts.node(probe)) {
				reported = text
				n.opts.Log.Warn("NATS reports", "error", text)
			}
		}),
	}
	// NATS advertises the listed servers again, by their IP addresses. After the failure of one, an
	// attempt to reach it there would use up the whole grace.
	if strings.Contains(n.opts.URLs, ",") {
		opts = append(opts, nats.IgnoreDiscoveredServers())
	}
	opts = append(opts, n.opts.security(ctx)...)
	if n.conn, err = nats.Connect(n.opts.URLs, opts...); err != nil {
		return err
	}
	n.server.Store(new(n.conn.ConnectedUrl()))
	n.js, err = jetstream.New(n.conn, jetstream.WithDefaultTimeout(attempt))
	return err
}

// beginConnection replaces breaks, and returns the function that ends it.
func (n *remote) beginConnection() (broke context.CancelFunc) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.breaks, broke = context.WithCancel(context.Background())
	return broke
}

// whenBroken calls f when the library loses its present connection, unless stop comes first.
func (n *remote) whenBroken(f func()) (stop func() bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return context.AfterFunc(n.breaks, f)
}

// refuses reports whether err forbids a subscription to a subject with this prefix. Only its text says so.
func refuses(err error, prefix string) bool {
	return errors.Is(err, nats.ErrPermissionViolation) && strings.Contains(err.Error(), `Subscription to "`+prefix)
}

// check refuses a server that cannot do what we need.
func (n *remote) check() error {
	version := n.conn.ConnectedServerVersion()
	var major, minor int
	_, _ = fmt.Sscanf(version, "%d.%d", &major, &minor) // an unreadable version counts as too old
	if major < minMajor || major == minMajor && minor < minMinor {
		return fmt.Errorf("nats-server is %s, and %d.%d is the oldest that will do: names need a time to live; use a newer one",
			version, minMajor, minMinor)
	}
	trial, err := n.conn.SubscribeSync(n.opts.node(probe))
	if err != nil {
		return err
	}
	// A refusal and the limits of our account arrive before the end of the flush.
	if err := cmp.Or(trial.Unsubscribe(), n.conn.FlushTimeout(attempt)); err != nil {
		return err
	}
	if refuses(n.conn.LastError(), trial.Subject) {
		return fmt.Errorf("its permissions are too narrow: let this user subscribe to %s", n.opts.node(">"))
	}
	if most := n.conn.MaxPayload() - headers; int64(n.opts.MaxBlock) > most {
		return fmt.Errorf("its max_payload is %d bytes, and blocks of messages have up to %d: raise it, or lower --max-line",
			most+headers, n.opts.MaxBlock+headers)
	}
	return nil
}

// namesConfig is that of a key-value bucket.
func namesConfig(o *Options, firstID int64) jetstream.StreamConfig {
	return jetstream.StreamConfig{
		Name: o.stream(Names), Description: "who is present in the parley cluster " + o.Name,
		Subjects: []string{o.subject(Names, ">")}, Replicas: o.Replicas,
		MaxMsgs: -1, MaxBytes: -1, MaxMsgsPerSubject: 1, Discard: jetstream.DiscardNew, DenyDelete: true, AllowRollup: true,
		AllowMsgTTL: true, SubjectDeleteMarkerTTL: tombstone,
		Metadata: map[string]string{baseField: strconv.FormatInt(firstID, 10)},
	}
}

func messagesConfig(o *Options, firstID int64) jetstream.StreamConfig {
	return jetstream.StreamConfig{
		Name: o.stream(Messages), Description: "messages of the parley cluster " + o.Name,
		Subjects: []string{o.subject(Messages, "")}, Replicas: o.Replicas,
		MaxMsgs: int64(cmp.Or(o.Retention.Lines, -1)), MaxAge: o.Retention.For, MaxBytes: int64(cmp.Or(o.Storage, DefaultStorage)),
		Duplicates: min(duplicates, cmp.Or(o.Retention.For, duplicates)), // NATS refuses more than MaxAge
		Metadata:   map[string]string{baseField: strconv.FormatInt(firstID, 10)},
	}
}

// stream finds a stream or creates it. The limits are those of the node that was
// started last. While the servers of NATS elect a leader they do not answer, so it
// tries again.
func (n *remote) stream(ctx context.Context, want jetstream.StreamConfig) (s jetstream.Stream, err error) {
	for {
		s, err = n.ensure(ctx, want)
		if errors.Is(err, nats.ErrNoResponders) {
			return nil, errNoJetStream
		}
		if err != nil && strings.Contains(err.Error(), "insufficient storage") { // a cluster of NATS servers has no code for it
			return nil, fmt.Errorf("%w: give NATS more storage, or lower --cluster-storage", err)
		}
		if ctx.Err() == nil && !mayPass(err) {
			return s, err
		}
		select {
		case <-time.After(maxPause):
		case <-ctx.Done():
			return nil, fmt.Errorf("%w: do its servers have a majority, and JetStream? Does %s reach the others?", context.Cause(ctx), n.Server())
		}
	}
}

func (n *remote) ensure(ctx context.Context, want jetstream.StreamConfig) (jetstream.Stream, error) {
	s, err := n.js.Stream(ctx, want.Name)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		s, err = n.js.CreateStream(ctx, want)
	}
	if err != nil {
		return nil, err
	}
	config := s.CachedInfo().Config
	if n.opts.dialed ||
		config.MaxMsgs == want.MaxMsgs && config.MaxAge == want.MaxAge && config.MaxBytes == want.MaxBytes && config.Replicas == want.Replicas {
		return s, nil
	}
	config.MaxMsgs, config.MaxAge, config.Replicas = want.MaxMsgs, want.MaxAge, want.Replicas
	config.MaxBytes, config.Duplicates = want.MaxBytes, want.Duplicates
	n.opts.Log.Info("the stream gets other limits", "stream", config.Name,
		"messages", config.MaxMsgs, "age", config.MaxAge, "bytes", config.MaxBytes, "replicas", config.Replicas)
	return n.js.UpdateStream(ctx, config)
}

// mayPass reports whether an error is that of servers without a leader, or another node has
// created the stream meanwhile.
func mayPass(err error) bool {
	const noPeers, notAvailable = 10005, 10008
	if api, ok := errors.AsType[*jetstream.APIError](err); ok {
		return api.ErrorCode == noPeers || api.ErrorCode == notAvailable || api.ErrorCode == jetstream.JSErrCodeStreamNameInUse
	}
	return errors.Is(err, context.DeadlineExceeded)
}

func (n *remote) Connected() bool { return !n.broken.Load() && !n.deaf.Load() }
func (n *remote) Known() uint64   { return n.known.Load() }
func (n *remote) Server() string  { return forPeople(*n.server.Load()) }

// Close waits for the requests that are being handled, and for reads.
func (n *remote) Close() {
	n.conn.Close()
	awaitAll(n.serving, n.serveLimit())
	awaitAll(n.reading, maxReads)
}

// awaitAll waits until all present holders have released a semaphore of this size.
func awaitAll(s *semaphore.Weighted, size int64) {
	_ = s.Acquire(context.Background(), size) // only a context makes it fail
	s.Release(size)
}

func (n *remote) serveLimit() int64 { return int64(min(n.opts.underway(), serveBytes)) }

func (n *remote) Extent(ctx context.Context) (Extent, error) {
	info, err := n.streams[Messages].Info(ctx)
	if err != nil {
		return Extent{}, err
	}
	base, err := strconv.ParseInt(info.Config.Metadata[baseField], 10, 64)
	if err != nil {
		return Extent{}, fmt.Errorf("the stream %s was not created by parley: choose another --cluster-name", info.Config.Name)
	}
	return Extent{base, info.State.FirstSeq, info.State.LastSeq}, nil
}

func (n *remote) Append(ctx context.Context, to Log, e Entry) (uint64, error) {
	asked, err := n.verifyOnce(ctx, to)
	if err != nil {
		return 0, err
	}
	m := nats.NewMsg(n.opts.subject(to, e.Key))
	m.Data = e.Value
	opts := []jetstream.PublishOpt{jetstream.WithRetryAttempts(0), jetstream.WithMsgID(e.ID), jetstream.WithMsgTTL(e.TTL)}
	if e.Guarded {
		opts = append(opts, jetstream.WithExpectLastSequencePerSubject(e.After))
	}
	if e.Deleted {
		m.Header.Set("KV-Operation", "PURGE")
		m.Header.Set(jetstream.MsgRollup, jetstream.MsgRollupSubject)
	}
	if e.Held {
		var release func()
		ctx, release = n.hold(ctx, e.ID)
		defer release()
	}
	mark := &n.marks[to]
	next := mark.next.Load()
	ack, err := n.js.PublishMsg(ctx, m, opts...)
	if api, ok := errors.AsType[*jetstream.APIError](err); ok && isConflict(api.ErrorCode, e) {
		return 0, ErrConflict
	}
	if err != nil {
		if !asked || !errors.Is(err, context.DeadlineExceeded) { // else the check may have used up its time, and so would the next
			mark.failures.Add(1)
		}
		return 0, err
	}
	if to == Messages && ack.Sequence < next && !ack.Duplicate { // a restart so short that nothing has failed
		return 0, ErrLost
	}
	return ack.Sequence, nil
}

// isConflict reports whether a refusal of e stands for [ErrConflict]. A leader also refuses while it still
// writes the key's last entry, which a replica may have delivered already. A deletion must then be repeated,
// or the name stays taken. A claim repeats itself, so that a contested name never counts as a failure of NATS.
func isConflict(code jetstream.ErrorCode, e Entry) bool {
	const stillWriting = jetstream.JSErrCodeStreamWrongLastSequenceConstant
	return code == jetstream.JSErrCodeStreamWrongLastSequence || code == stillWriting && !e.Deleted
}

func (n *remote) Newest(ctx context.Context, in Log, key string) (Entry, error) {
	m, err := n.streams[in].GetLastMsgForSubject(ctx, n.opts.subject(in, key))
	if errors.Is(err, jetstream.ErrMsgNotFound) {
		return Entry{}, nil
	}
	if err != nil {
		return Entry{}, err
	}
	return Entry{Value: m.Data, Sequence: m.Sequence}, nil
}

func (n *remote) Request(ctx context.Context, node, question string) (string, error) {
	answer, err := n.conn.RequestWithContext(ctx, n.opts.node(node), []byte(question))
	if errors.Is(err, nats.ErrNoResponders) {
		return "", ErrNobody
	}
	if err != nil {
		return "", err
	}
	return string(answer.Data), nil
}

func (n *remote) Serve(node string, answer func(question string) string) error {
	requests, err := n.conn.Subscribe(n.opts.node(node), func(m *nats.Msg) {
		cost := min(int64(copies*len(m.Data)+requestCost), n.serveLimit())
		_ = n.serving.Acquire(context.Background(), cost) // only a context makes it fail

		// An answer waits for a round of the loop, and others must not wait behind it.
		go func() {
			defer n.serving.Release(cost)
			if n.conn.IsClosed() {
				return
			}
			if a := answer(string(m.Data)); a != "" {
				_ = m.Respond([]byte(a)) // if the asker has left, nobody needs it
			}
		}()
	})
	if err != nil {
		return err
	}
	// The library drops further requests, so their senders get no answer. Its own limit is 64 MiB.
	return requests.SetPendingLimits(nats.DefaultSubPendingMsgsLimit, min(n.opts.underway(), nats.DefaultSubPendingBytesLimit))
}
