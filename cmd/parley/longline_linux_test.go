package main

import (
	"strings"
	"testing"

	"golang.org/x/sys/unix"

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

// Only a terminal that edits lines cuts them. Editors such as Emacs turn that off.
func TestUncutLineIsSent(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	bot := joinBot(t, address)
	for _, command := range []string{"chat", "send"} {
		c, long := newConsole(t, "TERM=dumb", command, command+"@"+address), strings.Repeat(command, 1200)
		modes, err := unix.IoctlGetTermios(int(c.pty.Fd()), unix.TCGETS)
		if err != nil {
			t.Fatal(err)
		}
		modes.Lflag &^= unix.ICANON
		unix.IoctlSetTermios(int(c.pty.Fd()), unix.TCSETS, modes)
		c.press(long + "\r")
		hears(t, bot, client.Message{Text: long})
	}
}
