package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"time"

	"github.com/spf13/cobra"

	"parley/internal/explain"
	"parley/internal/pcapng"
	"parley/internal/server"
	"parley/internal/tap"
	"parley/internal/wire"
	"parley/proto"
)

// tapFlags are the flags of tap.
type tapFlags struct {
	listen, to string
	toTLS      bool
	read       string
	addrFile   string
	capture    destination
	show       tap.Show
	protocol   choice
	json       destination
}

func newTap(w world) *cobra.Command {
	f := &tapFlags{protocol: choice{string(explain.Auto), []string{string(explain.Auto), string(explain.Chat), string(explain.Sum)}}}
	cmd := &cobra.Command{
		Use:   "tap",
		Short: "Show and explain the lines between clients and a server",
		Long: `tap stands between clients and a server. It passes every byte on unchanged and explains
each line: what it means, which rule of the protocol it follows, and which one it breaks.
Connect your client to the address in --listen instead of the server's. After Ctrl+C,
tap explains and stores the bytes that still wait. A second Ctrl+C ends it at once.

With --read it explains a capture from Wireshark, tcpdump or an earlier tap. To watch in
Wireshark itself, pipe --pcapng - into wireshark -k -i -`,
		Example: `  parley tap --listen 127.0.0.1:1302 --to 127.0.0.1:1300
  parley tap --to 192.168.1.20:1300 --listen :1300    for clients that always use port 1300
  parley tap --to 127.0.0.1:1300 --pcapng talk.pcapng
  parley tap --read talk.pcapng --hide users`,
		Args: takes(0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if f.read != "" { // it drops no lines, so it waits for its output
				return orAbandon(cmd.Context(), func() error { return f.run(cmd.Context(), w) })
			}
			return f.run(cmd.Context(), w)
		},
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	flags.StringVar(&f.listen, "listen", "127.0.0.1:1302", "`address` for clients")
	flags.StringVar(&f.to, "to", "", "`address` of the server")
	flags.BoolVar(&f.toTLS, "to-tls", false, "use TLS to the server")
	flags.StringVar(&f.addrFile, "addr-file", "", "write the address to this `file` when ready")
	flags.StringVar(&f.read, "read", "", "explain the capture in `file` instead")
	flags.Var(outputFlag{&f.capture, captureKind}, "pcapng", "write a capture for Wireshark")
	flags.Var(&f.protocol, "protocol", "protocol of the connections")
	flags.StringVar(&f.show.Only, "only", "", "show one `connection`: its number or the user's name")
	flags.StringSliceVar(&f.show.Hide, "hide", nil, "`commands` to leave out, with their answers: users,help")
	flags.BoolVar(&f.show.Raw, "raw", false, "leave the explanations out")
	flags.BoolVar(&f.show.Quiet, "quiet", false, "show only lines that break a rule")
	flags.Var(outputFlag{&f.json, `\{"connection":`}, "json", "write one JSON object per line")
	flags.BoolVar(&f.show.Handout, "handout", false, "do not explain commands that students have to discover")
	return cmd
}

func (f *tapFlags) run(ctx context.Context, w world) error {
	if (f.to == "") == (f.read == "") {
		return usagef("name the server with --to, or a capture with --read")
	}
	if f.capture.is(f.read) {
		return usagef("the output would overwrite the capture %s; choose another file", f.read)
	}
	if f.read != "" {
		file, err := os.Open(f.read)
		if err != nil {
			return err
		}
		defer file.Close()
		return f.explain(w, func(watch watchFunc) error { return readCapture(ctx, file, watch) })
	}
	listener, err := wire.Listen(ctx, f.listen, server.Defaults().PeerTimeout)
	if err != nil {
		return fmt.Errorf("%w; choose another address with --listen", err)
	}
	defer listener.Close()
	return f.explain(w, func(watch watchFunc) error { return f.serve(ctx, w, listener, watch) })
}

// explain writes the connections of a source to the outputs. It empties their files, so the
// source must be open already.
func (f *tapFlags) explain(w world, source func(watchFunc) error) error {
	out := w.out
	switch {
	case f.capture == standardOutput:
		out = w.err
	case f.json != "" && f.json != standardOutput:
		file, err := f.json.create(true)
		if err != nil {
			return fmt.Errorf("--json: %w", err)
		}
		defer file.Close()
		out = file
	}
	f.show.JSON = f.json != ""
	f.show.Colour = w.terminal(out) != nil && w.getenv("NO_COLOR") == ""
	f.show.Protocol = explain.Protocol(f.protocol.value)
	f.show.All = f.read != "" // nobody waits for a capture
	printer := tap.NewPrinter(out, f.show)
	watch, closeCapture, err := f.watcher(w, printer)
	if err == nil {
		err = errors.Join(source(watch), closeCapture())
	}
	return errors.Join(err, printer.Close(time.Second))
}

// watchFunc is [tap.Proxy.Watch].
type watchFunc = func(number int, at time.Time, route pcapng.Route) pcapng.Conversation

// watcher returns what watches connections: the printer, and the capture if there is one.
func (f *tapFlags) watcher(w world, printer *tap.Printer) (watchFunc, func() error, error) {
	nothing := func() error { return nil }
	if f.capture == "" {
		return printer.Watch, nothing, nil
	}
	file, closeFile := w.out, nothing
	if f.capture != standardOutput {
		created, err := f.capture.create(true)
		if err != nil {
			return nil, nil, fmt.Errorf("--pcapng: %w", err)
		}
		file, closeFile = created, created.Close
	}
	capture, err := pcapng.NewWriter(file)
	if err != nil {
		return nil, nil, fmt.Errorf("--pcapng: %w", err)
	}
	watch := func(number int, at time.Time, route pcapng.Route) pcapng.Conversation {
		return tap.Both{capture.Connect(at, route), printer.Watch(number, at, route)}
	}
	return watch, func() error { return errors.Join(capture.Err(), closeFile()) }, nil
}

func readCapture(ctx context.Context, file *os.File, watch watchFunc) error {
	defer context.AfterFunc(ctx, func() { _ = file.Close() })() // ends Read
	number := 0
	err := pcapng.Read(file, func(at time.Time, route pcapng.Route) pcapng.Conversation {
		number++
		return watch(number, at, route)
	})
	if ctx.Err() != nil {
		return nil
	}
	if err == nil && number == 0 {
		err = fmt.Errorf("%s has no TCP connection; capture on the interface that the client uses, such as lo", file.Name())
	}
	return err
}

func (f *tapFlags) serve(ctx context.Context, w world, listener net.Listener, watch watchFunc) error {
	if f.addrFile != "" {
		if err := writeAddrFile(f.addrFile, []server.Addr{{Service: "chat", Addr: listener.Addr().(*net.TCPAddr)}}); err != nil {
			return fmt.Errorf("--addr-file: %w", err)
		}
	}
	dial := new(net.Dialer).DialContext
	if f.toTLS {
		dial = new(tls.Dialer).DialContext
	}
	fmt.Fprintf(w.err, "Connect your client to %s; lines go on to %s.\n", listener.Addr(), f.to)
	proxy := tap.Proxy{
		Listener: listener,
		Dial: func(ctx context.Context) (net.Conn, error) {
			return dial(ctx, "tcp", wire.WithPort(f.to, proto.DefaultPort))
		},
		Watch: watch,
		Failed: func(number int, err error) {
			fmt.Fprintf(w.err, "#%d is closed, because the server cannot be reached: %s\n", number, proto.Visible(err.Error())) // may quote a certificate
		},
	}
	if err := proxy.Run(ctx); err != nil {
		return fmt.Errorf("--to %s: %w; name the address of the chat server", f.to, err)
	}
	return nil
}
