package sum

import (
	"cmp"
	"math/big"
	"regexp"
	"slices"
	"strings"

	"parley/internal/conform"
	"parley/proto"
)

// basics are the checks that every other check of a server needs. Each also needs those
// before it.
var basics = []string{"sum-speaks-second", "sum-adds", "sum-line-end"}

// ServerChecks returns the checks of warm-up servers.
func ServerChecks() []*conform.Check {
	all := slices.Concat(basicChecks, segmentChecks, numberChecks, endChecks, crowdChecks, errorChecks)
	for i, c := range all {
		complete := *c
		complete.Target, complete.Step = conform.SumServer, 1
		complete.Needs = slices.Concat(basics, c.Needs)
		if i := slices.Index(basics, c.ID); i >= 0 {
			complete.Needs = basics[:min(i, 1)]
		}
		all[i] = &complete
	}
	return all
}

var basicChecks = []*conform.Check{
	{
		ID: "sum-speaks-second", Rule: proto.S1, Points: 1,
		Title:      "The server sends nothing before the first request",
		Hint:       "Send no greeting. The client takes it for the answer to its first request.",
		TestServer: speaksSecond,
	},
	{
		ID: "sum-adds", Rule: proto.S1, Points: 3,
		Title: "Two numbers with a plus are answered with their sum",
		Hint:  "Send only the sum and a newline, then flush: Java's PrintWriter may send nothing before flush(). Convert the texts to numbers before you add them.",
		TestServer: func(t *conform.ServerT) {
			p := t.Dial("alice")
			p.Ignore() // the next check covers the end of the line and anything after it
			for i := range 3 {
				looseAsk(t, p, i == 0, plainNumber(t), plainNumber(t))
			}
			looseAsk(t, p, false, big.NewInt(1), big.NewInt(1)) // all other checks begin with it
		},
	},
	{
		ID: "sum-line-end", Rule: proto.P2, Also: []proto.Rule{proto.S4}, Points: 2,
		Title: "An answer ends with one newline and nothing else",
		Hint: "println writes CR LF on Windows. A newline in the text and another one from println are two. Without a newline, a client that reads lines " +
			"waits forever.",
		TestServer: lineEnd,
	},
}

func speaksSecond(t *conform.ServerT) {
	t.AllowForStart()
	alice := t.Dial("alice")
	t.Note("The client speaks first, so nothing may come yet.")
	first := alice.Greeting()
	if first.Text == "" {
		return
	}
	habit, got := first.Habit(), conform.Quote(first.Text)
	if prompt := promptLines(t, alice, first); len(prompt) > 0 {
		quoted := conform.Quote(strings.Join(prompt, "\n") + "\n")
		got += ", and after an answer " + quoted
		habit.Says += ", and each line of " + quoted
		habit.Drop = func(line string) bool { return slices.Contains(prompt, line) }
		habit.First = slices.DeleteFunc(habit.First, habit.Drop)
	}
	var second conform.Greeting // stays empty if the server has no threads, or no loop
	t.Manages(func() { second = t.Dial("bob").Greeting() })
	if second.Text == "" || first.IsLike(second) {
		t.Overlook(habit)
	}
	t.Fail(conform.ExtraLine, "nothing to alice before her first request", "alice got %s", got)
}

// promptLines returns the lines that follow an answer to p, which has got this greeting. It omits empty lines and
// further answers, because other checks cover them.
func promptLines(t *conform.ServerT, p *conform.Peer, g conform.Greeting) []string {
	if !strings.HasSuffix(g.Text, "\n") {
		return nil
	}
	t.Note("That may be a prompt, so alice sends a request.")
	p.TrySend("1+1\n")
	var answer string
	for answer = range p.Lines(t.Timeout()) {
		if strings.TrimSpace(answer) != "" {
			break
		}
	}
	if strings.TrimSpace(answer) == "" || strings.Contains("\n"+g.Text, "\n"+answer+"\n") {
		return nil
	}
	next, ok := p.Line(t.Timeout() / 3)
	if !ok {
		return nil
	}
	return slices.DeleteFunc(append([]string{next}, strings.Split(p.Greeting().Text, "\n")...), func(line string) bool {
		return line == answer || strings.Trim(line, " \t\r0123456789") == "" || strings.HasPrefix(strings.ToLower(line), "error")
	})
}

