package main

import (
	"bufio"
	"io"
	"net"
	"os/exec"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/creack/pty"

	"parley/internal/terminal"
)

// The shell would run whatever a command leaves in the terminal.
func TestCommandsLeaveNoPaste(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	sums := serveOneSum(t)
	for _, c := range []struct{ args, first, says string }{
		{"send ann@" + address + " --private nobody", "try this:", "incorrect recipient; 1000 further lines"},
		{"chat bob@" + address, "\xff\xfeh", "UTF-16"},
		{"sum 127.0.0.1:1", "2+3", "connect"},
		{"sum " + sums, "2+3\ngame over", "5"},
	} {
		keyboard, stdin, err := pty.Open()
		if err != nil {
			t.Fatal(err)
		}
		go io.Copy(io.Discard, keyboard) // the echo
		go keyboard.WriteString(c.first + "\n" + strings.Repeat("rm -r important\n", 1000) + "rm")
		command := exec.CommandContext(t.Context(), "parley", strings.Fields(c.args)...)
		command.Stdin = stdin
		if said, _ := command.CombinedOutput(); !strings.Contains(string(said), c.says) {
			t.Errorf("%s says %q", c.args, said)
		}
		go keyboard.WriteString("next\n")
		if left, _ := bufio.NewReader(stdin).ReadString('\n'); left != "next\n" {
			t.Errorf("after %s, the shell gets %q", c.args, left)
		}
		stdin.Close()
		keyboard.Close()
	}
}

// serveOneSum returns the address of a server that answers 5, and closes after the next line.
func serveOneSum(t *testing.T) string {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	go func() {
		if conn, err := ln.Accept(); err == nil {
			defer conn.Close()
			lines := bufio.NewScanner(conn)
			lines.Scan()
			io.WriteString(conn, "5\n")
			lines.Scan()
		}
	}()
	return ln.Addr().String()
}

// On a busy machine, our own reader may start late. That is no end of the paste.
func TestLateReaderLeavesNoPaste(t *testing.T) {
	keyboard, stdin, err := pty.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer keyboard.Close()
	defer stdin.Close()
	keyboard.WriteString("rm -r important\n")
	bufio.NewReader(keyboard).ReadString('\n') // the echo
	synctest.Test(t, func(t *testing.T) {
		lines := make(chan inputLine, 1)
		time.AfterFunc(4*terminal.PasteGap, func() { lines <- inputLine{} })
		if n := discardPaste(stdin, func() <-chan inputLine { return lines }, terminal.PasteGap); n != 1 {
			t.Errorf("it has taken %d lines", n)
		}
	})
}

// A read of the terminal would stop a job in the background.
func TestSendFailsInTheBackground(t *testing.T) {
	t.Parallel()
	job := exec.CommandContext(t.Context(), "bash", "-mc", `parley send 127.0.0.1:1 & wait $!; echo "code $?"`)
	screen := startInTerminal(t, job, true)
	defer screen.Close()
	said, _ := io.ReadAll(screen) // ends with an error when the job has ended
	if job.Wait(); !strings.Contains(string(said), "code 2") {
		t.Errorf("it says %q", said)
	}
}

// Ctrl+C waits behind a paste until send has read all but 4 KiB of it.
func TestCtrlCStopsSendInAPaste(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	c := newConsole(t, "", "send", address)
	go c.press(strings.Repeat("a secret\r", 2000) + "\x03")
	c.shows(`\^C`)
	c.exits(exitInterrupted)
}
