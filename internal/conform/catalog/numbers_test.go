package catalog_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"parley/internal/conform"
	"parley/internal/conform/catalog"
	"parley/internal/rules"
	"parley/proto"
)

var (
	// noNumber matches digits that are not numbers of a rule: names of rules, servers,
	// characters and versions, hexadecimal bytes, examples of lines, and earlier servers.
	noNumber = regexp.MustCompile("\\([^)]*R2[01][^)]*\\)|\\b[PSX]-\\d+|\\bR2[01]\\b|`[^`]*`|U\\+\\w+|\\b0x\\w+|UTF-8|UTF-16|IPv6|HTTP/2|RFC \\d+|\\bC[01]\\b")
	number   = regexp.MustCompile(`\d[\d,.^−]*\d(?:th)?|\d`)
	unit     = regexp.MustCompile(`^ (?:ms|s|MiB|KiB|bytes|hour|characters)\b`)
)

// numbersIn returns the numbers in a rule, with their units.
func numbersIn(rule string) (all []string) {
	rule = noNumber.ReplaceAllString(strings.ReplaceAll(rule, "**", ""), "")
	for _, at := range number.FindAllStringIndex(rule, -1) {
		all = append(all, rule[at[0]:at[1]]+unit.FindString(rule[at[1]:]))
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Each number in a rule has a check, or a reason why it has none.
func TestNumbers(t *testing.T) {
	known := make(map[string]bool)
	everywhere(func(_ conform.Target, c *conform.Check) { known[c.ID] = true })
	listed := make(map[string][]string)
	for _, n := range catalog.Numbers() {
		listed[string(n.Rule)] = slices.Sorted(slices.Values(n.Numbers))
		if len(n.Checks) == 0 && n.Note == "" {
			t.Errorf("%s has neither checks nor a reason", n.Rule)
		}
		for _, id := range n.Checks {
			if !known[id] {
				t.Errorf("%s: unknown check %s", n.Rule, id)
			}
		}
	}
	for _, id := range proto.Rules() {
		rule, _ := rules.For(false, 0).Rule(id)
		if in := numbersIn(rule.Text); !slices.Equal(in, listed[string(id)]) {
			t.Errorf("%s has the numbers %q, and catalog.Numbers lists %q", id, in, listed[string(id)])
		}
	}
}
