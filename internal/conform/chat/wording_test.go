package chat_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"sync"
	"testing"

	"parley/internal/conform"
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
	for end, want := range map[ends]bool{{"\n", "\n"}: true, {"\n\n", "\n"}: false, {"\n", "\n\n"}: false, {"\n\n", ""}: false} {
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
				if end.answer == "" && lines.Text() == "help" { // it crashes the thread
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
