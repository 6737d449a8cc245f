package chatclient_test

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"parley/internal/conform"
)

// openings are the commands that some terse clients send after connecting, instead of sync.
var openings = map[string][]string{
	"terse-async-users":    {"async", "users"},
	"terse-users":          {"users"},
	"terse-users-nul-sync": {"users", "\x00sync"},
	"terse-marked-users":   {conform.BOM + "users"},
	"terse-marked-async":   {conform.BOM + "async"},
	"terse-marked-unended": {conform.BOM + "sync"},
	"terse-spaced-unended": {"sync "},
	"terse-marked-login":   {},
}

// open sends a client's opening, and fails if users gets another answer than a list.
func open(name string, ask func(command string) string) error {
	commands, ok := openings[name]
	if !ok {
		commands = []string{"sync"}
	}
	for _, command := range commands {
		if answer := ask(command); command == "users" && !strings.HasPrefix(answer, "users ") {
			return errors.New("that is no list")
		}
	}
	return nil
}

// runTerse is a client at step 5 whose refusals are shorter than its line with the state. It shows no
// other error. Its name can make it log in only once, repeat a refused name, or hide refusals after
// a login. A strict one ends at a choice that is no number, and a slow one pauses after sync.
// One sends a NUL behind each login, one a byte order mark before it, and one no LF after sync.
func runTerse(name, address string, screen io.Writer) (err error) {
	var conn net.Conn
	var answers *bufio.Reader
	keys, state := bufio.NewScanner(os.Stdin), "disconnected"
	ask := func(command string) string {
		end := "\n"
		if name == "terse-login-with-nul" && command != "sync" {
			end += "\x00"
		}
		if strings.HasSuffix(name, "-unended") && strings.Contains(command, "sync") {
			end = ""
		}
		if name == "terse-marked-login" {
			command = conform.BOM + command
		}
		fmt.Fprint(conn, command+end)
		answer, _ := answers.ReadString('\n')
		return strings.TrimSpace(answer)
	}
	for fmt.Fprintf(screen, "You are %s.\n> ", state); keys.Scan(); fmt.Fprintf(screen, "You are %s.\n> ", state) {
		switch {
		case keys.Text() == "1":
			if conn, err = net.Dial("tcp", address); err != nil {
				return err
			}
			answers, state = bufio.NewReader(conn), "connected"
			if err := open(name, ask); err != nil {
				return err
			}
			if name == "terse-slow" {
				<-time.After(time.Second)
			}
		case len(keys.Text()) > 1 && name == "terse-once-strict":
			return errors.New("that is no number")
		case keys.Text() == "3" && (state == "connected" || !strings.HasPrefix(name, "terse-once")):
			fmt.Fprint(screen, "Name: ")
			keys.Scan()
			answer := ask("login " + keys.Text())
			if name == "terse-after-login" && state == "authorized" {
				continue
			}
			switch answer {
			case "loginok":
				state = "authorized"
			case "loginerr username already in use":
				if name == "terse-with-name" {
					fmt.Fprint(screen, keys.Text(), ": ")
				}
				fmt.Fprintln(screen, "Name is taken.")
			case "loginerr incorrect username format":
				fmt.Fprintln(screen, "Invalid name.")
			}
		}
	}
	return keys.Err()
}

// The template's line with the state is not a part of a refusal.
func TestShortRefusals(t *testing.T) {
	for _, name := range []string{"terse", "terse-once", "terse-once-strict", "terse-slow"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			results := run(t, conform.Options{Programs: programs(t, name), Only: []string{"client-login-refused"}}).Results
			if r := results[len(results)-1]; r.Status != conform.Remark || !strings.Contains(r.Message, "Name is taken.") {
				t.Error(describe(r))
			}
		})
	}
}

// Each check has another name, so the name is not a part of the words that they recognise.
func TestRefusalWithTheName(t *testing.T) {
	for _, r := range run(t, conform.Options{Programs: programs(t, "terse-with-name"), Only: []string{"client-late-answer"}}).Results {
		if r.Status == conform.Failed || r.Status == conform.Skipped {
			t.Error(describe(r))
		}
	}
}

// A mistake fails one check, also if the client has its own words or sends a query by itself.
func TestOneFailureDespiteAStyle(t *testing.T) {
	for name, want := range map[string]string{
		"terse-login-with-nul": "client-login-refused", "terse-async-users": "client-sync", "terse-users": "client-sync",
		"terse-marked-unended": "client-sync", "terse-spaced-unended": "client-sync",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, r := range run(t, conform.Options{Programs: programs(t, name), Only: []string{"client-late-answer"}}).Results {
				if (r.Status == conform.Failed) != (r.Check.ID == want) || r.Status == conform.Skipped {
					t.Error(describe(r))
				}
			}
		})
	}
}

// The report names an invisible mark, also if sync does not come first.
func TestMarkWithAnotherOpening(t *testing.T) {
	for name, want := range map[string]string{
		"terse-users-nul-sync": "NUL", "terse-marked-users": "byte order mark", "terse-marked-login": "byte order mark",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, r := range run(t, conform.Options{Programs: programs(t, name), Only: []string{"client-late-answer"}}).Results {
				isSync := r.Check.ID == "client-sync"
				if (r.Status == conform.Failed) != isSync || r.Status == conform.Skipped || isSync && !strings.Contains(fmt.Sprint(r.Habit), want) {
					t.Error(describe(r))
				}
			}
		})
	}
}

// A wrong word still stands for sync if a mark is in front of it.
func TestMarkedWordInsteadOfSync(t *testing.T) {
	results := run(t, conform.Options{Programs: programs(t, "terse-marked-async"), Only: []string{"client-modeok"}}).Results
	if r := results[len(results)-1]; r.Status == conform.Skipped {
		t.Error(describe(r))
	}
}

// The line with the state differs after a success, but it is no error.
func TestStateIsNoError(t *testing.T) {
	for name, check := range map[string]string{"terse": "client-cmderr", "terse-after-login": "client-login-refused"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			results := run(t, conform.Options{Programs: programs(t, name), Only: []string{check}}).Results
			if r := results[len(results)-1]; r.Kind != conform.NotShown {
				t.Error(describe(r))
			}
		})
	}
}
