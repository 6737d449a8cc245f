// Package menu is the text client of the course's assignment. It has nine numbered
// actions. It uses a plain reader and writer, so both people and programs can use it.
package menu

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"strconv"
	"strings"
	"time"

	"parley/client"
	"parley/proto"
)

// Defaults of [Options].
const (
	DefaultAddress = "127.0.0.1:1300"
	DefaultTimeout = 10 * time.Second
)

// Options are the settings of the menu. The zero value is valid.
type Options struct {
	// Address is the server, a host with or without a port. Default
	// [DefaultAddress].
	Address string

	// Timeout limits connecting and the wait for each answer. Default
	// [DefaultTimeout].
	Timeout time.Duration

	// Trace shows every line sent (>) and received (<) as on the wire. A line feed
	// is ⏎, and other control characters are escaped.
	Trace bool

	// TLS, if not nil, encrypts the connection.
	TLS *tls.Config

	// Token is the access token, if the server needs one.
	Token string

	// Discard, if not nil, discards unread input. It also means that the input is a
	// terminal. Lines that arrive at once after a prompt for text are a paste there, and never choices.
	// Without Discard, each line answers a prompt.
	Discard func()

	// Keys, if not nil, returns how many keys have arrived: in all, and up to the last Enter. It shows a
	// paste whose second line is not complete yet.
	Keys func() (all, ended int64)

	// Busy, if not nil, reports whether keys have arrived that a terminal or an editor still holds.
	Busy func() bool

	// After times the pause that ends a paste. Default [time.After].
	After func(time.Duration) <-chan time.Time

	// Dial connects to the server. Default [client.Dial].
	Dial func(context.Context, string, *client.Options) (*client.Client, error)
}

func (o Options) orDefaults() Options {
	o.Address = cmp.Or(o.Address, DefaultAddress)
	o.Timeout = cmp.Or(o.Timeout, DefaultTimeout)
	if o.Keys == nil {
		o.Keys = func() (all, ended int64) { return 0, 0 }
	}
	if o.Busy == nil {
		o.Busy = func() bool { return false }
	}
	if o.After == nil {
		o.After = time.After
	}
	if o.Dial == nil {
		o.Dial = client.Dial
	}
	return o
}

// menu is one run of the program. It belongs to the goroutine of [Run].
type menu struct {
	opts   Options
	keys   keyboard
	screen *screen

	conn *client.Client // nil while disconnected
	name string         // "" before the login
}

// errQuit ends the program.
var errQuit = errors.New("quit")

// unwanted says why the menu rejects a line of input. It ends the action. Lines that arrive
// together with it are not choices either.
type unwanted string

func (u unwanted) Error() string { return string(u) }

const (
	errTooLong = unwanted("That line is too long.")
	errPasted  = unwanted("Not sent: several lines arrived at once.")
	errKeys    = unwanted("Not sent: it contains a special key, such as an arrow.")
)

// escape is the first byte for a key that is not a character.
const escape = '\x1b'

// Run shows the menu and runs the chosen actions until the user quits or the input
// ends. It fails if the context ends, or if the input or the output fails. It always
// closes the connection.
//
// A plain reader cannot be interrupted. So a goroutine that reads from in can outlive Run,
// but no other can.
func Run(ctx context.Context, in io.Reader, out io.Writer, opts Options) error {
	m := &menu{opts: opts.orDefaults(), keys: newKeyboard(in), screen: &screen{out: out}}
	err := m.loop(ctx)
	m.hangUp()
	m.screen.say("Goodbye.")
	if errors.Is(err, errQuit) || errors.Is(err, io.EOF) {
		return m.screen.failure()
	}
	return err
}

// loop handles one choice after the other. It returns why it stopped.
func (m *menu) loop(ctx context.Context) error {
	for {
		m.noticeEnd()
		m.show()
		choice, err := m.ask(ctx, "Your choice: ")
		if err == nil {
			m.noticeEnd() // the server may have closed it meanwhile
			err = m.choose(ctx, strings.TrimSpace(choice))
		}
		if why, ok := errors.AsType[unwanted](err); ok {
			m.screen.say("%s", why)
			m.passOver(ctx, burstGap)
			err = nil
		}
		if err := cmp.Or(err, ctx.Err(), m.screen.failure()); err != nil {
			return err
		}
	}
}

// show prints the state and the possible actions.
func (m *menu) show() {
	m.screen.say("")
	switch m.state() {
	case disconnected:
		m.screen.say("You are disconnected.")
	case connected:
		m.screen.say("You are connected to %s.", m.opts.Address)
	case authorized:
		m.screen.say("You are authorized as %s at %s.", proto.Visible(m.name), m.opts.Address)
	}
	for i, a := range actions {
		if a.fits(m.state()) {
			m.screen.say("  %d  %s", i+1, a.title)
		}
	}
}

