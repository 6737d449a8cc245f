package zoo_test

import (
	"flag"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"parley/internal/conform"
	"parley/internal/conform/zoo"
)

var (
	pairs    = flag.Int("pairs", 3, "how many clients, and how many servers, with two random mistakes to check; -1 is all")
	pairSeed = flag.Uint64("pair-seed", 1, "chooses the pairs")
)

// Every cause that a report names is true, also if the program has two mistakes. [TestMistakes]
// looks at programs with one. `-args -pairs -1` runs all pairs, which takes hours.
func TestCausesOfTwo(t *testing.T) {
	long(t)
	for _, name := range slices.Concat(someOf(couples(true), *pairs), someOf(couples(false), *pairs)) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m, err := zoo.Find(name)
			if err != nil {
				t.Fatal(err)
			}
			nameTrueCauses(t, m, run(t, m, conform.Options{Timeout: patienceWith(m)}))
		})
	}
}

// nameTrueCauses fails the test if a report names a cause that is not true for any of the
// program's mistakes.
func nameTrueCauses(t *testing.T, m *zoo.Mistake, report *conform.Report) {
	t.Helper()
	for _, r := range failures(report) {
		if r.Cause != "" && !slices.ContainsFunc(strings.Split(m.Name, "+"), func(planted string) bool { return slices.Contains(zoo.Explain(&r), planted) }) {
			t.Errorf("causes.txt does not have %s for this cause:\n%s\n%s", m.Name, r.CauseInGeneral(), describe(r))
		}
	}
}

// couples returns all pairs of mistakes that one server, or one client, can have.
func couples(servers bool) (names []string) {
	// A second mistake could spoil the answer to the token, and then a run has no verdict.
	all := slices.DeleteFunc(zoo.All(), needsToken)
	for i, a := range all {
		for _, b := range all[i+1:] {
			if a.Target == b.Target && a.IsServer() == servers {
				names = append(names, a.Name+"+"+b.Name)
			}
		}
	}
	return names
}

// someOf returns n random names, or all if n is negative.
func someOf(names []string, n int) []string {
	if n < 0 {
		return names
	}
	rand.New(rand.NewPCG(*pairSeed, 0)).Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	return names[:min(n, len(names))]
}
