package conform

import (
	"fmt"
	"slices"
	"strings"

	"parley/proto"
)

// Target is the kind of program that a check is for.
type Target string

// The targets.
const (
	Server    Target = "server"
	SumServer Target = "sum-server"
	Client    Target = "client"
	SumClient Target = "sum-client"
)

// Phase says what else may run at the same time as a check.
type Phase int

// The phases, in the order of a run.
const (
	// Together allows other checks and other users. Most checks have it.
	Together Phase = iota
	// Alone means that no other check runs, because the check counts something exactly or
	// its load would disturb others.
	Alone
	// Last is Alone for checks that may bring down a bad server. After each of them, the
	// run checks whether the server is still alive.
	Last
)

// ExtraStep is the number for "extra" in the assignment's lists of steps.
const ExtraStep = 22

// ClientSteps is the number of the assignment's steps for clients.
const ClientSteps = 9

// HasStep reports whether the assignment has a step, from 0 to [ExtraStep], for this kind of program.
func (t Target) HasStep(step int) bool {
	return t != Client || step <= ClientSteps || step == ExtraStep
}

// Check covers one behaviour of a correct program.
type Check struct {
	ID     string     // unique over all targets; lower-case words and hyphens
	Rule   proto.Rule // the main rule that it covers
	Also   []proto.Rule
	Target Target
	Phase  Phase
	Step   int    // the first step of the assignment to which it applies
	Until  int    // the last such step; 0 is no end
	Points int    // 0 if the assignment calls it optional, or if it is Unrewarded
	Title  string // what a correct program does: a sentence without a full stop
	Hint   string // the most common cause of a failure
	Strict bool   // runs in [DialectParley] only, because the assignment does not require it
	Access Access
	Needs  []string // the ids of checks without which this one means nothing

	// Unrewarded marks the checks of a part that the assignment does not even suggest, and those
	// that find a mistake only by chance. They earn nothing even if a course sets their step's points.
	Unrewarded bool

	// Vital marks the check, at most one of a target, that shows whether a server still
	// works. If it passes and later fails, checks that need it are skipped. It runs as early as it
	// can, and alone: its [Habit] lets the other checks recognise each other's messages.
	Vital bool

	// Wave is 1 to 5 for a check that is the first to expect some kind of line. The waves run after the
	// vital check and before the rest, whose messages would supply a missing flush or newline.
	// A check that publishes must be alone in its wave. So must the first login, which a server may announce.
	// For clients, it marks a check whose findings all others use.
	Wave int

	// One of these runs the check, depending on the target. It ends early if it calls a
	// method that fails or skips the check.
	TestServer func(t *ServerT)
	TestClient func(t *ClientT)

	// Survey runs if a client fails the check, unless a person operates it. If the survey
	// passes, the other checks overlook the [Habit] that it has found.
	Survey func(t *ClientT)
}

// HoldsAt reports whether c applies to a program that has reached this step. Step 0 is a
// finished program.
func (c *Check) HoldsAt(step int) bool {
	if step == 0 {
		step = ExtraStep
	}
	return c.Step <= step && (c.Until == 0 || step <= c.Until)
}

// covers reports whether name is the check's id or one of its rules, as in `--only`.
func (c *Check) covers(name string) bool {
	return c.ID == name || string(c.Rule) == name || slices.Contains(c.Also, proto.Rule(name))
}

// Select returns the checks that apply with these options, in their order. If opts.Only
// has names, it returns only the checks that they select, and the checks that those need.
// A name that is neither a check nor a rule is an error.
func Select(all []*Check, opts *Options) ([]*Check, error) {
	var held []*Check
	for _, c := range all {
		if c.HoldsAt(opts.Step) && (!c.Strict || opts.Dialect == DialectParley) && c.Access.fits(opts.Token) {
			held = append(held, c)
		}
	}
	if len(opts.Only) == 0 {
		return held, nil
	}
	for _, name := range opts.Only {
		if !slices.ContainsFunc(held, func(c *Check) bool { return c.covers(name) }) {
			return nil, unselected(all, name, opts)
		}
	}
	return WithNeeds(held, func(c *Check) bool { return slices.ContainsFunc(opts.Only, c.covers) }), nil
}

// WithNeeds returns the wanted checks and those that they need, directly or not, in their order.
func WithNeeds(all []*Check, wanted func(*Check) bool) []*Check {
	chosen := make(map[*Check]bool)
	var choose func(is func(*Check) bool)
	choose = func(is func(*Check) bool) {
		for _, c := range all {
			if !chosen[c] && is(c) {
				chosen[c] = true
				choose(func(other *Check) bool { return slices.Contains(c.Needs, other.ID) })
			}
		}
	}
	choose(wanted)
	return slices.DeleteFunc(slices.Clone(all), func(c *Check) bool { return !chosen[c] })
}

// unselected says why a name selects no check.
func unselected(all []*Check, name string, opts *Options) error {
	switch {
	case slices.ContainsFunc(all, func(c *Check) bool { return c.covers(name) && !c.Access.fits(opts.Token) }):
		return fmt.Errorf("%s depends on whether the server requires a token; add or remove --token-file", name)
	case slices.ContainsFunc(all, func(c *Check) bool { return c.covers(name) }):
		return fmt.Errorf("%s does not apply to this step and dialect", name)
	default:
		return fmt.Errorf("no check or rule is called %q; see `parley check list`", strings.TrimSpace(name))
	}
}