func (m *menu) choose(ctx context.Context, choice string) error {
	n, _ := strconv.Atoi(choice) // 0 if it is not a number
	if n < 1 || n > len(actions) {
		m.screen.say(`There is no action "%s".`, proto.Visible(choice[:min(len(choice), 40)]))
		m.passOver(ctx, burstGap)
		return nil
	}
	a := actions[n-1]
	if !a.fits(m.state()) {
		m.screen.say("%d (%s) is not possible now: %s first.", n, a.title, m.missing(a))
		if len(a.prompts) > 0 { // its texts may follow already
			m.passOver(ctx, burstGap)
		}
		return nil
	}
	texts, err := m.askFor(ctx, a.prompts)
	if err != nil {
		return err
	}
	return a.run(m, ctx, texts)
}

// missing returns what the user has to do before an action.
func (m *menu) missing(a action) string {
	switch {
	case m.state() == disconnected:
		return "connect (1)"
	case a.fits(disconnected):
		return "disconnect (2)"
	}
	return "log in (3)"
}

// ask prompts for a line of input. Its errors end the action. All except errTooLong also
// end the program.
func (m *menu) ask(ctx context.Context, prompt string) (string, error) {
	m.screen.prompt(prompt)
	line, err := m.keys.line(ctx)
	if m.opts.Discard != nil && mayBeCut(line) {
		err = errTooLong
	}
	m.screen.entered(err == nil || errors.Is(err, errTooLong))
	return strings.TrimPrefix(line, "\ufeff"), err // only now, because a byte order mark counts for the cut
}

// askFor asks for all texts of an action before it starts. It rejects them if more lines
// arrive together with the last one. If two texts arrive together, they may begin a paste that stalls.
func (m *menu) askFor(ctx context.Context, prompts []string) ([]string, error) {
	texts, gap := make([]string, len(prompts)), burstGap
	for i, prompt := range prompts {
		asked := time.Now()
		var err error
		if texts[i], err = m.ask(ctx, prompt); err != nil {
			return nil, err
		}
		if m.opts.Discard != nil && strings.ContainsRune(texts[i], escape) {
			return nil, errKeys
		}
		if i > 0 && time.Since(asked) < burstGap {
			gap = burstStall
		}
	}
	if len(prompts) > 0 && m.passOver(ctx, gap) > 0 {
		return nil, errPasted
	}
	return texts, nil
}

// passOver discards input that a terminal sends together with the previous line, also an
// incomplete line. It returns the number of complete lines. The first may take as long as gap.
func (m *menu) passOver(ctx context.Context, gap time.Duration) (lines int) {
	if m.opts.Discard == nil {
		return 0
	}
	lines = m.keys.burst(ctx, &m.opts, gap)
	m.opts.Discard()
	return lines
}

// exchange runs do with a timeout. It prints errors. Lines that have followed a text meanwhile
// may be more of that text, so they are not choices.
func (m *menu) exchange(ctx context.Context, do func(context.Context) error) (ok bool) {
	limited, cancel := m.conn.WithTimeout(ctx, m.opts.Timeout)
	defer cancel()
	err := do(limited)
	if len(m.keys.coming) > 0 && m.passOver(ctx, burstGap) > 0 { // only the look behind a text leaves a read running
		m.screen.say("Ignored: the lines that you typed before the server answered.")
	}
	if err != nil && ctx.Err() == nil { // a user who interrupts the program knows why
		m.failed(err)
	}
	return err == nil
}

// failed prints an error of the server. It disconnects unless the server has only
// rejected a command. After a timeout, nobody knows which commands have taken effect.
func (m *menu) failed(err error) {
	if reason, ok := refused(err); ok {
		m.screen.say("The server refused: %s.", reason)
		return
	}
	if input := (*client.InputError)(nil); errors.As(err, &input) {
		m.screen.say("Not sent: %s.", input.Reason)
		return
	}
	m.hangUp()
	m.screen.say("%s You are disconnected.", m.whyEnded(err))
}

// noticeEnd reports a connection that the server or the network has ended.
func (m *menu) noticeEnd() {
	if m.conn == nil {
		return
	}
	select {
	case <-m.conn.Done():
		m.failed(m.conn.Err())
	default:
	}
}

func (m *menu) hangUp() {
	if m.conn != nil {
		m.conn.Close()
	}
	m.conn, m.name = nil, ""
}
