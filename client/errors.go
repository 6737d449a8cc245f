package client

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"parley/proto"
)

// Reasons for a refusal. [errors.Is] finds them in a [*Refused].
var (
	ErrBadName      = errors.New("incorrect username format")    // P-23
	ErrNameTaken    = errors.New("username already in use")      // P-24
	ErrNotNow       = errors.New("not possible at the moment")   // P-27
	ErrUnauthorized = errors.New("login needed")                 // P-52
	ErrNoRecipient  = errors.New("nobody has this name")         // P-52
	ErrBusy         = errors.New("the recipient is busy")        // P-71; try again later
	ErrSpam         = errors.New("too many messages")            // P-61, see Refused.RetryAfter
	ErrUnsupported  = errors.New("command not supported")        // P-30
	ErrLineTooLong  = errors.New("line too long for the server") // P-8
	ErrServerFull   = errors.New("server full")                  // P-72

	ErrTooManyRequests = errors.New("too many requests from this address") // P-76
)

var refusals = map[string]error{
	proto.LoginBadName:    ErrBadName,
	proto.LoginTaken:      ErrNameTaken,
	proto.LoginNotNow:     ErrNotNow,
	proto.MsgUnauthorized: ErrUnauthorized,
	proto.MsgNoRecipient:  ErrNoRecipient,
	proto.MsgBusy:         ErrBusy,
	proto.CmdUnsupported:  ErrUnsupported,
	proto.CmdLineTooLong:  ErrLineTooLong,
	proto.CmdServerFull:   ErrServerFull,

	proto.CmdTooManyRequests: ErrTooManyRequests,
	proto.CmdKicked:          ErrKicked,
	proto.CmdBanned:          ErrBanned,
	proto.CmdNotAllowed:      ErrNotAllowed,
	proto.CmdTokenRequired:   ErrTokenRequired,
	proto.CmdWrongToken:      ErrWrongToken,
	proto.CmdTokenNeedsTLS:   ErrTokenNeedsTLS,
}

// Refused is an answer that refuses a command. The connection continues, unless the
// server is full or the client is [Unwelcome].
type Refused struct {
	// Command is the refused command, or [proto.Unsupported] if the server refused the
	// connection (P-72).
	Command proto.Verb
	// Kind is [proto.LoginRefused], [proto.MsgRefused] or [proto.CmdRefused].
	Kind proto.Kind
	// Reason is the server's text, at most its first 512 bytes.
	Reason string

	is error // one of the errors above, or nil for an unknown reason
}

func refusal(verb proto.Verb, line []byte, l proto.ServerLine) *Refused {
	reason := string(l.Text[:min(len(l.Text), 512)])
	e := &Refused{Command: verb, Kind: l.Kind, Reason: reason, is: refusals[proto.WithoutDetails(string(line))]}
	if l.Kind == proto.MsgRefused && strings.HasPrefix(e.Reason, "spam") {
		e.is = ErrSpam
	}
	return e
}

func (e *Refused) Error() string {
	if errors.Is(e.is, ErrKicked) || errors.Is(e.is, ErrBanned) {
		return "you were " + proto.Visible(e.Reason)
	}
	what := e.Command.String()
	if e.Command == proto.Unsupported || Unwelcome(e.is) {
		what = "the connection"
	}
	return fmt.Sprintf("the server refused %s: %s", what, proto.Visible(e.Reason))
}

// Unwrap returns the error above that the reason stands for, or nil.
func (e *Refused) Unwrap() error { return e.is }

// RetryAfter returns how long messages are still refused as spam, in whole seconds
// (P-61). ok is false if the reason does not contain a time.
func (e *Refused) RetryAfter() (wait time.Duration, ok bool) {
	s, found := strings.CutPrefix(e.Reason, "spam, blocked for ")
	s, unit := strings.CutSuffix(s, " s")
	n, err := strconv.ParseUint(s, 10, 16)
	return time.Duration(n) * time.Second, found && unit && err == nil
}

// InputError says why a command cannot be sent. Nothing was sent.
type InputError struct {
	Command proto.Verb
	Reason  string
}

func (e *InputError) Error() string { return fmt.Sprintf("%s not sent: %s", e.Command, e.Reason) }

// ProtocolError is a violation of the protocol by the server. It ends the connection.
type ProtocolError struct {
	Line    string // the line, at most its first 256 bytes
	Awaited string // a description of the expected line
	Err     error  // [proto.ErrLineTooLong] if the line was too long, else nil
}

func (e *ProtocolError) Error() string {
	if e.Err != nil {
		return fmt.Sprintf("the server broke the protocol: %v where %s was awaited", e.Err, e.Awaited)
	}
	return fmt.Sprintf("the server broke the protocol: it sent \"%s\" where %s was awaited", proto.Visible(e.Line), e.Awaited)
}

func (e *ProtocolError) Unwrap() error { return e.Err }

func broken(line []byte, awaited string) *ProtocolError {
	return &ProtocolError{Line: string(line[:min(len(line), 256)]), Awaited: awaited}
}
