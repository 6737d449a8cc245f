package screen

import (
	"maps"
	"slices"

	"parley/internal/chat"
	"parley/internal/chat/uplink"
)

// mark is the line above the first entry that the user has missed.
type mark struct {
	at    int // the index of that entry
	stage stage
}

// stage says how far the user has got with a mark. Only an absent or a done mark can move.
// Otherwise one more message would hide that the user has missed hundreds.
type stage int

const (
	absent  stage = iota
	waiting       // its entry has not been in sight
	reading       // it has, and the user has not returned to the end since
	done
)

func (k *mark) set(at int) {
	if k.stage == absent || k.stage == done {
		*k = mark{at, waiting}
	}
}

// obscured reports whether new messages cannot be read for a moment. A popup covers them, or they are
// those of an outage, which come too fast.
func (m *model) obscured() bool {
	return m.mode == choosing || m.mode == confirming || m.hintsHeight() >= m.bodyHeight ||
		m.Status.State == uplink.Connecting && m.Current.Partner == chat.Everyone
}

// markRead counts visible entries as read, and marks where the user falls behind.
func (m *model) markRead() {
	for _, conv := range m.Conversations {
		t := m.tabOf(conv)
		if t.mark.stage == reading && !t.held {
			t.mark.stage = done
		}
		if conv == m.Current && !m.away && m.chatWidth > 0 {
			if m.obscured() {
				continue // the new entries may fit when the rows are back
			}
			t.read(conv)
		}
		if conv.Unread > 0 {
			t.mark.set(conv.Read)
		}
	}
	maps.DeleteFunc(m.tabs, func(conv *chat.Conversation, _ *tab) bool { return !slices.Contains(m.Conversations, conv) })
}

// read counts the entries up to the last visible one as read.
func (t *tab) read(conv *chat.Conversation) {
	first, seen := conv.Span()
	if t.held {
		_, seen = t.visible()
	}
	top := t.start().item
	if conv.Unread > 0 && conv.Read < top { // more have come than fit
		t.mark.set(conv.Read)
	}
	// Of the last entry in a held window, only the mark may be in sight.
	if at := max(t.mark.at, first); t.mark.stage == waiting && (at == top || at > top && (at < seen-1 || !t.held)) {
		t.mark.stage = reading
	}
	conv.See(seen)
}

// toMark shows the first line that the user has missed.
func (t *tab) toMark() {
	t.jump(place{item: t.mark.at})
	t.mark.stage = reading
}
