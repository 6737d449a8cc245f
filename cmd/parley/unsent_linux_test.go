package main

import (
	"bufio"
	"context"
	"os/exec"
	"strings"
	"testing"
)

func TestChatNamesUnsentMessagesAtItsEnd(t *testing.T) {
	t.Parallel()
	address, kill := serveChat(t)
	both := []*console{joinChat(t, "alice", address), joinChat(t, "bob", address, "--plain")}
	kill()
	for _, c := range both {
		c.shows("No connection")
		c.press("written offline\r\x04")
		c.shows(`parley: 1 message perhaps not sent, the first: written offline`)
		c.exits(exitFailed)
	}
}

func TestChatCountsTheRestOfAPasteAtItsEnd(t *testing.T) {
	t.Parallel()
	address, kill := serveChat(t)
	c := joinChat(t, "alice", address)
	kill()
	c.shows("No connection")
	c.press(pasteStart + "one\rtwo\rthree\rfour" + pasteEnd)
	c.shows(`Send 4 lines`)
	c.press("\r")
	c.shows(`0/4`)
	c.press("\x04")
	c.shows(`parley: 4 messages perhaps not sent, the first: one`)
}

func TestChatPlainSaysThatALineWaits(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t, "--text-rate", "100")
	c := joinChat(t, "alice", address, "--plain")
	c.shows(`\n>`)
	c.press(pasteStart + strings.Repeat(strings.Repeat("x", 800)+"\r", 2) + pasteEnd + "\r")
	c.shows(`too many requests. Your messages wait for 10 s`)
}

// A program that su(1) has started gets no SIGHUP from its terminal.
func TestChatEndsWithItsTerminal(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	limited, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	chat := exec.CommandContext(limited, "parley", "chat", address)
	chat.Env = []string{"TERM=xterm"}
	window := startInTerminal(t, chat, false)
	bufio.NewReader(window).ReadString('y') // of "parley" or "everyone" in the first frame
	window.Close()
	if chat.Wait(); limited.Err() != nil {
		t.Error("the chat has outlived its terminal")
	}
}
