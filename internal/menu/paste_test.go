package menu_test

import (
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/menu"
)

// typist is a person at a terminal. Each part arrives at once, some time after the
// previous one. The last part can be discarded if it has no line feed, as in a terminal.
type typist struct {
	keys *io.PipeWriter

	slow, ended atomic.Int64 // keys that have arrived one by one: in all, and up to the last line
	busy        atomic.Bool

	mu   sync.Mutex
	rest string // an unfinished line
}

// swap replaces the incomplete line, and returns the old one.
func (p *typist) swap(rest string) (was string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	was, p.rest = p.rest, rest
	return was
}

func (p *typist) count() (all, ended int64) { return p.slow.Load(), p.ended.Load() }

// stall before a line delays it, as a lost packet does. After drip, its keys arrive one by one.
// After lag, it has arrived, but the editor needs seconds for it.
const stall, drip, lag = "…", "·", "~"

func (p *typist) types(parts ...string) {
	for _, part := range parts {
		time.Sleep(time.Second) //nolint:forbidigo // in a bubble
		for line := range strings.SplitAfterSeq(p.swap("")+part, "\n") {
			line, late := strings.CutPrefix(line, stall)
			if late {
				time.Sleep(300 * time.Millisecond) //nolint:forbidigo // in a bubble
			}
			if line, late = strings.CutPrefix(line, lag); late {
				p.busy.Store(true)
				time.Sleep(2010 * time.Millisecond) //nolint:forbidigo // in a bubble
				p.busy.Store(false)
			}
			if line, late = strings.CutPrefix(line, drip); late {
				for _, key := range line {
					if string(key) == stall {
						time.Sleep(300 * time.Millisecond) //nolint:forbidigo // in a bubble
					}
					time.Sleep(12 * time.Millisecond) //nolint:forbidigo // in a bubble
					p.slow.Add(1)
				}
				p.ended.Store(p.slow.Load())
				line = line[strings.LastIndex(line, " ")+1:] // as if the menu had erased the rest
			}
			if !strings.HasSuffix(line, "\n") {
				p.swap(line)
			} else if _, err := io.WriteString(p.keys, line); err != nil {
				return // the menu has ended
			}
		}
	}
	_ = p.keys.Close()
}

// At a terminal, input that arrives together with a text is not a choice, with or without
// a line feed.
func TestPaste(t *testing.T) {
	const hello = "connect\n> sync\n< modeok\n"
	for name, test := range map[string]struct {
		server string
		typed  []string
		shown  string
	}{
		"message":          {hello + "> joke\n< joke ha\n", []string{"1\n", "4\n", "one\n9\nthree\n", "8\n"}, "Not sent: several lines"},
		"slow network":     {hello + "> joke\n< joke ha\n", []string{"1\n", "4\n", "one\ntwo\n" + stall + "9\n", "8\n"}, "Your choice: ha"},
		"slow terminal":    {hello + "> joke\n< joke ha\n", []string{"1\n", "4\n", "one\n" + lag + "9\n", "8\n"}, "Not sent: several lines"},
		"key by key":       {hello + "> joke\n< joke ha\n", []string{"1\n", "4\n", "one\n" + drip + "chapter 9\n", "8\n"}, "Not sent: several lines"},
		"stall in a line":  {hello + "> joke\n< joke ha\n", []string{"1\n", "4\n", "one\n" + drip + "chapter" + stall + " 9\n", "8\n"}, "Not sent: several lines"},
		"slow server":      {hello + "> msg one\n..\n< msgok 0\n> joke\n< joke ha\n", []string{"1\n", "4\n", "one\n", "9\n", "", "8\n"}, "Ignored: "},
		"name":             {hello, []string{"1\n", "3\n", "bob\n9\n"}, "Not sent: several lines"},
		"choice and text":  {hello + "> msg one\n< msgok 0\n", []string{"1\n", "4\none\n"}, "Sent."},
		"choice and more":  {hello, []string{"1\n", "4\none\n9\n"}, "Not sent: several lines"},
		"arrow":            {hello + "> joke\n< joke ha\n", []string{"1\n", "4\n", "hel\x1b[Dlo\n", "8\n"}, "special key"},
		"unfinished":       {hello + "> msg one\n< msgok 0\n> joke\n< joke ha\n", []string{"1\n", "4\n", "one\n9", "\n", "8\n"}, "ha"},
		"no choice":        {hello + "> joke\n< joke ha\n", []string{"1\n", "so\n9\n", "8\n"}, `no action "so"`},
		"does not fit":     {hello + "> joke\n< joke ha\n", []string{"1\n", "5\neve\n9\n", "8\n"}, "is not possible now"},
		"does not fit yet": {hello + "> joke\n< joke ha\n", []string{"1\n", "5\n9\nhello\n", "8\n"}, "ha"},
		"cut behind a BOM": {hello + "> joke\n< joke ha\n", []string{"1\n", "4\n", "\ufeff" + strings.Repeat("x", 4092) + "\n", "8\n"}, "too long"},
		"cut by terminal":  {hello + "> joke\n< joke ha\n", []string{"1\n", "4\n", strings.Repeat("x", 4095) + "\n", "8\n"}, "too long"},
		"several choices":  {hello + "> joke\n< joke ha\n> joke\n< joke ho\n", []string{"1\n8\n8\n"}, "ho"},
		"without a text":   {hello + "> joke\n< joke ha\n", []string{"2\n1\n", "8\n"}, "ha"},
		"private, in time": {hello + "> login bob\n< loginok\n> privmsg eve hi\n< msgok 1\n", []string{"1\n", "3\nbob\n", "5\neve\nhi\n"}, "Sent to eve."},
		"private, stalled": {hello + "> login bob\n< loginok\n", []string{"1\n", "3\nbob\n", "5\n", "one\ntwo\n" + stall + "9\n"}, "Not sent: several lines"},
		"too long":         {hello + "> joke\n< joke ha\n", []string{"1\n", "4\n", strings.Repeat("x", 20_000) + "\n9\n", "8\n"}, "too long"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := &peer{t: t, connections: connections(test.server)}
				in, keys := io.Pipe()
				person := &typist{keys: keys}
				go person.types(append(test.typed, "9\nls")...) // the shell must not get the rest
				screen := &buffer{}
				opts := menu.Options{Dial: p.dial, Discard: func() { person.swap("") }, Keys: person.count, Busy: person.busy.Load}
				if err := menu.Run(t.Context(), in, screen, opts); err != nil {
					t.Error(err)
				}
				in.Close()
				p.playing.Wait()
				synctest.Wait()
				if got := screen.String(); !strings.Contains(got, test.shown) || !strings.HasSuffix(got, "Your choice: Goodbye.\n") {
					t.Errorf("want %q; got\n%s", test.shown, got)
				}
				if rest := person.swap(""); len(p.connections) > 0 || rest != "" {
					t.Errorf("%q was not done, %q is left", p.connections, rest)
				}
			})
		})
	}
}
