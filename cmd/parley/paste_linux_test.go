package main

import (
	"bufio"
	"context"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/creack/pty"

	"parley/client"
)

const (
	pasteStart = "\x1b[200~"
	pasteEnd   = "\x1b[201~"
)

func hears(t *testing.T, bot *client.Client, want ...client.Message) {
	t.Helper()
	limited, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for _, w := range want {
		if m, err := bot.Next(limited); m.Text != w.Text || m.Private != w.Private {
			t.Fatalf("got %+v, want %+v: %v", m, w, err)
		}
	}
}

func TestMenuPaste(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	bot, c := joinBot(t, address), newConsole(t, "", "menu", address)
	c.shows("Your choice:")
	c.await("bracketed paste", c.marksPastes)
	c.press("\x1b1\r4\r" + pasteStart + "one\r9\r\x03threee\r" + pasteEnd + "\x7f")
	c.shows(`Your message to all: one 9 three\s`)
	c.press("\r")
	hears(t, bot, client.Message{Text: "one 9 three"})
	c.shows("Recipients: 1")

	c.press("4\rwithout marks\r9\r9")
	c.shows(`(?s)several lines arrived.*Your choice:\s*$`)
	c.press("7\r")
	c.shows("Users: 2")

	c.press("4\rthe cursor moves\r9\r9\x1b[D")
	c.shows(`(?s)the cursor moves.*several lines arrived.*Your choice:\s*$`)
	c.press("6\r")
	c.shows("Messages: 0")

	c.press("4\r" + pasteStart + strings.Repeat("日", 5000) + pasteEnd + "\r")
	c.shows(`(?s)too long.*Your choice:\s*$`)
	c.press("4\r" + pasteStart + strings.Repeat("本", 1500) + pasteEnd + "\r")
	hears(t, bot, client.Message{Text: strings.Repeat("本", 1500)})
}

// If CR LF were two lines, the second would be the text, and the text would be a choice.
func TestMenuTakesCRLFForOneEnter(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	bot, c := joinBot(t, address), newConsole(t, "", "menu", address)
	c.shows("Your choice:")
	c.await("bracketed paste", c.marksPastes)
	c.press("1\r4\r\n")
	c.shows("Your message to all:")
	c.press("9\r\n")
	hears(t, bot, client.Message{Text: "9"})
}

func TestMenuRestoresTerminal(t *testing.T) {
	t.Parallel()
	for keys, code := range map[string]int{"9\r": exitOK, "\x04": exitOK, "\x03": exitInterrupted, "": exitInterrupted} {
		c := newConsole(t, "", "menu")
		c.shows("Your choice:")
		c.suspends()
		if c.press(keys); keys == "" {
			c.program.Process.Signal(syscall.SIGTERM)
		}
		c.exits(code)
	}
}

func TestChatPlainPaste(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	bot, c := joinBot(t, address), joinChat(t, "alice", address, "--plain")
	c.shows(`\n>`)
	c.press("/msg bot " + pasteStart + "for\ryou\r" + pasteEnd + "\r")
	hears(t, bot, client.Message{Text: "for you", Private: true})
	c.shows(`\n>\s*$`)
	c.press(pasteStart + "/close\r/quit\r" + pasteEnd)
	c.shows(`> \[paste 2: 2 lines\]`)
	c.await("bracketed paste", c.marksPastes)
	c.press("\r")
	hears(t, bot, client.Message{Text: "/close"}, client.Message{Text: "/quit"})
}

func TestChatPasteWithoutMarks(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	joinChat(t, "alice", address).pastes(`› one.+/login eve.+/quit`)
	joinChat(t, "bob", address, "--plain").pastes(`> one\[paste 1: 3 lines\]`)
}

// pastes pastes commands without marks, and waits until the input shows them.
func (c *console) pastes(shown string) {
	c.t.Helper()
	c.shows(`[›>]`)
	c.press("one\r/login eve\r\r/quit\r")
	c.shows(shown)
}

// A link that stalls delivers typed lines at once, as a paste without marks does.
func TestChatPlainPublishesNoTypedCommand(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	bot, c := joinBot(t, address), joinChat(t, "alice", address, "--plain")
	c.shows(`\n>`)
	c.press("hi\r/msg bot secret\r")
	c.shows(`> hi\[paste 1`)
	c.press("\r")
	hears(t, bot, client.Message{Text: "hi"})
	c.shows(`> /msg bot secret`)
	c.press("\r")
	hears(t, bot, client.Message{Text: "secret", Private: true})
}

func TestChatPlainPublishesNoPrivatePaste(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	bot, c := joinBot(t, address), joinChat(t, "alice", address, "--plain")
	c.shows(`\n>`)
	c.press("/mgs bot one\rtwo\r")
	c.shows(`one\[paste 1`)
	c.press("\r")
	c.shows(`(?s)no /mgs.*> /mgs bot one\[paste \d: 2 lines\]`)
	c.press("\x01\x04\x04\x04\x04/msg\r") // Ctrl+A and Ctrl+D
	hears(t, bot, client.Message{Text: "one", Private: true})
	c.shows(`> two`)
	c.press("\r")
	hears(t, bot, client.Message{Text: "two", Private: true})
}

