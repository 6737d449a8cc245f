package explain

import (
	"bytes"
	"math/big"

	"parley/proto"
)

// maxDigits is the longest number whose sum is checked.
const maxDigits = 1000

// sum follows a line of the warm-up exercise.
func (c *Conversation) sum(e *Event, text []byte) {
	if e.From == proto.Client {
		if string(text) != "game over" { // which has no answer
			const kept = 2*maxDigits + 2 // a request that is cut here has a number that is too long
			c.await(e, request{at: e.At, line: string(text[:min(len(text), kept)])})
		}
		return
	}
	if c.lost {
		return
	}
	if len(c.pending) == 0 {
		e.find(proto.S1, "no request is waiting for an answer")
		return
	}
	asked := c.takeOldest()
	e.Answers, e.Took = asked.line, e.At.Sub(asked.at)
	if right := add([]byte(asked.line)); right != "" && right != string(text) {
		rule := proto.S1
		if right == "error" {
			rule = proto.S2
		}
		e.find(rule, "the right answer to "+quote(asked.line)+" is "+right)
	}
}

// add returns the answer to a request, or nothing if the numbers are too long.
func add(request []byte) string {
	left, right, _ := bytes.Cut(request, []byte("+"))
	total := new(big.Int)
	for _, digits := range [][]byte{left, right} {
		if len(digits) > maxDigits {
			return ""
		}
		n, ok := new(big.Int).SetString(string(digits), 10)
		if !ok || n.Sign() <= 0 || digits[0] == '+' {
			return "error"
		}
		total.Add(total, n)
	}
	return total.String()
}
