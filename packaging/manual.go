package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// The parts of a text from --help.
var (
	heading = regexp.MustCompile(`^([A-Z][\w ]*):\n`)
	item    = regexp.MustCompile(`^ +(\S.*?)(?:  +(\S.*))?$`) // a flag, command or example, and its remark
)

// addManuals adds the manual of a command and those of its subcommands. It finds these as a shell
// does, by completion.
func (r *release) addManuals(parley func(...string) string, command []string, short string) {
	name := strings.Join(slices.Concat([]string{"parley"}, command), "-")
	var related []string
	if len(command) > 0 {
		related = []string{"parley"}
	}
	for line := range strings.Lines(parley(slices.Concat([]string{"__complete", "help"}, command, []string{""})...)) {
		if sub, short, found := strings.Cut(strings.TrimSpace(line), "\t"); found {
			r.addManuals(parley, append(slices.Clone(command), sub), short)
			related = append(related, name+"-"+sub)
		}
	}
	r.manuals[name+".1"] = fmt.Appendf(nil,
		".TH %s 1 %s \"parley %s\"\n.nh\n.ad l\n.SH NAME\n%s \\- %s\n.SH DESCRIPTION\n%s.SH SEE ALSO\n%s(1)\n",
		strings.ToUpper(name), r.date.Format(time.DateOnly), r.version, name, short,
		roff(parley(slices.Concat([]string{"help"}, command)...)), escape(strings.Join(related, "(1), ")))
}

// roff converts a text from --help.
func roff(help string) string {
	var page strings.Builder
	for paragraph := range strings.SplitSeq(strings.TrimSpace(help), "\n\n") {
		start := ".PP"
		if title := heading.FindStringSubmatch(paragraph); title != nil {
			start, paragraph = ".SH "+strings.ToUpper(title[1]), paragraph[len(title[0]):]
		}
		fmt.Fprintln(&page, start)
		for line := range strings.SplitSeq(paragraph, "\n") {
			if parts := item.FindStringSubmatch(line); parts != nil {
				fmt.Fprintf(&page, ".TP\n\\fB%s\\fR\n", escape(parts[1]))
				line = parts[2]
			}
			if line != "" {
				fmt.Fprintln(&page, escape(line))
			}
		}
	}
	return page.String()
}

// escape protects characters that roff would change. The prefix protects a leading dot.
func escape(text string) string {
	return `\&` + strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, "`", `\(ga`).Replace(text)
}
