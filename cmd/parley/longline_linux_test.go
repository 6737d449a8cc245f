package main

import (
	"strings"
	"testing"

	"parley/client"
)

// Without an editor, the kernel drops the end of a long line.
func TestCutLineIsNotSent(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	bot, long := joinBot(t, address), strings.Repeat("word ", 1200)+"\r"
	c := newConsole(t, "TERM=dumb", "chat", "ann@"+address)
	c.shows("Connected")
	c.press(long)
	c.shows("not sent: the terminal has cut")
	c.press("short\r")
	hears(t, bot, client.Message{Text: "short"})

	c = newConsole(t, "", "send", address)
	c.press(long)
	c.shows("the terminal has cut")
	c.exits(exitNoVerdict)
}
