package session

import (
	"testing"

	"parley/proto"
)

// Rules
func TestShortened(t *testing.T) {
	const lines = "aaa\nb\nccc\n"
	newest, search := Ask{Kind: Page}, Ask{Kind: Search}
	since := Ask{Kind: Page, Page: proto.Page{Range: proto.Since}}
	for _, test := range []struct {
		ask        Ask
		head       string
		size       int
		wantAnswer string
	}{
		{newest, "history 3", 10, "history 3\n" + lines},
		{newest, "history 3", 9, "history 2\nb\nccc\n"},
		{newest, "history 3", 6, "history 2\nb\nccc\n"},
		{newest, "history 3", 5, "history 1\nccc\n"},
		{newest, "history 3", 1, "history 1\nccc\n"},
		{since, "history 3 gap", 6, "history 2 gap\naaa\nb\n"},
		{since, "history 3", 5, "history 1\naaa\n"},
		{since, "history 3", 1, "history 1\naaa\n"},
		{search, "search 3", 9, "search 2\naaa\nb\n"},
	} {
		if got := shortened(test.ask, []byte(test.head+"\n"+lines), test.size); string(got) != test.wantAnswer {
			t.Errorf("%s in %d bytes: %q, want %q", test.head, test.size, got, test.wantAnswer)
		}
	}
}

// Idle inboxes lose their oldest messages first, so they must not make every answer short.
//
// Rules: P-74
func TestRoomForAnswers(t *testing.T) {
	const mib = 1 << 20
	for _, test := range []struct{ held, inboxes, want int }{
		{0, 0, 12 * mib},
		{40 * mib, 0, 2 * mib},
		{60 * mib, 0, leastAnswer},
		{60 * mib, 60 * mib, 4 * mib},
	} {
		m := &Memory{limit: 64 * mib, held: test.held, inboxes: test.inboxes}
		if got := m.forAnswer(); got != test.want {
			t.Errorf("%+v: %d bytes", test, got)
		}
	}
}
