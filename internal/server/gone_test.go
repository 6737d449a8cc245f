package server_test

import (
	"context"
	"crypto/tls"
	"database/sql"
	"io"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	_ "modernc.org/sqlite" // another program that uses the file
)

// lockFile keeps a history file locked until unlock, as another program may.
func lockFile(t *testing.T, file string) (unlock func()) {
	t.Helper()
	db, err := sql.Open("sqlite", file+"?_pragma=busy_timeout(20000)")
	if err != nil {
		t.Fatal(err)
	}
	db.SetMaxOpenConns(1)
	if _, err := db.ExecContext(context.Background(), "BEGIN IMMEDIATE"); err != nil {
		t.Fatal(err)
	}
	return func() { _ = db.Close() }
}

// A sender whose message waits for the disk, and that goes away, is not a member any
// more: its lines have taken effect. One that only ended its side gets its answers
// once they are known.
//
// Rules: P-10, P-11, X-4
func TestWhoWaitsForTheDiskMayLeave(t *testing.T) {
	for how, leave := range map[string]func(*peer){
		"half-close": func(p *peer) { p.CloseWrite() },
		"close":      func(p *peer) { p.Close() },
		"reset":      func(p *peer) { p.SetLinger(0); p.Close() },
	} {
		t.Run(how, func(t *testing.T) {
			opts := options()
			opts.History = filepath.Join(t.TempDir(), "said.db")
			_, addrs := start(t, opts)
			other, ghost := join(t, addrs["chat"]), join(t, addrs["chat"])
			ghost.expect("stamp", "modeok")
			ghost.expect("login ghost", "loginok")
			unlock := lockFile(t, opts.History)
			defer unlock()
			ghost.send("msg one\nhistory 1\nmsg two\nhelp\n")
			if got := other.line(); got != "msg ghost one" {
				t.Fatal(got)
			}
			leave(ghost)
			if how != "reset" { // after one, what nobody has read may be gone
				if got := other.line(); got != "msg ghost two" {
					t.Fatal(got)
				}
			}
			other.until("users", func(a string) bool { return a == "users Anonymous1" })
			late := join(t, addrs["chat"])
			late.expect("login late", "loginok")
			late.expect("privmsg ghost hello", "msgerr incorrect recipient")
			late.expect("login ghost", "loginok")
			unlock()
			if how != "half-close" {
				return
			}
			answers, err := io.ReadAll(ghost.lines)
			if err != nil {
				t.Fatal(err)
			}
			for _, want := range []string{"msgok 1 ", "history 1\n", "@", "msgok 1 ", "supported login"} {
				line, rest, _ := strings.Cut(string(answers), "\n")
				if answers = []byte(rest); !strings.HasPrefix(line+"\n", want) || strings.HasPrefix(line, "msgok 1 0 ") {
					t.Errorf("got %q, want %q", line, want)
				}
			}
			if len(answers) > 0 {
				t.Errorf("and then %q", answers)
			}
		})
	}
}

// The same over TLS and WebSocket, where the peer's end shows elsewhere.
//
// Rules: P-11, P-90
func TestWhoWaitsForTheDiskMayLeaveAnyWay(t *testing.T) {
	for name, dial := range map[string]func(ctx context.Context, addrs map[string]string) (net.Conn, error){
		"tls": func(ctx context.Context, addrs map[string]string) (net.Conn, error) {
			d := tls.Dialer{Config: &tls.Config{InsecureSkipVerify: true}} //nolint:gosec // it is our own server
			return d.DialContext(ctx, "tcp", addrs["tls"])
		},
		"web": func(ctx context.Context, addrs map[string]string) (net.Conn, error) {
			return dialWebSocket(ctx, addrs["web"])
		},
	} {
		t.Run(name, func(t *testing.T) {
			opts := options()
			opts.History = filepath.Join(t.TempDir(), "said.db")
			if name == "tls" {
				overTLS(t, &opts)
			} else {
				opts.Web = "127.0.0.1:0"
			}
			_, addrs := start(t, opts)
			other := join(t, addrs["chat"])
			ghost, err := dial(t.Context(), addrs)
			if err != nil {
				t.Fatal(err)
			}
			unlock := lockFile(t, opts.History)
			defer unlock()
			if _, err := io.WriteString(ghost, "stamp\nmsg one\n"); err != nil {
				t.Fatal(err)
			}
			if got := other.line(); got != "msg Anonymous2 one" {
				t.Fatal(got)
			}
			ghost.Close()
			other.until("users", func(a string) bool { return a == "users Anonymous1" })
		})
	}
}

