package chat

import (
	"strings"
	"testing"

	"parley/internal/conform"
)

// Neither --limit nor Ctrl+C can end this work.
func TestLongNoticesTakeLittleWork(t *testing.T) {
	long := strings.Repeat(" a1", 1000) + "\n"
	var notices []string
	for i := range 200 {
		notices = append(notices, strings.Repeat("x", i)+long)
	}
	g := conform.Greeting{Text: strings.Repeat("y"+long, 100)}
	if n := testing.AllocsPerRun(1, func() { keptLines(withNotices(g, notices), g) }); n > 5000 {
		t.Errorf("%v allocations: it seems to compare each line with each notice", n)
	}
}

// Each later line would be compared with it.
func TestLongAnswerIsNotOverlooked(t *testing.T) {
	if why := overlookLine(nil, strings.Repeat("1", 16_000), "msgok 1", "1"); why != "" {
		t.Error(why)
	}
}

func TestTrailerOfTheFenceAfterAMissingAnswer(t *testing.T) {
	h := withTrailer(conform.Habit{}, "help", "supported msg", []string{notSupported}, false)
	if len(h.Trailer("msg", "supported msg")) != 1 {
		t.Error("the trailer would count as an answer")
	}
}

func TestAnswerWithAColonIsNoMessage(t *testing.T) {
	for line, want := range map[string]string{"bob: hi": "msg bob hi", "privmsg bob:hi": "privmsg bob hi", "supported: msg": "supported: msg"} {
		if got := withoutColon(line); got != want {
			t.Errorf("%q becomes %q", line, got)
		}
	}
}

func TestNoticesInOtherWords(t *testing.T) {
	h := withNotices(conform.Greeting{}, []string{"k3Xa has joined\n", "2 users online\n", "Users online: 2\n", "Online: 2\n"})
	for line, want := range map[string]bool{
		"QwEr has joined": true, "1 user online": true, "Users online: 3": true,
		"msgok 2": false, "Welcome user2": false, "msg has joined": false, "Users user1 user2": false, "user1: has anybody joined": false,
	} {
		if h.Drop(line) != want {
			t.Errorf("%q is a notice: %v", line, !want)
		}
	}
}
