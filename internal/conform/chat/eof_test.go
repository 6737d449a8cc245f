package chat_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/chat"
)

// unclosing is a small chat server that closes no connection. It counts how its clients leave.
type unclosing struct {
	forgets bool // removes a client at EOF
	crashes bool // at a reset
	hangs   bool // at a reset, but the program does not end
	tells   bool // sends all others a notice at a reset
	knows   bool // sends that notice only for a client that has logged in
	refuses bool // takes EOF for an unknown command, again and again
	running bool // the checker does not start it

	mu           sync.Mutex // guards all below
	members      map[net.Conn]bool
	eofs, resets int
	ending       string
	deaf         bool
}

func (u *unclosing) Start(context.Context) error {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.ending, u.deaf = "", false
	return nil
}

func (u *unclosing) Output() (last, ending string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	return "", u.ending
}

func (*unclosing) Elsewhere() string { return "" }
func (*unclosing) Stop()             {}

func (u *unclosing) serve(conn net.Conn) {
	lines, named := bufio.NewScanner(conn), false
	for lines.Scan() {
		u.mu.Lock()
		answer := "supported help"
		named = named || strings.HasPrefix(lines.Text(), "login ")
		if text, ok := strings.CutPrefix(lines.Text(), "msg "); ok {
			answer = fmt.Sprint("msgok ", len(u.members)-1)
			for other := range u.members {
				if other != conn {
					fmt.Fprintln(other, "msg Anonymous1", text)
				}
			}
		}
		if u.ending != "" {
			conn.Close()
		} else if !u.deaf {
			fmt.Fprintln(conn, answer)
		}
		u.mu.Unlock()
	}
	for u.refuses && lines.Err() == nil {
		if _, err := fmt.Fprintln(conn, "cmderr command not supported"); err != nil {
			break
		}
		<-time.After(conform.Gap)
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if lines.Err() == nil {
		u.eofs++
	} else {
		u.resets++
	}
	if u.crashes && errors.Is(lines.Err(), syscall.ECONNRESET) {
		u.ending = "exit status 1"
	}
	u.deaf = u.deaf || u.hangs && errors.Is(lines.Err(), syscall.ECONNRESET)
	if u.forgets || lines.Err() != nil {
		delete(u.members, conn)
	}
	if u.tells && (named || !u.knows) && lines.Err() != nil {
		for other := range u.members {
			fmt.Fprintln(other, "Anonymous1 left")
		}
	}
}

// check runs the checks that opts selects, and returns when all clients have left.
func (u *unclosing) check(t *testing.T, opts conform.Options) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var all sync.WaitGroup
	defer all.Wait()
	defer l.Close()
	u.members = make(map[net.Conn]bool)
	all.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			t.Cleanup(func() { conn.Close() })
			u.mu.Lock()
			u.members[conn] = true
			u.mu.Unlock()
			all.Go(func() { u.serve(conn) })
		}
	})
	opts.Address = l.Addr().String()
	if !u.running {
		opts.Server = u
	}
	checks, err := conform.Select(chat.Checks(), &opts)
	if err != nil {
		t.Fatal(err)
	}
	report, err := conform.Run(t.Context(), conform.Server, checks, opts)
	if err != nil {
		t.Fatal(err)
	}
	if report.Died != "" {
		t.Error(report.Died)
	}
	for _, r := range report.Results {
		if r.Status != conform.Passed && r.Status != conform.Remark {
			t.Errorf("%s %s: %s", r.Check.ID, r.Status, r.Message)
		}
	}
}

// If a server ignores EOF, each client that leaves in order may cost it a busy thread. Some still
// seem to: if a write gets the error of a reset, the reader sees EOF.
func TestServerThatIgnoresEOFGetsResets(t *testing.T) {
	t.Parallel()
	for _, id := range []string{"cut-help", "many-connections", "crowd-comes-and-goes"} {
		t.Run(id, func(t *testing.T) {
			t.Parallel()
			server := new(unclosing)
			if server.check(t, conform.Options{Only: []string{id}}); server.eofs > server.resets {
				t.Errorf("%d clients left with EOF, and only %d with a reset", server.eofs, server.resets)
			}
		})
	}
}

// The answers to a half-closed client are no notices of a reset.
func TestServerThatAnswersEOFGetsResets(t *testing.T) {
	t.Parallel()
	server := &unclosing{refuses: true}
	server.check(t, conform.Options{Only: []string{"cut-help"}})
	if server.eofs > server.resets {
		t.Errorf("%d clients left with EOF, and only %d with a reset", server.eofs, server.resets)
	}
}

// Some servers tell the others only about users with a name.
func TestFirstResetFollowsALogin(t *testing.T) {
	t.Parallel()
	server := &unclosing{tells: true, knows: true}
	if server.check(t, conform.Options{Only: []string{"second-client-served"}}); server.resets != 1 {
		t.Errorf("%d clients left with a reset", server.resets)
	}
}

// A server may crash on a reset, which must fail only the checks of resets.
func TestOtherServersGetNoResets(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		server *unclosing
		opts   conform.Options
	}{
		"only forgets to close": {&unclosing{forgets: true}, conform.Options{Only: []string{"cut-help"}}},
		"early step":            {&unclosing{}, conform.Options{Only: []string{"no-greeting", "line-end"}, Step: 14}},
		"already running":       {&unclosing{running: true}, conform.Options{Only: []string{"second-client-served"}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := test.server
			if server.check(t, test.opts); server.resets > 0 {
				t.Errorf("%d clients left with a reset", server.resets)
			}
		})
	}
}

// No check may notice what the first reset has done to the server.
func TestHarmfulResetIsTheLast(t *testing.T) {
	t.Parallel()
	for name, server := range map[string]*unclosing{"ends": {crashes: true}, "hangs": {hangs: true}, "tells": {tells: true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server.check(t, conform.Options{Only: []string{"cut-help"}})
		})
	}
}
