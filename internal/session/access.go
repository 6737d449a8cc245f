package session

import (
	"crypto/sha256"
	"time"

	"parley/proto"
)

// A peer has so many tries and so much time to present a token.
const (
	tokenTries = 3
	tokenTime  = 30 * time.Second
)

// Guard knows what outlasts a connection: bans, and the budget of the peer's address.
type Guard interface {
	// Affords counts a costly command, and reports whether it may run (P-76).
	Affords(now time.Time) bool
	// AffordsText counts a message of size bytes, and reports whether it may be sent (P-76).
	AffordsText(now time.Time, size int) bool
	// Banned returns the last line for a peer that asks for a banned name, or nothing (P-75).
	Banned(now time.Time, name string) (line string)
}

// envelope is about what a message needs on the network besides its text: a name, a stamp, and the
// headers of a packet.
const envelope = 128

// overBudget counts a message for the peer's address, and returns the line that refuses it, if any
// (P-76).
func (s *Session) overBudget(now time.Time, text []byte) string {
	if s.opts.TextRate == 0 || s.Guard == nil || s.Guard.AffordsText(now, envelope+sentSize(text)) {
		return ""
	}
	return proto.CmdTooManyRequests
}

// expelIfBanned ends the session if a name is banned, and reports whether it is (P-75).
func (s *Session) expelIfBanned(now time.Time, name string) bool {
	if s.Guard == nil {
		return false
	}
	line := s.Guard.Banned(now, name)
	if line != "" {
		s.Expel(now, Banned, line)
	}
	return line != ""
}

// unlock handles a command of a peer that still owes a token.
func (s *Session) unlock(now time.Time, c proto.Command) {
	s.stats.Lines[c.Verb].Add(1)
	switch {
	case c.Verb != proto.Token:
		s.Reply(proto.CmdTokenRequired)
	case s.opts.isToken(c.Text):
		s.locked, s.behind = false, proto.TokenOK
		s.listen(now)
		s.ask(now, Ask{Kind: Join})
	case s.wrongTokens < tokenTries-1:
		s.wrongTokens++
		s.Reply(proto.CmdWrongToken)
	default:
		s.Expel(now, NoToken, proto.CmdWrongToken)
	}
}

// SetTokens replaces [Options.Tokens] while sessions exist.
func (o *Options) SetTokens(tokens []string) { o.Tokens, o.hashes = tokens, nil }

// isToken looks for a hash, so that its time does not show how close a guess or its length is. Nor does
// it grow with the number of tokens, because the whole chat waits for it.
func (o *Options) isToken(guess []byte) bool {
	if o.hashes == nil {
		o.hashes = make(map[[sha256.Size]byte]bool, len(o.Tokens))
		for _, token := range o.Tokens {
			o.hashes[sha256.Sum256([]byte(token))] = true
		}
	}
	return o.hashes[sha256.Sum256(guess)]
}
