package terminal_test

import (
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/terminal"
)

func TestPasteFilter(t *testing.T) { synctest.Test(t, testPasteFilter) }

// A read ends at each |. A comma after it is half of a stall.
func testPasteFilter(t *testing.T) {
	marks := strings.NewReplacer("<", "\x1b[200~", ">", "\x1b[201~")
	for typed, want := range map[string]string{
		"\x1b|\x1b[|\x1b[A<a\r\tb>\x1b": "\x1b|\x1b[|\x1b[A<a\r\tb>\x1b",
		"a\xc3|\xa9b":                   "a|éb",
		"a\r\x1b(Bb\r\x1b7c\x1bb":       "a\rb\rc\x1bb",
		"a\r\ufffdb\r\xffc":             "a\rb\rc",
		"\x1b[M`\x90!":                  "\x1b[M`\x90!",
		"<Stra\xc3|\x9fe>":              "<Stra|ße>",
		"<\xf0|\x9f|\x98|\x80>":         "<|||😀>",
		"\x1b[20|0~a\x1b|[201|~\r":      "|<a||>\r",
		"<\x1b[3|1mred\x1b]0;><\x9f>":   "<|red]0;><?>",
		"<a\xc3|,,\x03|\x03":            "<a|>|\x03",
		"\x1b]|\x1b]11;rgb:0|f\x1b|\\a": "\x1b]|||\x1b]11;rgb:0f\x1b\\a",
		"<a|,\x03|,\x03":                "<a|\x03|>",
		"<a|\x03|,,\x03b>":              "<a|\x03|\x03b>",
	} {
		in, keyboard, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		filter, b := terminal.PasteFilter{File: in}, make([]byte, 100)
		var reads []string
		for part := range strings.SplitSeq(marks.Replace(typed), "|") {
			<-time.After(time.Duration(strings.Count(part, ",")) * terminal.PasteStall / 2)
			keyboard.WriteString(strings.TrimLeft(part, ","))
			n, _ := filter.Read(b)
			reads = append(reads, string(b[:n]))
		}
		in.Close()
		keyboard.Close()
		if got := strings.Join(reads, "|"); got != marks.Replace(want) {
			t.Errorf("%q: got %q, want %q", typed, got, want)
		}
	}
}
