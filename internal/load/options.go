package load

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

// The scenarios.
const (
	Fanout   = "fanout"   // a few clients send as fast as all others receive
	Latency  = "latency"  // a few clients send at a fixed rate
	Requests = "requests" // all clients send requests, and no messages
	Connect  = "connect"  // clients connect, log in and leave, again and again
	Idle     = "idle"     // clients log in and are silent
	Class    = "class"    // clients behave like the people of a class
)

// Scenarios lists all scenarios in the order of the documentation.
func Scenarios() []string { return []string{Class, Fanout, Latency, Requests, Connect, Idle} }

// Options describe a load and its server. Start from [Defaults].
type Options struct {
	Address     string // host, with or without a port
	AllowRemote bool   // also allows addresses that are neither loopback nor private
	PID         int    // of the server, if it is on this machine; 0 measures no process
	Scenario    string

	Clients int     // connections
	Senders int     // clients that send messages, or that connect at the same time; 0 means all
	Size    int     // bytes of each text
	Rate    float64 // lines per second of each sender (open loop); 0 waits for answers (closed loop)
	Window  int     // closed loop: lines in flight of each sender

	Ramp     time.Duration // in which the clients connect; 0 is as fast as possible
	Duration time.Duration // of the measurement, after the ramp
	Timeout  time.Duration // for each connection and each answer

	Poll time.Duration // class, latency: between two requests for users; 0 means never
	Drop int           // class: percentage of clients that vanish without closing
	Deaf int           // class: percentage of clients that never read

	Progress io.Writer // shows the progress; may be nil
	Plain    bool      // Progress is not a terminal, and gets a line every 10 s
}

// Defaults returns the default options of a scenario.
func Defaults(scenario string) Options {
	o := Options{
		Scenario: scenario, Clients: 300, Senders: 4, Size: 64, Window: 16,
		Duration: 10 * time.Second, Timeout: 10 * time.Second,
		Drop: 5, Deaf: 2,
	}
	switch scenario {
	case Fanout:
		o.Window = 32
	case Latency:
		o.Rate = 5 // half of what the default spam filter of a server allows
	case Requests:
		o.Senders = 0
	case Connect:
		o.Senders = 8
	case Class:
		o.Senders, o.Rate, o.Poll = 0, 0.05, 3*time.Second
		o.Ramp, o.Duration = time.Minute, time.Minute
	}
	return o
}

// OptionError reports an invalid option.
type OptionError struct {
	Option  string // as on the command line, without the dashes
	Problem string // what is wrong and what to do
}

// Address is the Option of an [OptionError] about the address, which is not a flag.
const Address = "address"

func (e *OptionError) Error() string { return e.Option + ": " + e.Problem }

func wrong(option, format string, args ...any) error {
	return &OptionError{option, fmt.Sprintf(format, args...)}
}

// Larger values are treated as typing errors.
const (
	maxClients = 50_000
	maxSize    = 16_000 // so that the line stays within P-8
	maxWindow  = 4096
	maxRate    = 1_000_000
	maxTime    = 24 * time.Hour
	maxPID     = 1 << 22 // the maximum of Linux

	// maxPairs limits the memory for counts. Each client has one for each sender.
	maxPairs = 25_000_000
	// maxBurst limits the bytes that one sender has in flight. A server may stop
	// reading until we read. If the bytes did not fit into the buffers in between,
	// both sides would wait forever.
	maxBurst = 64 << 10
)

