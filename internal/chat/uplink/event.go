package uplink

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"
	"unicode"

	"parley/client"
	"parley/internal/errno"
	"parley/proto"
)

// Event is a [Status], an [Answer], a [Backlog], a [Gap], a [Postponed], a [client.Message]
// or a [client.Segment].
type Event any

// State says whether there is a connection.
type State int

// The states.
const (
	Connecting State = iota
	Online
	Waiting // for the next attempt
	Offline // until [Uplink.Connect]
)

// Status describes the uplink after each change and each answer.
type Status struct {
	State     State
	Address   string
	Err       error     // Waiting, Offline: why the connection ended; Online: why its login failed
	Retry     time.Time // Waiting: the time of the next attempt
	Name      string    // empty without a login
	Sync      bool      // messages go to the inbox (P-41)
	Users     []string
	Commands  []string // the answer to help
	RoundTrip time.Duration

	// Reclaiming means that our previous connection may still have the name. Messages wait for it,
	// for about 30 s. It is valid while Online.
	Reclaiming bool

	known bool   // an earlier status of this server was Online
	gap   bool   // a catch-up has found a [Gap], but has ended before it could report that
	had   string // our latest name on this server, unless we have given it up
}

// Fatal returns the error with which a program without a user should end, or nil. The first
// connection or its login has failed, or the server has sent us away.
func (s Status) Fatal() error {
	if s.Err == nil || s.known && s.State != Offline {
		return nil
	}
	return fmt.Errorf("%s: %w", s.Address, s.Err)
}

// Backlog is the newest public messages from before the first connection to a server.
type Backlog []client.Message

// Gap means that messages may be missing here.
type Gap struct{}

// Postponed means that the server has refused a patient message, which leaves again after Wait.
type Postponed struct {
	Err  error
	Wait time.Duration
}

// Request is a command for the server.
type Request struct {
	proto.Command
	Patient bool // send it again after a spam block within the timeout (P-61), and once after P-76
}

// Message returns the command that sends text to one user, or to everyone if to is empty.
func Message(to, text string) proto.Command {
	if to == "" {
		return proto.Command{Verb: proto.Msg, Text: []byte(text)}
	}
	return proto.Command{Verb: proto.Privmsg, Name: []byte(to), Text: []byte(text)}
}

func (r *Request) isMessage() bool { return r.Verb == proto.Msg || r.Verb == proto.Privmsg }

// Answer is the result of a request. The [Status] before it shows the effect.
type Answer struct {
	Request  *Request
	Err      error            // a [*client.Refused], a [*client.InputError] or [ErrUnanswered]
	Joke     string           // of joke
	Messages []client.Message // of inbox, history and search
}

// ErrUnanswered means that a request may or may not have taken effect. The uplink does not
// repeat it, because others could get a message twice.
var ErrUnanswered = errors.New("the connection ended before the answer")

func isRefusal(err error) bool {
	_, ok := errors.AsType[*client.Refused](err)
	return ok
}

// isTemporary reports whether a refused command may succeed later.
func isTemporary(err error) bool {
	return errors.Is(err, client.ErrNameTaken) || errors.Is(err, client.ErrNotNow) || errors.Is(err, client.ErrTooManyRequests)
}

// lastLine is a refusal that has ended the connection.
type lastLine struct{ *client.Refused }

func (e lastLine) Unwrap() error { return e.Refused }

func (e lastLine) Error() string {
	text := `the server's last line was "cmderr ` + e.Reason + `"`
	if errors.Is(e, client.ErrTokenRequired) {
		text += "; start again with --token-file"
	}
	return text
}

// fatal returns err if the connection cannot continue after it, else nil.
func fatal(err error) error {
	if _, unsent := errors.AsType[*client.InputError](err); unsent || isRefusal(err) && !client.Unwelcome(err) {
		return nil
	}
	return err
}

// diagnose says why a connection has ended, with the most important words first.
func diagnose(err error) error {
	if last, ok := errors.AsType[*client.Refused](err); ok {
		return lastLine{last}
	}
	if nonsense, ok := errors.AsType[*client.ProtocolError](err); ok {
		return nonsense
	}
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return errors.New("the server does not answer")
	case errors.As(err, new(tls.RecordHeaderError)):
		return errors.New("this port does not use TLS")
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return fmt.Errorf("the certificate is not trusted (see --tls-ca): %w", err)
	case errno.IsRefused(err):
		return errors.New("no server listens there")
	case errors.Is(err, io.EOF), errno.IsReset(err):
		return errors.New("the server closed the connection")
	}
	return err
}

// IsPoll reports whether a line on the wire is a command that the uplink sends every few seconds,
// or its answer.
func IsPoll(line []byte) bool {
	return bytes.HasPrefix(line, []byte("users")) || bytes.HasPrefix(line, []byte("help")) || bytes.HasPrefix(line, []byte("supported"))
}

// IsBlank reports whether a text has only white space and control bytes. No server accepts it (P-4).
func IsBlank(text string) bool {
	return strings.TrimFunc(text, func(r rune) bool { return r < ' ' || unicode.IsSpace(r) }) == ""
}
