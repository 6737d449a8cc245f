package sum

import (
	"fmt"
	"slices"
	"strings"

	"parley/internal/conform"
	"parley/proto"
)

// errorChecks come last, because their requests may bring down a bad server.
var errorChecks = []*conform.Check{
	{
		ID: "sum-error", Rule: proto.S2, Points: 3, Phase: conform.Last,
		Title: "bla+bla is answered with error, and the connection stays open",
		Hint:  "Nothing catches the exception of the function that parses numbers. It ends the thread or the program.",
		TestServer: func(t *conform.ServerT) {
			p := t.Connect("alice")
			p.Send("bla+bla")
			p.Expect(conform.Exactly("error").Because(whyNoError("bla+bla")).IfMissing(whyUnended))
			t.Note("The connection stays open, and the next request gets its sum.")
			p.Send("20+22")
			p.Expect(conform.Exactly("42").IfMissing(func(string) string {
				if !p.IsEnded() {
					return ""
				}
				return "it closes the connection after an error"
			}))
		},
	},
	{
		ID: "sum-error-parts", Rule: proto.S2, Points: 2, Phase: conform.Last,
		Title: "A request with too few or too many parts is an error",
		Hint:  "The server splits at + and uses the first two parts without checking their number.",
		TestServer: func(t *conform.ServerT) {
			for _, request := range []string{"5", "1+", "+1", "+", "1++2", "1+2+3", "a+1", "1+a", "1a+1", "hello"} {
				refuses(t, request)
			}
			staysInStep(t, []string{"5", "1+2+3", "1+"}, "bla+bla")
		},
	},
	{
		ID: "sum-error-empty-line", Rule: proto.S2, Points: 1, Phase: conform.Last,
		Title: "An empty line is an error like any other",
		Hint:  "The server ignores empty lines, or takes them for EOF.",
		TestServer: func(t *conform.ServerT) {
			p := t.Connect("alice")
			p.Send("")
			p.Expect(anError("").IfMissing(func(part string) string {
				if part != "" || p.IsEnded() {
					return whyUnended(part)
				}
				return "it does not answer an empty line: a client that waits for an answer hangs"
			}))
			p.Close()
		},
	},
	{
		ID: "sum-error-zero", Rule: proto.S2, Points: 1, Phase: conform.Last,
		Title: "Zero is not allowed",
		Hint:  "The assignment allows only positive numbers.",
		TestServer: func(t *conform.ServerT) {
			leniently(t, "0+1", "1", "1+0", "1", "0+0", "0", "000+5", "5")
			staysInStep(t, []string{"0+1"}, "bla+bla", "5")
		},
	},
	{
		ID: "sum-error-signs-and-spaces", Rule: proto.S2, Points: 1, Phase: conform.Last,
		Title: "Signs and spaces are errors",
		Hint:  "In most languages, the functions that parse numbers accept signs and skip spaces.",
		TestServer: func(t *conform.ServerT) {
			leniently(t, "1 + 2", "3", " 1+2", "3", "1+2 ", "3", "1+2\t", "3", "-1+2", "1", "1+-2", "-1", "+1+2", "3")
		},
	},
	{
		ID: "sum-error-code", Rule: proto.S2, Points: 2, Phase: conform.Last,
		Title:      "A request is never executed as code",
		Hint:       "eval() executes anything that a client sends, which may delete your files. Split the request and parse two numbers.",
		TestServer: noCode,
	},
	{
		ID: "sum-error-numbers", Rule: proto.S2, Points: 1, Phase: conform.Last, Strict: true,
		Title: "Only the digits 0 to 9 are allowed in numbers",
		Hint:  "Some functions that parse numbers accept fractions, exponents, hexadecimal numbers or the digits of other alphabets.",
		TestServer: func(t *conform.ServerT) {
			for _, request := range []string{"1.5+2", "1,5+2", "1e3+1", "0x10+1", "1_000+1", "1L+1", "١+٢", "１+２", "²+1", "1＋2", "1+2\xff", "1+2\x00"} {
				refuses(t, request)
			}
		},
	},
	{
		ID: "sum-too-long", Rule: proto.S2, Points: 1, Phase: conform.Last, Strict: true,
		Title: "A line of more than 16,384 bytes is one error, as soon as it is too long",
		Hint:  "Without a limit, a client that never sends a newline fills the server's memory.",
		TestServer: func(t *conform.ServerT) {
			p := t.Connect("alice")
			p.SendParts(strings.Repeat("1", 16385))
			t.Note("The line is already too long, so the server must not wait for its newline.")
			p.Expect(anError(""))
			t.Note("The rest of the line is not a separate request.")
			p.SendParts(strings.Repeat("1", 50000)+"+1", "\n")
			t.Note("This line is one byte too long as well, because the CR counts.")
			p.Send(strings.Repeat("1", 16382) + "+1\r")
			p.Expect(anError(""))
			p.Quiet()
		},
	},
	{
		ID: "sum-game-over-exactly", Rule: proto.S3, Also: []proto.Rule{proto.S2}, Points: 1, Phase: conform.Last, Strict: true,
		Title: "A line that only resembles game over is an error",
		Hint:  "The server ignores case, or uses contains.",
		TestServer: func(t *conform.ServerT) {
			for _, request := range []string{"Game over", "gameover", "game over!", "game  over", " game over"} {
				refuses(t, request)
			}
		},
	},
}

