package conform

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"time"

	"parley/internal/conform/rig"
)

// Dialect says how strict a run is.
type Dialect string

// The dialects.
const (
	// DialectCourse follows the assignment. If the assignment leaves something open, or the
	// course's earlier servers differ, each variant passes with a remark.
	DialectCourse Dialect = "course"
	// DialectParley requires every rule of docs/protocol.md exactly.
	DialectParley Dialect = "parley"
)

// Options are the settings of a run. Zero values have defaults.
type Options struct {
	Address   string                    // of the server under test
	Token     string                    // its access token, if it requires one
	Dialect   Dialect                   // default [DialectCourse]
	Step      int                       // the assignment's step that the program has reached; 0 is finished
	Only      []string                  // ids of checks or rules; empty is all
	Seed      uint64                    // of splits and other choices
	Salt      uint64                    // of names and texts; default random, because a server may remember those of an earlier run
	Timeout   time.Duration             // how long a reply may take; default [DefaultTimeout]
	SpamBlock time.Duration             // how long the server blocks for spam (P-60); default [DefaultSpamBlock]
	Workers   int                       // number of checks in parallel; default [DefaultWorkers]
	Limit     time.Duration             // how long the whole run may take on a quiet machine; 0 is no limit
	Hurry     bool                      // once a check has failed, Limit holds on a busy machine too
	Once      bool                      // does not repeat failed checks, so chance may decide
	Again     func(flags string) string // returns the command that repeats this run with more flags, for reports

	// Programs starts the client program under test. It is nil if a server is checked.
	Programs rig.Programs

	// Server starts the server program under test. It is nil if the server is already
	// running, or if a client is checked.
	Server ServerProgram

	// Dial connects to the server. The default uses TCP, with TCP_NODELAY.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// Progress, if not nil, is called with each result, one at a time.
	Progress func(Result)
	// Waiting, if not nil, is called with what a check waits for if no result has come for
	// a while. It is never called at the same time as Progress.
	Waiting func(check *Check, what string)
}

// Defaults of [Options].
const (
	DefaultTimeout   = 3 * time.Second
	DefaultSpamBlock = 10 * time.Second
	DefaultWorkers   = 16
)

// Gap is the least time between two segments of a split line. On a quiet machine, a program
// that takes one read for one line then sees the first part alone.
const Gap = 25 * time.Millisecond

// Silence is how long a check listens for something that must not come, after the reply
// that a correct program would have sent first.
const Silence = 150 * time.Millisecond

func (o Options) orDefaults() Options {
	o.Dialect = cmp.Or(o.Dialect, DialectCourse)
	o.Timeout = cmp.Or(o.Timeout, DefaultTimeout)
	o.SpamBlock = cmp.Or(o.SpamBlock, DefaultSpamBlock)
	o.Workers = cmp.Or(o.Workers, DefaultWorkers)
	o.Salt = cmp.Or(o.Salt, rand.Uint64())
	if o.Dial == nil {
		o.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		}
	}
	return o
}

// Validate returns an error that describes the first invalid option.
func (o Options) Validate() error {
	switch {
	case o.Dialect != "" && o.Dialect != DialectCourse && o.Dialect != DialectParley:
		return fmt.Errorf("unknown dialect %q; choose %s or %s", o.Dialect, DialectCourse, DialectParley)
	case o.Step < 0 || o.Step > ExtraStep:
		return fmt.Errorf("no step %d; choose a step from 1 to %d, which is the assignment's “extra”", o.Step, ExtraStep)
	case o.Timeout < 0, o.SpamBlock < 0, o.Workers < 0, o.Limit < 0:
		return fmt.Errorf("the timeout, spam block, limit and number of workers must be positive")
	}
	return nil
}
