package chat_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"parley/client"
	"parley/internal/chat"
)

func TestClean(t *testing.T) {
	for text, want := range map[string]string{
		"日本語\u3000👨\u200d👩\u200d👧 हिन्दी می\u200cروم": "日本語\u3000👨\u200d👩\u200d👧 हिन्दी می\u200cروم",

		"a\x1b[2J\r\n\u009b\xff":                  `a\x1b[2J\r\n\u009b` + "\ufffd",
		"\u202eevil\tx":                           `\u202eevil    x`,
		"\u3248a\U0001d165":                       `\u3248a\U0001d165`,
		"\u0301a":                                 "a",
		"e" + strings.Repeat("\u0301", 999):       "e\u0301\u0301\u0301\u0301",
		"a" + strings.Repeat("\u200b", 999) + "b": `a\u200b\u200b\u200b\u200bb`,
		strings.Repeat("👨\u200d", 999):            "👨",
	} {
		if got := chat.Clean(text); got != want {
			t.Errorf("%.20q: got %.50q, want %q", text, got, want)
		}
	}
}

func TestSlipPublishesNoPrivateMessage(t *testing.T) {
	for line, want := range map[string]bool{
		"\ufe0f/msg eve x": true, "\u034f/msg eve x": true, "\u3164/msg eve x": true, "\u2800/msg eve x": true,
		" /msg\u00a0eve x": true, " /msg\teve x": true, " /msgs are slow": false, "//msg eve x": false, "try /msg eve": false,
	} {
		if chat.IsCommand(line) != want {
			t.Errorf("%q: want %v", line, want)
		}
	}
}

func TestMemoryIsLimited(t *testing.T) {
	c := chat.New(chat.Options{})
	public := c.Current
	for range chat.MaxEntries {
		c.Handle(client.Message{Sender: "bob", Text: "hi"})
	}
	for i := range 150 {
		c.Handle(client.Message{Private: true, Sender: fmt.Sprint("p", i), Text: "hi"})
	}
	long := strings.Repeat("x", 1<<20)
	for range 200 {
		c.Handle(client.Message{Private: true, Sender: "p0", Text: long})
	}
	first, end := public.Span()
	if end-first != chat.MaxEntries || public.Unread != chat.MaxEntries || public.At(end-1).String() != "p149 (private): hi" {
		t.Errorf("everyone has %d entries, %d are unread, the last is %q", end-first, public.Unread, public.At(end-1))
	}
	if n, size := len(c.Conversations), c.Conversations[1].Size(); n != 100 || size > 64<<20 {
		t.Errorf("%d conversations, the flooded one has %d bytes", n, size)
	}
}

func TestBell(t *testing.T) {
	for bell, want := range map[chat.Bell][3]bool{"": {}, chat.BellOff: {}, chat.BellPrivate: {1: true}, chat.BellAll: {0: true}} {
		synctest.Test(t, func(t *testing.T) {
			c := chat.New(chat.Options{Bell: bell})
			for i, private := range []bool{false, true, true} {
				if c.Handle(client.Message{Sender: "bob", Private: private}); c.Ring() != want[i] {
					t.Errorf("bell %q, message %d: want %v", bell, i, want[i])
				}
			}
		})
	}
}
