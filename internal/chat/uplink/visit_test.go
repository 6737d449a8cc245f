package uplink_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"parley/client"
	"parley/internal/chat/uplink"
	"parley/proto"
)

const (
	stillTaken = "|> users|users ann Anonymous2"
	taken      = "> help|supported login|> login ann|loginerr username already in use" + stillTaken
)

// The client gives up a broken connection before the server does.
//
// Rules: P-11
func TestMessagesWaitForTheOldName(t *testing.T) {
	second := taken + strings.Repeat(stillTaken, 5) + "|> users|users Anonymous2|> login ann|loginok|> users|users ann" +
		"|> msg offline|msgok 0|> msg online|msgok 0"
	run(t, []string{greeting + "|close", "> help|close", second}, func(t *testing.T, u *uplink.Uplink) {
		reach(t, u, uplink.Waiting)
		say(u, false, "offline")
		reach(t, u, uplink.Online)
		say(u, false, "online")
		for range 2 {
			if err := next[uplink.Answer](t, u).Err; err != nil {
				t.Error(err)
			}
		}
	})
}

func TestOldNameIsGivenUp(t *testing.T) {
	second := taken + strings.Repeat(stillTaken, 6) + "|> msg b|msgok 0|close"
	run(t, []string{greeting + "|close", second, taken + "|> msg c|msgok 0"}, func(t *testing.T, u *uplink.Uplink) {
		reach(t, u, uplink.Waiting)
		say(u, false, "a")
		if err := next[uplink.Answer](t, u).Err; !errors.Is(err, client.ErrNameTaken) {
			t.Errorf("got %v", err)
		}
		for _, text := range []string{"b", "c"} {
			reach(t, u, uplink.Online)
			say(u, false, text)
			if err := next[uplink.Answer](t, u).Err; err != nil {
				t.Errorf("%s: %v", text, err)
			}
		}
	})
}

func TestMessagesDoNotWaitForAnAnswer(t *testing.T) {
	flood := strings.Repeat("|msg eve "+strings.Repeat("x", 16000), 10)
	run(t, []string{greeting + "|crawl|> msg a|privmsg bob psst" + flood + "|msgok 1"}, func(t *testing.T, u *uplink.Uplink) {
		began := time.Now()
		say(u, false, "a")
		if next[client.Message](t, u); time.Since(began) > time.Second {
			t.Errorf("it came after %v", time.Since(began))
		}
		next[uplink.Answer](t, u)
	})
}

func TestHopelessCatchUpIsGivenUp(t *testing.T) {
	const (
		help    = "> help|supported stamp history|"
		newest  = help + "> history 1|history 0|> stamp|modeok|> history since 0|history 0|> login ann|loginok|> users|users ann"
		tooSlow = help + "> stamp|modeok|> history since 0"
	)
	run(t, slices.Concat([]string{newest}, slices.Repeat([]string{tooSlow}, 5), []string{newest}), func(t *testing.T, u *uplink.Uplink) {
		next[uplink.Gap](t, u)
		reach(t, u, uplink.Online)
	})
}

// The catch-up that finds a gap may break. The next one continues behind the gap.
//
// Rules: X-7
func TestGapSurvivesABrokenCatchUp(t *testing.T) {
	const help, since = "> help|supported stamp history|", "> stamp|modeok|> history since "
	const login = "|history 0|> login ann|loginok|> users|users ann"
	run(t, []string{
		help + "> history 1|history 0|" + since + "0" + login,
		help + since + "0|history 1 gap|@5 2026-11-22T16:49:00.123Z msg bob a|> history since 5|close",
		help + since + "5" + login,
	}, func(t *testing.T, u *uplink.Uplink) {
		next[uplink.Gap](t, u)
	})
}

func TestLoginBehindAFailedMessageIsTried(t *testing.T) {
	run(t, []string{"close", taken + "|> login zed|loginok"}, func(t *testing.T, u *uplink.Uplink) {
		say(u, false, "a")
		u.Send(&uplink.Request{Verb: proto.Login, Name: []byte("zed")})
		if a, login := next[uplink.Answer](t, u), next[uplink.Answer](t, u); a.Err == nil || login.Err != nil {
			t.Errorf("got %v and %v", a.Err, login.Err)
		}
	})
}

