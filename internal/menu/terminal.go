package menu

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"parley/client"
	"parley/proto"
)

// mayBeCut reports whether a line has a length at which a terminal silently truncates it.
func mayBeCut(line string) bool {
	const linux, editor = 4095, 4096 // bytes, characters
	return len(line) == linux || utf8.RuneCountInString(line) == editor
}

// keyboard reads lines of input. It rejects lines that are too long to send.
type keyboard struct {
	in     *bufio.Reader // only the goroutine behind coming reads it
	coming chan entry    // the result of the current read; nil if there is none
}

// entry is a line of input.
type entry struct {
	line string
	err  error
}

func newKeyboard(in io.Reader) keyboard {
	return keyboard{in: bufio.NewReaderSize(in, proto.MaxLine)}
}

// next returns the channel of the next line. The receiver then sets coming to nil.
func (k *keyboard) next() <-chan entry {
	if k.coming == nil {
		coming := make(chan entry, 1)
		k.coming = coming
		go func() {
			line, err := k.read()
			coming <- entry{line, err}
		}()
	}
	return k.coming
}

// line waits for a line. If the context ends first, the read continues in the background.
func (k *keyboard) line(ctx context.Context) (string, error) {
	select {
	case e := <-k.next():
		k.coming = nil
		return e.line, e.err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// burstGap is longer than the time between the lines of a paste, and shorter than the time
// to type one. Once there is a paste, it may stall for burstStall, as it does over SSH if a packet
// is lost (decision 37).
const (
	burstGap   = 50 * time.Millisecond
	burstStall = 500 * time.Millisecond
)

// burst discards lines while they arrive faster than a person types. It returns their number.
func (k *keyboard) burst(ctx context.Context, opts *Options, first time.Duration) (lines int) {
	_, before := opts.Keys()
	for gap := first; ; gap = burstStall {
		select {
		case e := <-k.next():
			if e.err != nil && !errors.Is(e.err, errTooLong) {
				k.coming <- e // for the next call of line
				return lines
			}
			k.coming = nil
			lines++
			before, _ = opts.Keys()
		case <-opts.After(gap):
			all, _ := opts.Keys()
			pastes := all-before > int64(gap/burstGap)         // a line is arriving in pieces
			if !pastes && !opts.Busy() && len(k.coming) == 0 { // on a busy machine, both cases can be ready
				return lines
			}
			before = all
		case <-ctx.Done():
			return lines
		}
	}
}

// read returns the next line without its line feed, which the last line can omit. It discards a
// line that is too long.
func (k *keyboard) read() (string, error) {
	line, err := k.in.ReadSlice('\n')
	tooLong := errors.Is(err, bufio.ErrBufferFull)
	for errors.Is(err, bufio.ErrBufferFull) {
		_, err = k.in.ReadSlice('\n')
	}
	switch {
	case tooLong && err == nil:
		return "", errTooLong
	case !tooLong && len(line) > 0:
		return strings.TrimRight(string(line), "\r\n"), nil
	}
	return "", err
}

// screen is the output. The menu writes to it, and for traced lines the client's goroutine.
type screen struct {
	mu       sync.Mutex // guards the other fields
	out      io.Writer
	prompted bool  // the cursor is behind a prompt
	err      error // the first failure; it stops the output
}

// say prints a line.
func (s *screen) say(format string, args ...any) {
	s.print(fmt.Sprintf(format, args...)+"\n", false)
}

// prompt prints a text before a line of input.
func (s *screen) prompt(text string) { s.print(text, true) }

// entered records whether the user has ended the line of input, so that the cursor is on a
// new line.
func (s *screen) entered(typed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.prompted = s.prompted && !typed
}

// tracer returns a function that prints the lines of one connection.
func (s *screen) tracer() func(client.Segment) {
	var unfinished [2][]byte // for each side
	arrows := [2]string{proto.Client: ">", proto.Server: "<"}
	return func(seg client.Segment) {
		line, arrow := &unfinished[seg.From], arrows[seg.From]
		for piece := range bytes.Lines(seg.Bytes) {
			text, whole := bytes.CutSuffix(piece, []byte("\n"))
			if *line = append(*line, text...); whole {
				s.say("    %s %s⏎", arrow, proto.Visible(*line))
				*line = nil
			}
		}
		if len(*line) > 0 && seg.Err != nil || len(*line) > proto.MaxServerLine {
			s.say("    %s %s", arrow, proto.Visible(*line))
			*line = nil
		}
	}
}

func (s *screen) print(text string, prompt bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.prompted {
		text = "\n" + text
	}
	s.prompted = prompt
	if s.err == nil {
		_, s.err = io.WriteString(s.out, text)
	}
}

func (s *screen) failure() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}
