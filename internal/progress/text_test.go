package progress

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// The console of an IDE is not a terminal, and a slow server can take minutes.
func TestStatusWithoutATerminal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out, log strings.Builder
		v := Screen{Out: &out, Log: &log}
		for _, text := range []string{"at 0 s", "at 6 s", "at 12 s", "at 18 s", "at 24 s", "", "", "a new check"} {
			v.status(text)
			time.Sleep(6 * time.Second) //nolint:forbidigo // in a bubble
		}
		if out.Len() > 0 || log.String() != "at 12 s\nat 24 s\n" {
			t.Errorf("output %q, log %q", &out, &log)
		}
	})
}
