package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"parley/client"
	"parley/internal/pcapng"
	"parley/internal/server"
	"parley/proto"
)

func newCourseCapture(w world) *cobra.Command {
	return &cobra.Command{
		Use:   "capture [FILE]",
		Short: "Write a conversation for Wireshark, and ask what it says",
		Long: `capture is for the lesson with Wireshark, if you cannot record packets yourself. It
lets two clients talk to a server on this machine, and writes what has passed between
them to FILE, by default chat.pcapng.`,
		Example: `  parley course capture
  wireshark chat.pcapng`,
		Args: takes(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			name := cmp.Or(strings.Join(args, ""), "chat.pcapng")
			if _, err := os.Stat(name); err == nil && len(args) == 0 { // it may be the student's own recording
				return usagef("%s exists already; name the file to write", name)
			}
			var to destination
			if err := (outputFlag{&to, captureKind}).Set(name); err != nil {
				return err
			}
			file, err := to.create(false)
			if err != nil {
				return err
			}
			if err := errors.Join(record(cmd.Context(), file), file.Close()); err != nil {
				return err
			}
			fmt.Fprintf(w.out, `%s has a conversation of two clients, alice and bob, with a server.
Open it in Wireshark. Right-click a packet, and choose Follow, TCP Stream.
Each client has its own stream: change between 0 and 1 in the field Stream.

1. What does each client send first, and what does the server answer?
2. Alice has asked who is connected. What has she sent, and what has come back?
3. At last, she has tried one more command. What does it do?
4. Which of these lines does the protocol's page not explain?
`, name)
			return nil
		},
	}
}

// record writes a capture of two clients that talk to a server.
func record(ctx context.Context, out io.Writer) error {
	capture, err := pcapng.NewWriter(out)
	if err != nil {
		return err
	}
	opts, recorded := server.Defaults(), &sync.WaitGroup{}
	opts.Listen, opts.Sum, opts.Web = "127.0.0.1:0", server.Off, server.Off
	local, port := netip.AddrFrom4([4]byte{127, 0, 0, 1}), uint16(50000)
	opts.Observer = func(c server.Connection) server.Observer {
		port++
		route := pcapng.Route{Client: netip.AddrPortFrom(local, port), Server: netip.AddrPortFrom(local, proto.DefaultPort)}
		return recorder{capture.Connect(c.Began, route), recorded}
	}
	srv, err := server.Listen(opts)
	if err != nil {
		return err
	}
	srv.Start()
	defer srv.Close()
	recorded.Add(2)
	if err := converse(ctx, srv.Addrs()[0].Addr.String()); err != nil {
		return err
	}
	recorded.Wait()
	return capture.Err()
}

// recorder writes what the server sees of one connection into a capture.
type recorder struct {
	pcapng.Conversation
	ended *sync.WaitGroup
}

func (r recorder) Received(at time.Time, b []byte)     { r.Send(at, proto.Client, b) }
func (r recorder) Sent(at time.Time, b []byte, _ bool) { r.Send(at, proto.Server, b) }

func (r recorder) Ended(at time.Time, _ string) {
	r.End(at, proto.Client, false)
	r.End(at, proto.Server, false)
	r.ended.Done()
}

// converse lets alice do all that students look for, while bob is connected.
func converse(ctx context.Context, address string) error {
	bob, err := client.Dial(ctx, address, nil)
	if err != nil {
		return err
	}
	defer bob.Close()
	alice, err := client.Dial(ctx, address, nil)
	if err != nil {
		return err
	}
	defer alice.Close()
	for _, do := range []func() error{
		func() error { return bob.Login(ctx, "bob") },
		func() error { return alice.Sync(ctx) },
		func() error { return alice.Login(ctx, "alice") },
		func() error { _, err := alice.Say(ctx, "Hello, is anybody here?"); return err },
		func() error { _, err := alice.Users(ctx); return err },
		func() error { _, err := alice.Joke(ctx); return err },
	} {
		if err := do(); err != nil {
			return err
		}
	}
	return nil
}
