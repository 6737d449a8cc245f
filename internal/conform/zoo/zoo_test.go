package zoo_test

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/catalog"
	"parley/internal/conform/record"
	"parley/internal/conform/zoo"
	"parley/proto"
)

// timed has the rules with times in them. They need a full timeout, or a late server
// would count as one that hangs.
var timed = []proto.Rule{proto.P11, proto.P12, proto.P15, proto.P60, proto.P61, proto.P71}

// patienceWith returns how long a wrong program may take to answer.
func patienceWith(m *zoo.Mistake) time.Duration {
	if slices.Contains(timed, m.Rule) {
		return conform.DefaultTimeout
	}
	return impatience
}

// Each mistake is found by the check for it. The check comes first in the report, with
// the broken rule.
func TestMistakes(t *testing.T) {
	var alone sync.RWMutex
	for _, m := range zoo.All() {
		t.Run(m.Name, func(t *testing.T) {
			t.Parallel()
			opts := conform.Options{Only: []string{m.Check}, Timeout: patienceWith(m)}
			if slices.Contains(timed, m.Rule) {
				opts.SpamBlock = patientBlock
			}
			runWith := func(lock sync.Locker) *conform.Report {
				lock.Lock()
				defer lock.Unlock()
				return run(t, m, opts)
			}
			report := runWith(alone.RLocker())
			// A busy machine may hide a wrong time or a race, and the other runs are most of its load.
			// It may also show a race to an earlier check of the same rule.
			byChance := func(failed []conform.Result) bool {
				return len(failed) == 0 || failed[0].Check.Rule == m.Rule && failed[0].Check.ID != m.Check
			}
			for retries := 3; retries > 0 && byChance(failures(report)); retries-- {
				report = runWith(&alone)
			}
			nameTrueCauses(t, m, report)
			failed := failures(report)
			if len(failed) > 0 && failed[0].Check.ID == m.Check && failed[0].Check.Rule == m.Rule {
				t.Log(describe(failed[0]))
				return
			}
			t.Errorf("%s does not find that the program %s (%s)", m.Check, m.About, m.Rule)
			for _, r := range report.Results {
				t.Log(describe(r))
			}
		})
	}
}

// overlooked has the mistakes that show in nearly every line, or in the answer that all
// checks wait for. All checks but one overlook them.
var overlooked = []string{
	"greets", "prompts", "help-in-two-lines", "writes-crlf", "writes-two-newlines", "writes-a-space", "repeats-the-name",
	"capital-help", "rewords-the-error", "invents-an-error", "rewords-a-refusal", "rewords-the-recipient-error", "adds-words-to-msgok",
	"writes-cr-for-lf", "forgets-the-private-msgok", "space-before-text", "space-after-text", "command-in-text", "colon-after-the-sender",
	"sum-greets", "sum-prompts", "sum-writes-crlf", "sum-writes-two-newlines", "sum-writes-point-zero", "sum-repeats-the-request",
	"sum-writes-a-space", "sum-writes-a-bom", "sumclient-adds-spaces", "writes-a-nul", "name-and-colon", "client-appends-null",
	"client-connects-once", "client-shouts-login", "client-logs-in-twice", "client-asks-for-messages", "client-hides-senders",
	"client-sync-without-newline", "sumclient-writes-a-bom", "client-writes-a-nul",
}

// uncounted has the mistakes of that kind that also leave out the number in msgok. Checks of the
// number say nothing then.
var uncounted = []string{"forgets-msgok", "forgets-the-number", "rewords-msgok"}

