package uplink_test

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"parley/client"
	"parley/internal/chat/uplink"
	"parley/proto"
)

// greeting is the beginning of a connection to a server without extensions.
const greeting = "> help|supported login msg|> login ann|loginok|> users|users ann"

// run runs an uplink in a bubble, with one script for each connection. A script has steps
// between bars: "> LINE" expects a line, "close" closes, "slowly" and "just too late" wait, and all
// others are sent. The steps after "crawl" are sent at 4 KB/s. After its script, a server hangs.
func run(t *testing.T, scripts []string, test func(*testing.T, *uplink.Uplink)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		dial := func(_ context.Context, _ string, opts *client.Options) (*client.Client, error) {
			if len(scripts) == 0 {
				return nil, errors.New("no route")
			}
			near, far := net.Pipe()
			go play(t, far, scripts[0])
			scripts = scripts[1:]
			return client.New(near, opts), nil
		}
		u := uplink.New(uplink.Options{Address: "here", Name: "ann", Timeout: uplink.DefaultTimeout, Dial: dial})
		go u.Run(t.Context())
		test(t, u)
	})
}

func play(t *testing.T, conn net.Conn, script string) {
	defer conn.Close()
	lines := bufio.NewScanner(conn)
	var perByte time.Duration
	for step := range strings.SplitSeq(script, "|") {
		switch want, expected := strings.CutPrefix(step, "> "); {
		case step == "close":
			return
		case step == "slowly":
			<-time.After(3 * uplink.DefaultTimeout)
		case step == "just too late":
			<-time.After(uplink.DefaultTimeout + time.Millisecond)
		case step == "crawl":
			perByte = time.Second / 4000
		case !expected:
			for piece := range slices.Chunk([]byte(step+"\n"), 4000) {
				<-time.After(time.Duration(len(piece)) * perByte)
				conn.Write(piece)
			}
		case lines.Scan() && lines.Text() != want:
			t.Errorf("the server got %q, want %q", lines.Text(), want)
		}
	}
	io.Copy(io.Discard, conn)
}

// next skips to the next event of a type.
func next[E any](t *testing.T, u *uplink.Uplink) (e E) {
	t.Helper()
	for ok := false; !ok; e, ok = (<-u.Events()).(E) {
		if time.Now().Day() > 1 {
			t.Fatalf("a day has passed without the %T", e)
		}
	}
	return e
}

func reach(t *testing.T, u *uplink.Uplink, state uplink.State) uplink.Status {
	t.Helper()
	for {
		if s := next[uplink.Status](t, u); s.State == state {
			return s
		}
	}
}

func say(u *uplink.Uplink, patient bool, texts ...string) {
	for _, text := range texts {
		u.Send(&uplink.Request{Command: uplink.Message("", text), Patient: patient})
	}
}

func TestEndsAreDistinguished(t *testing.T) {
	for script, want := range map[string]string{
		greeting + "|close":               "the server closed the connection",
		greeting:                          "the server does not answer",
		"> help|SSH-2.0":                  `the server broke the protocol: it sent "SSH-2.0"`,
		"> help|cmderr server full|close": `the server's last line was "cmderr server full"`,
	} {
		run(t, []string{script}, func(t *testing.T, u *uplink.Uplink) {
			if err := reach(t, u, uplink.Waiting).Err; !strings.HasPrefix(err.Error(), want) {
				t.Errorf("%s: got %q, want %q", script, err, want)
			}
		})
	}
}

func TestTokenIsOnlyForItsServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dial := func(_ context.Context, _ string, opts *client.Options) (*client.Client, error) {
			return nil, errors.New(opts.Token)
		}
		u := uplink.New(uplink.Options{Address: "here", Client: client.Options{Token: "secret"}, Dial: dial})
		go u.Run(t.Context())
		here := reach(t, u, uplink.Waiting).Err
		u.Connect("there")
		if there := reach(t, u, uplink.Waiting).Err; here.Error() != "secret" || there.Error() != "" {
			t.Errorf("the servers got %q and %q", here, there)
		}
	})
}

func TestNoReconnectIfUnwelcome(t *testing.T) {
	for script, want := range map[string]string{
		"> help|cmderr token required":              "--token-file",
		greeting + "|cmderr kicked: too loud|close": "cmderr kicked: too loud",
		greeting + "|> users|cmderr banned|close":   "cmderr banned",
	} {
		run(t, []string{script, greeting}, func(t *testing.T, u *uplink.Uplink) {
			if err := reach(t, u, uplink.Offline).Fatal(); !client.Unwelcome(err) || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v", err)
			}
			select {
			case e := <-u.Events():
				t.Errorf("got %v while offline", e)
			case <-time.After(time.Hour):
			}
			u.Connect("here")
			reach(t, u, uplink.Online)
		})
	}
}

