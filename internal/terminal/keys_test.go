package terminal_test

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"parley/internal/terminal"
)

// The input stalls after each byte, also within the marks.
func TestKeys(t *testing.T) {
	marks := strings.NewReplacer("<", "\x1b[200~", ">", "\x1b[201~")
	for typed, want := range map[string]string{
		"4\r<one\r9\r\n \r日\t本\r>\r":   "4\r" + `["one" "9" "日\t本"]` + "\r",
		"<a\x04\x1b[A\u009b\x7f\x1b>b": `["a"]b`,
		"<a\u2028b\vc\u0085d>":         `["a" "b" "c" "d"]`,
		"<a\r9\r":                      "",
		"\x1b[1;3D\x1bOP\x1bb\xff":     "\x1b[1;3DOPb?",
		"\x1b9\x1b[\r":                 "9\r",
	} {
		in := iotest.OneByteReader(strings.NewReader(marks.Replace(typed)))
		got, err := io.ReadAll(terminal.NewKeys(in, func(lines []string) string { return fmt.Sprintf("%q", lines) }))
		if string(got) != want || err != nil {
			t.Errorf("%q: got %q, %v; want %q", typed, got, err, want)
		}
	}
}

// A letter that arrives together with ESC belongs to it, unlike one that is typed after the key Esc.
func TestAltKeys(t *testing.T) {
	const typed = "\x1bb\x1bOP"
	if got, err := io.ReadAll(terminal.NewKeys(strings.NewReader(typed), terminal.OneLine)); string(got) != typed || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

// F1 of the Linux console, and Home with Shift, Ctrl or both in rxvt.
func TestIrregularKeysTypeNothing(t *testing.T) {
	const typed = "a\x1b[[Ab\x1b[7$c\x1b[7^d\x1b[7@e\x1b@"
	if got, err := io.ReadAll(terminal.NewKeys(strings.NewReader(typed), terminal.OneLine)); string(got) != "abcde@" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestPresses(t *testing.T) {
	var reads []io.Reader
	for _, read := range []string{"h", "quad", "\x1b[200~", "q", "\x1b[201~", "\x1b", "\r", "aa\x03"} {
		reads = append(reads, strings.NewReader(read))
	}
	if got, err := io.ReadAll(terminal.Presses(io.MultiReader(reads...), nil)); string(got) != "h\r\x03" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

// In the keys, a comma is a pause of 100 ms.
func TestUnmarked(t *testing.T) {
	for typed, want := range map[string]string{
		"a\r,b\r\n,c\r\x04":           "a\rb\rc\r\x04",
		"a\r\rb\x03,,,,\rc\r":         `a"\r\rb\rc\r"`,
		"a\nb,c,d,e,,,h,\r":           `a"\rbcde"` + "h\r",
		"a\r/quit\r,,,,,,\r,b":        `a"\r/quit\r"` + "\rb",
		"a\ré\x7f/b\r\x7f":            `a"\r/b\r"`,
		"a\rb\rc d\x15/e\r":           `a"\rb\r/e\r"`,
		"a\r\x1b[31mb\r":              `a"\rb\r"`,
		"a\r\x1b(B\x1b[mb\r":          `a"\r(Bb\r"`,
		"a\r\f\x1b[1Gb\r":             `a"\rb\r"`,
		"a\r\x1b,b":                   "a\rb",
		"a\r\x1b[20,0~b\x1b[201~":     "a\rb",
		"a\rb\x1b[200~c\r/d\x1b[201~": `a"\rb"c /d`,
		"a\r\x1b[A":                   "a\r\x1b[A",
		"a\rb c \x17d\r\x17":          `a"\rb d\r"`,
	} {
		synctest.Test(t, func(t *testing.T) {
			in, keyboard := io.Pipe()
			go func() {
				defer keyboard.Close()
				for keys := range strings.SplitSeq(typed, ",") {
					io.WriteString(keyboard, keys)
					<-time.After(100 * time.Millisecond)
				}
			}()
			got, err := io.ReadAll(terminal.Unmarked(in, terminal.OneLine, strconv.Quote))
			if string(got) != want || err != nil {
				t.Errorf("%q: got %q, %v; want %q", typed, got, err, want)
			}
		})
	}
}

// IRC logs have this byte before each colour, and a read may end anywhere.
func TestCtrlCAtTheEndOfAReadIsPasted(t *testing.T) {
	in := io.MultiReader(strings.NewReader("\x1b[200~a\x03"), strings.NewReader("b\r9\r\x1b[201~"))
	if got, err := io.ReadAll(terminal.NewKeys(in, terminal.OneLine)); string(got) != "ab 9" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

// Linux splits a block of 4,096 bytes into reads of 4,095 and 1.
func TestCtrlCThatFollowsAtOnceIsPasted(t *testing.T) {
	in := io.MultiReader(strings.NewReader("\x1b[200~a"), strings.NewReader("\x03"), strings.NewReader("b\r9\r\x1b[201~"))
	if got, err := io.ReadAll(terminal.NewKeys(in, terminal.OneLine)); string(got) != "ab 9" || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestCtrlCAfterAPauseLeavesAPaste(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, out := io.Pipe()
		go func() {
			defer out.Close()
			fmt.Fprint(out, "\x1b[200~no end")
			time.Sleep(terminal.PasteGap) //nolint:forbidigo // in a bubble
			fmt.Fprint(out, "\x03")
		}()
		if got, err := io.ReadAll(terminal.NewKeys(in, terminal.OneLine)); string(got) != "\x03" || err != nil {
			t.Errorf("got %q, %v", got, err)
		}
	})
}

// A server would refuse such a line, and that would stop the rest of the paste.
//
// Rules: P-4
func TestLinesOfOnlyControlBytesAreBlank(t *testing.T) {
	if got := strings.Join(terminal.Lines("a\n\x1a\n \x00\a\n\x01b"), "|"); got != "a|\x01b" {
		t.Errorf("got %q", got)
	}
}
