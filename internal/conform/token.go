package conform

import (
	"hash/fnv"
	"math/rand/v2"
	"strconv"
)

// rngFor returns a source of random choices that depends on the seed and the stream.
func rngFor(seed uint64, stream string) *rand.Rand {
	h := fnv.New64a()
	_, _ = h.Write([]byte(stream)) // never fails
	return rand.New(rand.NewPCG(seed, h.Sum64()))
}

// None of these is at the end of its range, which a program may have missed by one.
const (
	letters = "bcdfghjkmnpqrstvwxy" // no vowels, so no words by accident
	digits  = "2345678"
	ends    = "fqw" // in no command, so strip("msg ") leaves them
)

// newToken returns a word that only one check of one run uses: a letter, five letters and
// digits, a digit, and a letter. Chance must not decide whether a wrong program copes with it.
func newToken(rng *rand.Rand) string {
	token := []byte{ends[rng.IntN(len(ends))]}
	for range 5 {
		token = append(token, (letters + digits)[rng.IntN(len(letters)+len(digits))])
	}
	return string(append(token, digits[rng.IntN(len(digits))], ends[rng.IntN(len(ends))]))
}

// Quote returns bytes as a Go string literal, shortened if they are long. Control
// characters and invalid UTF-8 are escaped.
func Quote(bytes string) string {
	const most = 300
	if len(bytes) > most {
		return strconv.QuoteToGraphic(bytes[:most/2]) + " … " + strconv.QuoteToGraphic(bytes[len(bytes)-most/4:]) +
			" (" + strconv.Itoa(len(bytes)) + " bytes)"
	}
	return strconv.QuoteToGraphic(bytes)
}
