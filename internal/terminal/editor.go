package terminal

import (
	"fmt"
	"io"
	"math"
	"os"
	"os/signal"
	"strings"
	"sync"

	"golang.org/x/term"
)

// typeAhead is the number of keys that may wait for a Read.
const typeAhead = 4096

// Editor edits lines instead of the kernel, for a program that only reads and writes. A paste
// becomes a part of the line, with spaces for its line breaks (decision 37).
type Editor struct {
	lines  *term.Terminal
	mode   *Mode
	typed  queue
	unread strings.Reader

	suspended chan os.Signal
	watching  sync.WaitGroup
}

// queue has the keys that the editor has not read.
type queue struct {
	keys   chan entry
	unread strings.Reader
}

type entry struct {
	key string
	err error
}

func (q *queue) Read(b []byte) (int, error) {
	return refill(&q.unread, func() (string, error) { e := <-q.keys; return e.key, e.err }, b)
}

// Edit takes over a terminal until [Editor.Close], and calls interrupt for Ctrl+C. A read of in
// outlives the editor, because nothing can interrupt that.
func Edit(in *os.File, out io.Writer, interrupt func()) (*Editor, error) {
	mode, err := MarkPastes(in, out)
	if err != nil {
		return nil, err
	}
	if _, err := term.MakeRaw(mode.fd); err != nil {
		mode.Restore()
		return nil, fmt.Errorf("change the terminal's settings: %w", err)
	}
	e := &Editor{mode: mode, typed: queue{keys: make(chan entry, typeAhead)}, suspended: make(chan os.Signal, 1)}
	e.lines = term.NewTerminal(struct {
		io.Reader
		io.Writer
	}{&e.typed, out}, "")
	_ = e.lines.SetSize(math.MaxInt32, 1) // the terminal wraps lines, because only it knows the column
	NotifySuspend(e.suspended)
	e.watching.Go(func() {
		for range e.suspended {
			mode.Suspend(false)
		}
	})
	go e.listen(NewKeys(in, OneLine), interrupt)
	return e, nil
}

// listen reads all the time, so Ctrl+C and Ctrl+Z also work while the program is busy.
func (e *Editor) listen(keys *Keys, interrupt func()) {
	for err := error(nil); err == nil; {
		var key string
		switch key, err = keys.next(); key {
		case ctrlC:
			interrupt()
		case ctrlZ:
			e.mode.Suspend(true)
		default:
			e.typed.keys <- entry{key, err}
		}
	}
}

// Read waits until the user has entered a line. The editor truncates it at 4,096 characters.
func (e *Editor) Read(b []byte) (int, error) {
	return refill(&e.unread, func() (string, error) {
		line, err := e.lines.ReadLine()
		return line + "\n", err
	}, b)
}

// Write prints before the unfinished line. It may run during a Read.
func (e *Editor) Write(b []byte) (int, error) { return e.lines.Write(b) }

// Discard erases the unfinished line.
func (e *Editor) Discard() {
	select {
	case e.typed.keys <- entry{key: ctrlU}:
	default: // the line stays visible
	}
}

// Close restores the terminal.
func (e *Editor) Close() {
	signal.Stop(e.suspended)
	close(e.suspended)
	e.watching.Wait()
	e.mode.Restore()
}
