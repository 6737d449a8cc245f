package zoo

import (
	"fmt"
	"math/big"
	"strconv"
	"strings"

	"parley/proto"
)

var sumFlaws = []flaw{
	{"sum-overflows-at-32-bits", proto.S1, "sum-large-numbers", "adds 32-bit numbers, which overflow silently"},
	{"sum-overflows-at-64-bits", proto.S1, "sum-large-numbers", "adds 64-bit numbers, which overflow silently"},
	{"sum-adds-in-floating-point", proto.S1, "sum-large-numbers", "adds floating-point numbers, which lose digits"},
	{"sum-stops-at-4300-digits", proto.S1, "sum-longest-line", "answers error to a number of more than 4,300 digits"},
	{"sum-counts-in-octal", proto.S1, "sum-leading-zeros", "takes a number with a leading zero for an octal number"},
	{"sum-answers-ten", proto.S1, "sum-adds", "answers 10 to every sum"},
	{"sum-writes-point-zero", proto.S1, "sum-adds", "answers 5.0 instead of 5"},
	{"sum-repeats-the-request", proto.S1, "sum-adds", "answers 2+3 = 5 instead of 5"},
	{"sum-answers-once", proto.S1, "sum-adds", "answers the first request of each client, and no other"},
	{"sum-greets", proto.S1, "sum-speaks-second", "sends a greeting to new clients"},
	{"sum-prompts", proto.S1, "sum-speaks-second", "sends a prompt when it waits for a request"},
	{"sum-forgets-the-newline", proto.P2, "sum-line-end", "sends answers without a newline"},
	{"sum-writes-two-newlines", proto.P2, "sum-line-end", "sends two newlines after each answer"},
	{"sum-writes-a-space", proto.P2, "sum-line-end", "adds a space at the end of each answer"},
	{"sum-writes-a-bom", proto.S1, "sum-adds", "begins each answer with a byte order mark"},
	{"sum-writes-crlf", proto.P2, "sum-line-end", "sends CR LF after each answer"},
	{"sum-one-read-one-request", proto.P6, "sum-cut", "takes the result of one recv() for one request"},
	{"sum-adds-before-the-end", proto.P6, "sum-bytewise", "adds two numbers before the line has ended"},
	{"sum-forgets-the-second", proto.P6, "sum-two-in-one-segment", "answers the first request of a segment and drops the others"},
	{"sum-buffer-of-10", proto.P6, "sum-cut-long", "stores 10 bytes of a request and drops the rest"},
	{"sum-keeps-the-cr", proto.P3, "sum-crlf", "does not remove the CR of a line that ends with CR LF"},
	{"sum-runs-the-unfinished", proto.P7, "sum-unfinished", "answers an incomplete request at EOF"},
	{"sum-says-goodbye", proto.S3, "sum-game-over", "answers game over before it closes the connection"},
	{"sum-plays-on", proto.S3, "sum-game-over", "does not close the connection after game over"},
	{"sum-ends-late", proto.P15, "sum-ends-in-order", "half-closes a connection more than two seconds after its last line"},
	{"sum-closes-at-once", proto.P15, "sum-ends-in-order", "closes a connection without reading data on its way"},
	{"sum-lingers-impatiently", proto.P15, "sum-ends-in-order", "stops reading after it has ended a connection if nothing comes for 0.3 s"},
	{"sum-lingers-until-a-sweep", proto.P15, "sum-ends-in-order", "closes the sockets of ended connections only once a second"},
	{"sum-lingers-in-whole-seconds", proto.P15, "sum-ends-in-order", "closes an ended connection when the clock shows the next second"},
	{"sum-lingers-too-long", proto.P15, "sum-ends-in-order", "keeps reading for three seconds after it has ended a connection"},
	{"sum-read-timeout-of-5-s", proto.P70, "sum-silence-allowed", "disconnects a client that has sent nothing for five seconds"},
	{"sum-write-timeout-of-1-s", proto.P71, "sum-write-timeout", "disconnects a client that has read nothing for one second"},
	{"sum-write-timeout-of-1-h", proto.P71, "sum-write-timeout", "waits an hour for a client that reads nothing"},
	{"sum-one-client-at-a-time", proto.S4, "sum-several-clients", "serves one client after the other"},
	{"sum-dies-of-letters", proto.S2, "sum-error", "crashes if a request is not a number"},
	{"sum-forgets-one-newline", proto.S2, "sum-error", "answers error without a newline"},
	{"sum-shouts-errors", proto.S2, "sum-error", "answers ERROR instead of error"},
	{"sum-closes-at-an-error", proto.S2, "sum-error", "closes the connection after an error"},
	{"sum-overlooks-what-follows", proto.S2, "sum-error-parts", "adds the numbers at the start of a request and ignores the rest"},
	{"sum-silent-at-an-empty-line", proto.S2, "sum-error-empty-line", "does not answer an empty line"},
	{"sum-takes-zero", proto.S2, "sum-error-zero", "adds zero"},
	{"sum-counts-no-cr", proto.S2, "sum-too-long", "removes the CR before it measures a line"},
	{"sum-evaluates", proto.S2, "sum-error-code", "passes requests to eval()"},
}

// evaluate returns the result of Python's eval() for some requests.
func evaluate(request string) (value string, ok bool) {
	if strings.HasPrefix(request, "__import__(") {
		return "<module 'os' (frozen)>", true
	}
	var a, b int
	if n, _ := fmt.Sscanf(request, "%d**%d", &a, &b); n == 2 && 0 <= b && b < 1000 {
		return new(big.Int).Exp(big.NewInt(int64(a)), big.NewInt(int64(b)), nil).String(), true
	}
	if n, _ := fmt.Sscanf(request, "%d*%d", &a, &b); n == 2 {
		return strconv.Itoa(a * b), true
	}
	if n, _ := fmt.Sscanf(request, "%d-%d", &a, &b); n == 2 {
		return strconv.Itoa(a - b), true
	}
	return "", false
}
