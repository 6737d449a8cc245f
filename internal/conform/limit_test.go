package conform_test

import (
	"context"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/conform"
)

// A run ends after its time limit and says so.
func TestLimit(t *testing.T) {
	address := serve(t, polite(nil))
	quick := check("quick", func(*conform.ServerT) {})
	slow := check("slow", func(t *conform.ServerT) { t.Pause(time.Hour) })
	slow.Phase = conform.Alone
	report := runWith(t.Context(), t, conform.Options{Address: address, Limit: time.Second}, quick, slow)
	if want := "did not finish within 1s; raise --limit"; !strings.Contains(report.Broken, want) || !strings.Contains(report.Results[1].Message, want) {
		t.Errorf("broken: %q; %s: %q", report.Broken, report.Results[1].Status, report.Results[1].Message)
	}
	if r := report.Results[0]; r.Status != conform.Passed {
		t.Errorf("%s: %s", r.Check.ID, r.Status)
	}
}

// The limit also holds if a check never waits, for example because it compares huge screens.
func TestLimitWhileComputing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts := conform.Options{Limit: time.Second}
		computed := make(chan struct{})
		defer close(computed)
		report := runWith(t.Context(), t, opts, check("busy", func(*conform.ServerT) { <-computed }))
		if r := report.Results[0]; r.Status != conform.Skipped || !strings.Contains(report.Broken, conform.OutOfTime) || report.Took > 10*time.Second {
			t.Errorf("%s after %v; broken: %q", r.Status, report.Took, report.Broken)
		}
	})
}

// A check that the limit ends has neither passed nor failed, whatever it waits for.
func TestLimitWhileWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts := conform.Options{Limit: conform.Silence / 2, Dial: func(context.Context, string) (net.Conn, error) {
			here, _ := net.Pipe()
			return here, nil
		}}
		report := runWith(t.Context(), t, opts,
			check("silence", func(t *conform.ServerT) { t.Dial("alice") }),
			check("read", func(t *conform.ServerT) { t.Dial("alice").ExpectLine("hello") }),
			check("write", func(t *conform.ServerT) { t.Dial("alice").Send("hello") }))
		for _, r := range report.Results {
			if r.Status != conform.Skipped || r.Excused || !strings.Contains(r.Message, "--limit") {
				t.Errorf("%s: %s: %s", r.Check.ID, r.Status, r.Message)
			}
		}
		if report.Took > time.Second {
			t.Errorf("the run took %v", report.Took)
		}
	})
}

// A failure among other checks is not certain until the check has been repeated alone.
func TestEndBeforeRepeating(t *testing.T) {
	for end, limit := range map[string]time.Duration{"the limit": time.Second, "Ctrl-C": 0} {
		synctest.Test(t, func(t *testing.T) {
			ctx, interrupt := context.WithCancel(t.Context())
			defer time.AfterFunc(time.Minute, interrupt).Stop()
			report := runWith(ctx, t, conform.Options{Limit: limit},
				check("fails", func(t *conform.ServerT) { t.Fail(conform.WrongLine, "yes", "no") }),
				check("slow", func(t *conform.ServerT) { t.Pause(time.Hour) }))
			if r := report.Results[0]; r.Status != conform.Failed || !strings.Contains(strings.Join(r.Remarks, ""), "other checks may have caused") {
				t.Errorf("after %s: %s with the remarks %q", end, r.Status, r.Remarks)
			}
		})
	}
}

// hangUp dials a server that closes each connection at once.
func hangUp(context.Context, string) (net.Conn, error) {
	here, there := net.Pipe()
	return here, there.Close()
}

// A failure is not certain either if a check runs alone on a server that earlier checks have used.
func TestEndWhileRepeatingAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pause, announced := time.Duration(0), conform.Result{}
		alone := check("fails", func(t *conform.ServerT) {
			t.Pause(pause)
			pause = time.Hour
			t.Fail(conform.WrongLine, "yes", "no")
		})
		alone.Phase = conform.Alone
		runWith(t.Context(), t, conform.Options{Limit: time.Minute, Dial: hangUp, Progress: func(r conform.Result) { announced = r }}, alone)
		if !announced.CutShort || !strings.Contains(strings.Join(announced.Remarks, ""), "other checks may have caused") {
			t.Errorf("%+v", announced)
		}
	})
}