// anError accepts any spelling. Only sum-error judges the exact word.
func anError(request string) conform.Want {
	return conform.Want{
		Says: conform.Quote("error\n"),
		Is:   func(got string) bool { return strings.HasPrefix(strings.ToLower(strings.TrimSpace(got)), "error") },
		Why:  whyNoError(request),
	}.IfMissing(whyUnended)
}

// whyUnended explains an error that no LF has followed.
func whyUnended(part string) string {
	if !strings.EqualFold(part, "error") {
		return ""
	}
	return "it sends this answer without a newline, but others with one"
}

// refuses sends an invalid request and expects an error. It uses a separate connection,
// because other checks cover whether that stays open.
func refuses(t *conform.ServerT, request string) {
	p := t.Connect("alice")
	p.Send(request)
	p.Expect(anError(request))
	p.Close()
}

// staysInStep expects that after each request, the next one gets its sum. If that is not so after
// a request of an earlier check either, only that check counts it.
func staysInStep(t *conform.ServerT, requests []string, earlier ...string) {
	derails := func(request string) bool {
		p := t.Connect("alice")
		defer p.Leave()
		p.Send(request)
		p.Line(t.Timeout())
		p.TrySend("20+22\n")
		got, _ := p.Line(t.Timeout())
		return got != "42"
	}
	if i := slices.IndexFunc(requests, derails); i >= 0 && !slices.ContainsFunc(earlier, derails) {
		t.FailBecause("it answers this error twice, or stops reading: look for a missing continue, or a break", conform.WrongLine,
			conform.Quote("42\n")+" as the next answer", "that came after bla+bla, but not after %s", conform.Quote(requests[i]))
	}
}

func whyNoError(request string) func(got string) string {
	return func(got string) string {
		lower := strings.ToLower(got)
		switch before := addition.FindString(request); {
		case strings.Contains(lower, "exception") || strings.Contains(lower, "traceback"):
			return "it sends the text of an exception"
		case strings.Contains(lower, "error"):
			return fmt.Sprintf("the answer must be the word error, in small letters and alone on its line, not %s", conform.Quote(got))
		case before != "" && before != request && got == mustSum(before):
			return fmt.Sprintf("answered %s: it added %s and ignored the rest of %s", got, before, conform.Quote(request))
		}
		return ""
	}
}

// leniently sends requests that some servers accept. In the dialect of the course, each
// may be answered with an error or with the sum after it.
func leniently(t *conform.ServerT, requestsAndSums ...string) {
	var added []string
	for request, sum := range pairs(requestsAndSums...) {
		if !t.Course() {
			refuses(t, request)
			continue
		}
		want := anError(request)
		isError := want.Is
		want.Says += fmt.Sprintf(", or %s as some servers do", conform.Quote(sum+"\n"))
		want.Is = func(got string) bool { return isError(got) || got == sum }
		p := t.Connect("alice")
		p.Send(request)
		if p.Expect(want) == sum {
			added = append(added, conform.Quote(request))
		}
		p.Close()
	}
	if len(added) > 0 {
		t.Remark("it adds %s; parley answers error", strings.Join(added, ", "))
	}
}

// noCode sends requests that an interpreter can evaluate.
func noCode(t *conform.ServerT) {
	for request, value := range pairs(
		"2**9", "512", "2*3", "6", "7-2", "5", "(1)+(2)", "3", "1+ord('a')", "98", "len('ab')+1", "3", "__import__('math').gcd(12,18)", "6",
	) {
		want := anError(request)
		want.Why = func(got string) string {
			if got == value {
				return fmt.Sprintf("answered %s: it executes requests as code, as eval() does, so that any client can take over the computer",
					conform.Quote(got))
			}
			return ""
		}
		p := t.Connect("alice")
		p.Send(request)
		p.Expect(want)
		p.Close()
	}
}
