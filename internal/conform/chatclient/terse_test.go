package chatclient_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"

	"parley/internal/conform"
)

// runTerse is a client at step 5 whose refusals are shorter than its line with the state. It logs
// in only once if its name says so.
func runTerse(name, address string, screen io.Writer) (err error) {
	var conn net.Conn
	var answers *bufio.Reader
	keys, state := bufio.NewScanner(os.Stdin), "disconnected"
	ask := func(command string) string {
		fmt.Fprintln(conn, command)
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
			ask("sync")
		case keys.Text() == "3" && (state == "connected" || name != "terse-once"):
			fmt.Fprint(screen, "Name: ")
			keys.Scan()
			switch ask("login " + keys.Text()) {
			case "loginok":
				state = "authorized"
			case "loginerr username already in use":
				fmt.Fprintln(screen, "Name is taken.")
			default:
				fmt.Fprintln(screen, "Invalid name.")
			}
		}
	}
	return keys.Err()
}

// The template's line with the state is not a part of a refusal.
func TestShortRefusals(t *testing.T) {
	for _, name := range []string{"terse", "terse-once"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			results := run(t, conform.Options{Programs: programs(t, name), Only: []string{"client-login-refused"}}).Results
			if r := results[len(results)-1]; r.Status != conform.Remark || !strings.Contains(r.Message, "Name is taken.") {
				t.Error(describe(r))
			}
		})
	}
}
