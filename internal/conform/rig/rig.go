// Package rig runs a client program under test: it types into the program, records what
// the program shows, and accepts its connections. It does not judge.
package rig

import (
	"context"
	"net"
	"sync"
	"time"
)

// Programs starts the program under test, once for each check.
type Programs interface {
	// Listen opens the address to which the program will connect.
	Listen(ctx context.Context) (net.Listener, error)
	// Start starts the program. It calls shown with everything that the program prints,
	// from one goroutine.
	Start(ctx context.Context, address string, shown func(string)) (Program, error)
	// Together reports whether several instances may run at the same time.
	Together() bool
}

// Program is a running client program.
type Program interface {
	// Type types keys, as a person would.
	Type(keys string) error
	// Keys returns the keys for an action of the menu, such as "login", and its
	// arguments: a name, a text. They end with a line feed. ok is false if the menu does
	// not have this action.
	Keys(action string, args ...string) (keys string, ok bool)
	// Ended is closed when the program has ended and all its output has been shown.
	Ended() <-chan struct{}
	// Ending describes how it ended: "exit status 1".
	Ending() string
	// Stop ends the program if it still runs, and waits for its end.
	Stop()
}

// NoEnter ends a line of keys for a menu that reads single keys. Neither it nor the line feed is typed.
const NoEnter = "{noenter}"

// Witness is a [Program] whose screen only a person can see.
type Witness interface {
	Program
	// Sees asks the person a question and reports whether the answer was yes.
	Sees(question string) (bool, error)
}

// Asker is a [Program] that may ask questions which belong to no action, such as "Try again?".
type Asker interface {
	Program
	// Asks reports whether it has any such question.
	Asks() bool
	// Reply returns the keys for a question in a line of the screen. ok is false if there is none.
	Reply(line string) (keys string, ok bool)
}

// Rig is one running program with the listener to which it connects. It belongs to one
// goroutine.
type Rig struct {
	Program
	Screen
	Address string // of the listener, also while it is closed
	Last    string // the last action on the program: something typed or sent

	listener net.Listener
	early    net.Conn // from HasConnected, for the next Accept
	before   int      // length of the screen at the last action
}

// Start starts a program that connects to listener, which the rig then owns.
func Start(ctx context.Context, programs Programs, listener net.Listener, shown func(string)) (*Rig, error) {
	r := &Rig{Address: reachable(listener.Addr()), listener: listener, changed: make(chan struct{}, 1)}
	program, err := programs.Start(ctx, r.Address, func(text string) {
		shown(text)
		r.show(text)
	})
	if err != nil {
		_ = listener.Close()
		return nil, err
	}
	r.Program = program
	return r, nil
}

// Close ends the program and closes its listener.
func (r *Rig) Close() {
	r.Stop()
	r.StopListening()
	if r.early != nil {
		_ = r.early.Close()
	}
}

// StopListening closes the listener, as if the server were not running.
func (r *Rig) StopListening() { _ = Release(r.listener) }

// ListenAgain opens the listener again.
func (r *Rig) ListenAgain(ctx context.Context) error {
	listener, err := Listen(ctx, r.listener.Addr().String())
	if err == nil {
		r.listener = listener
	}
	return err
}

// grace is how long to wait for a connection that an ended program has opened.
const grace = 300 * time.Millisecond

// past is a deadline that has always expired.
var past = time.Unix(1, 0)

// Accept waits for a connection until ctx or the program ends.
func (r *Rig) Accept(ctx context.Context) (net.Conn, error) {
	if conn := r.early; conn != nil {
		r.early = nil
		return conn, nil
	}
	if l, ok := r.listener.(interface{ SetDeadline(time.Time) error }); ok {
		_ = l.SetDeadline(time.Time{})
		accepted := make(chan struct{})
		var watch sync.WaitGroup
		defer watch.Wait()
		defer close(accepted)
		watch.Go(func() {
			select {
			case <-accepted:
			case <-ctx.Done():
				_ = l.SetDeadline(past)
			case <-r.Ended():
				_ = l.SetDeadline(time.Now().Add(grace))
			}
		})
	}
	return r.listener.Accept()
}

// HasConnected reports whether a connection waits for [Rig.Accept].
func (r *Rig) HasConnected(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Millisecond) // with no time at all, Go would not look
	defer cancel()
	r.early, _ = r.Accept(ctx)
	return r.early != nil
}

// Await waits until holds returns true, which it checks whenever the program shows
// something, and after [Rig.Wake]. It reports false if ctx or the program ends first.
func (r *Rig) Await(ctx context.Context, holds func() bool) bool {
	for !holds() {
		select {
		case <-r.changed:
		case <-r.Ended():
			return holds()
		case <-ctx.Done():
			return holds()
		}
	}
	return true
}

// Wake makes [Rig.Await] check its condition again.
func (r *Rig) Wake() {
	select {
	case r.changed <- struct{}{}:
	default:
	}
}

// HasEnded reports whether the program has ended.
func (r *Rig) HasEnded() bool {
	select {
	case <-r.Ended():
		return true
	default:
		return false
	}
}

// Acted records an action on the program. See [Rig.Reacted].
func (r *Rig) Acted(what string) { r.Last, r.before = what, len(r.Text()) }

// Reacted reports whether the program has shown anything since the last action.
func (r *Rig) Reacted() bool { return len(r.Text()) > r.before }

// Reaction returns what the program has shown since the last action; see [Screen.New].
func (r *Rig) Reaction() string { return r.New(r.before) }
