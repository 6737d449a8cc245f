package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
)

// A log that nobody reads does not block the server. Once somebody reads it again, it says how
// many lines are missing.
func TestLogWriterNeverWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		log := newLogWriter(w, slog.New(slog.NewJSONHandler(w, nil)))
		const lines = 3 * logBacklog
		for i := range lines {
			fmt.Fprintf(log, "line %d\n", i)
		}
		log.close() // gives up after a while
		read := make(chan string)
		go func() {
			text, _ := io.ReadAll(r)
			read <- string(text)
		}()
		<-log.done
		w.Close()
		text := <-read
		got, dropped := 0, 0
		for line := range strings.Lines(text) {
			if report := new(struct{ Lines int }); json.Unmarshal([]byte(line), report) == nil {
				dropped += report.Lines
			} else {
				got++
			}
		}
		if got+dropped != lines || dropped == 0 {
			t.Errorf("%d lines and %d dropped, want %d together", got, dropped, lines)
		}
	})
}

// Go's HTTP server reports failed handshakes even after a stop.
//
// Rules: P-73
func TestLineAfterTheEndOfTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		log := newLogWriter(&out, nil)
		fmt.Fprintln(log, "in time")
		log.close()
		fmt.Fprintln(log, "late")
		if got := out.String(); got != "in time\n" {
			t.Errorf("the log is %q", got)
		}
	})
}

// Anybody can put a text into the log, for example as an Origin.
func TestLogEscapes(t *testing.T) {
	for _, format := range []string{"text", "json"} {
		var out strings.Builder
		f := serveFlags{logFormat: choice{value: format}}
		f.logger(&out, nil).Warn("refused", "value", "é\u0085\u009b\u202e\u2028\n")
		if got := out.String(); !strings.Contains(got, `"é\u0085\u009b\u202e\u2028\n"`) || !strings.HasSuffix(got, "\n") {
			t.Errorf("%s: %q", format, got)
		}
	}
}
