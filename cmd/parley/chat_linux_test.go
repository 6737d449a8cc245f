package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"parley/client"
)

const (
	keyF2     = "\x1bOQ"
	keyPageUp = "\x1b[5~"
	keyCtrlG  = "\a"
	keyCtrlN  = "\x0e"
	keyCtrlR  = "\x12"
	keyCtrlY  = "\x19"
)

func serveChat(t *testing.T, args ...string) (address string, kill func()) {
	t.Helper()
	server, address := startServer(t, io.Discard, args...)
	kill = func() {
		server.Process.Kill()
		server.Wait()
	}
	t.Cleanup(kill)
	return address, kill
}

func joinChat(t *testing.T, name, address string, flags ...string) *console {
	t.Helper()
	c := newConsole(t, "", append([]string{"chat", name + "@" + address}, flags...)...)
	c.shows("Connected to .* as " + name)
	return c
}

func joinBot(t *testing.T, address string) *client.Client {
	t.Helper()
	bot, err := client.Dial(t.Context(), address, nil)
	if err == nil {
		t.Cleanup(func() { bot.Close() })
		err = bot.Login(t.Context(), "bot")
	}
	if err != nil {
		t.Fatal(err)
	}
	return bot
}

func numbered(format string, from, to int) string {
	var b strings.Builder
	for i := from; i < to; i++ {
		fmt.Fprintf(&b, format, i)
	}
	return b.String()
}

func TestChatOfTwo(t *testing.T) {
	t.Parallel()
	// Other tests use 127.0.0.1, so none of them takes the port during the restart.
	file := filepath.Join(t.TempDir(), "history.db")
	address, kill := serveChat(t, "--history", file, "--listen", "127.0.0.36:0")
	alice, bob := joinChat(t, "alice", address), newConsole(t, "NO_COLOR=yes", "chat", address)
	bob.shows(`not logged in +\d+\.\d ms`)
	bob.press("/msg alice psst\r")
	bob.shows("✗ not sent: unauthorized")
	bob.press("/login bob\r" + keyCtrlR)
	alice.shows(`@bob +\(1\)`)
	alice.press("hello 日本語\r" + keyCtrlG)
	alice.shows(`new ─.*\n.*bob: psst`)
	bob.shows(`everyone +\(1\)`)
	bob.press(keyCtrlG + keyCtrlY + "y")
	bob.shows(`(?s)alice: hello 日本語.*copied 1 line`)
	bob.await("OSC 52", func() bool { return strings.Contains(bob.output.String(), "\x1b]52;c;aGVsbG8g") })

	alice.resize(40, 10)
	alice.shows(`^─ @bob private ─{24}\s*(\n.*){8}\n● alice@`)
	alice.resize(110, 24)
	alice.shows(`^─ parley .*(\n.*){22}\n● alice@`)

	bob.press("/disconnect\r")
	bob.shows("○ offline")
	kill()
	alice.shows("○ reconnecting in")
	alice.press(keyCtrlN + "written offline\r")
	alice.shows(`… +alice: written offline`)
	alice.press("half a thought")
	serveChat(t, "--history", file, "--listen", address)
	alice.shows(`(?s)\d +alice: written offline.*› half a thought.*● alice@`)
	bob.press("/connect\r")
	bob.shows(`(?s)alice: written offline.*● bob@`)
	bob.press(keyF2 + "/search written\r")
	bob.shows(`(?s)Found 1 message.*→ search written⏎`)

	const colour = `\x1b\[[\d;]*38;5;`
	if !alice.wrote(colour) || bob.wrote(colour) {
		t.Error("colours do not follow NO_COLOR")
	}
	bob.press("/quit\r")
	bob.exits(exitOK)
}

// Rules: P-60
func TestChatPaste(t *testing.T) {
	t.Parallel()
	lines := 200
	if testing.Short() {
		lines = 20
	}
	address, _ := serveChat(t, "--spam-block", "1h") // one refusal fails the test
	alice, bot := joinChat(t, "alice", address), joinBot(t, address)
	alice.press(pasteStart + numbered("/line %d\r", 0, lines) + pasteEnd)
	alice.shows(fmt.Sprintf(`Send %d lines to everyone\?`, lines))
	alice.press("\r")
	for i := range lines {
		limited, cancel := context.WithTimeout(t.Context(), patience)
		m, err := bot.Next(limited)
		if cancel(); m.Text != fmt.Sprint("/line ", i) {
			t.Fatalf("line %d is %q: %v", i, m.Text, err)
		}
	}
	if !alice.wrote("█") {
		t.Error("there was no progress bar")
	}
}

