package screen

import (
	"strings"

	tea "charm.land/bubbletea/v2"
)

// editor is a line of input, split at the cursor.
type editor struct {
	left, right string
	grown       *strings.Builder // an earlier or the present left, with room for more

	choices []string // the values of left that further Tabs go through
	back    int      // how many lines back in the history the text is from
	draft   string   // the text from before that
}

func (e *editor) text() string { return e.left + e.right }

func (e *editor) set(text string) { *e = editor{left: text} }

// insert does not copy left each time, because a paste without marks arrives key by key.
func (e *editor) insert(text string) {
	if e.grown == nil || e.grown.String() != e.left {
		e.grown = new(strings.Builder)
		e.grown.WriteString(e.left)
	}
	e.grown.WriteString(text)
	e.left, e.choices = e.grown.String(), nil
}

// press applies a key as a shell does.
func (e *editor) press(key tea.KeyPressMsg) {
	e.choices = nil
	switch key.String() {
	case "left", "ctrl+b":
		e.move(len(e.left) - len(lastCluster(e.left)))
	case "right":
		e.move(len(e.left) + len(firstCluster(e.right)))
	case "ctrl+left", "alt+left", "alt+b":
		e.move(e.wordStart())
	case "ctrl+right", "alt+right", "alt+f":
		_, rest, _ := strings.Cut(strings.TrimLeft(e.right, " "), " ")
		e.move(len(e.text()) - len(rest))
	case "home", "ctrl+a":
		e.move(0)
	case "end", "ctrl+e":
		e.move(len(e.text()))
	case "backspace", "shift+backspace", "ctrl+h":
		e.left = strings.TrimSuffix(e.left, lastCluster(e.left))
	case "delete", "ctrl+d":
		e.right = e.right[len(firstCluster(e.right)):]
	case "ctrl+w", "alt+backspace", "ctrl+backspace":
		e.left = e.left[:e.wordStart()]
	case "ctrl+u":
		e.left = ""
	case "ctrl+k":
		e.right = ""
	default:
		e.insert(key.Text)
	}
}

// pressInLine applies a key as if the input began with the cursor's line.
func (e *editor) pressInLine(key tea.KeyPressMsg) {
	earlier := e.left[:strings.LastIndex(e.left, "\r")+1]
	e.left = e.left[len(earlier):]
	e.press(key)
	e.left = earlier + e.left
}

func (e *editor) move(to int) {
	text := e.text()
	e.left, e.right = text[:to], text[to:]
}

func (e *editor) wordStart() int {
	const space = " \r\n"
	return strings.LastIndexAny(strings.TrimRight(e.left, space), space) + 1
}

// complete replaces the word before the cursor with the next one that find offers.
func (e *editor) complete(find func(line string) (start int, words []string)) {
	if e.choices == nil {
		start, words := find(e.left)
		for _, word := range words {
			if start == 0 && word[0] != '/' {
				word += ":"
			}
			e.choices = append(e.choices, e.left[:start]+word+" ")
		}
	}
	if e.choices != nil {
		e.left = e.choices[0]
		e.choices = append(e.choices[1:], e.left)
	}
}

// recall goes steps lines back in the history. The unsent text follows its newest line.
func (e *editor) recall(history []string, steps int) {
	if e.back == 0 {
		e.draft = e.text()
	}
	*e = editor{left: e.draft, draft: e.draft, back: max(min(e.back+steps, len(history)), 0)}
	if e.back > 0 {
		e.left = history[len(history)-e.back]
	}
}

// view returns the text around the cursor, and the cursor's column, which is below width.
func (e *editor) view(r ruler, width int) (row string, cursor int) {
	const near = 2000 // bytes; more than fill a row
	left, right := r.clean(strings.ToValidUTF8(e.left[max(len(e.left)-near, 0):], "")), r.clean(e.right)
	room := width - 1 - min(r.StringWidth(right), width/3)
	if excess := r.StringWidth(left) - room; excess > 0 {
		for excess >= 0 && left != "" {
			cluster := firstCluster(left)
			left, excess = left[len(cluster):], excess-r.StringWidth(cluster)
		}
		left = "…" + left
	}
	return left + right, r.StringWidth(left)
}
