package drive

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	// hangUpTime is how long a program may take to end after its terminal has closed,
	// until it is killed.
	hangUpTime = 500 * time.Millisecond
	// drain is how long to wait for the output of a program that has ended. The output is
	// there at once, unless another process keeps the terminal open.
	drain = 200 * time.Millisecond
	// typing is how long a program may leave its input buffer full. A busy machine may take
	// seconds to write into an empty one.
	typing = 10 * time.Second
)

// Run is [exec.Cmd.Run], but it kills all processes that the command has left.
func Run(cmd *exec.Cmd) error { return run(cmd, true) }

// RunSparing is [Run], but it kills them only if the command is cancelled. Build tools leave
// daemons, which make the next build faster.
func RunSparing(cmd *exec.Cmd) error { return run(cmd, false) }

func run(cmd *exec.Cmd, sweep bool) error {
	cmd.Env = cmd.Environ()
	f := newFamily(cmd, false)
	if cmd.Cancel != nil { // the terminal's Ctrl+C does not reach the family
		cmd.Cancel = func() error { sweep = true; f.hangUp(); return nil } // make then deletes a half-written file
		cmd.WaitDelay = cmp.Or(cmd.WaitDelay, hangUpTime)
	}
	if err := f.start(); err != nil {
		return err
	}
	err := cmd.Wait()
	if sweep {
		f.sweep()
	}
	return err
}

// process is a running program with all its descendants.
type process struct {
	cmd     *exec.Cmd
	console *console
	family  *family
	read    chan struct{} // closed when all output has been shown
	ended   chan struct{} // closed after that, when the program has been waited for
	ending  string        // how it ended; only await may use it before ended is closed
	left    bool          // it ended before a process that it had started; like ending
	stop    sync.Once
}

// start starts a command in a folder and a console, and calls shown with its output.
func start(ctx context.Context, dir string, command []string, open func() (*console, error), shown func(string)) (*process, error) {
	c, err := open()
	if err != nil {
		return nil, err
	}
	defer c.started()
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir, cmd.Env = dir, environment()
	cmd.Stdin, cmd.Stdout, cmd.Stderr = c.in, c.out, c.out
	p := &process{cmd: cmd, console: c, family: newFamily(cmd, c.terminal), read: make(chan struct{}), ended: make(chan struct{})}
	cmd.Cancel = func() error { p.family.kill(); return nil }
	if err := p.family.start(); err != nil {
		c.close()
		return nil, err
	}
	go p.show(shown)
	go p.await()
	return p, nil
}

// environment returns our environment with a terminal without features. If it has no
// encoding, it gets UTF-8. Python flushes its output also into a pipe.
func environment() []string {
	env := append(os.Environ(), "TERM=dumb", "PYTHONUNBUFFERED=1")
	if cmp.Or(os.Getenv("LC_ALL"), os.Getenv("LC_CTYPE"), os.Getenv("LANG")) == "" {
		env = append(env, "LANG=C.UTF-8")
	}
	return env
}

// .NET asks even a terminal without features where its cursor is, and waits for the answer. Mono
// needs none, and mixes it up with keys. It asks only with another TERM, after it has set the keypad.
const (
	keypadMode   = "[?1h"
	cursorQuery  = "\x1b[6n"
	cursorAnswer = "\x1b[1;1R"
)

// show forwards the program's output until no process has the console open, or our side
// is closed.
func (p *process) show(shown func(string)) {
	defer close(p.read)
	buf := make([]byte, 32<<10)
	answers, recent := p.console.terminal, ""
	for {
		n, err := p.console.screen.Read(buf)
		recent = recent[max(0, len(recent)-len(cursorQuery)+1):] + string(buf[:n]) // a query may be split
		answers = answers && !strings.Contains(recent, keypadMode)
		if answers && strings.Contains(recent, cursorQuery) {
			answers = p.Type(cursorAnswer) == nil
		}
		if n > 0 {
			shown(string(buf[:n]))
		}
		if err != nil {
			return
		}
	}
}

// await waits for the program, and kills the processes that it has left.
func (p *process) await() {
	_ = p.cmd.Wait() // the process state has more details
	p.left = p.family.sweep()
	timer := time.NewTimer(drain)
	defer timer.Stop()
	select {
	case <-p.read:
	case <-timer.C:
	}
	p.ending = p.cmd.ProcessState.String()
	close(p.ended)
}

// Type types keys, all at once: a program that reads single keys may drop what comes in between.
func (p *process) Type(keys string) error {
	if p.console.passesCR() { // the program has its own line editor, which may know Enter only as that
		keys = strings.ReplaceAll(keys, "\n", "\r")
	}
	typed := make(chan error, 1) // pipes have no deadlines on every system
	go func() {
		_, err := p.console.keys.WriteString(keys)
		typed <- err
	}()
	timer := time.NewTimer(typing)
	defer timer.Stop()
	select {
	case err := <-typed:
		return err
	case <-timer.C:
		return os.ErrDeadlineExceeded
	}
}

// Ended is closed when the program has ended and all its output has been shown. On Unix, it waits
// for that if the program has just ended. Otherwise, the program would seem to run while we tidy up.
func (p *process) Ended() <-chan struct{} {
	if errors.Is(p.cmd.Process.Signal(syscall.Signal(0)), os.ErrProcessDone) {
		<-p.ended
	}
	return p.ended
}

// Ending describes how the program has ended.
func (p *process) Ending() string {
	select {
	case <-p.ended:
		return p.ending
	default:
		return "still running"
	}
}

// Stop hangs up the program's terminal, as if its window had been closed. If that does
// not end the program, Stop kills it. It waits until the program and all its descendants
// have ended.
func (p *process) Stop() {
	p.stop.Do(func() {
		p.hangUp()
		<-p.ended
		p.console.close()
		<-p.read
	})
}

func (p *process) hangUp() {
	select {
	case <-p.ended:
		return
	default:
	}
	p.family.hangUp()
	timer := time.NewTimer(hangUpTime)
	defer timer.Stop()
	select {
	case <-p.ended:
	case <-timer.C:
		p.family.kill()
	}
}
