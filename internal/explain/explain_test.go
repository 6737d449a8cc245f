package explain_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"parley/internal/explain"
	"parley/proto"
)

var noon = time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC)

// talk explains a conversation: "> " begins a line of the client, "< " one of the server.
// step is the number of bytes in a segment; 0 is a line each.
func talk(lines string, step int) (events []explain.Event) {
	c := explain.New(explain.Options{})
	at := noon
	for line := range strings.Lines(lines) {
		from := proto.Client
		if line[0] == '<' {
			from = proto.Server
		}
		b := []byte(strings.NewReplacer(`\r`, "\r", `\xff`, "\xff", `\e`, "\x1b").Replace(line[2:]))
		for len(b) > 0 {
			n := len(b)
			if step > 0 {
				n = min(step, n)
			}
			events = append(events, c.Receive(at, from, b[:n])...)
			b = b[n:]
		}
		at = at.Add(10 * time.Millisecond)
	}
	return events
}

// show writes events as a test expects them: rule and text of each finding.
func show(events []explain.Event) string {
	var b strings.Builder
	for _, e := range events {
		for _, f := range e.Findings {
			fmt.Fprintf(&b, "%s: %s: %s\n", f.By, f.Rule, f.Text)
		}
	}
	return strings.TrimSpace(b.String())
}

