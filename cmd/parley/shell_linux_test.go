package main

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/creack/pty"
	"golang.org/x/sys/unix"
)

// shell is a terminal with a shell, into which a test types.
type shell struct {
	t        *testing.T
	bash     *exec.Cmd
	keyboard *os.File
	servers  int // how many there were before the present command

	mu     sync.Mutex
	unread string // output that the test has not used yet
}

// prompt has the exit code of the last command, or ">" if that command continues
// in the next line.
var prompt = regexp.MustCompile("\x1e(.+)\x1e")

func newShell(t *testing.T) *shell {
	// A shell reads ahead in a pipe and would take the input of its commands.
	keyboard, stdin, err := pty.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer stdin.Close()
	go func() { _, _ = io.Copy(io.Discard, keyboard) }() // the echo
	bash := exec.CommandContext(t.Context(), "bash", "--norc", "--noprofile", "--noediting", "-i")
	sh := &shell{t: t, bash: bash, keyboard: keyboard}
	// In a terminal, Python prints each line at once. Here it needs the variable.
	bash.Env = append(os.Environ(), "PS1=\x1e$?\x1e", "PS2=\x1e>\x1e", "PYTHONUNBUFFERED=1", "TERM=dumb")
	bash.Stdin, bash.Stdout, bash.Stderr = stdin, sh, sh
	bash.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // so that stop ends its commands too
	if err := bash.Start(); err != nil {
		t.Fatal(err)
	}
	return sh
}

// stop ends all shells with their commands, and waits until no server listens.
func stop(t *testing.T, shells []*shell) {
	for _, sh := range shells {
		// A command has its own process group, and under nohup it outlives its shell.
		if group, err := unix.IoctlGetInt(int(sh.keyboard.Fd()), unix.TIOCGPGRP); err == nil && group > 1 {
			_ = syscall.Kill(-group, syscall.SIGKILL)
		}
		_ = syscall.Kill(-sh.bash.Process.Pid, syscall.SIGKILL) // it may have ended
	}
	until(t, "the end of all servers", func() (bool, string) { return servers() == 0, "" })
}

// Write takes the output of the shell and its commands.
func (sh *shell) Write(output []byte) (int, error) {
	sh.mu.Lock()
	defer sh.mu.Unlock()
	sh.unread += string(output)
	return len(output), nil
}

// read waits until use accepts the output, and drops the first n bytes of it. If n
// is negative, it waits for more.
func (sh *shell) read(what string, use func(output string) (n int)) {
	sh.t.Helper()
	until(sh.t, what, func() (bool, string) {
		sh.mu.Lock()
		defer sh.mu.Unlock()
		output := sh.unread
		n := use(output)
		sh.unread = output[max(n, 0):]
		return n >= 0, output
	})
}

// until waits for something. If it does not come, the test fails and shows the
// output instead.
func until(t *testing.T, what string, come func() (ok bool, output string)) {
	t.Helper()
	for looks, deadline := 1, time.Now().Add(time.Minute); ; looks++ {
		ok, output := come()
		if ok {
			return
		}
		if looks%100 == 0 && compiles() { // with an empty cache, that takes minutes
			deadline = time.Now().Add(time.Minute)
		} else if time.Now().After(deadline) {
			t.Fatalf("this did not come within a minute: %s\nbut only:\n%s", what, output)
		}
		time.Sleep(5 * time.Millisecond) //nolint:forbidigo // between two looks, not instead of one
	}
}

// compiles reports whether a command of this page runs Go's compiler, linker or vet. A page sees
// only its own processes.
func compiles() bool {
	if os.Getenv("TEST_PAGE") == "" {
		return false
	}
	processes, _ := filepath.Glob("/proc/[0-9]*")
	return slices.ContainsFunc(processes, func(process string) bool {
		name, _ := os.ReadFile(process + "/comm") // it may have ended
		return slices.Contains([]string{"compile\n", "link\n", "vet\n"}, string(name))
	})
}

