package chat_test

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/chat"
)

// A server that follows the assignment passes in the dialect of the course, even if it
// differs from parley. Remarks name the differences.
func TestStudentsServerPasses(t *testing.T) {
	report := runCommanded(t, conform.Options{Address: startWrong(t, ""), SpamBlock: block})
	told := make(map[string]string)
	for i := range report.Results {
		switch r := &report.Results[i]; r.Status {
		case conform.Failed:
			t.Errorf("%s %s: %s; expected %s; %s", r.Check.ID, r.Kind, r.Message, r.Expected, r.Cause)
		case conform.Remark, conform.Skipped:
			told[r.Check.ID] = r.Message
		default:
		}
	}
	for id, says := range map[string]string{
		"sync-mode":             "no sync mode",
		"inbox":                 "sync-mode",
		"msg-given-name":        `"user`,
		"login-without-name":    "loginerr incorrect username format",
		"no-argument-taken":     "accepts no argument",
		"privmsg-incomplete":    "msgerr incorrect format",
		"privmsg-to-anonymous":  "msgerr incorrect recipient",
		"users-order":           "the order of connecting",
		"spam-eleventh-refused": `"msgerr spam\n"`,
	} {
		if !strings.Contains(told[id], says) {
			t.Errorf("%s: %q does not say %q", id, told[id], says)
		}
	}
}

// Identical servers with a race for names must get the same grade (decision 64).
func TestNameRaceDecidesNoPoints(t *testing.T) {
	for _, c := range chat.Checks() {
		if c.ID == "name-race" && (c.Points > 0 || !c.Unrewarded) || slices.Contains(c.Needs, "name-race") {
			t.Errorf("the points of %s depend on chance", c.ID)
		}
	}
}

// A course may reward optional parts, so a server must not pass their checks without them.
func TestBareServerPassesNothingOptional(t *testing.T) {
	opts := conform.Options{Address: startWrong(t, "bare"), SpamBlock: block}
	for _, c := range chat.Checks() {
		if c.Step == conform.ExtraStep && c.Points == 0 && !c.Strict {
			opts.Only = append(opts.Only, c.ID)
		}
	}
	for _, r := range run(t, chat.Checks(), opts).Results {
		if slices.Contains(opts.Only, r.Check.ID) && !r.Excused {
			t.Errorf("%s %s: %s", r.Check.ID, r.Status, r.Message)
		}
	}
}

// The second line of each refusal would fail all checks that used the refusal as their fence.
func TestRefusalOfTwoLinesIsNoFence(t *testing.T) {
	report := run(t, chat.Checks(), conform.Options{
		Address: startWrong(t, "own-help-and-hint"), Timeout: time.Second, Step: 20, Only: []string{"answers"},
	})
	if r := report.Results[len(report.Results)-1]; r.Status != conform.Failed {
		t.Errorf("%s %s: %s", r.Check.ID, r.Status, r.Message)
	}
}

// A server whose only mistake is in help fails the check of help, and no other.
func TestOnlyHelpIsWrong(t *testing.T) {
	for _, flaw := range []string{"no-help", "own-help"} {
		report := run(t, chat.Checks(), conform.Options{
			Address: startWrong(t, flaw), Timeout: time.Second, Step: 20,
			Only: []string{"help", "login", "users", "msg-reaches-others", "crlf", "two-in-one-segment", "cut-msg", "privmsg-delivered", "half-close"},
		})
		for _, r := range report.Results {
			if failed := r.Status != conform.Passed && r.Status != conform.Remark; failed != (r.Check.ID == "help") {
				t.Errorf("%s: %s %s: %s", flaw, r.Check.ID, r.Status, r.Message)
			}
		}
	}
}

// A slip in the form of one answer fails one check, which names it.
func TestSlipFailsOneCheck(t *testing.T) {
	for flaw, check := range map[string]string{
		"space-after-each-name": "users", "private-without-number": "privmsg-delivered", "space-before-a-hash": "msg-reaches-others",
	} {
		opts := conform.Options{Address: startWrong(t, flaw), Only: []string{"users-rename", "users-gone-after-close", "privmsg-to-oneself", "msg-given-name", check}}
		for _, r := range run(t, chat.Checks(), opts).Results {
			if failed := r.Status != conform.Passed && r.Status != conform.Remark; failed != (r.Check.ID == check) || failed && r.Cause == "" {
				t.Errorf("%s: %s %s: %s; cause: %q", flaw, r.Check.ID, r.Status, r.Message, r.Cause)
			}
		}
	}
}

