package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/spf13/cobra"

	"parley/internal/pcapng"
	"parley/internal/replay"
	"parley/internal/tap"
	"parley/internal/wire"
	"parley/proto"
)

// replayFlags are the flags of replay.
type replayFlags struct {
	to, against, listen string
	speed               float64
	timeout             time.Duration
}

func newReplay(w world) *cobra.Command {
	f := new(replayFlags)
	cmd := &cobra.Command{
		Use:   "replay FILE",
		Short: "Repeat a captured conversation, and find the first difference",
		Long: `replay reads a capture and plays the clients against a server, or the server for a
client. It reports the first line that is not as recorded. Parts that may differ are
ignored: given names, jokes, the order of users, stamps. Lines are sent unchanged, so a
private message to a given name needs a server that gives the same names.

The exit code is 1 if there is a difference. Make captures with parley tap --pcapng.`,
		Example: `  parley replay talk.pcapng --to 127.0.0.1:1300
  parley replay talk.pcapng --to 127.0.0.1:1300 --against 192.168.1.20:1300
  parley replay talk.pcapng --listen 127.0.0.1:1300     then start the client`,
		Args: takes(1, "FILE"),
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd.Context(), w, args[0]) },
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&f.to, "to", "", "`address` of a server, for which to play the clients")
	flags.StringVar(&f.against, "against", "", "`address` of a second server, to compare with the first")
	flags.StringVar(&f.listen, "listen", "", "`address` to listen on, to play the server")
	flags.Float64Var(&f.speed, "speed", 0, "1 keeps the pauses of the capture; 0 shortens them")
	flags.DurationVar(&f.timeout, "timeout", 5*time.Second, "time to wait for a line")
	return abandonable(cmd)
}

func (f *replayFlags) run(ctx context.Context, w world, name string) error {
	if (f.to == "") == (f.listen == "") {
		return usagef("name a server with --to, or play one with --listen")
	}
	if err := checkTimeout(f.timeout); err != nil {
		return err
	}
	file, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	recording, err := replay.Read(bytes.NewReader(file))
	if err == nil && recording.Connections() == 0 {
		err = fmt.Errorf("%s has no TCP connection", name)
	}
	if err != nil {
		return err
	}
	opts := replay.Options{Speed: f.speed, Timeout: f.timeout}
	server := f.to
	if f.against != "" {
		if recording, err = f.repeat(ctx, recording, opts); err != nil {
			return err
		}
		server = f.against
	}
	if f.listen != "" {
		listener, err := new(net.ListenConfig).Listen(ctx, "tcp", f.listen)
		if err != nil {
			return fmt.Errorf("%w; choose another address with --listen", err)
		}
		defer listener.Close()
		defer context.AfterFunc(ctx, func() { _ = listener.Close() })()
		fmt.Fprintf(w.err, "Start the client now; %d connections are expected at %s.\n", recording.Connections(), listener.Addr())
		opts.Side, opts.Connect = proto.Server, func(context.Context) (net.Conn, error) { return listener.Accept() }
	} else {
		opts.Connect = f.dialer(server)
	}
	different, err := recording.Play(ctx, opts)
	if err != nil {
		return err
	}
	if different != nil {
		fmt.Fprintln(w.out, different)
		return exitError{nil, exitFailed}
	}
	fmt.Fprintln(w.out, "no difference")
	return nil
}

func (f *replayFlags) dialer(address string) func(context.Context) (net.Conn, error) {
	return func(ctx context.Context) (net.Conn, error) {
		return (&net.Dialer{Timeout: f.timeout}).DialContext(ctx, "tcp", wire.WithPort(address, proto.DefaultPort))
	}
}

// repeat plays the clients against the first server and returns what that did.
func (f *replayFlags) repeat(ctx context.Context, recording *replay.Recording, opts replay.Options) (*replay.Recording, error) {
	var file bytes.Buffer
	capture, err := pcapng.NewWriter(&file)
	if err != nil {
		return nil, err
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	proxy := tap.Proxy{
		Listener: listener, Dial: f.dialer(f.to),
		Watch:  func(_ int, at time.Time, route pcapng.Route) pcapng.Conversation { return capture.Connect(at, route) },
		Failed: func(_ int, err error) { stop(err) },
	}
	done := make(chan error)
	go func() { done <- proxy.Run(ctx) }()
	opts.Connect, opts.Ignore = f.dialer(listener.Addr().String()), true
	_, err = recording.Play(ctx, opts)
	failed := context.Cause(ctx)
	stop(nil)
	if err := cmp.Or(failed, err, <-done); err != nil {
		return nil, err
	}
	return replay.Read(&file)
}
