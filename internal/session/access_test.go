package session_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"parley/internal/session"
	"parley/proto"
)

// Other lines do not extend the time for a token.
//
// Rules: X-13
func TestTimeForToken(t *testing.T) {
	r := newRoom(t)
	r.opts.Tokens = []string{"new", "old"}
	late, prompt := r.join(), r.join()
	r.pass(20 * time.Second)
	late.expect("help\n", "cmderr token required")
	prompt.expect("token old\n", "tokenok")
	late.timeout(10 * time.Second)
	late.expect("token new\n", "cmderr token required")
	late.ends(session.Lingering, session.NoToken)
	if len(late.asked) > 0 {
		t.Errorf("without a token, a session has asked its room: %v", late.asked)
	}
	prompt.timeout(time.Hour - 10*time.Second)
}

// Nor does a half-close, behind which the peer takes its answers slowly.
//
// Rules: X-13
func TestTimeForTokenAfterEOF(t *testing.T) {
	r := newRoom(t)
	r.opts.Tokens = []string{"secret"}
	p := r.join()
	p.send("help\nhelp\nhelp\n")
	p.EOF(r.now)
	for range 41 {
		p.take(1)
		r.pass(time.Second)
		p.Timeout(r.now)
	}
	if p.State() < session.Lingering {
		t.Errorf("the state is %d", p.State())
	}
}

// The last line replaces an answer that is not ready.
//
// Rules: P-75
func TestExpelWhileAsking(t *testing.T) {
	for command, kind := range map[string]session.Kind{"history": session.Page, "login eve": session.Rename, "msg hi": session.Publish} {
		r := newRoom(t)
		r.instead = func(a session.Ask) (session.Reply, bool, bool) { return session.Reply{}, false, a.Kind == kind }
		p := r.join()
		p.send("sync\n" + command + "\nhelp\n")
		p.Expel(r.now, session.Kicked, proto.CmdKicked)
		p.Expel(r.now, session.Banned, proto.CmdBanned)
		p.Replied(r.now, session.Reply{})
		p.expect("", "modeok", "cmderr kicked")
		p.ends(session.Lingering, session.Kicked)
	}
}

// An expelled peer cannot stay by reading slowly.
//
// Rules: P-75
func TestExpelledPeerHasOneTimeout(t *testing.T) {
	r := newRoom(t)
	p := r.join()
	p.send("help\n")
	p.take(1)
	r.pass(9 * time.Second)
	for left := r.opts.WriteTimeout; left > 0; left -= time.Second {
		p.Expel(r.now, session.Kicked, proto.CmdKicked)
		if p.take(1); p.Deadline().Sub(r.now) != left {
			t.Fatalf("%v are left, want %v", p.Deadline().Sub(r.now), left)
		}
		r.pass(time.Second)
	}
	p.Timeout(r.now)
	p.ends(session.Lingering, session.Kicked)
}

// A WebSocket that misses its ping during a query ends too.
//
// Rules: P-91
func TestSilentWhileAsking(t *testing.T) {
	r := newRoom(t)
	r.later(session.Page)
	p := r.join()
	p.send("sync\nhistory\n")
	p.Silent(r.now)
	p.expect("", "modeok")
	p.ends(session.Lingering, session.Idle)
}

// bans is a guard without budgets.
type bans map[string]string

func (bans) Affords(time.Time) bool                   { return true }
func (bans) AffordsText(time.Time, int) bool          { return true }
func (b bans) Banned(_ time.Time, name string) string { return b[name] }

// While a login waits for a cluster, a new ban finds nobody with that name.
//
// Rules: P-75
func TestBanDuringLogin(t *testing.T) {
	r := newRoom(t)
	p := r.join()
	r.later(session.Rename)
	p.send("login eve\nhelp\n")
	p.Guard = bans{"eve": proto.CmdBanned}
	p.Replied(r.now, session.Reply{})
	p.expect("", "cmderr banned")
	p.ends(session.Lingering, session.Banned)
}

// scales is a guard that records the sizes of messages, and refuses those of 200 bytes.
type scales struct {
	bans
	sizes []int
}

func (s *scales) AffordsText(_ time.Time, size int) bool {
	s.sizes = append(s.sizes, size)
	return size < 200
}

// Rules: P-43, P-76
func TestWhatCountsAsText(t *testing.T) {
	r, guard := newRoom(t), new(scales)
	r.opts.TextRate, r.opts.SpamRate = 1, 4
	p := r.join()
	p.Guard = guard
	p.expect("login eve\nmsg hi\nmsg "+strings.Repeat("x", 100)+"\nmsg \xff\nprivmsg bob hi\nmsg spam\n",
		"loginok", "msgok 0", "cmderr too many requests", "msgok 0", "msgerr incorrect recipient", "msgerr spam, blocked for 10 s")
	if want := []int{130, 228, 131, 130}; !slices.Equal(guard.sizes, want) {
		t.Errorf("got %v, want %v", guard.sizes, want)
	}
}

// The question visits all sessions, so one address could keep the whole chat waiting.
//
// Rules: P-71, P-76
func TestRefusedTextAsksForNoCongestion(t *testing.T) {
	r, _, _ := congestible(t, 1)
	r.opts.TextRate = 1
	r.countCongestion(func() { t.Error("a refused message has asked for congestion") })
	p := r.join()
	p.Guard = new(scales)
	p.expect("msg "+strings.Repeat("x", 1024)+"\n", "cmderr too many requests")
}