// Validate reports the first invalid option as an [*OptionError].
func (o *Options) Validate() error {
	if !slices.Contains(Scenarios(), o.Scenario) {
		return wrong("scenario", "%q is not one of %s", o.Scenario, strings.Join(Scenarios(), ", "))
	}
	fewest := 1
	if o.Scenario == Fanout || o.Scenario == Latency {
		fewest = 2 // a sender and a receiver
	}
	for _, c := range []struct {
		option          string
		value, min, max int
	}{
		{"clients", o.Clients, fewest, maxClients},
		{"senders", o.Senders, 0, maxClients},
		{"size", o.Size, markSize, maxSize},
		{"window", o.Window, 1, maxWindow},
		{"drop", o.Drop, 0, 100},
		{"deaf", o.Deaf, 0, 100},
		{"pid", o.PID, 0, maxPID},
	} {
		if c.value < c.min || c.value > c.max {
			return wrong(c.option, "must be from %d to %d, not %d", c.min, c.max, c.value)
		}
	}
	for _, c := range []struct {
		option     string
		value, min time.Duration
	}{
		{"ramp", o.Ramp, 0},
		{"duration", o.Duration, time.Millisecond},
		{"timeout", o.Timeout, time.Millisecond},
		{"poll", o.Poll, 0},
	} {
		if c.value < c.min || c.value > maxTime {
			return wrong(c.option, "must be from %v to 24h, not %v", c.min, c.value)
		}
	}
	return o.validateTogether()
}

// validateTogether checks options that depend on each other.
func (o *Options) validateTogether() error {
	if !(o.Rate == 0 || 0.001 <= o.Rate && o.Rate <= maxRate) { // this also refuses NaN
		return wrong("rate", "must be 0, or from 0.001 to %d, not %v", maxRate, o.Rate)
	}
	if o.Rate == 0 && (o.Scenario == Latency || o.Scenario == Class) {
		return wrong("rate", "must be above 0 in %s, where clients do not wait for answers", o.Scenario)
	}
	if o.Poll > 0 && o.Scenario != Latency && o.Scenario != Class {
		return wrong("poll", "clients do not poll users in %s; use latency or class", o.Scenario)
	}
	if burst := o.Window * (o.Size + len("msg \n")); o.Scenario == Fanout && o.Rate == 0 && burst > maxBurst {
		return wrong("window", "%d texts of %d bytes are %d bytes in flight per sender, and the limit is %d",
			o.Window, o.Size, burst, maxBurst)
	}
	if pairs := o.Clients * o.senders(); pairs > maxPairs {
		return wrong("senders", "counts of %d senders for each of %d clients need too much memory; use fewer",
			o.senders(), o.Clients)
	}
	if o.Drop+o.Deaf > 100 {
		return wrong("deaf", "%d percent that vanish and %d percent that never read are more than 100", o.Drop, o.Deaf)
	}
	return nil
}

// senders returns how many clients send messages.
func (o *Options) senders() int {
	switch o.Scenario {
	case Requests, Connect, Idle:
		return 0
	}
	if o.Senders == 0 {
		return o.Clients
	}
	return min(o.Senders, o.Clients)
}

// workers returns how many clients connect at the same time in [Connect].
func (o *Options) workers() int {
	if o.Senders == 0 {
		return o.Clients
	}
	return o.Senders
}

// total returns the time of the measurement, unless it ends early.
func (o *Options) total() time.Duration {
	if o.Scenario == Class {
		return o.Ramp + o.Duration
	}
	return o.Duration
}

// settling returns the time until the load is steady.
func (o *Options) settling() time.Duration {
	if o.Scenario == Class {
		return o.Ramp
	}
	return o.Duration / 5
}

// defaultOutbox is the default size of an outbox of parley's server. The server
// disconnects a peer whose outbox is full (P-71).
const defaultOutbox = 1 << 20

// Warnings returns remarks on options that are valid, but may be mistakes.
func (o *Options) Warnings() []string {
	line := len("msg ") + nameSize + len(" ") + o.Size + len("\n")
	ahead := o.senders() * o.Window * line
	if o.Scenario != Fanout || o.Rate > 0 || ahead <= defaultOutbox {
		return nil
	}
	return []string{fmt.Sprintf("senders × window × size allow %d bytes in flight to each receiver; a server with default settings disconnects receivers at %d (--outbox-limit)",
		ahead, defaultOutbox)}
}
