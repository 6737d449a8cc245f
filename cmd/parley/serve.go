package main

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"math"
	"os"
	"os/signal"
	"runtime/debug"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"parley/internal/board"
	"parley/internal/buffers"
	"parley/internal/cluster"
	"parley/internal/control"
	"parley/internal/server"
)

// drainTime is how long a stop waits for clients to receive what is left. The rest of
// the stop also takes time, and P-73 allows 6 s in all.
const drainTime = 4500 * time.Millisecond

// serveFlags are the options of the server, and the flags that are converted to them.
type serveFlags struct {
	settings settings
	opts     server.Options

	maxLine, inboxBytes, outboxLimit size
	memoryLimit                      size
	web, jokes, addrFile             string
	tokens, control                  string
	clusterRetention                 string
	logFormat, logLevel              choice
}

func newServe(w world) *cobra.Command {
	var f serveFlags
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "Start a chat server on this machine",
		Long: `serve runs the chat, its web page and the server of the warm-up exercise. Ctrl-C stops
it.

You can also set each flag in the environment (PARLEY_SPAM_RATE=20 for --spam-rate) or
in the TOML file of --config (spam-rate = 20). Flags override the environment, and the
environment overrides the file.`,
		Example: `  parley serve                                     for everybody who can reach this machine
  parley serve --listen 127.0.0.1:1300 --sum off --web off
                                                   only the chat, for this machine only
  parley serve --spam-rate 0 --idle-timeout 24h    with relaxed limits`,
		Args: takes(0),
		RunE: func(cmd *cobra.Command, _ []string) error { return serve(cmd.Context(), &f, w) },
	}
	usage := []string{"Usage:\n  {{.UseLine}}\n", "Examples:\n{{.Example}}\n"}
	for _, group := range f.groups() {
		cmd.Flags().AddFlagSet(group)
		usage = append(usage, group.Name()+":\n"+flagUsages(group))
	}
	cmd.SetUsageTemplate(strings.Join(usage, "\n"))
	f.settings.flags = cmd.Flags()
	return cmd
}

// groups returns all flags, each group under its title.
func (f *serveFlags) groups() []*pflag.FlagSet {
	f.opts = server.Defaults()
	group := func(title string, register func(*pflag.FlagSet)) *pflag.FlagSet {
		flags := pflag.NewFlagSet(title, pflag.ContinueOnError)
		flags.SortFlags = false
		register(flags)
		return flags
	}
	return []*pflag.FlagSet{
		group("Addresses", f.addresses), group("Limits for each client", f.clientLimits), group("Limits for the server", f.serverLimits),
		group("Access", f.access), group("History", f.history), group("Cluster", f.cluster), group("Other flags", f.others),
	}
}

func (f *serveFlags) addresses(flags *pflag.FlagSet) {
	o := &f.opts
	flags.StringVar(&o.Listen, "listen", o.Listen, "`address` of the chat")
	flags.StringVar(&o.Sum, "sum", o.Sum, "`address` of the warm-up exercise, or off")
	flags.StringVar(&f.web, "web", server.DefaultWeb, "`address` of the web page, or off")
	flags.StringSliceVar(&o.WebOrigins, "web-origin", nil, "`host` name under which browsers may open the page; repeatable")
	flags.StringVar(&o.Admin, "admin", o.Admin, "`address` for metrics, or off; :PORT means loopback")
	flags.StringVar(&o.Board, "board", o.Board, "`address` of the class board; :PORT means loopback")
	flags.StringVar(&o.TLSListen, "tls-listen", o.TLSListen, "`address` of the chat over TLS, or off")
	flags.StringVar(&o.TLSCert, "tls-cert", "", "PEM `file` with the certificate for TLS and HTTPS")
	flags.StringVar(&o.TLSKey, "tls-key", "", "PEM `file` with the key of the certificate")
	flags.BoolVar(&o.TLSSelf, "tls-self", false, "create a self-signed certificate, and print its fingerprint")
	flags.StringVar(&o.ACME.Host, "acme", "", "get a certificate for this `host`; accepts the authority's terms")
	flags.StringVar(&o.ACME.Cache, "acme-cache", "", "`folder` for the keys and the certificate of --acme")
	flags.StringVar(&o.ACME.Directory, "acme-directory", "", "`URL` of the authority for --acme (default Let's Encrypt)")
}

