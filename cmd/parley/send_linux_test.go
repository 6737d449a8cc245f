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