// Other checks report that a server has no room.
func TestPrivateMessagesNeedOnlyThreeClients(t *testing.T) {
	opts := conform.Options{Address: startWrong(t, "full-after-carol"), Only: []string{"privmsg-only-recipient"}}
	report := run(t, chat.Checks(), opts)
	if r := report.Results[len(report.Results)-1]; r.Status != conform.Passed {
		t.Errorf("%s %s: %s", r.Check.ID, r.Status, r.Message)
	}
}

// The excuse for private messages must not hide the same slip in public ones.
func TestNumberIsAlwaysMissing(t *testing.T) {
	opts := conform.Options{Address: startWrong(t, "always-without-number"), Only: []string{"msg-answered", "msg-count", "privmsg-delivered"}}
	for _, r := range run(t, chat.Checks(), opts).Results {
		if (r.Status == conform.Failed) != (r.Check.ID == "msg-answered") {
			t.Errorf("%s %s: %s", r.Check.ID, r.Status, r.Message)
		}
	}
}

// A server that has just started may be slow to add clients. Before step 16, no answer shows that.
func TestLateMembersWithoutAnswers(t *testing.T) {
	opts := conform.Options{Address: startWrong(t, "stranger"), Step: 15, Only: []string{"msg-reaches-others"}}
	for _, r := range run(t, chat.Checks(), opts).Results {
		if r.Status == conform.Failed {
			t.Errorf("%s: %s", r.Check.ID, r.Message)
		}
	}
}

func TestNoticeFailsOneCheck(t *testing.T) {
	for _, flaw := range []string{"announces-connections", "announces-departures", "greets-and-announces-connections", "greets-late-and-announces-connections"} {
		opts := conform.Options{Address: startWrong(t, flaw), Only: []string{"msg-reaches-others", "login"}}
		for _, r := range run(t, chat.Checks(), opts).Results {
			if (r.Status == conform.Failed || r.Status == conform.Skipped) != (r.Check.ID == "no-greeting") {
				t.Errorf("%s: %s %s: %s", flaw, r.Check.ID, r.Status, r.Message)
			}
		}
	}
}

func TestNoticeOfLoginFailsOneCheck(t *testing.T) {
	for _, flaw := range []string{"announces-logins", "announces-logouts", "welcomes-logins", "banner-after-login"} {
		opts := conform.Options{Address: startWrong(t, flaw), Only: []string{"name-taken", "privmsg-delivered"}}
		for _, r := range run(t, chat.Checks(), opts).Results {
			if failed := r.Status == conform.Failed || r.Status == conform.Skipped; failed != (r.Check.ID == "login") || failed && r.Cause == "" {
				t.Errorf("%s: %s %s: %s; cause: %q", flaw, r.Check.ID, r.Status, r.Message, r.Cause)
			}
		}
	}
}

// trailers are what a flaw such as blank-after-cmderr adds to an answer.
var trailers = map[string]string{
	"blank": "\n", "blanks": "\n\n", "hint": "\nTry again.", "list": "\nsupported msg help", "refusal": "\ncmderr command not supported",
	"welcome": "\nmsg server Welcome, NAME", "varied-welcome": "\nmsg server WORD NAME", "private-welcome": "\nprivmsg server Welcome, NAME\nBe nice.",
}

// The extra line looks like an answer, which other checks must still get.
func TestTrailerFailsOneCheck(t *testing.T) {
	for flaw, check := range map[string]string{
		"error-after-help": "answers", "error-after-msg": "msg-answered", "error-after-login": "login", "error-after-users": "users",
		"error-after-privmsg": "privmsg-delivered", "accepts-private-twice": "privmsg-delivered",
		"no-break-after-login": "login", "no-break-after-privmsg": "privmsg-delivered", "copy-after-msg": "msg-answered",
		"signed-copy-after-msg": "msg-answered", "blank-after-cmderr": "unknown-command", "blank-after-loginerr": "name-taken",
		"blank-after-msgerr": "privmsg-needs-login", "blank-after-arguments": "unknown-command", "hint-after-cmderr": "unknown-command", "list-after-cmderr": "unknown-command",
		"refusal-after-cmderr": "unknown-command", "hint-after-loginerr user": "name-taken", "hint-after-msgerr un": "privmsg-needs-login",
		"hint-after-loginerr incorrect": "name-format", "refusal-after-msgerr incorrect": "privmsg-unknown-recipient",
		"welcome-after-loginok": "login", "varied-welcome-after-loginok": "login", "blanks-after-loginerr": "name-taken", "private-welcome-after-loginok": "login",
	} {
		t.Run(flaw, func(t *testing.T) {
			t.Parallel()
			only := []string{check, "unknown-command", "name-taken", "users-rename", "msg-count", "privmsg-to-oneself", "privmsg-needs-login", "privmsg-whole-name", "answers-in-order", "ten-in-one-segment", "name-with-space"}
			for _, r := range run(t, chat.Checks(), conform.Options{Address: startWrong(t, flaw), Only: only}).Results {
				if failed := r.Status == conform.Failed || r.Status == conform.Skipped; failed != (r.Check.ID == check) || failed && r.Cause == "" {
					t.Errorf("%s %s: %s; cause: %q", r.Check.ID, r.Status, r.Message, r.Cause)
				}
			}
		})
	}
}

