// Package plain displays a chat as lines that never change, for screen readers and pipes.
package plain

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"
	"time"

	"parley/client"
	"parley/internal/chat"
	"parley/internal/chat/uplink"
	"parley/internal/explain"
	"parley/internal/terminal"
	"parley/proto"
)

// ErrUnsent means that a line of a script has failed. The output says why.
var ErrUnsent = errors.New("not all lines were sent")

// backlog is short, because a screen reader speaks all of it.
const backlog = 10

// Options of [Run].
type Options struct {
	chat.Options
	In  io.Reader
	Out io.Writer

	// Terminal, if not nil, is In, and Out understands control sequences. The user then
	// gets a prompt and a line editor. Otherwise Run writes no ESC at all.
	Terminal *os.File

	// Discard, if not nil, discards the incomplete line of a terminal without the editor.
	Discard func()

	// Script means that nobody types. Each line then waits for the answer to the previous
	// one, and Run fails if the first connection or its login fails. It also fails if a
	// reconnect does, once a line has waited for Uplink.Timeout.
	Script bool
}

// display is owned by the goroutine of Run.
type display struct {
	*chat.Chat
	opts    Options
	editor  *editor     // nil without a terminal
	typed   chan func() // from the goroutine that reads the input
	pastes  pastes
	wire    *explain.Conversation
	raw     bool
	entered time.Time // of the latest line
	unsent  bool
	err     error // ends Run
}

// Run chats until the user quits, the input ends or ctx ends. A read of opts.In may outlive
// it, because nothing can interrupt that.
func Run(ctx context.Context, opts Options) (err error) {
	opts.Uplink.Trace, opts.Uplink.Backlog = true, backlog
	d := &display{Chat: chat.New(opts.Options), opts: opts, typed: make(chan func())}
	d.Print = d.entry
	d.Commands = append(d.Commands, chat.Command{Name: "raw", Help: "show or hide the wire", Run: d.toggleWire})
	var linked sync.WaitGroup
	defer linked.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	next, restore, suspended := scanner(opts.In), func() {}, make(chan os.Signal, 1)
	if opts.Terminal != nil {
		if d.editor, err = newEditor(opts.Terminal, opts.Out, d.completer(ctx), &d.pastes); err != nil {
			return err
		}
		next, restore, d.opts.Out = d.editor.ReadLine, d.editor.close, d.editor
		terminal.NotifySuspend(suspended)
		defer signal.Stop(suspended)
	} else if !opts.Script {
		next = d.withoutCutLines(ctx, d.withoutPastes(ctx, next))
	}
	linked.Go(func() {
		defer restore() // here it also follows a panic of this goroutine
		d.Uplink.Run(ctx)
	})
	go d.read(ctx, next)
	for !d.Done() && d.err == nil {
		d.step(ctx, suspended)
	}
	if opts.Script && (d.unsent || d.Busy()) {
		return cmp.Or(d.err, ErrUnsent)
	}
	return cmp.Or(d.err, d.Unsent())
}

// scanner returns a function that reads the next line of in, or returns [io.EOF].
// A BOM must not hide a command: after "/msg bob", private lines would go to everyone.
func scanner(in io.Reader) func() (string, error) {
	lines := bufio.NewScanner(in)
	return func() (string, error) {
		if lines.Scan() {
			return chat.InputLine(lines.Text())
		}
		if err := lines.Err(); err != nil {
			return "", fmt.Errorf("read a line of the input: %w", err)
		}
		return "", io.EOF
	}
}

func (d *display) step(ctx context.Context, suspended <-chan os.Signal) {
	typed := d.typed
	if state := d.Status.State; d.opts.Script && state != uplink.Offline && (d.Busy() || state == uplink.Connecting) {
		typed = nil
	}
	select {
	case do := <-typed:
		do()
	case event := <-d.Uplink.Events():
		d.handle(event)
	case <-suspended:
		d.editor.suspend(false)
	case <-ctx.Done():
		d.err = ctx.Err()
	}
}

// call runs f in the goroutine of Run and waits for it, unless ctx ends first.
func (d *display) call(ctx context.Context, f func()) {
	done := make(chan struct{})
	select {
	case d.typed <- func() { defer close(done); f() }:
		<-done
	case <-ctx.Done():
	}
}

func (d *display) read(ctx context.Context, next func() (string, error)) {
	for more := true; more && ctx.Err() == nil; {
		line, err := next()
		d.call(ctx, func() {
			switch {
			case err == nil:
				d.enter(line)
			case isEnd(err):
				d.enter("/quit")
			default:
				d.err = err
			}
			more = err == nil && !d.Done()
		})
	}
}

func (d *display) completer(ctx context.Context) completer {
	return func(line string) (start int, words []string) {
		d.call(ctx, func() { start, words = d.Complete(line) })
		return start, words
	}
}

func (d *display) enter(line string) {
	d.entered = time.Now()
	before := d.Current
	if err := d.submit(line); err != nil {
		d.println("! " + chat.Clean(err.Error()))
		if d.opts.Script { // after "/mgs bob", the next line would go to everyone
			d.err = cmp.Or(d.err, ErrUnsent)
		}
	}
	if d.editor == nil {
		return
	}
	d.editor.SetPrompt(chat.Clean(d.Current.Partner) + prompt)
	if d.Current != before { // or ↑ would offer private lines to everyone
		d.editor.ResetHistory()
	}
}

func (d *display) handle(event uplink.Event) {
	switch e := event.(type) {
	case uplink.Status:
		if d.opts.Script && e.Fatal() != nil {
			d.err = e.Fatal()
			return
		}
		if d.opts.Script && e.Err != nil && d.Busy() && time.Since(d.entered) > d.opts.Uplink.Timeout {
			d.err = fmt.Errorf("%w: %w; --timeout sets how long a line waits for a reconnect", ErrUnsent, e.Err)
			return
		}
		if e.State == uplink.Connecting {
			d.wire = explain.New(explain.Options{Protocol: explain.Chat})
		}
	case uplink.Answer:
		d.unsent = d.unsent || e.Err != nil
		if d.opts.Script && e.Err != nil && e.Request.Verb == proto.Login && string(e.Request.Name) != d.Status.Name {
			d.err = ErrUnsent // later lines would have another name
		}
	case client.Segment:
		d.segment(e)
	}
	d.Handle(event)
}

func (d *display) toggleWire(string) {
	if d.raw = !d.raw; d.raw {
		d.println("* The wire is shown, without polls. /raw hides it.")
	} else {
		d.println("* The wire is hidden.")
	}
}

func (d *display) segment(s client.Segment) {
	verbs := [...]string{proto.Client: "sent", proto.Server: "received"}
	for _, e := range d.wire.Receive(s.At, s.From, s.Bytes) {
		if d.raw && !uplink.IsPoll(e.Line) {
			d.println(chat.Clean(fmt.Sprintf("  %s %s  %s", verbs[e.From], e.Visible(), e.Explanation())))
		}
	}
}

func (d *display) entry(e *chat.Entry) {
	switch {
	case e.Kind == chat.Own && e.Failure == "": // the user has just typed it
	case e.Kind == chat.Old:
		d.println(e.At.Format(time.DateTime) + " " + e.String())
	case d.Ring():
		d.println(e.String() + "\a")
	default:
		d.println(e.String())
	}
}

func (d *display) println(line string) {
	_, err := fmt.Fprintln(d.opts.Out, line)
	d.err = cmp.Or(d.err, err)
}
