package chatclient_test

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/drive"
)

// runCareful is a client that sends private messages only to names in the list of users. Its name can
// make it connect early, slowly or twice, ask a question after a refused login, or change capitals.
func runCareful(name, address string, screen io.Writer) (err error) {
	var conn net.Conn
	var answers *bufio.Reader
	var users string
	keys := bufio.NewScanner(os.Stdin)
	read := func(question string) string {
		fmt.Fprint(screen, question)
		keys.Scan()
		if strings.HasSuffix(name, "-lowers-"+question) {
			return strings.ToLower(keys.Text())
		}
		if text := keys.Text(); name == "careful-capitalizes-"+question && text != "" {
			return strings.ToUpper(text[:1]) + text[1:]
		}
		return keys.Text()
	}
	ask := func(command string) string {
		if name == "careful-formats" {
			command = fmt.Sprintf("%s"+command, "")
		}
		fmt.Fprintln(conn, command)
		answer, _ := answers.ReadString('\n')
		if name == "careful-never-equal" {
			return "That did not work: " + answer
		}
		return answer
	}
	connect := func() {
		if conn != nil && name == "careful-early-probing" || strings.HasSuffix(name, "-probing-each-time") || name == "careful-probing-once" && answers == nil {
			if probe, err := net.Dial("tcp", address); err == nil {
				probe.Close()
			}
			if name == "careful-probing-once" {
				<-time.After(conform.DefaultTimeout / 2)
			}
		}
		if name == "careful-twice-probing-each-time" {
			if probe, err := net.Dial("tcp", address); err == nil {
				probe.Close()
			}
		}
		if conn == nil || strings.HasPrefix(name, "careful-early-twice") {
			if name == "careful-slow" || name == "careful-early-twice-slow" && conn != nil {
				fmt.Fprint(screen, "Connecting...")
				<-time.After(conform.DefaultTimeout * 3 / 2)
			}
			conn, err = net.Dial("tcp", address)
			answers = bufio.NewReader(conn)
			if name == "careful-early-slow" {
				<-time.After(2 * conform.DefaultTimeout)
			}
			fmt.Fprint(screen, ask("sync"))
		}
	}
	if name == "careful-early-twice-slow" {
		fmt.Fprintln(screen, "Chat")
	}
	if strings.HasPrefix(name, "careful-early") {
		connect()
	} else if name == "careful-probing" || name == "careful-first-probing-each-time" {
		if probe, err := net.Dial("tcp", address); err == nil {
			probe.Close()
		}
	}
	for choice := read("> "); choice != ""; choice = read("> ") {
		switch choice {
		case "1":
			connect()
		case "2", "9": // it waits for the server's EOF, as Node does after socket.end()
			conn.(*net.TCPConn).CloseWrite()
			_, _ = io.Copy(io.Discard, answers)
			if conn = nil; choice == "9" {
				return nil
			}
		case "3":
			login := "login " + read("Name: ")
			if strings.HasPrefix(name, "careful-lists-before") {
				ask("users")
			}
			if strings.HasPrefix(name, "careful-lists-behind") {
				login += "\nusers"
			}
			answer := ask(login)
			if strings.HasPrefix(name, "careful-lists-behind") {
				_, _ = answers.ReadString('\n')
			}
			if fmt.Fprint(screen, answer); name == "careful-asking" && answer != "loginok\n" {
				read("Try again? (y/n)\n")
			}
		case "4":
			fmt.Fprint(screen, ask("msg "+read("Text: ")))
		case "5":
			if to, text := read("To: "), read("Text: "); strings.Contains(strings.ToLower(ask("users")), strings.ToLower(to)) {
				fmt.Fprint(screen, ask("privmsg "+to+" "+text))
			}
		case "6": // it looks for the kind of a message in the whole line
			count := 0
			for fmt.Sscanf(ask("inbox"), "inbox %d", &count); count > 0; count-- {
				line, _ := answers.ReadString('\n')
				_, rest, _ := strings.Cut(line, " ")
				if name == "careful-capitalizes-senders" {
					rest = strings.ToUpper(rest[:1]) + rest[1:]
				}
				if name != "careful-formats" {
					rest = strings.ReplaceAll(rest, "%", "%%")
				}
				label := fmt.Sprint("private: ", strings.Contains(line, "privmsg"))
				if private, ok := strings.CutPrefix(name, "careful-labels-"); ok {
					label = map[bool]string{true: "Private", false: "Message"}[strings.HasPrefix(line, private)]
				}
				fmt.Fprintf(screen, "%s, from "+rest, label)
			}
		case "7":
			if name != "careful-appends" {
				users = ""
			}
			users += ask("users")
			fmt.Fprint(screen, users)
		}
	}
	return errors.Join(err, keys.Err())
}

