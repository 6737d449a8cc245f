package conform

import "strings"

// search finds texts in a growing screen without reading it from the start each time.
type search struct {
	texts []string // not found yet
	from  int      // ignore the screen before this position
	at    int      // the first of texts does not begin before this position
}

// A program may wrap a text at its spaces. A shorter row than minWrapped, in bytes, has ended for
// another reason. The beginning of a text's first row and its indentation take at most maxMargins.
const (
	minWrapped = 20
	maxMargins = 500
)

// bars may frame wrapped rows. No text of a check has them.
const bars = "|│┃║"

func (s *search) isDone(screen string) bool {
	for len(s.texts) > 0 {
		if text := s.texts[0]; !IsOn(screen[s.at:], text) {
			s.at = max(s.at, len(screen)-len(text)-maxMargins)
			return false
		}
		s.texts, s.at = s.texts[1:], s.from
	}
	return true
}

// IsOn reports whether a screen has a text, perhaps wrapped at its spaces.
func IsOn(screen, text string) bool {
	return strings.Contains(screen, text) || strings.Contains(text, " ") && strings.Contains(unwrap(screen), text)
}

// unwrap joins each row that may be wrapped to the next one, with one space.
func unwrap(screen string) string {
	var joined strings.Builder
	wrapped := false
	for row := range strings.Lines(screen) {
		long := len(row) > minWrapped
		if wrapped {
			row = strings.TrimLeft(row, " \t"+bars)
		}
		if wrapped = long && strings.HasSuffix(row, "\n"); wrapped {
			row = strings.TrimRight(row, " \n"+bars) + " "
		}
		joined.WriteString(row)
	}
	return joined.String()
}
