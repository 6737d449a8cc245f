package conform

import "strings"

// search finds texts in a growing screen without reading it from the start each time.
type search struct {
	texts []string // not found yet
	from  int      // ignore the screen before this position
	at    int      // the first of texts does not begin before this position
}

func (s *search) isDone(screen string) bool {
	for len(s.texts) > 0 {
		if !strings.Contains(screen[s.at:], s.texts[0]) {
			s.at = max(s.at, len(screen)-len(s.texts[0]))
			return false
		}
		s.texts, s.at = s.texts[1:], s.from
	}
	return true
}
