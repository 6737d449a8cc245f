package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"

	"charm.land/cvt"
	"github.com/charmbracelet/x/ansi"
	"github.com/creack/pty"
	"golang.org/x/sys/unix"
)

// console is parley in a pseudo-terminal, with an emulator that shows its screen.
type console struct {
	t       *testing.T
	program *exec.Cmd
	pty     *os.File

	mu     sync.Mutex // guards the rest
	screen *cvt.Emulator
	output bytes.Buffer
}

// newConsole starts parley with 110 columns and 24 rows. setting is a variable and its value.
func newConsole(t *testing.T, setting string, args ...string) *console {
	t.Helper()
	c := &console{t: t, program: exec.Command("parley", args...), screen: cvt.NewEmulator(110, 24)}
	c.screen.RegisterCsiHandler('r', func(margins ansi.Params) bool { // the emulator would panic at the next scroll
		bottom, _, _ := margins.Param(1, 0)
		return bottom > c.screen.Height()
	})
	c.program.Env = []string{"TERM=xterm-256color", setting}
	c.pty = startInTerminal(t, c.program, true)
	var copying sync.WaitGroup
	copying.Go(func() { io.Copy(c, c.pty) })
	copying.Go(func() { io.Copy(c.pty, c.screen) }) // answers to queries
	t.Cleanup(func() {
		c.program.Process.Kill()
		c.program.Wait()
		c.screen.InputPipe().(io.Closer).Close()
		copying.Wait()
		c.pty.Close()
		if _, report, found := bytes.Cut(c.output.Bytes(), []byte("DATA RACE")); found {
			t.Errorf("data race: %.4000s", report)
		}
	})
	return c
}

// startInTerminal starts a program with 110 columns and 24 rows, and returns our side of its terminal.
// Only a controlling terminal sends signals.
func startInTerminal(t *testing.T, program *exec.Cmd, controlling bool) *os.File {
	t.Helper()
	ours, theirs, err := pty.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer theirs.Close()
	unix.IoctlSetWinsize(int(ours.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Col: 110, Row: 24})
	program.Stdin, program.Stdout, program.Stderr = theirs, theirs, theirs
	program.SysProcAttr = &syscall.SysProcAttr{Setsid: controlling, Setctty: controlling}
	if err := program.Start(); err != nil {
		t.Fatal(err)
	}
	return ours
}

func (c *console) Write(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.output.Write(b)
	return c.screen.Write(b)
}

func (c *console) press(keys string) { c.pty.WriteString(keys) }

func (c *console) resize(columns, rows int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.screen.Resize(columns, rows)
	unix.IoctlSetWinsize(int(c.pty.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Col: uint16(columns), Row: uint16(rows)})
}

func (c *console) await(what string, come func() bool) {
	c.t.Helper()
	until(c.t, what, func() (bool, string) {
		c.mu.Lock()
		defer c.mu.Unlock()
		return come(), fmt.Sprintf("%s\nafter %q", c.screen, c.output.Bytes()[max(c.output.Len()-500, 0):])
	})
}

// shows waits until the screen matches a regular expression.
func (c *console) shows(pattern string) {
	c.t.Helper()
	want := regexp.MustCompile(pattern)
	c.await(pattern, func() bool { return want.MatchString(c.screen.String()) })
}

// wrote reports whether the output so far matches a regular expression.
func (c *console) wrote(pattern string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return regexp.MustCompile(pattern).Match(c.output.Bytes())
}

// isNormal reports whether the terminal is as a shell expects it. It is a condition for await.
func (c *console) isNormal() bool {
	modes, err := unix.IoctlGetTermios(int(c.pty.Fd()), unix.TCGETS)
	// Unlike terminals, the emulator hides the cursor for each of its two screens separately.
	hidden := bytes.LastIndex(c.output.Bytes(), []byte("\x1b[?25l")) > bytes.LastIndex(c.output.Bytes(), []byte("\x1b[?25h"))
	return err == nil && modes.Lflag&unix.ECHO != 0 && !c.screen.IsAltScreen() && !hidden && !c.marksPastes()
}

// marksPastes reports whether bracketed paste is on. It is a condition for await.
func (c *console) marksPastes() bool {
	return bytes.LastIndex(c.output.Bytes(), []byte("\x1b[?2004h")) > bytes.LastIndex(c.output.Bytes(), []byte("\x1b[?2004l"))
}

func (c *console) wraps() bool {
	return bytes.LastIndex(c.output.Bytes(), []byte("\x1b[?7h")) >= bytes.LastIndex(c.output.Bytes(), []byte("\x1b[?7l"))
}

// suspends stops the program and continues it, as a shell does.
func (c *console) suspends() {
	c.t.Helper()
	c.program.Process.Signal(syscall.SIGTSTP)
	c.await("a stopped program and a restored terminal", func() bool {
		stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", c.program.Process.Pid))
		return strings.Contains(string(stat), ") T ") && c.isNormal() && c.wraps()
	})
	c.program.Process.Signal(syscall.SIGCONT)
	c.await("raw mode", c.marksPastes)
}

func (c *console) exits(code int) {
	c.t.Helper()
	c.await("a restored terminal", func() bool { return c.isNormal() && c.wraps() })
	if err := c.program.Wait(); c.program.ProcessState.ExitCode() != code {
		c.t.Errorf("got %v, want exit code %d", err, code)
	}
}

// A program may still draw for the size before a resize.
func TestConsoleSurvivesOldMargins(t *testing.T) {
	c := newConsole(t, "", "version")
	c.resize(20, 5)
	c.Write([]byte("\x1b[2;14r\x1b[4S"))
}
