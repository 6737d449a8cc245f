package sum

import (
	"fmt"
	"strings"

	"parley/internal/conform"
	"parley/proto"
)

const oneRead = "The server takes the result of one recv() or read() for one request. Read until there is a newline, and store the rest for the next " +
	"request."

var alsoS4 = []proto.Rule{proto.S4} // the chat's rules about lines apply

var segmentChecks = []*conform.Check{
	{
		ID: "sum-cut", Rule: proto.P6, Also: alsoS4, Points: 3, Phase: conform.Alone,
		Title: "A request that is split at any place gets the same sum", Hint: oneRead,
		TestServer: func(t *conform.ServerT) { splitEverywhere(t, "12+34\n") },
	},
	{
		ID: "sum-cut-long", Rule: proto.P6, Also: alsoS4, Points: 1, Phase: conform.Alone,
		Title: "A long request that arrives in many parts gets the right sum",
		Hint:  "The server uses a buffer of a fixed size, such as 10 or 100 bytes.", TestServer: splitLong,
	},
	{
		ID: "sum-bytewise", Rule: proto.P6, Also: alsoS4, Points: 1, Phase: conform.Alone,
		Title: "A request that arrives one byte at a time is one request", Hint: oneRead,
		TestServer: func(t *conform.ServerT) {
			p := t.Connect("alice")
			p.SendParts(strings.Split("123+456\n", "")...)
			p.Expect(conform.Exactly("579").Because(whySplit("123+456", "1")))
			p.Quiet()
		},
	},
	{
		ID: "sum-two-in-one-segment", Rule: proto.P6, Also: alsoS4, Points: 2, Phase: conform.Alone,
		Title: "Two requests in one segment get two answers", Hint: oneRead,
		TestServer: func(t *conform.ServerT) { merged(t, "12+3", "40+2") },
	},
	{
		ID: "sum-ten-in-one-segment", Rule: proto.P6, Also: alsoS4, Points: 1, Phase: conform.Alone,
		Title: "Ten requests in one segment get ten answers in their order", Hint: oneRead,
		TestServer: func(t *conform.ServerT) {
			var requests []string
			for i := range 10 {
				requests = append(requests, fmt.Sprintf("%d+%d", 100*(i+1), 1+t.Rand.IntN(99)))
			}
			merged(t, requests...)
		},
	},
	{
		ID: "sum-one-and-a-half", Rule: proto.P6, Also: alsoS4, Points: 1, Phase: conform.Alone,
		Title: "A segment may end in the middle of the next request",
		Hint:  "The server drops the data after the newline.",
		TestServer: func(t *conform.ServerT) {
			p := t.Connect("alice")
			p.SendParts("1+2\n30+", "4\n5", "+60\n")
			p.Expect(conform.Exactly("3").Because(whyMerged([]string{"1+2", "30+"}, 0)))
			p.Expect(conform.Exactly("34").Because(whySplit("30+4", "30+")))
			p.ExpectLine("65")
		},
	},
	{
		ID: "sum-crlf", Rule: proto.P3, Also: alsoS4, Points: 1, Phase: conform.Alone,
		Title: "A CR before the newline does not belong to the request",
		Hint:  "telnet and Windows end lines with CR LF. Remove one CR at the end of a line.",
		TestServer: func(t *conform.ServerT) {
			p := t.Connect("alice")
			p.SendParts("12+30\r\n")
			p.Expect(conform.Exactly("42").Because(func(got string) string {
				if got == "error" {
					return `answered error: it took the CR for a part of the number, as in "30\r"`
				}
				return ""
			}))
			p.Quiet()
		},
	},
}

// splitEverywhere sends a request split in two at each place.
func splitEverywhere(t *conform.ServerT, line string) {
	p := t.Connect("alice")
	request := strings.TrimSuffix(line, "\n")
	for i := range len(line) - 1 {
		at := 1 + (i+len(request)-2)%len(request) // start at the end of the second number, where mistakes are most visible
		before, after := line[:at], line[at:]
		t.Note("The request is split after %s.", conform.Quote(before))
		p.SendParts(before, after)
		p.Expect(conform.Exactly(mustSum(request)).Because(whySplit(request, before)))
	}
	p.Quiet()
}

func splitLong(t *conform.ServerT) {
	p := t.Connect("alice")
	eight := func(length int) string { return padded(7, length) + "+" + padded(1, length) }
	requests := []string{eight(5), eight(60), eight(600)}
	p.Send(eight(2))
	if p.Expect(conform.Want{Says: "an answer", Is: func(string) bool { return true }}) == "error" {
		t.Note("The server refuses leading zeros. Another check covers that.")
		requests = []string{"700000000+100000000"}
	}
	for _, request := range requests {
		t.Note("The request has %d bytes.", len(request))
		third := len(request) / 3
		p.SendParts(request[:third], request[third:2*third], request[2*third:]+"\n")
		p.Expect(conform.Exactly(mustSum(request)).Because(whyShort(request)))
	}
	p.Quiet()
}

// padded returns a digit with zeros before it: a long number with a small value.
func padded(digit, length int) string { return fmt.Sprintf("%0*d", length, digit) }

// whyShort explains how many bytes of a request a server could store.
func whyShort(request string) func(got string) string {
	return func(got string) string {
		if why := whySplit(request, "")(got); why != "" {
			return why + ", or had no space for more"
		}
		if got == "error" {
			return fmt.Sprintf("it has no space for a request of %d bytes, or does not wait for the end of the line", len(request))
		}
		return ""
	}
}

func merged(t *conform.ServerT, requests ...string) {
	p := t.Connect("alice")
	t.Note("The client sends %d requests in one segment.", len(requests))
	p.SendTogether(requests...)
	for i, request := range requests {
		want := conform.Exactly(mustSum(request)).Because(whyMerged(requests, i))
		p.Expect(want.IfMissing(func(part string) string {
			if i == 0 || part != "" || !p.TrySend("1+1\n") {
				return ""
			}
			if line, ok := p.Line(t.Timeout()); !ok || line != "2" {
				return ""
			}
			return fmt.Sprintf("it answered the first %d of %d requests in one segment and dropped the others", i, len(requests))
		}))
	}
	p.Quiet()
}
