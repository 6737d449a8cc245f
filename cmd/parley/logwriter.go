package main

import (
	"io"
	"log/slog"
	"sync/atomic"
	"time"
)

const (
	// logBacklog is the number of lines that may wait until somebody reads the log.
	logBacklog = 4096
	// logPatience is how long the program waits for them when it ends.
	logPatience = 500 * time.Millisecond
)

// logWriter writes the log in a separate goroutine. A stopped terminal, or a pipe that
// nobody reads, must not stop the server. If the queue is full, logWriter drops lines and
// counts them.
type logWriter struct {
	to      io.Writer
	direct  *slog.Logger // writes to it without the queue, in the format of the other lines
	lines   chan []byte  // filled by any goroutine, even after close
	closed  chan struct{}
	dropped atomic.Uint64
	done    chan struct{} // closed when all is written
}

func newLogWriter(to io.Writer, direct *slog.Logger) *logWriter {
	w := &logWriter{to: to, direct: direct, lines: make(chan []byte, logBacklog), closed: make(chan struct{}), done: make(chan struct{})}
	go w.run()
	return w
}

// Write queues a line. It never blocks.
func (w *logWriter) Write(line []byte) (int, error) {
	select {
	case w.lines <- append([]byte(nil), line...):
	default:
		w.dropped.Add(1)
	}
	return len(line), nil
}

func (w *logWriter) run() {
	defer close(w.done)
	for {
		select {
		case line := <-w.lines:
			w.reportDropped()
			_, _ = w.to.Write(line) // there is no other place to report it
		case <-w.closed:
			if len(w.lines) == 0 {
				w.reportDropped()
				return
			}
		}
	}
}

func (w *logWriter) reportDropped() {
	if n := w.dropped.Swap(0); n > 0 {
		w.direct.Warn("dropped lines of the log, because nobody read them in time", "lines", n)
	}
}

// close writes the queued lines if somebody reads them. Later lines may be lost.
func (w *logWriter) close() {
	close(w.closed)
	select {
	case <-w.done:
	case <-time.After(logPatience):
	}
}

// jsonLog escapes each record, so that no text of a client splits a line or acts on a terminal.
type jsonLog struct{ to io.Writer }

func (l jsonLog) Write(record []byte) (int, error) {
	if _, err := io.WriteString(l.to, escapeJSON(record)); err != nil {
		return 0, err
	}
	return len(record), nil
}
