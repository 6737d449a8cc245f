package main

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/pflag"

	"parley/internal/access"
	"parley/internal/blocking"
	"parley/internal/control"
	"parley/internal/server"
)

func (f *serveFlags) access(flags *pflag.FlagSet) {
	o := &f.opts
	flags.Var(&o.Allow, "allow", "the only networks that may connect (default all)")
	flags.Var(&o.Deny, "deny", "networks that may not connect, even if --allow has them")
	flags.Var(&o.Proxies.HTTP, "trusted-proxy", "proxies whose X-Forwarded-For or Forwarded the page believes")
	flags.Var(&o.Proxies.TCP, "proxy-protocol", "proxies that must send a PROXY header, except to the page")
	flags.StringVar(&f.tokens, "access-token", "", "`file` with tokens, one per line; clients must present one")
	flags.StringVar(&f.control, "control", "", "socket `file` for parley admin, such as "+localSocket)
	flags.StringVar(&o.Bans, "bans", "", "`file` that stores bans (default in memory)")
}

// readTokens completes the options with the file of --access-token.
func (f *serveFlags) readTokens() (err error) {
	if f.tokens == "" {
		return nil
	}
	if f.opts.Tokens, err = access.ReadTokens(f.tokens); err != nil {
		return f.settings.wrong("access-token", err.Error())
	}
	return nil
}

// values returns all settings in a form that shows a change, also one within a file.
func (f *serveFlags) values() map[string]string {
	values := make(map[string]string)
	for _, name := range flagNames(f.settings.flags, strings.Clone) {
		values[name] = f.settings.flags.Lookup(name).Value.String()
	}
	values["jokes"] = strings.Join(f.opts.Jokes, "\n")
	values["access-token"] = strings.Join(f.opts.Tokens, "\n")
	return values
}

// operator runs the commands of parley admin in a server.
type operator struct {
	w      world
	server *server.Server
	log    *slog.Logger // ignores level, so that no act goes unrecorded
	level  *slog.LevelVar
	life   context.Context //nolint:containedctx // it ends when the server is to stop

	mu     sync.Mutex        // held during a command
	values map[string]string // the settings in effect
}

// listen answers parley admin at the socket of --control, if there is one.
func (o *operator) listen(f *serveFlags) (stop func(), err error) {
	if f.control == "" {
		return func() {}, nil
	}
	if stop, err = control.Serve(f.control, o.handle); err != nil {
		return nil, f.settings.wrong("control", err.Error())
	}
	return stop, nil
}

func (o *operator) handle(r control.Request) (reply control.Reply) {
	o.mu.Lock()
	defer o.mu.Unlock()
	ctx, cancel := context.WithTimeoutCause(o.life, fileTime, errSlowFiles)
	defer cancel()
	var err error
	switch r.Command {
	case "reload":
		reply, err = o.reload(ctx)
	case "log-level":
		if r.Level != "" {
			err = o.level.UnmarshalText([]byte(r.Level))
		}
		reply.Level = strings.ToLower(o.level.Level().String())
	default:
		reply = o.server.Operate(ctx, r)
	}
	if err != nil {
		reply = control.Reply{Error: err.Error() + "; nothing has changed"}
	}
	o.record(r, reply)
	return reply
}

// record logs a command and its result, without the parts that are empty.
func (o *operator) record(r control.Request, reply control.Reply) {
	log := o.log.With("command", r.Command)
	for _, attr := range []slog.Attr{
		slog.String("target", r.Target.String()), slog.String("reason", string(r.Reason)), slog.Duration("for", r.For),
		slog.String("log_level", r.Level), slog.Int("sessions", len(reply.Sessions)), slog.String("warning", reply.Warning),
		slog.String("applied", strings.Join(reply.Applied, ",")), slog.String("needs_restart", strings.Join(reply.NeedsRestart, ",")),
	} {
		if !reflect.ValueOf(attr.Value.Any()).IsZero() {
			log = log.With(attr)
		}
	}
	if reply.Error != "" {
		log.Warn("admin command failed", "error", reply.Error)
		return
	}
	log.Info("admin command")
}

// reload reads all sources of settings as a start does, and applies what it can.
func (o *operator) reload(ctx context.Context) (reply control.Reply, err error) {
	var f serveFlags
	f.settings.flags = pflag.NewFlagSet("", pflag.ContinueOnError)
	for _, group := range f.groups() {
		f.settings.flags.AddFlagSet(group)
	}
	read := func() error {
		return errors.Join(f.settings.flags.Parse(o.w.args), f.read(o.w.environ), f.settings.rereadable())
	}
	if err := blocking.Call(ctx, read); err != nil {
		return reply, err
	}
	renewed, err := o.server.Reload(ctx, f.opts)
	if err != nil {
		return reply, f.explain(err)
	}
	reply = o.adopt(f.values(), renewed)
	if slices.Contains(reply.Applied, "log-level") {
		o.level.Set(f.level())
	}
	return reply, nil
}

// fileTime is how long a command waits for its files. Other commands wait behind it.
const fileTime = 20 * time.Second

var errSlowFiles = errors.New("reading the settings takes too long: they and the files that they name must be regular files on a working disk")

// adopt notes the values that a reload has applied, and reports what has become of each.
func (o *operator) adopt(values map[string]string, renewed bool) control.Reply {
	reply := control.Reply{Applied: []string{}, NeedsRestart: []string{}}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		same := values[name] == o.values[name]
		switch {
		case same && (name != "tls-cert" || !renewed):
			reply.Unchanged = append(reply.Unchanged, name)
		case same || name == "log-level" || slices.Contains(server.Reloadable, name):
			reply.Applied = append(reply.Applied, name)
			o.values[name] = values[name]
		default:
			reply.NeedsRestart = append(reply.NeedsRestart, name)
		}
	}
	return reply
}