func TestChatLoadsHistory(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t, "--spam-rate", "0")
	bot := joinBot(t, address)
	for i := range 250 {
		bot.Say(t.Context(), fmt.Sprintf("line %d.", i))
	}
	alice := joinChat(t, "alice", address)
	alice.await("the oldest message", func() bool {
		alice.press(keyPageUp)
		return strings.Contains(alice.screen.String(), "bot: line 0.")
	})
}

// chatUnderFlood sends 2,000 lines a second to a chat for 4 s, and calls meanwhile 200 times.
// No line may be missing.
func chatUnderFlood(t *testing.T, meanwhile func(c *console, round int)) *console {
	address, _ := serveChat(t, "--spam-rate", "0")
	log := filepath.Join(t.TempDir(), "log")
	alice := joinChat(t, "alice", address, "--log", log)
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	go io.Copy(io.Discard, conn)
	pace := time.Tick(20 * time.Millisecond)
	for round := range 200 {
		<-pace
		io.WriteString(conn, numbered("msg line %d.\n", 40*round, 40*round+40))
		meanwhile(alice, round)
	}
	alice.resize(110, 24)
	alice.shows(`^─ parley .*(\n.{16} │ .*){19}\n.*line 7999\..*\n─.*\neveryone ›.*\n● alice@`)
	alice.press("/quit\r")
	alice.exits(exitOK)
	logged, _ := os.ReadFile(log)
	if got := regexp.MustCompile(`.*: `).ReplaceAllString(string(logged), ""); got != numbered("line %d.\n", 0, 8000) {
		t.Errorf("the log has %d of 8000 lines, or another order", strings.Count(got, "\n"))
	}
	return alice
}

func TestChatFlood(t *testing.T) {
	t.Parallel()
	ended := chatUnderFlood(t, func(*console, int) {}).program.ProcessState
	share := 100 * (ended.UserTime() + ended.SystemTime()) / (4 * time.Second)
	t.Logf("%d %% of a core", share)
	if share >= 40 && !raceDetector() {
		t.Error("want less than 40 %")
	}
}

func TestChatResizesUnderLoad(t *testing.T) {
	t.Parallel()
	chatUnderFlood(t, func(c *console, round int) { c.resize(20+round*37%130, 5+round*7%30) })
}

func TestChatSignals(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	for i, mode := range []string{"--mouse", "--plain"} {
		for _, end := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP} {
			if signal.Ignored(end) && end == syscall.SIGHUP {
				t.Log("SIGHUP is not tested: it is ignored, as under nohup")
				continue
			}
			c := joinChat(t, fmt.Sprintf("user%d%d", i, end), address, mode)
			c.press("before")
			c.shows("[›>] before")
			c.suspends()
			c.press(" and after")
			c.shows("[›>] before and after")
			c.program.Process.Signal(end)
			c.exits(exitInterrupted)
		}
	}
}

// If the terminal takes a character for wider than the program does, a row that wraps can
// imitate the next one.
func TestChatTurnsAutowrapOff(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	c := joinChat(t, "alice", address)
	c.await("no autowrap", func() bool { return !c.wraps() })
	c.suspends()
	c.press("日本語\r") // the renderer turns autowrap on after such a row
	c.shows("alice: 日本語")
	c.await("no autowrap", func() bool { return !c.wraps() })
	c.press("\x03")
	c.exits(exitOK)
}

