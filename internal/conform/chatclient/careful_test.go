package chatclient_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"testing"

	"parley/internal/conform"
)

// runCareful is a client that sends private messages only to names in the list of users.
func runCareful(address string, screen io.Writer) (err error) {
	var conn net.Conn
	var answers *bufio.Reader
	keys := bufio.NewScanner(os.Stdin)
	read := func(question string) string {
		fmt.Fprint(screen, question)
		keys.Scan()
		return keys.Text()
	}
	ask := func(command string) string {
		fmt.Fprintln(conn, command)
		answer, _ := answers.ReadString('\n')
		return answer
	}
	for choice := read("> "); choice != ""; choice = read("> ") {
		switch choice {
		case "1":
			if conn, err = net.Dial("tcp", address); err != nil {
				return err
			}
			answers = bufio.NewReader(conn)
			fmt.Fprint(screen, ask("sync"))
		case "3":
			fmt.Fprint(screen, ask("login "+read("Name: ")))
		case "5":
			if to, text := read("To: "), read("Text: "); slices.Contains(strings.Fields(ask("users")), to) {
				fmt.Fprint(screen, ask("privmsg "+to+" "+text))
			}
		}
	}
	return keys.Err()
}

func TestClientMayLookUpTheRecipient(t *testing.T) {
	opts := conform.Options{Programs: programs(t, "careful"), Only: []string{"client-private", "client-private-refused"}}
	for _, r := range run(t, opts).Results {
		if r.Status != conform.Passed {
			t.Error(describe(r))
		}
	}
}
