package chat

import (
	"slices"

	"parley/internal/conform"
)

// Commanded returns the checks of commands and of many connections. The others cover
// connections, lines and names.
func Commanded() []*conform.Check {
	var own []*conform.Check
	for _, c := range Checks() {
		isOwn := func(other *conform.Check) bool { return other.ID == c.ID }
		if slices.ContainsFunc(slices.Concat(public, commands, private, modes, lists, spam, crowd, lifetime), isOwn) {
			own = append(own, c)
		}
	}
	return own
}

// WhyMerged is for tests of causes.
var WhyMerged = whyMerged

// TimeToAnswer is for the test of that.
var TimeToAnswer = timeToAnswer