func TestConnectWithAnotherName(t *testing.T) {
	banned := "> help|supported login|> login ann|cmderr banned|close"
	run(t, []string{banned, strings.ReplaceAll(greeting, "ann", "bea")}, func(t *testing.T, u *uplink.Uplink) {
		reach(t, u, uplink.Offline)
		u.Connect("bea@there")
		if s := reach(t, u, uplink.Online); s.Name != "bea" || s.Address != "there" {
			t.Errorf("got %q at %q", s.Name, s.Address)
		}
	})
}

func TestBackoffGrowsWithJitter(t *testing.T) {
	run(t, nil, func(t *testing.T, u *uplink.Uplink) {
		waits := make(map[time.Duration]bool)
		for i := range 20 {
			wait, most := time.Until(reach(t, u, uplink.Waiting).Retry), min(500*time.Millisecond<<i, 30*time.Second)
			if waits[wait] = true; wait < most/2 || wait > most {
				t.Errorf("wait %d is %v, want %v or up to half less", i, wait, most)
			}
		}
		if len(waits) < 15 {
			t.Errorf("no jitter: %v", waits)
		}
	})
}

// The own message has ID 7, so the catch-up does not repeat it.
//
// Rules: X-8
func TestCatchUp(t *testing.T) {
	const help, at = "> help|supported stamp history|", " 2026-11-22T16:49:00.123Z"
	const login = "|> login ann|loginok|> users|users ann"
	run(t, []string{
		help + "> history 1|history 1|@5" + at + " msg bob old|> stamp|modeok|> history since 5|history 0" + login +
			"|> msg hi|@6" + at + " msg bob a|msgok 1 7" + at + "|close",
		help + "> stamp|modeok|@9" + at + " msg bob c|> history since 7|history 2|@8" + at + " msg bob b|@9" + at + " msg bob c" +
			login + "|@10" + at + " msg bob d",
	}, func(t *testing.T, u *uplink.Uplink) {
		say(u, false, "hi")
		for _, want := range []string{"a", "b", "c", "d"} {
			if got := next[client.Message](t, u).Text; got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
	})
}

// An own message that has got no ID may be in the history later. It is not a new message.
//
// Rules: X-4
func TestCatchUpSkipsOwnMessageWithoutID(t *testing.T) {
	const help, at = "> help|supported stamp history|", " 2026-11-22T16:49:00.123Z"
	const login = "|> login ann|loginok|> users|users ann"
	run(t, []string{
		help + "> history 1|history 1|@5" + at + " msg bob old|> stamp|modeok|> history since 5|history 0" + login +
			"|> msg hi|msgok 1 0" + at + "|close",
		help + "> stamp|modeok|> history since 5|history 1|@6" + at + " msg ann hi|> history since 6|history 0" +
			login + "|@7" + at + " msg bob a",
	}, func(t *testing.T, u *uplink.Uplink) {
		say(u, false, "hi")
		if got := next[client.Message](t, u).Text; got != "a" {
			t.Errorf("got %q", got)
		}
	})
}

func TestQueueSurvivesAndNothingIsRepeated(t *testing.T) {
	run(t, []string{greeting + "|> msg a|close", greeting + "|> msg b|msgok 0"}, func(t *testing.T, u *uplink.Uplink) {
		say(u, true, "a", "b")
		a, _, b := next[uplink.Answer](t, u), next[uplink.Gap](t, u), next[uplink.Answer](t, u)
		if !errors.Is(a.Err, uplink.ErrUnanswered) || b.Err != nil {
			t.Errorf("got %v and %v", a.Err, b.Err)
		}
	})
}

func TestNameIsClaimedWhenItIsFree(t *testing.T) {
	script := "> help|supported login|> login ann|loginerr username already in use|> users|users ann Anonymous2" +
		"|> users|users Anonymous2|> login ann|loginok"
	run(t, []string{"close", script}, func(t *testing.T, u *uplink.Uplink) {
		say(u, false, "this must not leave without the name")
		if err := next[uplink.Answer](t, u).Err; !errors.Is(err, client.ErrNameTaken) {
			t.Errorf("got %v", err)
		}
		if first, second := reach(t, u, uplink.Online), reach(t, u, uplink.Online); first.Name != "" || second.Name != "ann" {
			t.Errorf("got the names %q and %q", first.Name, second.Name)
		}
	})
}

// Rules: P-60, P-61
func TestPace(t *testing.T) {
	const ok, spam = "|msgok 0", "|msgerr spam, blocked for 2 s"
	script := greeting + "|> msg a" + ok + "|> msg b" + spam + "|> msg b" + ok + "|> msg c" + spam
	run(t, []string{script}, func(t *testing.T, u *uplink.Uplink) {
		began := time.Now()
		say(u, true, "a", "b")
		say(u, false, "c")
		for i, want := range []int64{0, 2210, 2420} {
			err := next[uplink.Answer](t, u).Err
			if got := time.Since(began).Milliseconds(); got != want || errors.Is(err, client.ErrSpam) != (i == 2) {
				t.Errorf("answer %d: %v after %d ms, want it after %d ms", i, err, got, want)
			}
		}
	})
}

// Rules: P-76
func TestWaitsOnceForTheBudget(t *testing.T) {
	const tooMany, polls = "|cmderr too many requests", "|> users|users ann|> users|users ann"
	script := greeting + "|> msg a" + tooMany + polls + "|> msg a|msgok 0|> msg b" + tooMany + polls + "|> msg b" + tooMany
	run(t, []string{script}, func(t *testing.T, u *uplink.Uplink) {
		say(u, true, "a", "b")
		for _, want := range []error{nil, client.ErrTooManyRequests} {
			if err := next[uplink.Answer](t, u).Err; !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
	})
}

// The inbox ends with its connection. A catch-up has neither its private messages nor the
// public ones from before an own message.
//
// Rules: P-41
func TestLostInboxIsAGap(t *testing.T) {
	const (
		help  = "> help|supported stamp history|"
		login = "> stamp|modeok|> history since 0|history 0|> login ann|loginok|> users|users ann"
		first = help + "> history 1|history 0|" + login + "|> sync|modeok|> async|modeok"
	)
	for last, answer := range map[proto.Verb]string{proto.Joke: "|> joke|joke ha", proto.Inbox: "|> inbox|inbox 0"} {
		run(t, []string{first + answer + "|> users|close", help + login}, func(t *testing.T, u *uplink.Uplink) {
			for _, verb := range []proto.Verb{proto.Sync, proto.Async, last} {
				u.Send(&uplink.Request{Verb: verb})
			}
			reach(t, u, uplink.Waiting)
			reach(t, u, uplink.Connecting)
			if _, gap := (<-u.Events()).(uplink.Gap); gap != (last != proto.Inbox) {
				t.Errorf("after %s: gap is %v", last, gap)
			}
		})
	}
}

// send makes only one attempt, and so does listen at its start.
func TestFloodDelaysTheCatchUp(t *testing.T) {
	flood := strings.Repeat("|msg eve "+strings.Repeat("x", 16000), 4)
	script := "> help|supported stamp history|> history 1|history 0|crawl|> stamp" + flood +
		"|modeok|> history since 0|history 0|> login ann|loginok|> users|users ann"
	run(t, []string{script}, func(t *testing.T, u *uplink.Uplink) {
		reach(t, u, uplink.Connecting)
		if status := next[uplink.Status](t, u); status.State != uplink.Online {
			t.Error(status.Err)
		}
	})
}

func TestSlowLinkCatchesUp(t *testing.T) {
	const script = "> help|supported stamp history|> history 1|history 0|> stamp|modeok|" +
		"> history since 0|slowly|history 0|> login ann|loginok|> users|users ann"
	run(t, []string{script, script, script}, func(t *testing.T, u *uplink.Uplink) {
		reach(t, u, uplink.Online)
		began := time.Now()
		if reach(t, u, uplink.Waiting); time.Since(began) > 2*uplink.DefaultTimeout {
			t.Errorf("later, it took %v to notice that the server hangs", time.Since(began))
		}
	})
}

// Others choose how much comes before the end of an answer. A disconnect would lose private messages.
func TestSlowLinkGetsAnAnswer(t *testing.T) {
	long := strings.Repeat("|@5 2026-11-22T16:49:00.123Z msg eve "+strings.Repeat("x", 16000), 10)
	for script, cmd := range map[string]proto.Command{
		"> search word|search 10" + long: {Verb: proto.Search, Text: []byte("word")},
		"> history 10|history 10" + long: {Verb: proto.History, Page: proto.Page{N: 10}},
		"> inbox|inbox 10" + long:        {Verb: proto.Inbox},
		"> users" + long + "|users ann":  {Verb: proto.Users},
	} {
		run(t, []string{greeting + "|crawl|" + script}, func(t *testing.T, u *uplink.Uplink) {
			u.Send(&uplink.Request{Command: cmd})
			if err := next[uplink.Answer](t, u).Err; err != nil {
				t.Errorf("%s: %v", cmd.Verb, err)
			}
		})
	}
}

// One line can take longer than the timeout.
func TestSlowLinkGetsALongLine(t *testing.T) {
	line := "@5 2026-11-22T16:49:00.123Z msg eve " + strings.Repeat("x", 60000)
	run(t, []string{greeting + "|crawl|> search word|search 1|" + line}, func(t *testing.T, u *uplink.Uplink) {
		u.Send(&uplink.Request{Verb: proto.Search, Text: []byte("word")})
		if err := next[uplink.Answer](t, u).Err; err != nil {
			t.Error(err)
		}
	})
}

// PgUp asks for older messages, and no poll runs until their answer.
func TestSilenceDuringHistory(t *testing.T) {
	run(t, []string{greeting}, func(t *testing.T, u *uplink.Uplink) {
		began := time.Now()
		u.Send(&uplink.Request{Verb: proto.History})
		if reach(t, u, uplink.Waiting); time.Since(began) > 2*uplink.DefaultTimeout {
			t.Errorf("it took %v to notice that the server hangs", time.Since(began))
		}
	})
}

// Without an ID to continue from, a catch-up would deliver the whole history.
//
// Rules: P-76
func TestRefusedFirstHistory(t *testing.T) {
	const help, login = "> help|supported stamp history|> history 1|", "|> login ann|loginok|> users|users ann"
	run(t, []string{
		help + "cmderr too many requests" + login + "|close",
		help + "history 1|@5 2026-11-22T16:49:00.123Z msg bob old|> stamp|modeok|> history since 5|history 0" + login,
	}, func(t *testing.T, u *uplink.Uplink) {
		reach(t, u, uplink.Waiting)
		next[uplink.Gap](t, u)
		reach(t, u, uplink.Online)
	})
}

// Short blocks can use up the budget of requests. The catch-up waits for it, as long as that helps.
//
// Rules: P-74, P-76
func TestCatchUpWaitsForTheBudget(t *testing.T) {
	const (
		help, login = "> help|supported stamp history|", "|> login ann|loginok|> users|users ann"
		at, tooMany = " 2026-11-22T16:49:00.123Z msg bob hi|", "cmderr too many requests"
		first       = help + "> history 1|history 0|> stamp|modeok|> history since 0|history 0" + login + "|close"
		second      = help + "> stamp|modeok|> history since 0|history 1|@5" + at + "> history since 5|" + tooMany + "|> stamp|modeok|> history since 5|"
	)
	for rest, wantGap := range map[string]bool{"history 1|@6" + at + "> history since 6|history 0": false, tooMany: true} {
		run(t, []string{first, second + rest + login}, func(t *testing.T, u *uplink.Uplink) {
			next[client.Message](t, u)
			if _, gap := (<-u.Events()).(uplink.Gap); gap != wantGap {
				t.Errorf("gap is %v", gap)
			}
			reach(t, u, uplink.Online)
		})
	}
}

// After Ctrl+Z, the timer of a poll and the lines of that pause arrive together.
func TestTimeoutLosesNoWaitingMessage(t *testing.T) {
	run(t, []string{greeting + "|> users|just too late|privmsg bob psst"}, func(t *testing.T, u *uplink.Uplink) {
		if m := next[client.Message](t, u); m.Text != "psst" {
			t.Errorf("got %+v", m)
		}
	})
}

func TestIsPoll(t *testing.T) {
	for line, want := range map[string]bool{"users": true, "users ann": true, "help": true, "supported msg": true, "msg bob help": false} {
		if uplink.IsPoll([]byte(line)) != want {
			t.Errorf("%q: want %v", line, want)
		}
	}
}

func TestLongListOfUsersIsPolledLessOften(t *testing.T) {
	for people, helps := range map[int]int{150: 0, 350: 2, 5000: 5} {
		list := strings.Repeat(" bob", people)
		round := strings.Repeat("|> help|supported login msg", helps) + "|> users|users ann" + list
		run(t, []string{greeting + list + round + round + "|close"}, func(t *testing.T, u *uplink.Uplink) {
			reach(t, u, uplink.Waiting)
		})
	}
}
