package hub_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"parley/internal/hub"
	"parley/proto"
)

// ear records what is delivered to a member.
type ear struct {
	heard strings.Builder
	lines []hub.Line
}

func (e *ear) Deliver(b *hub.Block) {
	e.heard.Write(b.Wire())
	e.lines = append(e.lines, b.Lines()...)
}

func (e *ear) Busy() bool { return false }
func (e *ear) NameLost()  {}

func block(text string) *hub.Block { return hub.NewBlock([]byte(text), strings.Count(text, "\n")) }

// Rules: P-12, P-20, P-55
func TestNamesAreGivenAndListedInOrder(t *testing.T) {
	h := hub.New()
	a, nameA := h.Join(&ear{})
	_, nameB := h.Join(&ear{})
	if nameA != "Anonymous1" || nameB != "Anonymous2" {
		t.Errorf("given %s and %s", nameA, nameB)
	}
	want(t, h, "users Anonymous1 Anonymous2\n")
	if err := h.Rename(a, "Anonymous4"); err != nil {
		t.Fatal(err)
	}
	want(t, h, "users Anonymous4 Anonymous2\n")
	c, nameC := h.Join(&ear{})
	d, nameD := h.Join(&ear{})
	if nameC != "Anonymous3" || nameD != "Anonymous5" {
		t.Errorf("given %s and %s, want Anonymous3, and 4 skipped", nameC, nameD)
	}
	want(t, h, "users Anonymous4 Anonymous2 Anonymous3 Anonymous5\n")
	h.Leave(c)
	h.Leave(c)
	want(t, h, "users Anonymous4 Anonymous2 Anonymous5\n")
	h.Leave(d)
	if _, name := h.Join(&ear{}); name != "Anonymous6" {
		t.Errorf("given %s: a number came back", name)
	}
}

func want(t *testing.T, h *hub.Hub, users string) {
	t.Helper()
	if got := string(h.Users()); got != users {
		t.Errorf("got %q, want %q", got, users)
	}
}

// Rules: P-22, P-24
func TestRename(t *testing.T) {
	h := hub.New()
	a, _ := h.Join(&ear{})
	b, _ := h.Join(&ear{})
	for _, step := range []struct {
		who  *hub.Member
		name string
		err  error
	}{
		{a, "bob", nil},
		{b, "bob", hub.ErrNameTaken},
		{a, "bob", hub.ErrNameTaken},
		{b, "Bob", nil},
		{a, "amy", nil},
		{b, "bob", nil},
		{b, "amy", hub.ErrNameTaken},
	} {
		if err := h.Rename(step.who, step.name); !errors.Is(err, step.err) {
			t.Errorf("rename to %s: %v, want %v", step.name, err, step.err)
		}
	}
	want(t, h, "users amy bob\n")
	h.Leave(b)
	if err := h.Rename(a, "bob"); err != nil {
		t.Errorf("a name is not free after its owner left: %v", err)
	}
}

// Rules: P-50, P-51, P-52
func TestSayAndWhisper(t *testing.T) {
	h := hub.New()
	ears := make([]*ear, 3)
	members := make([]*hub.Member, 3)
	for i := range ears {
		ears[i] = new(ear)
		members[i], _ = h.Join(ears[i])
	}
	if n := h.Publish(members[0], block("one\n")); n != 2 {
		t.Errorf("said to %d, want 2", n)
	}
	if err := h.Whisper("Anonymous3", block("two\n")); err != nil {
		t.Error(err)
	}
	if err := h.Whisper("anonymous3", block("three\n")); !errors.Is(err, hub.ErrNoRecipient) {
		t.Errorf("to nobody: %v", err)
	}
	h.Leave(members[1])
	if n := h.Publish(members[2], block("four\n")); n != 1 {
		t.Errorf("said to %d, want 1", n)
	}
	for i, want := range []string{"four\n", "one\n", "one\ntwo\n"} {
		if got := ears[i].heard.String(); got != want {
			t.Errorf("%d heard %q, want %q", i, got, want)
		}
	}
	h.Leave(members[0])
	if n := h.Publish(members[2], block("alone\n")); n != 0 {
		t.Errorf("said to %d, want nobody", n)
	}
}

