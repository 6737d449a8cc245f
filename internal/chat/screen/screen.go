// Package screen displays a chat on the whole terminal, with the wire next to it.
package screen

import (
	"cmp"
	"context"
	"image/color"
	"io"
	"os"
	"os/signal"
	"sync"
	"time"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/colorprofile"

	"parley/internal/chat"
	"parley/internal/chat/uplink"
	"parley/internal/terminal"
)

const (
	frameRate = 30   // frames a second, at most
	maxBatch  = 5000 // events in one frame
	backlog   = 100  // messages in a page of the history
)

// Options of [Run].
type Options struct {
	chat.Options
	In         *os.File // a terminal
	Out        *os.File // the same terminal
	Environ    []string
	NoColour   bool
	Background color.Color // nil: ask the terminal
	Mouse      bool        // capture the wheel and clicks
	Title      bool        // show the number of unread messages in the window's title
}

// Run chats until the user quits or ctx ends. It restores the terminal, also after a panic.
func Run(ctx context.Context, opts Options) error {
	m := newModel(opts)
	settings := []tea.ProgramOption{
		tea.WithInput(&terminal.PasteFilter{File: opts.In}), tea.WithOutput(unwrapped{opts.Out}), tea.WithEnvironment(opts.Environ),
		tea.WithFPS(frameRate), tea.WithoutSignalHandler(),
	}
	if opts.NoColour {
		settings = append(settings, tea.WithColorProfile(colorprofile.ASCII))
	}
	program := tea.NewProgram(&paced{Model: &unmarked{Model: m}}, settings...)

	var helpers sync.WaitGroup
	defer helpers.Wait()
	running, cancel := context.WithCancel(ctx)
	defer cancel()
	helpers.Go(func() {
		// Deferred, so that a panic also waits until the terminal is restored.
		defer program.Wait()
		defer program.Send(tea.Quit()) // program.Quit does nothing before the program has started
		m.Uplink.Run(running)
	})
	suspended := make(chan os.Signal, 1)
	terminal.NotifySuspend(suspended)
	defer signal.Stop(suspended)
	helpers.Go(func() { relay(m.Uplink.Events(), suspended, program.Send) })
	if _, err := program.Run(); err != nil {
		return err
	}
	return cmp.Or(ctx.Err(), m.Unsent())
}

// batch is the events of one frame. An empty one only updates the countdown to a reconnect.
type batch []uplink.Event

// relay sends signals and batches to the program until events is closed.
func relay(events <-chan uplink.Event, suspended <-chan os.Signal, send func(tea.Msg)) {
	var due batch
	var sent time.Time
	frame := time.NewTimer(time.Second)
	defer frame.Stop()
	for source := events; ; {
		select {
		case e, ok := <-source:
			if !ok {
				return
			}
			switch due = append(due, e); len(due) {
			case 1:
				frame.Reset(time.Second/frameRate - time.Since(sent))
			case maxBatch:
				source = nil
			}
		case sent = <-frame.C:
			send(due)
			due, source = nil, events
			frame.Reset(time.Second)
		case <-suspended:
			send(suspension{})
		}
	}
}

// suspension is a [tea.ExecCommand], so the terminal is restored while it runs.
type suspension struct{ typed bool }

func (s suspension) Run() error {
	terminal.Suspend(s.typed)
	return nil
}

func (suspension) SetStdin(io.Reader)  {}
func (suspension) SetStdout(io.Writer) {}
func (suspension) SetStderr(io.Writer) {}
