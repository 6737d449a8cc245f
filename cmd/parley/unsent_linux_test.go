package main

import (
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