func TestNoticeOfLoginIsNoDeparture(t *testing.T) {
	if r := runAlone(t, "no-notices", conform.Options{Address: startWrong(t, "announces-logins")}); !strings.Contains(r.Cause, "logs in") {
		t.Errorf("%s: %s; cause: %q", r.Status, r.Message, r.Cause)
	}
}

func TestNoticeOfLogoutBeforeItsStep(t *testing.T) {
	if r := runAlone(t, "login", conform.Options{Address: startWrong(t, "announces-logouts"), Step: 18}); r.Habit == nil {
		t.Errorf("%s, and nothing is overlooked", r.Status)
	}
}

func TestFarewellIsNoNotice(t *testing.T) {
	if r := runAlone(t, "login", conform.Options{Address: startWrong(t, "says-goodbye")}); r.Status != conform.Passed {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// A stranger may join while the checker's silent client is not in the list yet.
func TestStrangerIsNotTheSilentClient(t *testing.T) {
	opts := conform.Options{Address: startWrong(t, "stranger"), Dialect: conform.DialectParley, Once: true}
	if r := runAlone(t, "users-gone-without-a-line", opts); r.Status != conform.Passed {
		t.Errorf("%s: %s; expected %s", r.Status, r.Message, r.Expected)
	}
}

// heldConn holds back its first line until the second one is sent.
type heldConn struct {
	net.Conn
	held []byte
	over bool
}

func (c *heldConn) Write(p []byte) (int, error) {
	if !c.over {
		c.held, c.over = slices.Clone(p), true
		return len(p), nil
	}
	_, err := c.Conn.Write(append(c.held, p...))
	c.held = nil
	return len(p), err
}

// A pause may end just when the checker asks whether the server still answers.
func TestLateAnswerProvesNoLimitOfConnections(t *testing.T) {
	var dials atomic.Int32
	opts := conform.Options{Address: parley(t, block), Timeout: time.Second, Once: true}
	opts.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if dials.Add(1) == 3 {
			return &heldConn{Conn: conn}, err
		}
		return conn, err
	}
	if r := runAlone(t, "many-connections", opts); r.Kind == conform.MissingLine && r.Cause != "" {
		t.Errorf("it names the cause %q, so nothing repeats the check", r.Cause)
	}
}

// If a server takes more than a second for eleven messages, they are not spam.
func TestSlowServerHasAFilter(t *testing.T) {
	for _, dialect := range []conform.Dialect{conform.DialectCourse, conform.DialectParley} {
		t.Run(string(dialect), func(t *testing.T) {
			t.Parallel()
			r := runAlone(t, "spam-eleventh-refused", conform.Options{Address: startWrong(t, "slow"), Dialect: dialect, SpamBlock: block})
			if r.Status != conform.Skipped || !strings.Contains(r.Message, "more than a second") {
				t.Errorf("%s: %s", r.Status, r.Message)
			}
		})
	}
}

func TestLengthIsNoCauseIfAllNamesAreRefused(t *testing.T) {
	if r := runAlone(t, "login", conform.Options{Address: startWrong(t, "no-names")}); r.Status != conform.Failed || r.Cause != "" {
		t.Errorf("%s: %s", r.Status, r.Cause)
	}
}

// Each flaw is found by the check for it, which explains it.
func TestFlawsAreNamed(t *testing.T) {
	for _, test := range []struct {
		flaw, check string
		dialect     conform.Dialect
		says        string
	}{
		{"latin-1", "unknown-command", conform.DialectCourse, "the right meaning but other words"},
		{"ends-at-letters", "text-letters", conform.DialectCourse, "; it has ended the connection of alice"},
		{"deaf-at-letters", "text-letters", conform.DialectCourse, "; it no longer answers alice"},
		{"begins", "command-only-begins-right", conform.DialectCourse, `it checks only how "msgs" begins`},
		{"short-names", "login", conform.DialectCourse, "it refuses a name of 13 letters and digits"},
		{"refusal-to-strangers", "privmsg-only-recipient", conform.DialectCourse, ""},
		{"private-to-strangers", "privmsg-only-recipient", conform.DialectCourse, "to clients without a login"},
		{"counts-one", "msg-count", conform.DialectCourse, "it was `msgok 1`"},
		{"delivers-refused", "spam-refused-not-delivered", conform.DialectCourse, "still delivers the message"},
		{"blocks-everybody", "spam-block-is-for-one", conform.DialectCourse, "msgerr spam"},
		{"counts-for-ever", "spam-steady-talk", conform.DialectCourse, "msgerr spam"},
		{"blocks-once", "spam-block-ends", conform.DialectCourse, "accepted all"},
		{"blocks-commands", "spam-commands-during-block", conform.DialectParley, `the usual answer to "help\n"`},
		{"strips-letters", "name-whole", conform.DialectCourse, "lstrip"},
		{"login-lifts", "spam-login-lifts-nothing", conform.DialectParley, `msgok`},
		{"login-resets-the-count", "spam-login-lifts-nothing", conform.DialectParley, `it was "msgok`},
		{"blocks-once", "spam-block-ends", conform.DialectParley, `it was "msgok`},
		{"refuses-once-more", "spam-block-ends", conform.DialectParley, `alice got "msgok`},
		{"limits-only-strangers", "spam-counts-messages", conform.DialectParley, `msgok 1`},
		{"counts-lines", "spam-counts-messages", conform.DialectParley, `msgerr spam`},
		{"counts-help", "ten-in-one-segment", conform.DialectCourse, "its spam filter refuses too early"},
		{"inbox-by-name", "inbox-belongs-to-connection", conform.DialectParley, "the inbox belongs to the name"},
		{"inbox-of-ten", "inbox-many", conform.DialectParley, "as message 1 in alice's inbox"},
		{"inbox-of-the-oldest", "inbox-ten", conform.DialectCourse, "the newest of 20 messages"},
		{"inbox-limits-only-public", "inbox-limits", conform.DialectParley, "there were 1010"},
		{"inbox-holds-the-name", "name-free-in-any-state", conform.DialectParley, "stays taken"},
		{"inbox-and-long-line-holds-the-name", "name-free-in-any-state", conform.DialectParley, "stays taken"},
		{"drops-its-queue", "half-close", conform.DialectCourse, "the answer to her message"},
		{"sweeps", "name-free-after-reset", conform.DialectParley, "stays taken"},
		{"keeps-silent-resets", "users-gone-without-a-line", conform.DialectParley, "still"},
		{"counts-no-silent", "member-in-time", conform.DialectParley, "did not count bob"},
		{"two-orders", "crowd-one-order", conform.DialectParley, "in which the listener got them"},
		{"answers-first", "crowd-delivered-with-answer", conform.DialectParley, "because alice already has `msgok`"},
		{"ends-with-another", "crowd-comes-and-goes", conform.DialectCourse, "closed"},
		{"late-effect", "effects-before-answers", conform.DialectParley, "once in the list"},
		{"", "privmsg-order-of-errors", conform.DialectParley, "msgerr unauthorized"},
		{"locks-at-spam", "burst-answered", conform.DialectCourse, "nothing came to bob"},
		{"hundred", "many-connections", conform.DialectCourse, "for each of 200"},
		{"dies-at-garbage", "garbage", conform.DialectCourse, "closed"},
		{"dies-at-a-long-line", "endless-line", conform.DialectCourse, "closed"},
	} {
		t.Run(test.check, func(t *testing.T) {
			t.Parallel()
			opts := conform.Options{Address: startWrong(t, test.flaw), Dialect: test.dialect, SpamBlock: block, Timeout: time.Second}
			r := runAlone(t, test.check, opts)
			text := strings.Join([]string{string(r.Kind), r.Message, r.Expected, r.Cause}, "; ")
			if r.Status != conform.Failed || !strings.Contains(text, test.says) {
				t.Errorf("%s: %s", r.Status, text)
			}
		})
	}
}

// The answer to a fence may change: a map has no order, and `users` shows a login.
func TestChangingAnswerToTheFence(t *testing.T) {
	for flaw, only := range map[string][]string{
		"help-from-a-map":        {"help", "cut-login", "crlf", "trailing-space", "every-command-answered"},
		"no-help-and-no-refusal": {"cut-login"},
	} {
		t.Run(flaw, func(t *testing.T) {
			t.Parallel()
			for _, r := range run(t, chat.Checks(), conform.Options{Address: startWrong(t, flaw), Only: only}).Results {
				if r.Status == conform.Failed || r.Status == conform.Skipped {
					t.Errorf("%s %s: %s", r.Check.ID, r.Status, r.Message)
				}
			}
		})
	}
}

// The list of an unfinished server is right if it has all commands that the server has.
func TestHelpListsWhatIsThere(t *testing.T) {
	for flaw, want := range map[string]conform.Status{"short-help": conform.Failed, "short-help-of-few-commands": conform.Passed} {
		results := run(t, chat.Checks(), conform.Options{Address: startWrong(t, flaw), Only: []string{"help"}}).Results
		if r := results[len(results)-1]; r.Check.ID != "help" || r.Status != want {
			t.Errorf("%s: %s %s: %s", flaw, r.Check.ID, r.Status, r.Message)
		}
	}
}

// The first steps allow a greeting, and the course checks them again for a later program.
func TestGreetingPassesTheFirstSteps(t *testing.T) {
	for step := 1; step <= 3; step++ {
		opts := conform.Options{Address: startWrong(t, "greets-and-announces-connections"), Step: step}
		for _, r := range run(t, chat.Checks(), opts).Results {
			if r.Status == conform.Failed {
				t.Errorf("step %d: %s: %s", step, r.Check.ID, r.Message)
			}
		}
	}
}

// A habit that corrects one line must not fail a check of something else.
func TestOddAnswersBlameNoOtherCheck(t *testing.T) {
	for flaw, check := range map[string]string{"empty-msgok": "half-close", "users-in-brackets": "msg-count-without-sender"} {
		opts := conform.Options{Address: startWrong(t, flaw), Only: []string{"msg-answered", check}}
		for _, r := range run(t, chat.Checks(), opts).Results {
			if r.Check.ID == check && r.Status != conform.Passed {
				t.Errorf("%s: %s %s: %s", flaw, check, r.Status, r.Message)
			}
		}
	}
}

// If other checks overlooked only one form of an addition, they would fail for the others.
func TestChangingAdditionIsNoHabit(t *testing.T) {
	report := run(t, chat.Checks(), conform.Options{Address: startWrong(t, "repeats-the-start"), Only: []string{"msg-reaches-others"}})
	if report.Count(conform.Failed) != 1 || len(report.Overlooked) > 0 {
		t.Errorf("%d failures; %v", report.Count(conform.Failed), report.Overlooked)
	}
}

// The resets of connect-and-reset wait in the queue of a server that pauses after each accept.
func TestSlowAcceptSurvivesResets(t *testing.T) {
	t.Parallel()
	opts := conform.Options{Address: startWrong(t, "stranger"), Only: []string{"connect-and-reset"}, Timeout: conform.DefaultTimeout}
	for _, r := range run(t, chat.Checks(), opts).Results {
		if got, _ := r.Points(); got != r.Check.Points {
			t.Errorf("%s: %s", r.Check.ID, r.Message)
		}
	}
}

// The assignment blocks a client that has sent over ten messages. It does not say what becomes of the eleventh.
func TestBlockMayBeginAfterTheEleventh(t *testing.T) {
	opts := conform.Options{Address: startWrong(t, "blocks-after-the-eleventh"), SpamBlock: block}
	opts.Only = []string{"spam-eleventh-refused", "spam-refused-not-delivered", "spam-block-ends", "spam-steady-talk"}
	for _, r := range run(t, chat.Checks(), opts).Results {
		if r.Status == conform.Failed || r.Status == conform.Skipped {
			t.Errorf("%s %s: %s", r.Check.ID, r.Status, r.Message)
		}
	}
	opts.Dialect = conform.DialectParley
	if r := runAlone(t, "spam-eleventh-refused", opts); r.Status != conform.Failed {
		t.Errorf("in parley's dialect: %s", r.Status)
	}
}
