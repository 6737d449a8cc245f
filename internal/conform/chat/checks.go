// Package chat has the checks of chat servers.
package chat

import (
	"slices"

	"parley/internal/conform"
)

// basics are the checks that all other checks need. Each also needs those before it. A
// server that fails one of them would fail nearly everything else, which would hide other
// mistakes.
var basics = []string{"accepts", "no-greeting", "echo", "answers", "line-end", "second-client-served", "second-echoed"}

// Checks returns the checks of chat servers in the order of a report.
func Checks() []*conform.Check {
	all := slices.Concat(connecting, leaving, segments, text, framing, names, steps,
		public, commands, private, lists, crowd, modes, spam, lifetime, numbers, access)
	for i, c := range all {
		complete := *c
		complete.Target = conform.Server
		complete.Unrewarded = c.Unrewarded || slices.Contains(modes, c)
		complete.Needs = slices.Concat(before(c.ID), c.Needs)
		if slices.Contains(c.Needs, "msg-reaches-others") && !slices.Contains(c.Needs, "msg-answered") {
			complete.Needs = append(complete.Needs, "msg-answered") // finds out first which answers are missing
		}
		all[i] = &complete
	}
	return all
}

// before returns the basics that a check needs.
func before(id string) []string {
	if i := slices.Index(basics, id); i >= 0 {
		return basics[:i]
	}
	return basics
}
