package chat_test

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/chat"
)

// No check blames threads or reads for an echo that the check echo accepts.
func TestEchoInOtherWords(t *testing.T) {
	address := serve(t, false, func(_ context.Context, conn net.Conn) bool {
		for lines := bufio.NewScanner(conn); lines.Scan(); {
			fmt.Fprintf(conn, "The server has received: %s \n", lines.Text())
		}
		return true
	})
	for _, id := range []string{"echo", "second-echoed"} {
		if r := runAlone(t, id, conform.Options{Address: address, Step: 11}); r.Status != conform.Passed {
			t.Errorf("%s %s: %s", id, r.Status, r.Message)
		}
	}
}

// The prompt before a notice belongs to an earlier line, so it may be there or not.
func TestNoticeAfterAPrompt(t *testing.T) {
	var all sync.Map
	address := serve(t, false, func(_ context.Context, conn net.Conn) bool {
		all.Store(conn, true)
		fmt.Fprint(conn, "> ")
		_, _ = io.Copy(io.Discard, conn)
		all.Delete(conn)
		for other := range all.Range {
			fmt.Fprint(other.(net.Conn), "\nuser7 has left\n> msg user7 \n")
		}
		return true
	})
	h := runAlone(t, "no-greeting", conform.Options{Address: address, Once: true}).Habit
	for _, notice := range []string{"user8 has left", "> user8 has left", "> "} {
		if h == nil || h.Drop == nil || !h.Drop(notice) {
			t.Fatalf("%q is not overlooked", notice)
		}
	}
	if h.Drop("> msg user8 text1") {
		t.Error("a message counts as a notice")
	}
	if line := h.Read("> > msg user8 text1"); line != "msg user8 text1" { // a server may show the prompt again after each message
		t.Errorf("two prompts become %q", line)
	}
}

// If only notices have an empty line, line-end sees none. Otherwise that check must still see it.
func TestNoticeWithAnEmptyLine(t *testing.T) {
	type ends struct{ message, answer string }
	for end, want := range map[ends]bool{{"\n", "\n"}: true, {"\n\n", "\n"}: false, {"\n", "\n\n"}: false, {"\n\n", ""}: false, {"", "\n\n"}: false} {
		var all sync.Map
		address := serve(t, false, func(_ context.Context, conn net.Conn) bool {
			tell := func(text string) {
				for other := range all.Range {
					if other != conn {
						fmt.Fprint(other.(net.Conn), text)
					}
				}
			}
			all.Store(conn, true)
			tell("user7 has joined\n\n")
			for lines := bufio.NewScanner(conn); lines.Scan(); {
				if isHelp := lines.Text() == "help"; isHelp && end.answer == "" || !isHelp && end.message == "" { // it crashes the thread
					_ = conn.Close()
					break
				}
				tell("msg user7 " + lines.Text() + end.message)
				fmt.Fprint(conn, "supported msg"+end.answer)
			}
			return true
		})
		if h := runAlone(t, "no-greeting", conform.Options{Address: address, Once: true}).Habit; h == nil || h.Drop("") != want {
			t.Errorf("lines end with %q: the habit is %v", end, h)
		}
	}
}

// The empty line after the first answer belongs to line-end, also if help gets none.
func TestEmptyLineWithoutHelp(t *testing.T) {
	address := serve(t, false, func(_ context.Context, conn net.Conn) bool {
		for lines := bufio.NewScanner(conn); lines.Scan(); {
			if lines.Text() != "help" {
				fmt.Fprint(conn, "cmderr command not supported\n\n")
			}
		}
		return true
	})
	if r := runAlone(t, "answers", conform.Options{Address: address, Timeout: time.Second}); r.Status != conform.Passed {
		t.Error(r.Status, r.Message)
	}
}

// Nagle's algorithm holds back the answers to a burst once. Such a server is not slow.
func TestOneStallIsNoSlowness(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dial := func(context.Context, string) (net.Conn, error) {
			here, there := net.Pipe()
			go func() {
				defer there.Close()
				for burst := make([]byte, 1<<20); ; {
					n, err := there.Read(burst)
					if err != nil {
						return
					}
					<-time.After(47 * time.Millisecond)
					fmt.Fprint(there, strings.Repeat("supported msg\n", bytes.Count(burst[:n], []byte("\n"))))
				}
			}()
			return here, nil
		}
		var takes time.Duration
		check := *chat.Checks()[0]
		check.TestServer = func(t *conform.ServerT) { takes = chat.TimeToAnswer(t, t.Dial("alice"), 100_000) }
		_, err := conform.Run(t.Context(), conform.Server, []*conform.Check{&check}, conform.Options{Dial: dial})
		if err != nil || takes == 0 || takes > time.Second {
			t.Error(takes, err)
		}
	})
}

// A short line shows the end of a longer one.
func TestEchoFromAStaleBuffer(t *testing.T) {
	address := serve(t, false, func(_ context.Context, conn net.Conn) bool {
		last := ""
		for lines := bufio.NewScanner(conn); lines.Scan(); {
			last = lines.Text() + last[min(len(last), len(lines.Text())):]
			fmt.Fprintln(conn, last)
		}
		return true
	})
	if r := runAlone(t, "echo-two-in-one-segment", conform.Options{Address: address, Step: 11}); r.Status != conform.Failed {
		t.Error(r.Status, r.Message)
	}
}

func TestLineAfterEachEcho(t *testing.T) {
	address := serve(t, false, func(_ context.Context, conn net.Conn) bool {
		for lines := bufio.NewScanner(conn); lines.Scan(); {
			fmt.Fprintf(conn, "%s\r\nEnter a command:\r\n", lines.Text())
		}
		return true
	})
	if h := runAlone(t, "echo", conform.Options{Address: address, Step: 11}).Habit; h == nil || !h.Drop("Enter a command:") || !h.Drop("Enter a command:\r") {
		t.Errorf("the habit is %v", h)
	}
}

// Any words may come before an echo, but not the lines from a buffer that is never cleared.
func TestEchoOfEarlierLines(t *testing.T) {
	address := serve(t, false, func(_ context.Context, conn net.Conn) bool {
		all := ""
		for lines := bufio.NewScanner(conn); lines.Scan(); {
			all += lines.Text()
			fmt.Fprintln(conn, "Echo:", all)
		}
		return true
	})
	if r := runAlone(t, "echo-two-in-one-segment", conform.Options{Address: address, Step: 11}); r.Status != conform.Failed {
		t.Error(r.Status, r.Message)
	}
}
