package sum

import (
	"math/big"
	"strings"

	"parley/internal/conform"
	"parley/proto"
)

var numberChecks = []*conform.Check{
	{
		ID: "sum-large-numbers", Rule: proto.S1, Points: 2, Phase: conform.Alone,
		Title:      "Numbers of any size are added",
		Hint:       "int and long overflow silently, and double loses digits. Use BigInteger in Java; Python's integers have no limit.",
		TestServer: largeNumbers,
	},
	{
		ID: "sum-leading-zeros", Rule: proto.S1, Points: 1, Phase: conform.Alone,
		Title: "Leading zeros are allowed, and the sum has none",
		Hint:  "Some functions that parse numbers take 010 for an octal number, or refuse 08.",
		TestServer: func(t *conform.ServerT) {
			p := t.Connect("alice")
			for request, sum := range pairs("007+05", "12", "010+1", "11", "08+09", "17", strings.Repeat("0", 50)+"7+3", "10") {
				p.Send(request)
				p.Expect(conform.Exactly(sum).Because(func(got string) string {
					if request == "010+1" && got == "9" {
						return "answered 9: it took 010 for an octal number, which is 8"
					}
					return ""
				}))
			}
		},
	},
	{
		ID: "sum-longest-line", Rule: proto.S1, Also: []proto.Rule{proto.S4}, Points: 1, Phase: conform.Alone, Strict: true,
		Title: "Numbers may fill a line of the maximum length, 16,384 bytes",
		Hint:  "The server uses a buffer or numbers of a fixed size. In Python, call sys.set_int_max_str_digits(0), or int() refuses more than 4,300 digits.",
		Needs: []string{"sum-large-numbers"},
		TestServer: func(t *conform.ServerT) {
			p := t.Connect("alice")
			ask(p, padded(7, 8191)+"+"+padded(1, 8192), "8")
			request := randomNumber(t, 8191) + "+" + randomNumber(t, 8192)
			ask(p, request, mustSum(request))
		},
	},
}

// pairs iterates over requests and their answers.
func pairs(list ...string) func(yield func(request, answer string) bool) {
	return func(yield func(request, answer string) bool) {
		for i := 0; i < len(list); i += 2 {
			if !yield(list[i], list[i+1]) {
				return
			}
		}
	}
}

func largeNumbers(t *conform.ServerT) {
	p := t.Connect("alice")
	t.Note("The numbers exceed 32 bits, then the precision of a double, then 64 bits.")
	refused := ""
	for _, request := range []string{
		"2147483647+1", "4294967295+1", "9007199254740992+1", "9223372036854775807+1", "18446744073709551615+1",
		randomNumber(t, 30) + "+" + randomNumber(t, 30),
	} {
		sum := mustSum(request)
		left, right, _ := strings.Cut(request, "+")
		a, _ := new(big.Int).SetString(left, 10)
		b, _ := new(big.Int).SetString(right, 10)
		want := conform.Exactly(sum)
		if t.Course() {
			want.Says += ` or "error\n"`
			want.Is = func(got string) bool { return got == sum || got == "error" }
		}
		p.Send(request)
		if p.Expect(want.Because(func(got string) string { return whySum(a, b, got) })) == "error" && refused == "" {
			refused = request
		}
	}
	if refused != "" {
		t.Remark("it answers error to %s; parley adds numbers of any size. An error is better than a wrong sum, which other servers return", refused)
	}
}

func randomNumber(t *conform.ServerT, length int) string {
	digits := []byte{byte('1' + t.Rand.IntN(9))}
	for len(digits) < length {
		digits = append(digits, byte('0'+t.Rand.IntN(10)))
	}
	return string(digits)
}