func (f *serveFlags) clientLimits(flags *pflag.FlagSet) {
	o := &f.opts
	f.maxLine, f.inboxBytes, f.outboxLimit = size(o.MaxLine), size(o.InboxBytes), size(o.OutboxLimit)
	flags.IntVar(&o.SpamRate, "spam-rate", o.SpamRate, "messages per second and client; 0 means no limit")
	flags.DurationVar(&o.SpamBlock, "spam-block", o.SpamBlock, "block duration for clients that exceed --spam-rate")
	flags.DurationVar(&o.IdleTimeout, "idle-timeout", o.IdleTimeout, "disconnect clients that send nothing for this long")
	flags.DurationVar(&o.WriteTimeout, "write-timeout", o.WriteTimeout, "disconnect clients that stop reading for this long")
	flags.DurationVar(&o.PeerTimeout, "peer-timeout", o.PeerTimeout, "disconnect clients that have vanished for this long")
	flags.Var(&f.maxLine, "max-line", "maximum length of a line from a client")
	flags.IntVar(&o.InboxLimit, "inbox-limit", o.InboxLimit, "maximum number of messages in an inbox")
	flags.Var(&f.inboxBytes, "inbox-bytes", "maximum size of an inbox")
	flags.Var(&f.outboxLimit, "outbox-limit", "maximum unsent data for a client that reads slowly")
}

func (f *serveFlags) serverLimits(flags *pflag.FlagSet) {
	o := &f.opts
	flags.Var(&f.memoryLimit, "memory-limit", "memory of the server (default a third of the machine or cgroup)")
	flags.IntVar(&o.MaxConns, "max-conns", o.MaxConns, "maximum connections; 0 means what open files and memory allow")
	flags.IntVar(&o.MaxConnsPerIP, "max-conns-per-ip", o.MaxConnsPerIP, "maximum connections from one address; 0 means no limit")
	flags.IntVar(&o.ConnectRate, "connect-rate", 0, "new connections per second and address; 0 means no limit")
	flags.IntVar(&o.RequestRate, "request-rate", 0, "logins and queries per second and address; 0 means no limit")
	flags.Var((*size)(&o.TextRate), "text-rate", "bytes of messages per second and address; 0 means no limit")
	flags.Var(&o.Exempt, "exempt", "networks without limits per address, such as a campus NAT")
}

func (f *serveFlags) history(flags *pflag.FlagSet) {
	o := &f.opts
	flags.StringVar(&o.History, "history", "", "SQLite `file` for public messages (default newest in memory)")
	flags.StringVar(&o.HistoryRetention, "history-retention", "", "`age` or number of stored messages, such as 30d (default all)")
	flags.StringVar(&o.HistoryBackup, "history-backup", "", "`file` for a regular, checked copy of the history")
	flags.DurationVar(&o.HistoryBackupEvery, "history-backup-every", o.HistoryBackupEvery, "time between two backups")
}

func (f *serveFlags) cluster(flags *pflag.FlagSet) {
	o := &f.opts.Cluster
	flags.StringVar(&o.URLs, "cluster", "", "NATS `servers` that connect the nodes: nats://HOST:4222,…")
	clusterFlags(flags, o)
	flags.StringVar(&o.Node, "cluster-node", "", "`name` of this node in logs and status (default the host name)")
	flags.IntVar(&o.Replicas, "cluster-replicas", cluster.DefaultReplicas, "copies that NATS stores of each message and name")
	flags.StringVar(&f.clusterRetention, "cluster-retention", cluster.DefaultRetention, "`age` or number of messages to retain in NATS")
	o.Storage = cluster.DefaultStorage
	flags.Var((*size)(&o.Storage), "cluster-storage", "maximum size of the messages in NATS")
}

func (f *serveFlags) others(flags *pflag.FlagSet) {
	f.logFormat = choice{"text", []string{"text", "json"}}
	f.logLevel = logLevels()
	flags.StringVar(&f.jokes, "jokes", "", "`file` with jokes, one per line (default built-in jokes)")
	flags.StringVar(&f.opts.Downloads, "downloads", "", "`folder` with a release of parley to offer at /get")
	flags.Var(&f.logFormat, "log-format", "format of the log on standard error")
	flags.Var(&f.logLevel, "log-level", "lowest level to log")
	flags.StringVar(&f.addrFile, "addr-file", "", "write all addresses to this `file` when ready")
	flags.StringVar(&f.settings.config, configFlag, "", "TOML `file` with settings")
}

// serve runs a server until ctx ends.
func serve(ctx context.Context, f *serveFlags, w world) error {
	if err := f.read(w.environ); err != nil {
		return err
	}
	signal.Ignore(syscall.SIGPIPE) // else the server dies with the program that reads its log
	log := newLogWriter(w.err, f.logger(w.err, slog.LevelWarn))
	defer log.close()
	hangups, level := catchHangups(), new(slog.LevelVar)
	level.Set(f.level())
	f.opts.Log = f.logger(log, level)
	f.limitMemory(w.getenv("GOMEMLIMIT") != "")
	f.opts.Cgroup = buffers.OwnCgroup()
	boardPath := f.openBoard()
	f.opts.Starting = ctx // see interruptible
	srv, err := listen(f.opts)
	if err != nil {
		return f.explain(err)
	}
	_ = ctx.Err() // clients can connect now, so a signal must stop the server in order: see interruptible
	op := &operator{w: w, server: srv, log: f.logger(log, slog.LevelInfo), level: level, life: ctx, values: f.values()}
	stopControl, err := op.listen(f)
	if err != nil {
		srv.Close()
		return err
	}
	// Clients that connect now wait in the queues of the listeners.
	if err := announce(srv.Addrs(), &f.opts, boardPath, f.addrFile, w.out); err != nil {
		stopControl()
		srv.Close()
		return err
	}
	if f.opts.TLSSelf {
		_, _ = io.WriteString(w.out, selfSignedAdvice(srv.Certificate()))
	}
	srv.Start()
	ctx = hangups.watch(ctx, func() { op.handle(control.Request{Command: "reload"}) })
	supervised(ctx, srv.Ping, f.opts.Log)
	stopControl()
	f.shutdown(srv)
	return nil
}