// blockedPort is a client program whose port never becomes free.
type blockedPort struct{ scripted }

func (blockedPort) Listen(ctx context.Context) (net.Listener, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestWaitingForThePort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var wait string
		opts := conform.Options{Programs: blockedPort{}, Limit: time.Minute, Waiting: func(_ *conform.Check, what string) { wait = what }}
		_, err := conform.Run(t.Context(), conform.Client, []*conform.Check{{ID: "starts", TestClient: (*conform.ClientT).StartProgram}}, opts)
		if err != nil || !strings.Contains(wait, "the port") {
			t.Errorf("%v, after a wait for %q", err, wait)
		}
	})
}

// If the limit ends a check while it connects, there is no verdict on the server. A
// dialer gives up at its context's deadline, a moment before the context ends.
func TestLimitWhileConnecting(t *testing.T) {
	opts := conform.Options{Limit: 100 * time.Millisecond, Dial: func(ctx context.Context, _ string) (net.Conn, error) {
		if _, limited := ctx.Deadline(); limited {
			return nil, os.ErrDeadlineExceeded
		}
		<-ctx.Done()
		return nil, ctx.Err()
	}}
	report := runWith(t.Context(), t, opts, check("connects", func(t *conform.ServerT) { t.Dial("alice") }))
	if r := report.Results[0]; r.Status != conform.Skipped || report.Died != "" || report.Broken == "" {
		t.Errorf("%s: %s; died: %q, broken: %q", r.Status, r.Message, report.Died, report.Broken)
	}
}

// If no result comes for a while, the run reports what a check waits for.
func TestWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var waits []string
		opts := conform.Options{
			Waiting: func(c *conform.Check, what string) { waits = append(waits, c.ID+" "+what) },
			Dial:    hangUp,
		}
		runWith(t.Context(), t, opts, check("slow", func(t *conform.ServerT) {
			for range t.Attempts("bob to leave", 1700*time.Millisecond) {
				t.Pause(time.Millisecond)
			}
			t.Pause(time.Second - 200)
		}))
		if want := "slow bob to leave, at most 2s, slow 1s to pass"; strings.Join(waits, ", ") != want {
			t.Errorf("waits are %q", waits)
		}
	})
}

// A server may use all the time that a rule gives it, so the last attempt is not before its end.
func TestLastAttemptAtDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var last time.Duration
		opts := conform.Options{Dial: hangUp}
		runWith(t.Context(), t, opts, check("polls", func(t *conform.ServerT) {
			for range t.Attempts("nothing", time.Second) {
				last = t.Clock()
			}
		}))
		if last != time.Second {
			t.Errorf("the last attempt was after %v", last)
		}
	})
}

// Some checks have a hundred clients that leave one after the other. A server that closes their
// connections late or never must not make that take minutes.
func TestLeavingASlowServer(t *testing.T) {
	for _, closesAfter := range []time.Duration{250 * time.Millisecond, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			opts := conform.Options{Step: 3, Dial: func(context.Context, string) (net.Conn, error) {
				here, there := net.Pipe()
				time.AfterFunc(closesAfter, func() { there.Close() })
				return here, nil
			}}
			report := runWith(t.Context(), t, opts, check("crowd", func(t *conform.ServerT) {
				for range 100 {
					t.Dial("alice").Leave()
				}
			}))
			if r := report.Results[0]; r.Status != conform.Passed || r.Took > 4*time.Second {
				t.Errorf("the server closes after %v: %s in %v", closesAfter, r.Status, r.Took)
			}
		})
	}
}