// Such a mistake costs only the points of the check for it, and neither hides nor causes
// other failures. Some of the checks are enough here; the cross table covers all.
func TestOverlooked(t *testing.T) {
	long(t)
	some := map[conform.Target][]string{
		conform.Server: {"P-2", "P-14", "P-22", "P-30", "P-43", "P-50", "P-51", "P-53", "P-55", "P-56", "P-83", "cut-users", "half-close"},
		conform.Client: {
			"client-reconnect", "client-cut-off", "client-late-answer", "client-public", "client-users", "client-private-refused", "client-inbox-words",
			"client-inbox-cut-off",
		},
	}
	for _, name := range slices.Concat(overlooked, uncounted, []string{"space-in-given-names"}) { // that one also breaks P-52
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m, err := zoo.Find(name)
			if err != nil {
				t.Fatal(err)
			}
			only := some[m.Target]
			if name == "forgets-the-private-msgok" {
				only = slices.Concat(only, []string{"spam-counts-messages"})
			}
			opts := conform.Options{Only: only, Timeout: impatience, SpamBlock: patientBlock}
			report := run(t, m, opts)
			for _, r := range report.Results {
				want := conform.Passed
				switch {
				case r.Check.ID == m.Check:
					want = conform.Failed
				case slices.Contains(uncounted, name) && strings.HasPrefix(r.Check.ID, "msg-count"):
					want = conform.Skipped
				case name == "space-in-given-names" && slices.Contains([]string{"given-name-skips-taken", "given-name-free"}, r.Check.ID):
					want = conform.Skipped // no login can take such a name
				case r.Check.ID == "spam-counts-messages" && strings.Contains(r.Message, "a second") && r.Status != conform.Failed:
					want = r.Status // on a busy machine, ten waits for a missing answer never fit into one second
				default:
					r = decided(t, m, opts, r)
				}
				if r.Status != want && !r.Excused {
					t.Error(describe(r))
				}
			}
			for _, r := range report.Results {
				for _, e := range r.Events {
					if e.Kind == record.Note && strings.HasPrefix(e.Data, "Overlooked") && !strings.Contains(e.Data, " "+m.Check+" ") {
						t.Errorf("%s: %s", r.Check.ID, e.Data)
					}
				}
			}
			for _, o := range report.Overlooked {
				if o.Check != m.Check {
					t.Errorf("a check overlooks a mistake that the program does not have: %s", o)
				}
			}
		})
	}
}

// decided repeats a check that ended with a remark or was skipped. After a pause of the machine, a
// check of a time rightly says that it could not decide. It never repeats a failure.
func decided(t *testing.T, m *zoo.Mistake, opts conform.Options, r conform.Result) conform.Result {
	t.Helper()
	opts.Only = strings.Fields(m.Check + " " + r.Check.ID) // a correct program has no check
	for retries := 3; retries > 0 && !r.Excused && (r.Status == conform.Remark || r.Status == conform.Skipped); retries-- {
		t.Log("repeated:", describe(r))
		for _, again := range run(t, m, opts).Results {
			if again.Check.ID == r.Check.ID {
				r = again
			}
		}
	}
	return r
}

// A server that treats clients without a login wrongly still gets the checks of its messages.
func TestOverlookedGuests(t *testing.T) {
	long(t)
	only := []string{"cut-msg", "long-line-1000", "msg-sender-name", "half-close"}
	for _, name := range []string{"empty-given-names", "login-before-hearing", "login-before-speaking"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m, err := zoo.Find(name)
			if err != nil {
				t.Fatal(err)
			}
			for _, r := range run(t, m, conform.Options{Only: only, Timeout: impatience}).Results {
				if got, _ := r.Points(); (got == 0) != (r.Check.ID == "msg-reaches-others") && r.Check.Points > 0 {
					t.Error(describe(r))
				}
			}
		})
	}
}

// The error for an LF that came alone must not count as the answer to the help that follows it.
func TestLoneLF(t *testing.T) {
	t.Parallel()
	m, err := zoo.Find("one-read-one-line")
	if err != nil {
		t.Fatal(err)
	}
	failed := failures(run(t, m, conform.Options{Only: []string{"cut-crlf"}}))
	if len(failed) != 1 {
		t.Fatalf("%d checks failed", len(failed))
	}
	if !strings.HasSuffix(failed[0].Cause, "for a separate line") {
		t.Error(describe(failed[0]))
	}
}

