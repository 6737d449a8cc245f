package main

import (
	"bufio"
	"context"
	"os/exec"
	"testing"
	"time"
)

// In a quiet chat, no write shows that the reader has gone. listen must not keep the name for it.
func TestListenEndsWithItsReader(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	listen := exec.CommandContext(ctx, "parley", "listen", "ann@"+address)
	messages, _ := listen.StdoutPipe()
	notes, _ := listen.StderrPipe()
	if err := listen.Start(); err != nil {
		t.Fatal(err)
	}
	if note, err := bufio.NewReader(notes).ReadString(' '); note != "connected " {
		t.Errorf("got %q, %v", note, err)
	}
	messages.Close()
	if err := listen.Wait(); listen.ProcessState.ExitCode() != exitFailed {
		t.Errorf("it ends with %v", err)
	}
}
