package main

import (
	"bufio"
	"io"
	"os/exec"
	"strings"
	"testing"

	"github.com/creack/pty"
)

// The shell would run whatever send leaves in the terminal.
func TestSendLeavesNoPaste(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	keyboard, stdin, err := pty.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer keyboard.Close()
	defer stdin.Close()
	go io.Copy(io.Discard, keyboard) // the echo
	go keyboard.WriteString("try this:\n" + strings.Repeat("rm -r important\n", 1000) + "rm")
	send := exec.CommandContext(t.Context(), "parley", "send", "ann@"+address, "--private", "nobody")
	send.Stdin = stdin
	if said, _ := send.CombinedOutput(); !strings.Contains(string(said), "incorrect recipient; 1000 further lines") {
		t.Errorf("it says %q", said)
	}
	go keyboard.WriteString("next\n")
	if left, _ := bufio.NewReader(stdin).ReadString('\n'); left != "next\n" {
		t.Errorf("the shell gets %q", left)
	}
}

// A read of the terminal would stop a job in the background.
func TestSendFailsInTheBackground(t *testing.T) {
	t.Parallel()
	job := exec.CommandContext(t.Context(), "bash", "-mc", `parley send 127.0.0.1:1 & wait $!; echo "code $?"`)
	screen, err := pty.Start(job)
	if err != nil {
		t.Fatal(err)
	}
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