// plainNumber returns a number without the digit 0. Otherwise the seed would decide whether a server
// with the pattern [1-9]+ loses nearly all points.
func plainNumber(t *conform.ServerT) *big.Int {
	for {
		if n := big.NewInt(int64(2 + t.Rand.IntN(998))); !strings.Contains(n.String(), "0") {
			return n
		}
	}
}

// looseAsk expects the right sum with any line end. first says whether this is the first
// request on the connection.
func looseAsk(t *conform.ServerT, p *conform.Peer, first bool, a, b *big.Int) {
	request, sum := a.String()+"+"+b.String(), new(big.Int).Add(a, b).String()
	p.Send(request)
	for line := range p.Lines(t.Timeout()) { // an empty line is not an answer but an extra newline
		switch {
		case strings.TrimSpace(line) == sum:
			return
		case strings.TrimSpace(line) != "":
			t.FailBecause(cmp.Or(overlookPadding(t, p, sum, line), whySum(a, b, line), whyAlways(t, p, line)), conform.WrongLine,
				conform.Quote(sum+"\n"), "%s got %s", p.Who, conform.Quote(line+"\n"))
		}
	}
	if p.Pending() == sum {
		t.Unmet("the sum is correct, but its line does not end: see sum-line-end")
	}
	p.Expect(conform.Exactly(sum).IfMissing(func(string) string { return whyNoMore(t, p, first) })) // fails with the reason
	t.Fail(conform.Timeout, conform.Quote(sum+"\n"), "it came to %s later than after %v", p.Who, t.Timeout())
}

// overlookPadding explains an answer with something before or after the sum, such as "5.0". If a
// second answer has the same form, other checks read only the sum.
func overlookPadding(t *conform.ServerT, p *conform.Peer, sum, got string) string {
	found := regexp.MustCompile(`^([ -~]{0,40})\b` + sum + `\b([ -~]{0,40}?) ?\r?$`).FindStringSubmatch(got)
	if found == nil || found[1] == "-" { // that is another number
		return ""
	}
	padded := regexp.MustCompile(`^` + conform.Form(found[1]) + `(\d+)` + conform.Form(found[2]) + `( ?\r?)$`)
	read := func(line string) string { return padded.ReplaceAllString(line, "$1$2") }
	p.Send("20+30")
	if line, _ := p.Line(t.Timeout()); strings.TrimSpace(read(line)) != "50" {
		return ""
	}
	t.Overlook(conform.Habit{Says: "everything around each sum", Read: read})
	return "it sends more than the digits of the sum: clients take the whole line for an integer"
}

// whyNoMore explains why a client gets no answer.
func whyNoMore(t *conform.ServerT, p *conform.Peer, first bool) string {
	if first || p.Pending() != "" || p.IsEnded() {
		return ""
	}
	t.Note("Nothing comes. Another client connects and sends its first request.")
	bob := t.Dial("bob")
	bob.Send("2+3")
	if line, ok := bob.Line(t.Timeout()); !ok || strings.TrimSpace(line) != "5" {
		return ""
	}
	return "it answers only the first request of each client"
}

// whyAlways explains a wrong sum that is the answer to other requests too.
func whyAlways(t *conform.ServerT, p *conform.Peer, got string) string {
	for _, request := range []string{"2+3", "40+50"} {
		p.Send(request)
		if line, ok := p.Line(t.Timeout()); !ok || line != got {
			return ""
		}
	}
	return "it gives the same answer to every request"
}

func lineEnd(t *conform.ServerT) {
	p := t.Dial("alice")
	switch lines := p.LineEnd(p, "2+3"); len(lines) {
	case 0:
		t.Unmet("it does not answer: see sum-adds")
	case 1:
		if strings.TrimSpace(lines[0]) != lines[0] {
			t.Overlook(conform.Habit{Says: "white space around each answer", Read: strings.TrimSpace})
			t.FailBecause("it puts white space around its answers", conform.WrongLine, conform.Quote("5\n"), "alice got %s", conform.Quote(lines[0]+"\n"))
		}
	default:
		t.Fail(conform.ExtraLine, "one line", "after %s, alice got %s", conform.Quote(lines[0]+"\n"), conform.Quote(lines[1]+"\n"))
	}
}

// ask sends a request and expects its answer.
func ask(p *conform.Peer, request, answer string) {
	p.Send(request)
	p.ExpectLine(answer)
}