// An interrupted run reports its results so far.
func TestInterrupted(t *testing.T) {
	address := serve(t, polite(nil))
	ctx, cancel := context.WithCancel(t.Context())
	quick := check("quick", func(*conform.ServerT) {})
	slow := check("slow", func(t *conform.ServerT) {
		cancel()
		t.Pause(time.Hour)
	})
	slow.Phase = conform.Alone
	never := check("never", func(*conform.ServerT) {})
	never.Phase = conform.Last
	report := runWith(ctx, t, conform.Options{Address: address}, quick, slow, never)
	if report.Broken != "interrupted" {
		t.Errorf("broken: %q", report.Broken)
	}
	for i, want := range []conform.Status{conform.Passed, conform.Skipped, conform.Skipped} {
		if r := report.Results[i]; r.Status != want {
			t.Errorf("%s: %s, %s", r.Check.ID, r.Status, r.Message)
		}
	}
}

// A program that polls instead of sending the expected line fails, and the run has a verdict.
func TestPollsDoNotExtendAWait(t *testing.T) {
	opts := conform.Options{Address: serve(t, func(string) string { return "inbox\n" }), Timeout: 100 * time.Millisecond, Limit: 30 * time.Second, Once: true}
	report := runWith(t.Context(), t, opts, check("login", func(t *conform.ServerT) {
		p := t.Dial("server")
		p.Answer(func(string) (string, bool) { return "inbox 0", true })
		p.Send("modeok")
		p.ExpectLine("login alice")
	}))
	if r := report.Results[0]; r.Status != conform.Failed {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// A check may store what it gets, so a server must not be able to fill the memory through it.
func TestEndlessAnswers(t *testing.T) {
	long := strings.Repeat("x", 64<<10)
	for answer, want := range map[string]string{
		"inbox 999999\n" + strings.Repeat("msg a "+long+"\n", 1100): "more than 64 MiB",
		"inbox 1\nmsg a " + strings.Repeat(long, 80) + "\n":         "longer than 4 MiB",
	} {
		opts := conform.Options{Address: serve(t, polite(map[string]string{"inbox": answer})), Timeout: time.Minute, Once: true}
		report := runWith(t.Context(), t, opts, check("inbox", func(t *conform.ServerT) {
			alice := t.Dial("alice")
			alice.Send("inbox")
			alice.Block("inbox")
		}))
		if r := report.Results[0]; r.Status != conform.Failed || !strings.Contains(r.Message, want) {
			t.Errorf("%s: %.200s, want %q", r.Status, r.Message, want)
		}
	}
}

// Some servers answer EOF with errors without end. How many of them come depends on the machine.
func TestAnswersToEOFDoNotCount(t *testing.T) {
	errs := strings.Repeat("cmderr "+strings.Repeat("x", 64<<10)+"\n", 64)
	synctest.Test(t, func(t *testing.T) {
		opts := conform.Options{Once: true, Dial: func(context.Context, string) (net.Conn, error) {
			here, there := net.Pipe()
			go io.WriteString(there, errs)
			return here, nil
		}}
		report := runWith(t.Context(), t, opts, check("leave", func(t *conform.ServerT) {
			for who := range strings.SplitSeq("abcdefghijklmnopq", "") {
				t.Dial(who).Leave()
			}
		}))
		if r := report.Results[0]; r.Status != conform.Passed {
			t.Errorf("%s: %.200s", r.Status, r.Message)
		}
	})
}

// Lines of others are stored too, and a check may have hundreds of connections.
func TestOverheardLinesOfAllConnections(t *testing.T) {
	noise := strings.Repeat("msg a "+strings.Repeat("x", 4000)+"\n", 1000)
	opts := conform.Options{Address: serve(t, polite(map[string]string{"noise": noise + "done\n"})), Timeout: time.Minute, Once: true}
	stored := 0
	report := runWith(t.Context(), t, opts, check("crowd", func(t *conform.ServerT) {
		for who := range strings.SplitSeq("abcdef", "") {
			p := t.Dial(who)
			p.PassOver(func(line string) bool { return strings.HasPrefix(line, "msg ") })
			p.Send("noise")
			p.ExpectLine("done")
			stored += len(strings.Join(p.Overheard(), ""))
		}
	}))
	if r := report.Results[0]; r.Status != conform.Passed || stored < len(noise) || stored > 17<<20 {
		t.Errorf("%s: %.200s; %d bytes were stored", r.Status, r.Message, stored)
	}
}