func TestCarefulClients(t *testing.T) {
	keys, err := drive.ParseKeys("keys.toml", drive.Template+`questions = ["Try again?", "n"]`)
	if err != nil {
		t.Fatal(err)
	}
	for name, only := range map[string][]string{
		"careful":                         {"client-private", "client-private-refused", "client-modeok", "client-quit"},
		"careful-slow":                    {"client-connect"},
		"careful-early":                   {"client-login"},
		"careful-early-twice":             {"client-login"},
		"careful-early-twice-slow":        {"client-login"},
		"careful-early-probing":           {"client-login"},
		"careful-probing":                 {"client-login"},
		"careful-probing-each-time":       {"client-login", "client-reconnect", "client-quit"},
		"careful-early-probing-each-time": {"client-reconnect"},
		"careful-first-probing-each-time": {"client-login", "client-reconnect"},
		"careful-twice-probing-each-time": {"client-login"},
		"careful-probing-once":            {"client-reconnect"},
		"careful-early-slow":              {"client-sync"},
		"careful-asking":                  {"client-login-refused"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			programs, err := drive.New(drive.Options{Command: []string{"env", client + "=1", os.Args[0], name, "{host}:{port}"}, Keys: keys})
			if err != nil {
				t.Fatal(err)
			}
			wantPassed(t, run(t, conform.Options{Programs: programs, Only: only}))
		})
	}
}

func TestCommandsKeepCapitals(t *testing.T) {
	for question, check := range map[string]string{"Name: ": "client-login", "To: ": "client-private", "Text: ": "client-private"} {
		for _, name := range []string{"careful-lowers-" + question, "careful-capitalizes-" + question} {
			programs, err := drive.New(drive.Options{Command: []string{"env", client + "=1", os.Args[0], name, "{host}:{port}"}})
			if err != nil {
				t.Fatal(err)
			}
			results := run(t, conform.Options{Programs: programs, Only: []string{check}}).Results
			if r := results[len(results)-1]; r.Status != conform.Failed || !strings.Contains(r.Cause, "capitals") {
				t.Errorf("%s: %s has %s: %s", name, r.Check.ID, r.Status, r.Cause)
			}
		}
	}
}

// A query next to a wrong login needs its answer too. Otherwise the client is out of step in all checks.
func TestQueryNextToAWrongLogin(t *testing.T) {
	for _, name := range []string{"careful-lists-before-lowers-Name: ", "careful-lists-behind-lowers-Name: "} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			programs, err := drive.New(drive.Options{Command: []string{"env", client + "=1", os.Args[0], name, "{host}:{port}"}})
			if err != nil {
				t.Fatal(err)
			}
			for _, r := range run(t, conform.Options{Programs: programs, Only: []string{"client-login-refused"}}).Results {
				if r.Status != conform.Passed && r.Check.ID != "client-login" {
					t.Errorf("%s has %s: %s", r.Check.ID, r.Status, r.Message)
				}
			}
		})
	}
}

func TestSlipsAreNamed(t *testing.T) {
	for _, c := range []struct {
		name, check string
		status      conform.Status
		says        string
	}{
		{"careful", "client-inbox-kinds", conform.Failed, "look the same"},
		{"careful-labels-privmsg", "client-inbox-kinds", conform.Passed, ""},
		{"careful-labels-msg", "client-inbox-kinds", conform.Remark, "to swap"},
		{"careful-capitalizes-senders", "client-inbox", conform.Failed, "changes the names"},
		{"careful", "client-users", conform.Passed, ""},
		{"careful-appends", "client-users", conform.Remark, "who has left"},
		{"careful", "client-inbox-words", conform.Passed, ""},
		{"careful-formats", "client-inbox-words", conform.Failed, "%!"},
		{"careful-formats", "client-public", conform.Failed, "%!"},
		{"careful", "client-login-refused", conform.Passed, ""},
		{"careful-never-equal", "client-login-refused", conform.Remark, "“loginok” for a refusal"},
		{"careful-never-equal", "client-modeok", conform.Remark, "“modeok” for a refusal"},
	} {
		t.Run(c.name+"/"+c.check, func(t *testing.T) {
			t.Parallel()
			programs, err := drive.New(drive.Options{Command: []string{"env", client + "=1", os.Args[0], c.name, "{host}:{port}"}})
			if err != nil {
				t.Fatal(err)
			}
			results := run(t, conform.Options{Programs: programs, Only: []string{c.check}}).Results
			r := results[slices.IndexFunc(results, func(r conform.Result) bool { return r.Check.ID == c.check })]
			if r.Status != c.status || !strings.Contains(r.Message+r.Cause, c.says) {
				t.Errorf("it has %s: %s", r.Status, r.Message)
			}
		})
	}
}
