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