func TestChatPlainLabelWorksOnlyInItsLine(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	bot, c := joinBot(t, address), joinChat(t, "alice", address, "--plain")
	const secret = pasteStart + "for\ryou" + pasteEnd
	c.shows(`\n>`)
	c.press(secret + "\x15[paste 1: 2 lines] \ufffdpaste 1: 2 lines]\r") // Ctrl+U
	hears(t, bot, client.Message{Text: "[paste 1: 2 lines] ?paste 1: 2 lines]"})
	c.press("/mgs bot " + secret + "\r")
	c.shows(`(?s)no /mgs.*> /mgs bot \[paste 2: 2 lines\]`)
	c.press("\x01\x04\x04\x04\x04/msg\r") // Ctrl+A and Ctrl+D
	hears(t, bot, client.Message{Text: "for you", Private: true})
	// Before the next prompt, the kernel would handle Ctrl+D.
	c.shows(`(?s)> /msg bot \[paste 2.*\n>`)
	c.press("\x1b[A\x01" + strings.Repeat("\x04", len("/msg bot ")) + "\r") // the previous line without its command
	c.shows(`(?s)paste it again.*> \[paste 2`)
	c.press("\x15end\r")
	hears(t, bot, client.Message{Text: "end"})
}

func TestChatRefusesPasteWithoutEditor(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	bot, c := joinBot(t, address), newConsole(t, "TERM=dumb", "chat", address)
	c.shows("Connected")
	c.press("one\r/quit\rincomplete")
	c.shows("2 lines arrived at once")
	c.press("typed\r")
	hears(t, bot, client.Message{Text: "typed"})
}

func TestChatPlainPasteLosesNoSlash(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	bot, c := joinBot(t, address), joinChat(t, "alice", address, "--plain")
	c.shows(`\n>`)
	c.press(pasteStart + "// a" + pasteEnd + "\r")
	hears(t, bot, client.Message{Text: "// a"})
}

func TestChatFindsEndOfPaste(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	bot, c := joinBot(t, address), joinChat(t, "alice", address)
	c.press(pasteStart + "a\x1b]0;title" + pasteEnd + "\r")
	hears(t, bot, client.Message{Text: "a]0;title"})
}

func TestWatchIgnoresPastes(t *testing.T) {
	t.Chdir(t.TempDir())
	os.WriteFile("project.toml", nil, 0o600)
	c := newConsole(t, "", "course", "watch")
	c.shows("q quit")
	c.await("bracketed paste", c.marksPastes)
	c.press("queue = []\r" + pasteStart + "q" + pasteEnd)
	c.await("the effect of a key", func() bool {
		c.press("a") // again, if it has arrived with the paste
		return strings.Contains(c.output.String(), "all parts")
	})
	c.suspends()
	c.press("\x03")
	c.exits(exitOK)
}

func TestWatchTakesCtrlZ(t *testing.T) {
	t.Chdir(t.TempDir())
	os.WriteFile("project.toml", nil, 0o600)
	c := newConsole(t, "", "course", "watch")
	c.shows("q quit")
	c.press("\x1a") // without a shell, the program continues at once
	c.await("a terminal that was restored and taken again", func() bool {
		return strings.Contains(c.output.String(), "\x1b[?2004l") && c.marksPastes()
	})
}

func TestHintEndsAtCtrlD(t *testing.T) {
	t.Chdir(t.TempDir())
	os.WriteFile("project.toml", []byte(`language = "python"`), 0o600)
	c := newConsole(t, "", "course", "hint", "client", "3")
	c.press("\r")
	c.shows("(?s)Press Enter.*Press Enter")
	c.press("\x04")
	c.await("the end of the question's line", func() bool { return strings.HasSuffix(c.output.String(), "about it. \r\n") })
	c.exits(exitOK)
}

// Programs on Windows begin their files with a BOM.
func TestScriptWithBOMPublishesNothing(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	bot := joinBot(t, address)
	runs(t.Context(), t, "\xff\xfe/\x00m\x00s\x00g\x00 \x00b\x00\n\x00", exitNoVerdict, "UTF-16", "chat", "ann@"+address)
	runs(t.Context(), t, "\ufeff/msg bot\r\nsecret \ufffd\r\n", exitOK, "", "chat", "bob@"+address)
	hears(t, bot, client.Message{Text: "secret \ufffd", Private: true})
}

// The editor counts the width of each emoji, so a terminal must not join them. The message keeps them joined.
func TestChatPlainShowsEmojiApart(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	bot, c := joinBot(t, address), joinChat(t, "alice", address, "--plain")
	c.shows(`\n>`)
	c.press("👩\u200d💻 done")
	if c.shows("done"); c.wrote("👩\u200d") {
		t.Error("the draft has a joiner")
	}
	c.press("\r")
	hears(t, bot, client.Message{Text: "👩\u200d💻 done"})
}

// A shell passes SIGHUP on only after the terminal has gone. This terminal sends none.
func TestChatPlainPublishesNoDraftAtHangup(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	bot := joinBot(t, address)
	window, tty, err := pty.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer window.Close()
	defer tty.Close()
	limited, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	program := exec.CommandContext(limited, "parley", "chat", "--plain", "alice@"+address)
	program.Env, program.Stdin, program.Stdout = []string{"TERM=xterm"}, tty, tty
	if err := program.Start(); err != nil {
		t.Fatal(err)
	}
	tty.Close()
	shown := bufio.NewReader(window)
	shown.ReadString('*') // it has connected
	window.WriteString("a draft#")
	shown.ReadString('#')
	window.Close()
	program.Wait()
	joinChat(t, "bob", address).press("hello\r")
	hears(t, bot, client.Message{Text: "hello"})
}

// After fg, Enter must not send a draft that the shell has scrolled away.
func TestMenuShowsItsDraftAfterCtrlZ(t *testing.T) {
	t.Parallel()
	c := newConsole(t, "", "menu")
	c.shows("Your choice:")
	c.press("draft")
	c.shows("draft")
	c.press("\x1a")
	c.await("the draft again", func() bool { return strings.Count(c.output.String(), "draft") == 2 })
	c.shows(`Your choice: draft\s*$`)
}
