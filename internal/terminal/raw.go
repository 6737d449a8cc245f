package terminal

import (
	"fmt"
	"io"
	"os"
	"os/signal"
	"sync"

	"golang.org/x/term"
)

// Raw is a terminal in raw mode that marks pastes. It is restored while the program is suspended.
type Raw struct {
	mode      *Mode
	suspended chan os.Signal
	watching  sync.WaitGroup
}

// MakeRaw takes over a terminal until [Raw.Close].
func MakeRaw(in *os.File, out io.Writer) (*Raw, error) {
	mode, err := MarkPastes(in, out)
	if err != nil {
		return nil, err
	}
	if _, err := term.MakeRaw(mode.fd); err != nil {
		mode.Restore()
		return nil, fmt.Errorf("change the terminal's settings: %w", err)
	}
	r := &Raw{mode: mode, suspended: make(chan os.Signal, 1)}
	NotifySuspend(r.suspended)
	r.watching.Go(func() {
		for range r.suspended {
			mode.Suspend(false)
		}
	})
	return r, nil
}

// Suspend does what Ctrl+Z does outside raw mode. It returns when the job continues.
func (r *Raw) Suspend() { r.mode.Suspend(true) }

// Close restores the terminal.
func (r *Raw) Close() {
	signal.Stop(r.suspended)
	close(r.suspended)
	r.watching.Wait()
	r.mode.Restore()
}
