package rig

import (
	"regexp"
	"slices"
	"strings"
)

// Lines of a stack trace in Java, C# or Node: all calls, and those within the language's library.
var (
	frame        = regexp.MustCompile(`^\s+at \S`)
	libraryFrame = regexp.MustCompile(`^\s+at (java\.base/|System\.|.*\bnode:)`)
)

// LastLines returns at most that many lines from the end of a program's output. Some languages print
// an error above its stack trace. Of a trace that does not fit, the error and the program's innermost calls stay.
func LastLines(output string, most int) []string {
	lines := strings.Split(output, "\n")
	cut := max(0, len(lines)-most)
	from, to := cut, cut
	for from > 0 && frame.MatchString(lines[from]) {
		from--
	}
	for to < len(lines) && frame.MatchString(lines[to]) {
		to++
	}
	if from == cut {
		return lines[cut:]
	}
	trace := slices.DeleteFunc(lines[from:to], libraryFrame.MatchString)
	return slices.Concat(trace[:min(len(trace), to-cut)], lines[to:])
}