// A server picks its jokes by chance, so their text must not decide required points. Their order does.
func TestJokesInACourse(t *testing.T) {
	t.Parallel()
	opts := conform.Options{Dialect: conform.DialectCourse, Only: []string{"joke", "answers-in-order", "every-command-answered"}}
	for _, name := range []string{"joke-in-two-lines", "joke-in-a-thread"} {
		m, err := zoo.Find(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range run(t, m, opts).Results {
			if (r.Status == conform.Passed) == (r.Check.ID == m.Check) {
				t.Error(name, describe(r))
			}
		}
	}
}

// A client without sync still gets all checks that do not need it.
func TestOverlookedSync(t *testing.T) {
	t.Parallel()
	m, err := zoo.Find("client-without-sync")
	if err != nil {
		t.Fatal(err)
	}
	want := map[string]conform.Status{
		"client-connect": conform.Passed, "client-sync": conform.Failed, "client-line-end": conform.Passed,
		"client-login": conform.Passed, "client-inbox": conform.Passed, "client-before-modeok": conform.Skipped,
	}
	only := slices.Collect(maps.Keys(want))
	for _, r := range run(t, m, conform.Options{Only: only, Timeout: impatience}).Results {
		if status, ok := want[r.Check.ID]; ok && r.Status != status {
			t.Error(describe(r))
		}
	}
}

var (
	rounds = flag.Int("rounds", 1, "how often the correct programs must pass")
	seeds  = flag.Int("seeds", 2, "how often a program must get the same results")
)

// A correct program never fails a check, and passes each one that can decide.
func TestCorrectServers(t *testing.T) {
	t.Parallel()
	for _, target := range []conform.Target{conform.Server, conform.SumServer} {
		t.Run(string(target), func(t *testing.T) {
			t.Parallel()
			for seed := range *rounds {
				t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
					t.Parallel()
					passesEverything(t, zoo.Correct(target), uint64(seed))
				})
			}
		})
	}
}

// The correct clients take longer, because each check starts a program. Package chatclient
// has more rounds for the chat client.
func TestCorrectClients(t *testing.T) {
	t.Parallel()
	for target, n := range map[conform.Target]int{conform.Client: 1, conform.SumClient: *seeds} {
		t.Run(string(target), func(t *testing.T) {
			t.Parallel()
			for seed := range n {
				t.Run(fmt.Sprintf("seed %d", seed), func(t *testing.T) {
					t.Parallel()
					passesEverything(t, zoo.Correct(target), uint64(seed))
				})
			}
		})
	}
}

func passesEverything(t *testing.T, m *zoo.Mistake, seed uint64) {
	t.Helper()
	opts := conform.Options{Seed: seed, SpamBlock: patientBlock}
	for _, r := range run(t, m, opts).Results {
		if r = decided(t, m, opts, r); r.Status != conform.Passed && !r.Excused {
			t.Error(describe(r))
		}
	}
}

func TestNames(t *testing.T) {
	var names []string
	for _, m := range zoo.All() {
		names = append(names, m.Name)
		if found, err := zoo.Find(m.Name); err != nil || found.About != m.About {
			t.Errorf("%s: %v", m.Name, err)
		}
		if !slices.ContainsFunc(catalog.For(m.Target), func(c *conform.Check) bool { return c.ID == m.Check && c.Rule == m.Rule }) {
			t.Errorf("%s breaks %s, but %s has no check %s for it", m.Name, m.Rule, m.Target, m.Check)
		}
	}
	slices.Sort(names)
	if unique := slices.Compact(slices.Clone(names)); len(unique) != len(names) {
		t.Errorf("duplicate name: %q", names)
	}
	if _, err := zoo.Find("unicorn"); err == nil {
		t.Error("Find returns an unknown program")
	}
}

// The same program fails the same checks each time, even if it has a data race.
func TestSameFailures(t *testing.T) {
	long(t)
	for _, name := range []string{
		"iterates-without-a-lock", "one-read-one-line", "names-stay-taken", "sum-one-read-one-request", "sum-overflows-at-32-bits",
		"sumclient-one-read-one-answer",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m, err := zoo.Find(name)
			if err != nil {
				t.Fatal(err)
			}
			failed, told := make([]string, *seeds), make([][]string, *seeds)
			t.Run("seeds", func(t *testing.T) {
				for seed := range failed {
					t.Run(fmt.Sprint(seed), func(t *testing.T) {
						t.Parallel()
						for _, r := range run(t, m, conform.Options{Seed: uint64(seed), SpamBlock: patientBlock}).Results {
							if r.Status == conform.Failed {
								failed[seed] += " " + r.Check.ID
							}
							if r.Check.ID == m.Check || r.Status != conform.Passed && !r.Excused {
								told[seed] = append(told[seed], fmt.Sprintf("seed %d: %s %s: %s", seed, r.Check.ID, r.Status, r.Message))
							}
						}
					})
				}
			})
			if slices.Sort(failed); failed[0] != failed[len(failed)-1] {
				t.Errorf("not always the same checks fail:\n%s", strings.Join(failed, "\n"))
				t.Log(strings.Join(slices.Concat(told...), "\n"))
			}
		})
	}
}
