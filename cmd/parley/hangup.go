package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"
)

// closingTime is how long a terminal may still exist after its shell has sent SIGHUP.
const closingTime = time.Second

// outlivingTime is how often a server looks for its terminal. If it finds none twice, the shell
// has left the server running, and a later SIGHUP is not the terminal's.
const outlivingTime = 5 * time.Second

// hangups tells the two meanings of SIGHUP from each other: an operator asks for a reload, or the
// terminal was closed (P-73).
type hangups struct {
	signals  chan os.Signal
	attached bool // to a terminal, and not under nohup(1)
	hasTTY   func() bool
}

// catchHangups takes SIGHUP away from main, where it ends every command.
func catchHangups() hangups {
	h := hangups{make(chan os.Signal, 1), !signal.Ignored(syscall.SIGHUP) && hasTerminal(), hasTerminal}
	signal.Ignore(syscall.SIGHUP)
	signal.Notify(h.signals, syscall.SIGHUP)
	return h
}

// watch calls reload for each signal, until ctx ends or the terminal is gone. The returned
// context ends after that.
func (h hangups) watch(ctx context.Context, reload func()) context.Context {
	running, end := context.WithCancel(context.WithoutCancel(ctx))
	go func() {
		defer end()
		h.wait(ctx, reload)
	}()
	return running
}

func (h hangups) wait(ctx context.Context, reload func()) {
	var again <-chan time.Time
	look, wasGone := time.NewTicker(outlivingTime), false
	defer look.Stop()
	for {
		if !h.attached {
			look.Stop()
		}
		select {
		case <-ctx.Done():
			return
		case <-h.signals:
			reload()
			again = time.After(closingTime)
		case <-again:
		case <-look.C:
			isGone := !h.hasTTY()
			h.attached, wasGone = h.attached && (!wasGone || !isGone), isGone
			continue
		}
		if h.attached && !h.hasTTY() {
			return
		}
	}
}

func hasTerminal() bool {
	tty, err := os.Open("/dev/tty")
	return err == nil && tty.Close() == nil
}