// An inbox stores single lines of a block, not the whole block.
func TestLinesAreApart(t *testing.T) {
	h := hub.New()
	from, _ := h.Join(&ear{})
	to := new(ear)
	h.Join(to)
	b := block("one\ntwo\n" + strings.Repeat("more\n", 100))
	h.Publish(from, b)
	if len(to.lines) != 102 || string(to.lines[0].Bytes) != "one\n" || string(to.lines[1].Bytes) != "two\n" {
		t.Fatalf("%d lines", len(to.lines))
	}
	if &to.lines[0].Bytes[0] == &b.Wire()[0] {
		t.Error("a line of 4 bytes holds the whole block in memory")
	}
}

// The lines of a block have consecutive IDs, or none.
//
// Rules
func TestStamped(t *testing.T) {
	for first, want := range map[int64]string{7: "@7 noon one\n@8 noon two\n", 0: "@0 noon one\n@0 noon two\n"} {
		b := block("one\ntwo\n")
		b.Place(proto.Stamp{ID: first, Time: "noon"})
		if got := string(b.Stamped()); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// leaver leaves when a message arrives, as a disconnected peer does.
type leaver struct {
	ear
	hub *hub.Hub
	in  *hub.Member
}

func (l *leaver) Deliver(b *hub.Block) {
	l.hub.Leave(l.in)
	l.ear.Deliver(b)
}

// Members that leave during a delivery change nothing for the others.
//
// Rules: P-71, P-81, P-82
func TestLeaveWhilePublishing(t *testing.T) {
	h := hub.New()
	from, _ := h.Join(&ear{})
	var ears []*ear
	for range 5 {
		l := &leaver{hub: h}
		l.in, _ = h.Join(l)
		stays := new(ear)
		h.Join(stays)
		ears = append(ears, &l.ear, stays)
	}
	for i, want := range []int{10, 5} {
		if n := h.Publish(from, block(fmt.Sprintf("%d\n", i))); n != want {
			t.Errorf("%d: went to %d, want %d", i, n, want)
		}
	}
	for i, e := range ears {
		if want := []string{"0\n", "0\n1\n"}[i%2]; e.heard.String() != want {
			t.Errorf("%d heard %q, want %q", i, e.heard.String(), want)
		}
	}
	want(t, h, "users Anonymous1 Anonymous3 Anonymous5 Anonymous7 Anonymous9 Anonymous11\n")
}

type deaf struct{ n int }

func (d *deaf) Deliver(*hub.Block) { d.n++ }
func (d *deaf) Busy() bool         { return false }
func (d *deaf) NameLost()          {}

func BenchmarkPublish(b *testing.B) {
	for _, n := range []int{10, 1000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			h := hub.New()
			from, _ := h.Join(new(deaf))
			for range n {
				h.Join(new(deaf))
			}
			what := block("msg bob hello\n")
			b.ReportAllocs()
			for b.Loop() {
				h.Publish(from, what)
			}
		})
	}
}

func BenchmarkUsers(b *testing.B) {
	h := hub.New()
	for range 1000 {
		h.Join(new(deaf))
	}
	b.ReportAllocs()
	for b.Loop() {
		h.Users()
	}
}

// follows reports whether b lies directly behind a in memory.
func follows(a, b []byte) bool { return cap(a) > len(a) && &a[:len(a)+1][len(a)] == &b[0] }

// Rules: P-74
func TestHolds(t *testing.T) {
	for _, size := range []int{1, 1024, hub.SpoolSize / 8, 8300, hub.SpoolSize} {
		var s hub.Spool
		first := s.Store([]byte("\n"))
		s.Store(make([]byte, size-1)) // so that some lines would end with the array
		for range 100 {
			lines, want := s.Store(make([]byte, size)), hub.SpoolSize
			if inFirst := &lines[:cap(lines)][cap(lines)-1] == &first[:cap(first)][cap(first)-1]; !inFirst && size > hub.SpoolSize/8 {
				want = size
			}
			if got := hub.Holds(lines); got != want {
				t.Fatalf("%d bytes hold %d, want %d", size, got, want)
			}
		}
	}
}

// Rules: P-74
func TestSpool(t *testing.T) {
	var s hub.Spool
	if !follows(s.Store([]byte("one\n")), s.Store([]byte("two\n"))) {
		t.Error("two short messages are apart")
	}
	for range 1000 {
		if b := s.Store(make([]byte, 1000)); cap(b) > hub.SpoolSize {
			t.Fatalf("an array has %d bytes", cap(b))
		}
	}
	if b := new(hub.Spool).Store(make([]byte, hub.SpoolSize/2+1)); cap(b) > len(b)*5/4 {
		t.Errorf("%d bytes hold %d", len(b), cap(b))
	}
}