func TestMeanings(t *testing.T) {
	events := talk(`> sync
< msg bob hi
< modeok
> login alice
< loginok
> msg hello
< msgok 3
> inbox
< inbox 1
< privmsg bob psst
> users
< users alice bob
`, 0)
	var got []string
	for _, e := range events {
		means, about := e.Meaning()
		got = append(got, fmt.Sprintf("%s (%s) %s", means, about, e.Answers))
	}
	want := []string{
		"put messages into my inbox from now on (P-41) ",
		"bob sent this to everybody; it is not the answer to sync, which is still to come (P-50, P-44) ",
		"done: the mode has changed (P-41, X-3) sync",
		"take the name alice (P-22) ",
		"the name is yours (P-22) login alice",
		"send this to everybody (P-50) ",
		"the message went to 3 recipients (P-50) msg hello",
		"give me the messages in my inbox (P-53) ",
		"your inbox: 1 message (P-53) inbox",
		"bob sent this to you only (P-51) ",
		"who is here? (P-55) ",
		"everybody who is here, in the order of connecting (P-55) users",
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	if found := show(events); found != "" {
		t.Error("a correct conversation has findings:", found)
	}
	if last := events[len(events)-1]; last.State != (explain.State{Name: "alice", Sync: true}) || last.Took != 10*time.Millisecond {
		t.Errorf("at the end: %+v", last)
	}
}

func TestFindings(t *testing.T) {
	for lines, want := range map[string]string{
		"> help\\r\n":                                 "client: P-3",
		"> \n":                                        "client: P-5",
		"> MSG hi\n":                                  "client: P-30: commands are lower-case: msg",
		"> quit\n":                                    "client: P-30",
		"> msg \\xff\n":                               "client: P-9",
		"< msg bob hi\\r\n":                           "server: P-2",
		"< \n":                                        "server: P-14",
		"< Welcome!\n":                                "server: P-14",
		"> help\n< Hello\n":                           "server: P-43: \"help\" has no such answer",
		"> help\n< modeok\n":                          "server: P-43: this does not answer \"help\"",
		"> msg hi\n< msgok 1\n< msgok 1\n":            "server: P-43: no command is waiting",
		"> login a b\n< loginok\n":                    "server: P-23",
		"> privmsg bob hi\n< msgok 1\n":               "server: P-52",
		"> login bob\n< loginok\n< msg bob hi\n":      "server: P-50",
		"> sync\n< modeok\n< msg bob hi\n":            "server: P-41",
		"> inbox\n< inbox 2\n< msg a b\n< nope\n":     "server: P-53",
		"> users\n< users a, b\n":                     "server: P-55",
		"> inbox\n> users\n< inbox 2\n< users a\n":    "server: P-53",
		"> sync \n< modeok\n":                         "client: P-13",
		"< msg bob \\e[2J\n":                          "server: P-9",
		"< @7 2026-11-22T16:49:00.123Z msg a b\n":     "server: X-3",
		"> msg hi\n< msgerr spam, blocked for 10 s\n": "client: P-60",
		strings.Repeat("> users\n< users a\n", 6):     "client: P-41",
		"> msg " + strings.Repeat("x", 20_000) + "\n< cmderr line too long\n": "client: P-8",
		"> 2+3\n< 5\n> 2+x\n< error\n> game over\n":                           "",
		"> 2+3\n< 6\n":             "server: S-1: the right answer to \"2+3\" is 5",
		"> 2+3\n< 5\n> 0+1\n< 1\n": "server: S-2",
		"< cmderr server full\n":   "",
	} {
		got := show(talk(lines, 0))
		if !strings.HasPrefix(got, want) || want == "" && got != "" || strings.Contains(got, "\n") {
			t.Errorf("%.60q: got %s, want only %s", lines, got, want)
		}
	}
}

// Segments change only the places that an event reports for them.
func TestSegmentsDoNotMatter(t *testing.T) {
	const lines = "> sync\n< msg æøå hi\n< modeok\n> dance\\r\n< cmderr command not supported\n> inbox\n< inbox 1\n< msg a b\n"
	plain := func(events []explain.Event) string {
		for i := range events {
			events[i].Cuts = nil
		}
		return fmt.Sprintf("%+v", events)
	}
	want := plain(talk(lines, 0))
	for step := 1; step < 9; step++ {
		if got := plain(talk(lines, step)); got != want {
			t.Errorf("in segments of %d: got\n%s\nwant\n%s", step, got, want)
		}
	}
}

// After missing bytes, nobody can say which command an answer belongs to.
func TestLost(t *testing.T) {
	for _, side := range []proto.Side{proto.Client, proto.Server} {
		c := explain.New(explain.Options{})
		events := c.Receive(noon, proto.Client, []byte("users\n"))
		events = append(events, c.Receive(noon, side, []byte("he"))...)
		events = append(events, c.Lose(noon, side, 7))
		events = append(events, c.Receive(noon, side, []byte("elp\n"))...)
		events = append(events, c.Receive(noon, proto.Server, []byte("modeok\nmsg bob hi\nmsgok 1\n"))...)
		events = append(events, c.Receive(noon, proto.Client, []byte("joke\n"))...)
		events = append(events, c.Receive(noon, proto.Server, []byte("inbox 2\nusers ann\n"))...)
		events = append(events, c.End(noon, proto.Server, false)...)
		if found := show(events); found != "" {
			t.Errorf("after lost bytes of the %s: %s", side, found)
		}
		if means, _ := events[1].Meaning(); means != "7 bytes are missing here" {
			t.Error(means)
		}
	}
}

// A client that floods the server without reading gets one finding, and the server none.
func TestTooManyRequests(t *testing.T) {
	for request, answer := range map[string]string{"joke\nhelp\n": "joke ha\nsupported x\n", "1+1\n2+2\n": "2\n4\n"} {
		c := explain.New(explain.Options{})
		events := c.Receive(noon, proto.Client, []byte(strings.Repeat(request, 20_000)))
		events = append(events, c.Receive(noon, proto.Server, []byte(strings.Repeat(answer, 20_000)))...)
		if found := show(events); !strings.HasPrefix(found, "client: P-71: ") || strings.Contains(found, "\n") {
			t.Errorf("%q: %.200s", request, found)
		}
	}
}

func FuzzConversation(f *testing.F) {
	f.Add([]byte("sync\nusers\n"), []byte("modeok\nmsg a b\nusers a\n"), uint8(3))
	f.Add([]byte("inbox\n\xff\xfe\n"), []byte("inbox 99999999\nmsg a b\n\n"), uint8(1))
	f.Fuzz(func(_ *testing.T, client, server []byte, step uint8) {
		c := explain.New(explain.Options{})
		for len(client)+len(server) > 0 {
			for side, b := range map[proto.Side]*[]byte{proto.Client: &client, proto.Server: &server} {
				n := min(int(step)+1, len(*b))
				c.Receive(noon, side, (*b)[:n])
				*b = (*b)[n:]
			}
		}
		c.End(noon, proto.Client, false)
		c.End(noon, proto.Server, true)
	})
}

// Tokens, budgets and bans break no rule.
func TestAccess(t *testing.T) {
	if found := show(talk(`> help
< cmderr token required
> token a
< cmderr wrong token
> token b
< tokenok
> users
< cmderr too many requests
< cmderr banned until 2027-01-31T12:00:00Z: too loud
`, 0)); found != "" {
		t.Error(found)
	}
}

// A server answers another protocol once, perhaps before the line has ended, and nothing after it.
//
// Rules: P-17
func TestOtherProtocols(t *testing.T) {
	for _, opening := range []string{
		"GET / HTTP/1.1\r\nHost: a\r\n\r\n", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
		"\x16\x03\x01", "\x16\x03\x01\nmsg x\n", "\x00\x03\x00", "\nd\x00\x01\nmsg x\n",
	} {
		c := explain.New(explain.Options{})
		c.Receive(noon, proto.Client, []byte(opening))
		events := c.Receive(noon, proto.Server, []byte(proto.CmdUnsupported))
		if found := show(append(events, c.End(noon, proto.Server, false)...)); found != "" {
			t.Errorf("%q: %s", opening, found)
		}
	}
}

// Rules: P-17
func TestLongRequestOfABrowser(t *testing.T) {
	c := explain.New(explain.Options{})
	c.Receive(noon, proto.Client, []byte("GET /"+strings.Repeat("a", 2*proto.MaxLine)+" HTT"))
	c.Receive(noon, proto.Server, []byte(proto.CmdLineTooLong))
	c.Receive(noon, proto.Client, []byte("P/1.1\r\nHost: a\r\n\r\n"))
	if found := show(c.End(noon, proto.Server, false)); found != "" {
		t.Error(found)
	}
}

// A server refuses a long line before its end. Later answers still belong to their commands.
//
// Rules: P-8
func TestEarlyRefusal(t *testing.T) {
	for protocol, lines := range map[explain.Protocol][3]string{
		explain.Chat: {proto.CmdLineTooLong, "login ann", "loginok\n"},
		explain.Sum:  {"error\n", "1+1", "2\n"},
	} {
		c := explain.New(explain.Options{Protocol: protocol})
		c.Receive(noon, proto.Client, make([]byte, proto.MaxLine+1))
		if found := show(c.Receive(noon, proto.Server, []byte(lines[0]))); found != "" {
			t.Errorf("%s: %s", protocol, found)
		}
		c.Receive(noon, proto.Client, []byte("\n"+lines[1]+"\n"))
		if got := c.Receive(noon, proto.Server, []byte(lines[2]))[0].Answers; got != lines[1] {
			t.Errorf("%s: %q answers %.20q", protocol, lines[2], got)
		}
	}
}

func TestLongestCheckedSum(t *testing.T) {
	for _, more := range []string{"", "1"} {
		ones := strings.Repeat("1", 1000)
		if got := show(talk("> "+ones+"+"+more+ones+"\n< "+more+strings.Repeat("2", 1000)+"\n", 0)); got != "" {
			t.Errorf("a right sum has the finding %.50s", got)
		}
	}
}