// So many answers wait for the disk that the server handles no more lines of a browser. It neither
// reads nor writes then, and still notices the close frame.
//
// Rules: P-11, P-71, P-90
func TestBrowserLeavesWhileItsLinesWait(t *testing.T) {
	opts := options()
	opts.History, opts.Web = filepath.Join(t.TempDir(), "said.db"), "127.0.0.1:0"
	_, addrs := start(t, opts)
	other := join(t, addrs["chat"])
	ghost, err := dialWebSocket(t.Context(), addrs["web"])
	if err != nil {
		t.Fatal(err)
	}
	defer lockFile(t, opts.History)()
	if _, err := io.WriteString(ghost, "stamp\nmsg one\n"+strings.Repeat("help\n", 2000)); err != nil {
		t.Fatal(err)
	}
	if got := other.line(); got != "msg Anonymous2 one" {
		t.Fatal(got)
	}
	if _, err := io.ReadFull(ghost, make([]byte, len("modeok\n"))); err != nil { // unread bytes would cause a reset
		t.Fatal(err)
	}
	ghost.Close()
	other.until("users", func(a string) bool { return a == "users Anonymous1" })
}

// A sender gets ID 0 if the file stays locked, and then the private messages that have waited behind
// its answer.
//
// Rules: X-4
func TestSenderStopsWaitingForTheDisk(t *testing.T) {
	if testing.Short() {
		t.Skip("NOT RUN: it waits for 8 s")
	}
	t.Parallel()
	opts := options()
	opts.History = filepath.Join(t.TempDir(), "said.db")
	_, addrs := start(t, opts)
	other, sender := join(t, addrs["chat"]), join(t, addrs["chat"])
	other.expect("login other", "loginok")
	sender.expect("stamp", "modeok")
	sender.expect("login sender", "loginok")
	unlock := lockFile(t, opts.History)
	defer unlock()
	sender.send("msg one\n")
	other.line()
	other.expect("privmsg sender two", "msgok 1")
	if answer, private := sender.line(), sender.line(); !strings.HasPrefix(answer, "msgok 1 0 ") || !strings.HasSuffix(private, " two") {
		t.Fatalf("got %q and %q", answer, private)
	}
	unlock()
	other.until("search one", func(a string) bool { return a == "search 1" }) // the server has not given up the message
}

// A stop does not wait for a locked file, so the sender still gets what has waited behind its answer.
//
// Rules: P-73, X-4
func TestStopWhileASenderWaitsForTheDisk(t *testing.T) {
	if testing.Short() {
		t.Skip("NOT RUN: it waits for 3 s")
	}
	t.Parallel()
	opts := options()
	opts.History = filepath.Join(t.TempDir(), "said.db")
	srv, addrs := start(t, opts)
	other, sender := join(t, addrs["chat"]), join(t, addrs["chat"])
	other.expect("login other", "loginok")
	sender.expect("stamp", "modeok")
	sender.expect("login sender", "loginok")
	unlock := lockFile(t, opts.History)
	defer unlock()
	sender.send("msg one\n")
	other.line()
	other.expect("privmsg sender two", "msgok 1")
	ctx, cancel := context.WithTimeout(t.Context(), 6*time.Second) // less than a sender waits
	defer cancel()
	ended := make(chan error, 1)
	go func() { ended <- srv.Shutdown(ctx) }()
	if answer, private := sender.line(), sender.line(); !strings.HasPrefix(answer, "msgok 1 0 ") || !strings.HasSuffix(private, " two") {
		t.Errorf("got %q and %q", answer, private)
	}
	unlock()
	<-ended
}