// After a restore of an old backup, the next catch-up must not begin at an ID from before. But a
// node that lags behind its cluster looks the same, so a server that has our old place continues there.
//
// Rules
func TestPlaceFollowsFallingIDs(t *testing.T) {
	const help, at, later = "> help|supported stamp history|", " 2026-11-22T16:49:00.123Z msg bob ", " 2026-11-22T17:00:00.000Z msg bob "
	const since, login = "> stamp|modeok|> history since ", "|history 0|> login ann|loginok|> users|users ann"
	const first = help + "> history 1|history 1|@900" + at + "old|" + since + "900" + login
	const unknown = help + since + "900|history 0 gap|> history 1|history 1|@5" + at + "a|> history since 5 1|history 0"
	for fall, scripts := range map[string][]string{
		"in a connection": {first + "|@5" + at + "a|close"},
		"in a catch-up":   {first + "|close", unknown + "|> history|history 1|@5" + at + "a|> history since 5" + login + "|close"},
	} {
		for server, answer := range map[string]string{
			"restored":           "history 0 gap|" + since + "5",
			"gives the ID again": "history 1|@900" + later + "new|" + since + "5",
			"not behind":         "history 1|@900" + at + "old|" + since + "900",
		} {
			t.Run(fall+", "+server, func(t *testing.T) {
				last := help + "> history since 899 1|" + answer + login + "|@901" + later + "b"
				run(t, append(scripts, last), func(t *testing.T, u *uplink.Uplink) {
					if a, b := next[client.Message](t, u), next[client.Message](t, u); a.Text+b.Text != "ab" {
						t.Errorf("got %q and %q", a.Text, b.Text)
					}
				})
			})
		}
	}
}

// The place before a restore is higher, but no server has it. It must not hide a later one.
// After a clock has stepped back, TIME stands still, and the higher place is the later one.
//
// Rules: X-2
func TestFormerPlaceIsTheLatest(t *testing.T) {
	const help, at, later = "> help|supported stamp history|", " 2026-11-22T16:49:00.123Z msg bob a|", " 2026-11-22T17:00:00.000Z msg bob a|"
	const since, login = "> stamp|modeok|> history since ", "|history 0|> login ann|loginok|> users|users ann|"
	const first = help + "> history 1|history 1|@900" + at + since + "900" + login
	for name, lagging := range map[string]string{
		"one node lags":     "@300" + later + "@7" + at,
		"two nodes lag":     "@300" + later + "@7" + at + "@5" + at,
		"time stands still": "@100" + later + "@5" + later + "@300" + later + "@7" + later,
	} {
		t.Run(name, func(t *testing.T) {
			last := help + "> history since 299 1|history 1|@300" + later + since + "300" + login + "@301 2026-11-22T17:00:01.000Z msg bob end"
			run(t, []string{first + lagging + "close", last}, func(t *testing.T, u *uplink.Uplink) {
				for next[client.Message](t, u).Text != "end" {
					continue
				}
			})
		})
	}
}

// Messages that came before an answer must not move the place back behind that answer.
//
// Rules: X-8
func TestPlaceStaysBehindAnOwnMessage(t *testing.T) {
	const help, at = "> help|supported stamp history|", " 2026-11-22T16:49:00.123Z"
	const since, login = "> stamp|modeok|> history since ", "|history 0|> login ann|loginok|> users|users ann"
	run(t, []string{
		help + "> history 1|history 0|" + since + "0" + login + "|> msg hi|" + flood(500, at) + "msgok 1 501" + at + "|close",
		help + since + "501" + login + "|@502" + at + " msg bob end",
	}, func(t *testing.T, u *uplink.Uplink) {
		say(u, false, "hi")
		for next[client.Message](t, u).Text != "end" {
			<-time.After(time.Millisecond) // so that most messages still wait at the answer
		}
	})
}

// flood returns the steps that send n messages, with IDs from 1.
func flood(n int, at string) (steps string) {
	for id := range n {
		steps += fmt.Sprintf("@%d%s msg bob a|", id+1, at)
	}
	return steps
}
