package replay

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
)

// stamp matches a stamp in front of a message, and one behind msgok.
var (
	stamp     = regexp.MustCompile(`^@\d+ \S+ `)
	stampedOK = regexp.MustCompile(`^(msgok \d+) \d+ \S+$`)
	anonymous = regexp.MustCompile(`\bAnonymous\d+\b`)
	blocked   = regexp.MustCompile(`blocked for \d+ s$`)
)

// normal replaces the parts of a line that may differ between two correct programs. These
// are given names, jokes, the order of users, stamps, and the seconds of a block.
func normal(line string) string {
	line = strings.TrimSuffix(line, "\r")
	line = stamp.ReplaceAllString(line, "@ID TIME ")
	line = stampedOK.ReplaceAllString(line, "$1 ID TIME")
	line = anonymous.ReplaceAllString(line, "AnonymousN")
	line = blocked.ReplaceAllString(line, "blocked for N s")
	if strings.HasPrefix(line, "joke ") {
		return "joke TEXT"
	}
	if names, ok := strings.CutPrefix(line, "users "); ok {
		sorted := strings.Fields(names)
		slices.Sort(sorted)
		return "users " + strings.Join(sorted, " ")
	}
	return line
}

// blockOf returns how long a line says that its recipient is blocked, or 0 (P-61).
func blockOf(line string) time.Duration {
	var seconds uint16
	_, _ = fmt.Sscanf(line, "msgerr spam, blocked for %d s", &seconds) // other lines leave 0
	return time.Duration(seconds) * time.Second
}