// shutdown stops a server in order (P-73).
func (f *serveFlags) shutdown(srv *server.Server) {
	f.opts.Log.Info("stopping: no new connections; sending what is queued")
	drain, cancel := context.WithTimeout(context.Background(), drainTime)
	defer cancel()
	if srv.Shutdown(drain) != nil {
		f.opts.Log.Warn("stopped waiting for some clients: they may miss their last lines")
	}
	f.opts.Log.Info("stopped")
}

// explain adds the source of an option to an error about it.
func (f *serveFlags) explain(err error) error {
	if bad, ok := errors.AsType[*server.OptionError](err); ok {
		return f.settings.wrong(bad.Option, bad.Problem)
	}
	return err
}

// openBoard lets the class board observe the server, if it has an address. It returns the
// path of its page.
func (f *serveFlags) openBoard() (path string) {
	if f.opts.Board == server.Off {
		return ""
	}
	b := board.New(f.opts.MemoryLimit)
	f.opts.BoardPage = b
	f.opts.Observer = func(c server.Connection) server.Observer {
		return b.Connect(c.Began, c.Session, c.Service, c.Name)
	}
	return b.Path
}

// limitMemory sets the limit on memory, by default that of the Go runtime. It also
// makes the runtime collect garbage early enough, unless GOMEMLIMIT does.
func (f *serveFlags) limitMemory(hasRuntimeLimit bool) {
	if !f.settings.flags.Changed("memory-limit") {
		limit := debug.SetMemoryLimit(-1) // returns the limit without changing it
		if limit == math.MaxInt64 {
			limit = int64(server.DefaultMemoryLimit())
		}
		f.opts.MemoryLimit = max(int(limit), server.LeastMemoryLimit(f.opts.OutboxLimit))
		if f.opts.MemoryLimit > int(limit) {
			f.opts.Log.Warn("the memory limit is raised above its default: give the server more memory, or lower --outbox-limit",
				"default", limit, "limit", f.opts.MemoryLimit)
		}
	}
	if usable := server.UsableMemory(); int64(f.opts.MemoryLimit) > int64(usable) {
		f.opts.Log.Warn("the machine or its container seems to have less memory than the limit: lower --memory-limit",
			"memory", usable, "limit", f.opts.MemoryLimit)
	}
	if !hasRuntimeLimit && f.opts.MemoryLimit > 0 {
		debug.SetMemoryLimit(int64(f.opts.MemoryLimit))
	}
}

// read completes the options from all sources of settings.
func (f *serveFlags) read(environ []string) error {
	if err := f.settings.apply(environ); err != nil {
		return err
	}
	f.opts.MaxLine, f.opts.InboxBytes, f.opts.OutboxLimit = int(f.maxLine), int(f.inboxBytes), int(f.outboxLimit)
	f.opts.MemoryLimit = int(f.memoryLimit)
	resolveParents(&f.opts.HistoryBackup, &f.opts.Bans, &f.opts.Downloads, &f.opts.ACME.Cache, &f.control, &f.addrFile)
	if f.settings.flags.Changed("web") {
		f.opts.Web = f.web
	}
	if err := f.readCluster(); err != nil {
		return err
	}
	if err := f.readTokens(); err != nil {
		return err
	}
	if f.jokes == "" {
		return nil
	}
	text, err := os.ReadFile(f.jokes)
	if err != nil {
		return f.settings.wrong("jokes", err.Error())
	}
	f.opts.Jokes = server.ParseJokes(string(text))
	return nil
}

func logLevels() choice { return choice{"info", []string{"debug", "info", "warn", "error"}} }

func (f *serveFlags) level() (level slog.Level) {
	_ = level.UnmarshalText([]byte(f.logLevel.value)) // choice accepts only levels
	return level
}

func (f *serveFlags) logger(to io.Writer, level slog.Leveler) *slog.Logger {
	opts := &slog.HandlerOptions{Level: level}
	if f.logFormat.value == "json" {
		return slog.New(slog.NewJSONHandler(jsonLog{to}, opts))
	}
	return slog.New(slog.NewTextHandler(to, opts))
}
