// Package control carries an operator's commands to a running server. A connection to its Unix
// socket has one request and one reply, both in JSON.
package control

import (
	"net/netip"
	"time"

	"parley/internal/access"
)

// Request is a command of parley admin with its arguments.
type Request struct {
	Command string        `json:"command"`
	Target  access.Target `json:"target,omitzero"` // kick, ban, unban, why
	Reason  access.Reason `json:"reason,omitzero"` // kick, ban
	For     time.Duration `json:"for,omitzero"`    // ban; 0 is for ever
	Yes     bool          `json:"yes,omitzero"`    // kick, ban: even if it hits many
	Level   string        `json:"level,omitzero"`  // log-level; empty changes nothing
}

// Reply is the result of a command. Lists that do not belong to the command are nil.
type Reply struct {
	Error    string      `json:"error,omitzero"`   // nothing has changed
	Warning  string      `json:"warning,omitzero"` // the command has taken effect
	Sessions []Session   `json:"sessions,omitzero"`
	Bans     access.Bans `json:"bans,omitzero"`
	Level    string      `json:"level,omitzero"`

	// The names of settings after a reload.
	Applied      []string `json:"applied,omitzero"`
	Unchanged    []string `json:"unchanged,omitzero"`
	NeedsRestart []string `json:"needs_restart,omitzero"`
}

// Session is a present or past connection.
type Session struct {
	ID      uint64     `json:"session"` // as in the log
	Name    string     `json:"name"`    // empty in the warm-up service, and before the token
	Address netip.Addr `json:"address"`
	Service string     `json:"service"`
	Lines   int        `json:"lines"` // that the client has sent
	Began   time.Time  `json:"began"`
	Ended   time.Time  `json:"ended,omitzero"`
	Reason  string     `json:"reason,omitzero"` // of the end, as in the log
}