// write types a line.
func (sh *shell) write(line string) {
	sh.t.Log(line)
	if _, err := io.WriteString(sh.keyboard, line+"\n"); err != nil {
		sh.t.Fatal(err)
	}
}

// command types a line at the next prompt.
func (sh *shell) command(line string) {
	sh.t.Helper()
	sh.read("the end of the command before", func(output string) int {
		if at := prompt.FindStringIndex(output); at != nil {
			return at[1]
		}
		return -1
	})
	sh.servers = servers()
	sh.write(line)
}

// servers counts the listening sockets in this network namespace.
func servers() (n int) {
	for _, file := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		sockets, _ := os.ReadFile(file) // there may be no IPv6
		n += strings.Count(string(sockets), " 0A ")
	}
	return n
}

// script types commands that must succeed. It stops at the first server, once that
// listens and has said so, and returns the other commands.
func (sh *shell) script(commands []string) []string {
	sh.t.Helper()
	for i, command := range commands {
		sh.command(command)
		running := false
		sh.read("the end of "+command, func(output string) int {
			ended := prompt.FindStringSubmatch(output)
			running = ended == nil && output != "" && servers() > sh.servers
			if ended == nil && !running {
				return -1
			}
			if ended != nil && ended[1] != "0" && ended[1] != ">" {
				sh.t.Fatalf("exit code %s:\n%s", ended[1], strings.TrimSuffix(output, ended[0]))
			}
			return 0
		})
		if running {
			return commands[i+1:]
		}
	}
	return nil
}

// session types the lines that begin with "$ " or "> ", and expects the others.
func (sh *shell) session(lines []string) {
	sh.t.Helper()
	for i, line := range lines {
		command, isCommand := strings.CutPrefix(line, "$ ")
		input, isInput := strings.CutPrefix(line, "> ")
		switch {
		case isCommand && (i+1 == len(lines) || strings.HasPrefix(lines[i+1], "$ ")):
			sh.script([]string{command}) // the page does not show its output
		case isCommand:
			sh.command(command)
		case isInput:
			sh.write(input)
		case line != "…":
			sh.expect(line, i > 0 && lines[i-1] == "…")
		}
	}
}

// expect reads the line that the page shows, and any lines before it if skip is
// set. If the command has asked a question, it types the rest of the line.
func (sh *shell) expect(shown string, skip bool) {
	sh.t.Helper()
	sh.read(shown, func(output string) int {
		for n := 0; ; {
			line := output[n:]
			if answer, ok := strings.CutPrefix(shown, line); ok && strings.HasSuffix(line, ": ") {
				sh.write(answer)
				return len(output)
			}
			end := strings.IndexAny(line, "\n\x1e")
			switch {
			case end < 0:
				return -1
			case same(shown, line[:end]) && line[end] == '\n':
				return n + end + 1
			case same(shown, line[:end]):
				return n + end
			case !skip || line[end] != '\n':
				sh.t.Fatalf("the page shows\n%s\nbut there is\n%s", shown, prompt.ReplaceAllString(output, "(exit code $1)"))
			}
			n += end + 1
		}
	})
}

// varies matches output that differs each time: dates, long numbers, times, sizes.
var varies = regexp.MustCompile(`\d{4}-\d\d-\d\d[T ][\d:.]+Z?|\d{5,}|\d[\d.,]* ?(?:[µm]?s|[KMG]?i?B|%)`)

// same compares a line of a page with a line of output. "…" is any text.
func same(shown, output string) bool {
	words := func(text string) string {
		return strings.Join(strings.Fields(varies.ReplaceAllString(text, "0")), " ")
	}
	pattern := strings.ReplaceAll(regexp.QuoteMeta(words(shown)), "…", ".*")
	return regexp.MustCompile("^" + pattern + "$").MatchString(words(output))
}
