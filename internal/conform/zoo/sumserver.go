package zoo

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math/big"
	"net"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// sum is a warm-up server, with or without flaws.
type sum struct{ flaws }

func sumServer(f flaws) func(context.Context, net.Listener, Options) {
	s := sum{f}
	return func(ctx context.Context, l net.Listener, _ Options) {
		accept(ctx, l, f.has("sum-one-client-at-a-time"), s.serve)
	}
}

const (
	gameOver = "game over" // ends a conversation (S-3)
	noSum    = "error"     // the answer to an invalid request (S-2)
)

// serve answers the requests of one client. An error ends the server.
func (s sum) serve(conn net.Conn) error {
	defer hangUp(conn, s.flaws)
	if tcp, ok := conn.(*net.TCPConn); ok {
		// A busy machine needs 10 s for the sums that fill the usual megabytes. Only then would the
		// write timeout begin, so a right one would seem too long, and a short one right.
		_ = tcp.SetWriteBuffer(64 << 10)
	}
	s.welcome(conn)
	for next, first := s.requests(conn), true; ; first = false {
		s.limitSilence(conn)
		request, err := next()
		if !first && s.has("sum-answers-once") {
			_, _ = io.Copy(io.Discard, conn)
			return nil
		}
		if err != nil && !errors.Is(err, errTooLong) {
			return nil // this client has left; others stay
		}
		if request == gameOver && !s.has("sum-plays-on") {
			s.part(conn)
			return nil
		}
		answer := s.answer(request)
		if err != nil {
			answer = noSum + "\n"
		}
		switch {
		case s.has("sum-dies-of-letters") && strings.ContainsAny(request, "abcdefghijklmnopqrstuvwxyz"):
			return errors.New("invalid literal for int()")
		case !send(conn, []byte(answer), s.writeTimeout()), s.has("sum-closes-at-an-error") && answer == noSum+"\n":
			return nil
		}
	}
}

// writeTimeout returns how long a client may take no byte (P-71).
func (s sum) writeTimeout() time.Duration {
	switch {
	case s.has("sum-write-timeout-of-1-s"):
		return time.Second
	case s.has("sum-write-timeout-of-1-h"):
		return time.Hour
	}
	return stallTimeout
}

// welcome sends what a correct server does not send to a new client.
func (s sum) welcome(conn net.Conn) {
	if s.has("sum-greets") {
		send(conn, []byte("welcome\n"), stallTimeout)
	}
	if s.has("sum-prompts") {
		send(conn, []byte(prompt), stallTimeout)
	}
}

// part sends what a correct server does not send after game over.
func (s sum) part(conn net.Conn) {
	if s.has("sum-says-goodbye") {
		send(conn, []byte("bye\n"), stallTimeout)
	}
}

// requests returns the source of requests.
func (s sum) requests(conn net.Conn) source {
	l := &lines{conn: conn}
	switch {
	case s.has("sum-one-read-one-request"):
		return oneRead(conn, 4096)
	case s.has("sum-forgets-the-second"):
		return firstOfSegment(conn)
	case s.has("sum-adds-before-the-end"):
		return eager(l)
	case s.has("sum-buffer-of-10"):
		return short(l, 10)
	case s.has("sum-runs-the-unfinished"):
		return withUnfinished(l)
	case s.has("sum-keeps-the-cr"):
		l.keepCR = true
	case s.has("sum-counts-no-cr"):
		l.free = "\r"
	}
	return l.next
}

// eager returns a request as soon as it has a sum.
func eager(l *lines) source {
	addition := regexp.MustCompile(`^\d+\+\d+`)
	taken := false // a request was returned before its line ended
	return func() (string, error) {
		for {
			if taken && len(l.buf) > 0 {
				l.buf, taken = bytes.TrimPrefix(l.buf, []byte("\n")), false
			}
			if request := addition.Find(l.buf); request != nil {
				l.buf, taken = l.buf[len(request):], true
				return string(request), nil
			}
			if bytes.Contains(l.buf, []byte("\n")) {
				return l.next()
			}
			if err := l.read(); err != nil {
				return "", err
			}
		}
	}
}

// isAddition matches the form of S-1, without its "greater than zero".
var isAddition = regexp.MustCompile(`^([0-9]+)\+([0-9]+)$`)

// answer returns the answer to a request, with its line end.
func (s sum) answer(request string) string {
	answer := s.add(request)
	if answer == noSum {
		switch {
		case s.has("sum-shouts-errors"):
			answer = "ERROR"
		case s.has("sum-silent-at-an-empty-line") && request == "":
			return silence
		case s.has("sum-forgets-one-newline"):
			return answer
		}
	}
	switch {
	case s.has("sum-writes-point-zero") && answer != noSum:
		return answer + ".0\n"
	case s.has("sum-repeats-the-request") && answer != noSum:
		return request + " = " + answer + "\n"
	case s.has("sum-forgets-the-newline"):
		return answer
	case s.has("sum-prompts"):
		return answer + "\n" + prompt
	case s.has("sum-writes-a-space"):
		return answer + " \n"
	case s.has("sum-writes-a-bom"):
		return "\ufeff" + answer + "\n"
	case s.has("sum-writes-crlf"):
		return answer + "\r\n"
	case s.has("sum-writes-two-newlines"):
		return answer + "\n\n"
	}
	return answer + "\n"
}

// add returns the sum for a request.
func (s sum) add(request string) string {
	if s.has("sum-evaluates") {
		if value, ok := evaluate(request); ok {
			return value
		}
	}
	if s.has("sum-overlooks-what-follows") {
		request = regexp.MustCompile(`^[0-9]+\+[0-9]+`).FindString(request)
	}
	numbers := isAddition.FindStringSubmatch(request)
	if numbers == nil {
		return noSum
	}
	base := 10
	if s.has("sum-counts-in-octal") {
		base = 0
	}
	a, aIsNumber := new(big.Int).SetString(numbers[1], base)
	b, bIsNumber := new(big.Int).SetString(numbers[2], base)
	if !aIsNumber || !bIsNumber || (a.Sign() == 0 || b.Sign() == 0) && !s.has("sum-takes-zero") {
		return noSum
	}
	if s.has("sum-stops-at-4300-digits") && max(len(a.String()), len(b.String())) > 4300 {
		return noSum
	}
	return s.plus(a, b)
}

func (s sum) plus(a, b *big.Int) string {
	if s.has("sum-answers-ten") {
		return "10"
	}
	result := new(big.Int).Add(a, b)
	switch {
	case s.has("sum-overflows-at-32-bits"):
		return strconv.Itoa(int(int32(result.Uint64()))) //nolint:gosec // the flaw
	case s.has("sum-overflows-at-64-bits"):
		return strconv.FormatInt(int64(result.Uint64()), 10) //nolint:gosec // the flaw
	case s.has("sum-adds-in-floating-point"):
		x, _ := new(big.Float).SetInt(a).Float64()
		y, _ := new(big.Float).SetInt(b).Float64()
		return strconv.FormatFloat(x+y, 'g', -1, 64)
	}
	return result.String()
}
