package server

import (
	"cmp"
	"context"
	_ "embed"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"parley/internal/buffers"
	"parley/internal/cluster"
	"parley/internal/history"
	"parley/internal/session"
	"parley/internal/web"
	"parley/proto"
)

// Options are the settings of a server. Start from [Defaults].
type Options struct {
	Listen    string // address of the chat, host:port
	Sum       string // address of the warm-up service, or Off
	TLSListen string // address of the chat over TLS, or Off; used only with a certificate
	TLSCert   string // PEM file of a certificate, reloaded when it changes; the page uses it too
	TLSKey    string // PEM file of its key
	TLSSelf   bool   // instead of the files: a new self-signed certificate, see [Server.Certificate]
	ACME      ACME   // instead of the files: a certificate from an authority

	Web   string // address of the page and its WebSocket, or Off; empty: DefaultWeb if it is free
	Admin string // address of health, metrics and profiles, or Off; a port alone means loopback

	// Inherited are open listeners, such as those from systemd. Each must have the address of a
	// service, which then uses and closes it.
	Inherited []*net.TCPListener

	Downloads string // folder with the files of a release, which the page offers at /get; empty: none

	Board     string                    // address of BoardPage, or Off; a port alone means loopback
	BoardPage http.Handler              // shows a class what Observer has seen
	Observer  func(Connection) Observer // called for each new connection; nil if nobody observes

	WebOrigins []string // additional hosts of the page, whose pages may connect too (P-91); see web.ParseOrigin

	session.Options // for each connection of the chat and the warm-up service

	PeerTimeout time.Duration // how long a peer may be unreachable before its connection ends (P-11)

	MemoryLimit int            // memory limit of the program in bytes; 0 is no limit (P-74)
	Cgroup      buffers.Cgroup // what the kernel's buffers must fit into; empty: no limit

	MaxConns int // all connections; 0 is as many as the file descriptors allow (P-72)
	Admission
	Proxies Proxies
	Bans    string // JSON file of the bans; empty: they end with the server (P-75)

	History          string // SQLite file for public messages; empty: only the newest are stored, in memory (section X)
	HistoryRetention string // how long or how many messages the file stores: 30d, 1000000; empty: all

	HistoryBackup      string        // file for regular copies of History; empty: none
	HistoryBackupEvery time.Duration // the time between two of them

	// Cluster connects this server with others; without URLs it is a single server. Its
	// Log is that of the server.
	Cluster cluster.Options

	Log *slog.Logger // nil is no log

	// Starting, if not nil, ends when the server is to stop. Listen uses it only once
	// the history is open. From then on the caller must wait for Listen, or the history is not closed.
	Starting context.Context //nolint:containedctx // only a part of Listen may use it
}

const (
	// Off instead of an address turns a service off.
	Off = "off"
	// DefaultWeb is the default address of the page.
	DefaultWeb = ":8080"
	// DefaultTLS is the default address of the chat over TLS, used if there is a
	// certificate.
	DefaultTLS = ":1380"
)

// Defaults returns the default options.
func Defaults() Options {
	return Options{
		Admin:        Off,
		Board:        Off,
		Listen:       fmt.Sprintf(":%d", proto.DefaultPort),
		TLSListen:    DefaultTLS,
		Sum:          fmt.Sprintf(":%d", proto.DefaultSumPort),
		MaxLine:      proto.MaxLine,
		IdleTimeout:  time.Hour,
		WriteTimeout: 10 * time.Second,
		OutboxLimit:  1 << 20,
		SpamRate:     10,
		SpamBlock:    10 * time.Second,
		InboxLimit:   1000,
		InboxBytes:   1 << 20,
		Jokes:        ParseJokes(jokes),
		PeerTimeout:  20 * time.Second,

		HistoryBackupEvery: 24 * time.Hour,
	}
}

// OptionError reports an invalid option.
type OptionError struct {
	Option  string // its name on the command line, without the dashes
	Problem string // what is wrong and what to do
}

func (e *OptionError) Error() string { return e.Option + ": " + e.Problem }

// Reasonable bounds; a value beyond them is probably a typing error.
const (
	maxSpamRate = 1_000_000
	maxLine     = proto.MaxServerLine / 4 // cleaning can triple a text (P-9), and clients must take it
	maxBytes    = 1 << 30
	maxCount    = 10_000_000
	maxDuration = 365 * 24 * time.Hour
)