func TestChatPlain(t *testing.T) {
	t.Parallel()
	address, _ := serveChat(t)
	bot := joinBot(t, address)
	reader, dumb := newConsole(t, "ACCESSIBLE=1", "chat", "bob@"+address), newConsole(t, "TERM=dumb", "chat", "dan@"+address)
	reader.shows("Connected")
	dumb.shows("Connected")
	reader.press("hi b")
	reader.shows("> hi b")
	bot.Whisper(t.Context(), "bob", "psst")
	reader.shows(`\nbot \(private\): psst *\n> hi b`)
	reader.press("\t\r")
	dumb.shows("bob: hi bot")
	dumb.press("bye\r\x04")
	reader.shows("dan: bye")
	reader.press("/quit\r")
	reader.exits(exitOK)
	dumb.exits(exitOK)
	if reader.wrote(`\x1b\[6n`) {
		t.Error("it asked for the cursor, but not all terminals answer")
	}
	if bell, up, escape := reader.wrote(`psst\a`), reader.wrote(`\x1b\[[\d;]*[AFH]`), dumb.wrote(`\x1b`); !bell || up || escape {
		t.Errorf("bell: %v, cursor moved up: %v, ESC on a dumb terminal: %v", bell, up, escape)
	}
}

func TestChatPlainRecallsNoPrivateLine(t *testing.T) {
	t.Parallel()
	const keyUp = "\x1b[A"
	address, _ := serveChat(t)
	joinBot(t, address)
	c := joinChat(t, "bob", address, "--plain")
	for _, step := range [][2]string{
		{"/msg bot", "> /msg bot"},
		{"\r", `\nbot> *\n`},
		{"secret", "bot> secret"},
		{"\r", `\nbot> *\n`},
		{keyUp, `bot> secret *\nbot> secret`},
		{"\x15/close", "bot> /close"},
		{"\r", `\n> *\n`},
		{keyUp + keyUp + "nothing", `\n> nothing`},
	} {
		c.press(step[0])
		c.shows(step[1])
	}
}

// ownTmux returns functions that run a command of the test's own tmux, and wait for a pattern on its screen.
func ownTmux(t *testing.T) (tmux func(args ...string) string, shows func(pattern string)) {
	t.Helper()
	if testing.Short() {
		t.Skip("needs tmux")
	}
	socket := filepath.Join(t.TempDir(), "s")
	tmux = func(args ...string) string {
		out, err := exec.Command("tmux", append([]string{"-u", "-S", socket, "-f", os.DevNull}, args...)...).CombinedOutput()
		if err != nil {
			t.Fatalf("tmux %s: %v: %s", args, err, out)
		}
		return string(out)
	}
	shows = func(pattern string) {
		until(t, pattern, func() (bool, string) {
			screen := tmux("capture-pane", "-p", "-J")
			return regexp.MustCompile(pattern).MatchString(screen), screen
		})
	}
	return tmux, shows
}

// tmux is a second terminal, with its own idea of widths.
func TestChatInTmux(t *testing.T) {
	t.Parallel()
	tmux, shows := ownTmux(t)
	address, _ := serveChat(t)
	tmux("new-session", "-d", "-x", "100", "-y", "20", "env", "-u", "ACCESSIBLE", "parley", "chat", "--config", os.DevNull, "alice@"+address)
	defer tmux("kill-server")
	shows("● alice@")
	joinBot(t, address).Say(t.Context(), "日本語 👨\u200d👩 \u202eend")
	shows(`bot: 日本語 👨👩 \\u202eend {25}│`)
	tmux("send-keys", "F2", "hello", "Enter")
	shows(`(?s)→ msg hello⏎.*← msgok 1`)
}

// Rules: P-75, X-12
func TestChatTokenAndKick(t *testing.T) {
	t.Parallel()
	right, wrong, socket := filepath.Join(t.TempDir(), "t"), filepath.Join(t.TempDir(), "t"), filepath.Join(t.TempDir(), "s")
	os.WriteFile(right, []byte("the-right-secret-token\n"), 0o600)
	os.WriteFile(wrong, []byte("the-wrong-secret-token\n"), 0o600)
	address, _ := serveChat(t, "--access-token", right, "--control", socket)
	newConsole(t, "", "chat", address).shows("○ offline: .*--token-file")
	newConsole(t, "", "chat", address, "--token-file", wrong).shows("○ offline: .*cmderr wrong token")
	alice := joinChat(t, "alice", address, "--token-file", right)
	command(t, "parley", "admin", "kick", "alice", "--reason", "too loud", "--control", socket)
	alice.shows("○ offline: .*cmderr kicked: too loud")
	alice.press("/connect\r")
	alice.shows("● alice@")
}
