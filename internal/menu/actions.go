package menu

import (
	"context"
	"strings"

	"parley/client"
	"parley/proto"
)

// state is the state of the user in the words of the assignment. It is derived from the
// connection and the name, so they cannot disagree.
type state uint8

const (
	disconnected state = 1 << iota
	connected
	authorized
)

func (m *menu) state() state {
	switch {
	case m.conn == nil:
		return disconnected
	case m.name == "":
		return connected
	}
	return authorized
}

// action is a row of the menu. Its number is its place in the table and never changes.
type action struct {
	title   string
	states  state    // in which the user can choose it
	prompts []string // for the texts that it needs
	run     func(m *menu, ctx context.Context, texts []string) error
}

func (a action) fits(s state) bool { return a.states&s != 0 }

var actions = [...]action{
	{"connect", disconnected, nil, (*menu).connect},
	{"disconnect", connected | authorized, nil, (*menu).disconnect},
	{"log in", connected | authorized, []string{"Your name: "}, (*menu).logIn},
	{"public message", connected | authorized, []string{"Your message to all: "}, (*menu).say},
	{"private message", authorized, []string{"To whom: ", "Your message: "}, (*menu).whisper},
	{"read the inbox", connected | authorized, nil, (*menu).readInbox},
	{"list users", connected | authorized, nil, (*menu).listUsers},
	{"joke", connected | authorized, nil, (*menu).joke},
	{"quit", disconnected | connected | authorized, nil, (*menu).quit},
}

// connect first switches to synchronous mode. It also works with servers without this
// mode, because messages and answers can be distinguished (P-44).
func (m *menu) connect(ctx context.Context, _ []string) error {
	opts := &client.Options{TLS: m.opts.TLS, Token: m.opts.Token}
	if m.opts.Trace {
		opts.Trace = m.screen.tracer()
	}
	limited, cancel := context.WithTimeout(ctx, m.opts.Timeout)
	defer cancel()
	conn, err := m.opts.Dial(limited, m.opts.Address, opts)
	if err != nil && ctx.Err() == nil {
		m.screen.say("%s", m.whyNotConnected(err))
	}
	if err != nil {
		return nil // the loop checks whether the context has ended
	}
	m.conn = conn
	m.screen.say("Connected to %s.", m.opts.Address)
	if !m.exchange(ctx, conn.Sync) && m.conn != nil && ctx.Err() == nil {
		m.screen.say("The server has no synchronous mode. Read the inbox to see new messages.")
	}
	return nil
}

func (m *menu) disconnect(context.Context, []string) error {
	m.hangUp()
	m.screen.say("Disconnected.")
	return nil
}

func (m *menu) logIn(ctx context.Context, texts []string) error {
	name := strings.TrimSpace(texts[0])
	if m.exchange(ctx, func(ctx context.Context) error { return m.conn.Login(ctx, name) }) {
		m.name = name
		m.screen.say("You are %s now.", proto.Visible(name))
	}
	return nil
}

func (m *menu) say(ctx context.Context, texts []string) error {
	var others int
	if m.exchange(ctx, func(ctx context.Context) (err error) {
		others, err = m.conn.Say(ctx, texts[0])
		return err
	}) {
		m.screen.say("Sent. Recipients: %d.", others)
	}
	return nil
}

func (m *menu) whisper(ctx context.Context, texts []string) error {
	name, text := strings.TrimSpace(texts[0]), texts[1]
	if m.exchange(ctx, func(ctx context.Context) error { return m.conn.Whisper(ctx, name, text) }) {
		m.screen.say("Sent to %s.", proto.Visible(name))
	}
	return nil
}

// readInbox first shows the messages that arrived before synchronous mode.
func (m *menu) readInbox(ctx context.Context, _ []string) error {
	messages := m.conn.Take()
	ok := m.exchange(ctx, func(ctx context.Context) error {
		inbox, err := m.conn.Inbox(ctx)
		messages = append(messages, inbox...)
		return err
	})
	if ok || len(messages) > 0 {
		m.screen.say("Messages: %d.", len(messages))
	}
	for _, msg := range messages {
		kind := "public "
		if msg.Private {
			kind = "private"
		}
		m.screen.say("  %s  %s: %s", kind, proto.Visible(msg.Sender), proto.Visible(msg.Text))
	}
	return nil
}

func (m *menu) listUsers(ctx context.Context, _ []string) error {
	var names []string
	if m.exchange(ctx, func(ctx context.Context) (err error) {
		names, err = m.conn.Users(ctx)
		return err
	}) {
		m.screen.say("Users: %d.", len(names))
	}
	for _, name := range names {
		m.screen.say("  %s", proto.Visible(name))
	}
	return nil
}

func (m *menu) joke(ctx context.Context, _ []string) error {
	var text string
	if m.exchange(ctx, func(ctx context.Context) (err error) {
		text, err = m.conn.Joke(ctx)
		return err
	}) {
		m.screen.say("%s", proto.Visible(text))
	}
	return nil
}

// quit discards the rest of a paste, because the shell would run it.
func (m *menu) quit(ctx context.Context, _ []string) error {
	m.passOver(ctx, burstGap)
	return errQuit
}
