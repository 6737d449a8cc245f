package load

import (
	"fmt"
	"maps"
	"slices"

	"github.com/dustin/go-humanize"
)

// judge lists the faults that the numbers show.
func (rep *Report) judge() {
	n, c := rep.Lines, rep.Clients
	rep.find(rep.Stopped != "", "The run ended early: %s.", rep.Stopped)
	for _, reason := range slices.Sorted(maps.Keys(c.Failed)) {
		rep.find(true, "Failed logins: %d (%s).", c.Failed[reason], reason)
	}
	rep.find(c.NotTried > 0 && !rep.Interrupted, "Clients that did not try to log in after these failures: %d.", c.NotTried)
	for _, reason := range slices.Sorted(maps.Keys(c.Disconnected)) {
		rep.find(true, "Disconnected clients: %d (%s). They had read all the time.", c.Disconnected[reason], reason)
	}
	rep.find(n.Lost > 0 && rep.Interrupted, "Missing messages: %d. They may have been on their way when the interrupted run ended.", n.Lost)
	rep.find(n.Lost > 0 && !rep.Interrupted, "Lost messages: %d. The server acknowledged them, but did not deliver them to everybody.", n.Lost)
	rep.find(n.Duplicated > 0, "Duplicated messages: %d.", n.Duplicated)
	rep.find(n.Reordered > 0, "Messages out of order: %d. They arrived after a later one of the same sender.", n.Reordered)
	rep.find(n.Unknown > 0, "Unknown lines: %d. Nobody sent them, or they changed on the way.", n.Unknown)
	rep.find(n.Unanswered > 0, "Lines without an answer: %d.", n.Unanswered)
	rep.find(n.Refused > 0 && rep.Stopped == "", "Refused lines: %d.", n.Refused)
	rep.OK = len(rep.Findings) == 0
	rep.explain()
}

// explain adds notes that help to read the numbers.
func (rep *Report) explain() {
	g := rep.Generator
	switch {
	case g.Saturated:
		rep.note("The generator was at its limit (%s). The server may be faster, and all times include delays of the generator.", g.describe())
	case g.Starved:
		rep.note("The machine was busy, so the generator ran late (%s). All times include these delays.", g.describe())
	case g.SameHost && g.CPUShare >= noticeableShare:
		rep.note("The generator used %.2f of %s. With a second machine for it, the server may be faster.", g.CPUCores, plural(g.Cores, "core"))
	}
	if late := rep.Times["lateness"]; late.P99MS >= lateMS {
		rep.note("1 line in 100 was sent more than %s late. Times count from when a line was due, so they include that.", ms(late.P99MS))
	}
	if rep.Settings.Loop == "closed" && (rep.Scenario == Fanout || rep.Scenario == Requests) {
		rep.note("In a closed loop, the server never rests, which makes its answers slow. " +
			"To measure the delays that people notice, set --rate or use the scenario latency.")
	}
	if rep.Lines.Foreign > 0 {
		rep.note("Other people used the server too, and sent %s.", plural(rep.Lines.Foreign, "message"))
	}
	if g.SameHost {
		rep.note("Server and generator share this machine.")
	}
}

// noticeableShare of the cores is more than a chat client needs.
const noticeableShare = 0.2

func (rep *Report) note(format string, args ...any) {
	rep.Notes = append(rep.Notes, fmt.Sprintf(format, args...))
}

func (g Generator) describe() string {
	text := fmt.Sprintf("woke up more than %s late 1 time in 100", ms(g.Overslept.P99MS))
	if g.CPUKnown {
		text = fmt.Sprintf("used %.2f of %s, ", g.CPUCores, plural(g.Cores, "core")) + text
	}
	return text
}

func (rep *Report) find(is bool, format string, args ...any) {
	if is {
		rep.Findings = append(rep.Findings, fmt.Sprintf(format, args...))
	}
}

// plural returns a number of things in words.
func plural[N int | int64](n N, thing string) string {
	if n != 1 {
		thing += "s"
	}
	return humanize.Comma(int64(n)) + " " + thing
}