// Validate returns an [*OptionError] for the first invalid option.
func (o *Options) Validate() error {
	if o.Listen == Off {
		return &OptionError{"listen", "the chat cannot be turned off"}
	}
	for _, err := range []error{
		within("spam-rate", o.SpamRate, 0, maxSpamRate),
		within("max-line", o.MaxLine, 64, maxLine),
		within("inbox-limit", o.InboxLimit, 1, maxCount),
		within("inbox-bytes", o.InboxBytes, 1, maxBytes),
		within("max-conns", o.MaxConns, 0, maxCount),
		within("max-conns-per-ip", o.MaxConnsPerIP, 0, maxCount),
		within("connect-rate", o.ConnectRate, 0, maxSpamRate),
		within("request-rate", o.RequestRate, 0, maxSpamRate),
		within("text-rate", o.TextRate, 0, maxBytes),
		within("spam-block", o.SpamBlock, time.Millisecond, maxDuration),
		within("idle-timeout", o.IdleTimeout, time.Millisecond, maxDuration),
		within("write-timeout", o.WriteTimeout, time.Millisecond, maxDuration),
		within("history-backup-every", o.HistoryBackupEvery, time.Second, maxDuration),
		// A kernel counts keep-alive probes in seconds, up to nine hours.
		within("peer-timeout", o.PeerTimeout, 2*time.Second, time.Hour),
	} {
		if err != nil {
			return err
		}
	}
	if o.HistoryBackup != "" && o.History == "" {
		return &OptionError{"history-backup", "has no effect without --history"}
	}
	if _, err := history.ParseRetention(o.HistoryRetention); err != nil {
		return &OptionError{"history-retention", err.Error()}
	}
	if _, err := os.ReadDir(o.Downloads); o.Downloads != "" && err != nil {
		return &OptionError{"downloads", err.Error() + "; name a folder with the files of a release"}
	}
	return o.validateTogether()
}

func within[T int | time.Duration](option string, value, least, most T) error {
	if value < least || value > most {
		return &OptionError{option, fmt.Sprintf("must be from %v to %v, not %v", least, most, value)}
	}
	return nil
}

// validateTogether checks options that depend on each other.
func (o *Options) validateTogether() error {
	// A cleaned text may be three times as long as the original. An outbox must hold
	// several of these, or it would disconnect peers that read.
	if least := 16 * o.MaxLine; o.OutboxLimit < least || o.OutboxLimit > maxBytes {
		return &OptionError{"outbox-limit", fmt.Sprintf("must be from %d (16 times max-line) to %d, not %d",
			least, maxBytes, o.OutboxLimit)}
	}
	if least := LeastMemoryLimit(o.OutboxLimit); o.MemoryLimit != 0 && o.MemoryLimit < least {
		return &OptionError{"memory-limit", fmt.Sprintf("must be at least %d (32 MiB, and %d times outbox-limit), not %d",
			least, memoryPerOutbox, o.MemoryLimit)}
	}
	for _, text := range o.WebOrigins {
		if _, err := web.ParseOrigin(text); err != nil {
			return &OptionError{"web-origin", err.Error()}
		}
	}
	if err := cmp.Or(o.validateTLS(), tokensFit(o.Tokens, o.MaxLine)); err != nil {
		return err
	}
	if o.HistoryRetention != "" && o.History == "" {
		return &OptionError{"history-retention", "has no effect without --history"}
	}
	if o.Cluster.URLs != "" {
		if option, problem := o.Cluster.Validate(); problem != "" {
			return &OptionError{option, problem}
		}
		if o.History != "" {
			return &OptionError{"history", "in a cluster, NATS stores the messages; use --cluster-retention instead"}
		}
	}
	if len(o.Jokes) == 0 {
		return &OptionError{"jokes", "the file is empty; write one joke per line, in printable ASCII"}
	}
	for i, joke := range o.Jokes {
		if joke == "" || strings.ContainsFunc(joke, func(r rune) bool { return r < ' ' || r > '~' }) {
			return &OptionError{"jokes", fmt.Sprintf("joke %d is empty or not printable ASCII (P-16): %q", i+1, joke)}
		}
	}
	return nil
}

// tokensFit returns an error if a client could not send one of the tokens in a line (P-8).
func tokensFit(tokens []string, maxLine int) error {
	for i, token := range tokens {
		if needs := len("token \r") + len(token); needs > maxLine {
			return &OptionError{"access-token", fmt.Sprintf("token %d needs a max-line of %d, not %d; use a shorter one", i+1, needs, maxLine)}
		}
	}
	return nil
}

//go:embed jokes.txt
var jokes string

// ParseJokes splits text into jokes, one per line, and skips blank lines.
func ParseJokes(text string) []string {
	all := []string{}
	for line := range strings.Lines(strings.TrimPrefix(text, "\ufeff")) { // Notepad may add a byte order mark
		if joke := strings.TrimSpace(line); joke != "" {
			all = append(all, joke)
		}
	}
	return all
}
