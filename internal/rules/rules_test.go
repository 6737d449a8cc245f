package rules_test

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

// Every rule of a check has an explanation.
func TestEveryCheckedRuleIsExplained(t *testing.T) {
	checked := 0
	for _, target := range catalog.Targets() {
		book := rules.For(target == conform.Client, 0)
		for _, c := range catalog.For(target) {
			for _, id := range append([]proto.Rule{c.Rule}, c.Also...) {
				rule, ok := book.Rule(id)
				if !ok || rule.Text == "" {
					t.Errorf("%s covers %s, which is missing in docs/protocol.md", c.ID, id)
				} else if rule.Why == "" || rule.Mistake == "" {
					t.Errorf("%s covers %s, which has no reason or mistake in rules.toml", c.ID, id)
				}
				checked++
			}
		}
	}
	if checked == 0 {
		t.Error("no checks found")
	}
}

// A rule is one line, from its ID to the next rule or heading.
func TestTexts(t *testing.T) {
	book := rules.For(false, 0)
	for id, want := range map[proto.Rule]string{
		"P-30": "^A line that no other rule describes → `cmderr command not supported`\\.$",
		"P-52": `^The server checks .* order: The sender is .* before .msgok 1.\.$`,
		"P-51": `\(the course's old server R21 writes`,
		"P-71": `the course's old servers stop for everybody`,
		"X-11": "never in `history` or `search`\\.$",
	} {
		if rule, _ := book.Rule(id); !regexp.MustCompile(want).MatchString(rule.Text) {
			t.Errorf("%s is %q, want %s", id, rule.Text, want)
		}
	}
}

// A report about a client quotes the sentence about clients.
func TestTextForClients(t *testing.T) {
	whole, _ := rules.For(false, 0).Rule(proto.P8)
	part, _ := rules.For(true, 0).Rule(proto.P8)
	if !strings.Contains(part.Text, "1 MiB") || strings.Contains(part.Text, "16,384") || !strings.Contains(whole.Text, part.Text) {
		t.Errorf("%q is not the part of %q about clients", part.Text, whole.Text)
	}
}

// Before the step at which students discover the undocumented commands, no text mentions
// them.
func TestHandoutKeepsItsSecrets(t *testing.T) {
	secret := regexp.MustCompile("(?i)joke|`users|users`")
	for _, tt := range []struct {
		target  conform.Target
		step    int
		handout bool
	}{
		{conform.Server, 0, false},
		{conform.Server, 18, true},
		{conform.Server, 19, false},
		{conform.Server, 22, false},
		{conform.Client, 0, false},
		{conform.Client, 6, true},
		{conform.Client, 7, false},
	} {
		book := rules.For(tt.target == conform.Client, tt.step)
		if book.Handout != tt.handout {
			t.Errorf("%s at step %d: handout is %v", tt.target, tt.step, book.Handout)
		}
		for _, id := range proto.Rules() {
			rule, ok := book.Rule(id)
			isSecret := slices.Contains([]proto.Rule{proto.P55, proto.P57}, id)
			if ok == (isSecret && tt.handout) {
				t.Errorf("%s at step %d: %s exists: %v; after a change of docs/protocol.md, run make docs", tt.target, tt.step, id, ok)
			}
			if found := secret.FindString(rule.Text + rule.Why + rule.Mistake); found != "" && tt.handout {
				t.Errorf("%s at step %d: %s says %q", tt.target, tt.step, id, found)
			}
		}
	}
}

// Nor do the checks at those steps.
func TestChecksKeepTheSecrets(t *testing.T) {
	secret := regexp.MustCompile("(?i)joke|`users|users`|\"users")
	for target, last := range map[conform.Target]int{conform.Server: 18, conform.Client: 6} {
		for _, c := range catalog.For(target) {
			if found := secret.FindString(c.ID + " " + c.Title + " " + c.Hint); found != "" && c.Step <= last {
				t.Errorf("%s applies from step %d and mentions %q", c.ID, c.Step, found)
			}
			if slices.Contains([]proto.Rule{proto.P55, proto.P57}, c.Rule) && c.Step <= last {
				t.Errorf("%s applies from step %d and covers %s", c.ID, c.Step, c.Rule)
			}
		}
	}
}
