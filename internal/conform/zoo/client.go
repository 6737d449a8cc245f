package zoo

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"parley/internal/errno"
)

// menuClient is a chat client with the menu of the course's template, with or without a
// flaw. It runs in one goroutine.
type menuClient struct {
	flaws
	ctx     context.Context
	out     io.Writer
	typed   <-chan string // lines of input; closed at the end of the input
	address string

	conn   net.Conn // nil while disconnected
	lines  *bufio.Reader
	early  []string // messages that came before the answer to sync
	unread string   // data after a line, if lines is not used
	joined bool     // it has connected before

	thread *thread // reads from the connection; nil without one
}

// chatClient returns a chat client with a flaw; an empty one is correct.
func chatClient(planted flaws) clientFunc {
	return func(ctx context.Context, in io.Reader, out io.Writer, address string) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		c := &menuClient{flaws: planted, ctx: ctx, out: out, typed: typedLines(ctx, in), address: address}
		defer c.hangUp()
		err := c.loop()
		if errors.Is(err, errQuit) || errors.Is(err, io.EOF) {
			return nil
		}
		return err
	}
}

// typedLines forwards typed lines. If ctx ends, a pending read is abandoned.
func typedLines(ctx context.Context, in io.Reader) <-chan string {
	lines := make(chan string)
	go func() {
		defer close(lines)
		for scanner := bufio.NewScanner(in); scanner.Scan(); {
			select {
			case lines <- scanner.Text():
			case <-ctx.Done():
				return
			}
		}
	}()
	return lines
}

// Errors that end the program. Only the first one ends a correct program. All others end
// an action or the connection.
var (
	errQuit  = errors.New("quit")
	errDies  = errors.New("unhandled exception in thread main")
	errGone  = errors.New("the server has closed the connection")
	errNoCon = errors.New("you are not connected")
)

const (
	jokeTitle    = "Ask for a joke"
	choicePrompt = "Your choice: "
)

var menuItems = []struct {
	title string
	run   func(*menuClient) error
}{
	{"Connect to the server", (*menuClient).connect},
	{"Disconnect", (*menuClient).disconnect},
	{"Log in", (*menuClient).logIn},
	{"Send a public message", (*menuClient).say},
	{"Send a private message", (*menuClient).whisper},
	{"Read the inbox", (*menuClient).readInbox},
	{"List users", (*menuClient).listUsers},
	{jokeTitle, (*menuClient).joke},
	{"Quit", (*menuClient).quit},
}

func (c *menuClient) loop() error {
	if err := c.askWhere(); err != nil {
		return err
	}
	for {
		choice, err := c.askForChoice()
		if err != nil {
			return err
		}
		c.showLater()
		run := func(*menuClient) error { return errors.New("no such choice") }
		if c.has("client-forgets-the-typed-newline") {
			run = func(*menuClient) error { return errDies }
		}
		for i, item := range menuItems {
			if choice == fmt.Sprint(i+1) {
				run = item.run
			}
		}
		if err := run(c); c.ends(err) {
			return err
		}
	}
}

// askForChoice shows the menu.
func (c *menuClient) askForChoice() (string, error) {
	if c.has("client-with-a-bare-prompt") {
		return c.ask("> ")
	}
	for i, item := range menuItems {
		if item.title != jokeTitle || !c.has("client-without-joke") {
			c.show("%d. %s", i+1, item.title)
		}
	}
	return c.ask(choicePrompt)
}

// askWhere asks where to connect, if the program does that first.
func (c *menuClient) askWhere() error {
	if !c.has("client-asks-where-first") {
		return nil
	}
	host, err := c.ask("Host: ")
	if err != nil {
		return err
	}
	port, err := c.ask("Port: ")
	c.address = net.JoinHostPort(host, port)
	return err
}

// ends shows an error and reports whether it ends the program.
func (c *menuClient) ends(err error) bool {
	switch {
	case err == nil:
		return false
	case errors.Is(err, errQuit), errors.Is(err, errDies), errors.Is(err, io.EOF), c.ctx.Err() != nil:
		return true
	}
	c.show("Error: %v", err)
	return errors.Is(err, errGone) && c.has("client-dies-with-the-connection")
}

// succeed shows that an action has succeeded.
func (c *menuClient) succeed(how string) {
	if !c.has("client-with-a-bare-prompt") {
		c.show("%s", how)
	}
}

// show shows a line.
func (c *menuClient) show(format string, args ...any) {
	if c.has("client-in-colour") {
		format = "\x1b[1;32m" + format + "\x1b[0m"
	}
	_, _ = fmt.Fprintf(c.out, format+"\n", args...)
}

// ask prompts for a line.
func (c *menuClient) ask(prompt string) (string, error) {
	_, _ = io.WriteString(c.out, prompt)
	if c.thread != nil {
		c.thread.typing.Store(prompt != choicePrompt)
	}
	select {
	case line, ok := <-c.typed:
		if c.thread != nil {
			c.thread.typing.Store(false)
		}
		if !ok {
			return "", io.EOF
		}
		return strings.TrimRight(line, "\r"), nil
	case <-c.ctx.Done():
		return "", c.ctx.Err()
	}
}

func (c *menuClient) connect() error {
	if c.conn != nil {
		return errors.New("you are already connected")
	}
	c.unread = ""
	if c.joined && c.has("client-connects-once") {
		return errors.New("socket closed")
	}
	if c.has("client-dies-while-connecting") {
		c.show("Connecting…")
	}
	conn, err := new(net.Dialer).DialContext(c.ctx, "tcp", c.address)
	switch {
	case err != nil && (c.has("client-dies-without-server") || c.has("client-dies-while-connecting")):
		return errDies
	case err != nil && c.has("client-hides-a-failed-connection"):
		return nil
	case err != nil:
		return errors.New("could not connect to the server")
	}
	if !c.joined || !c.has("client-thread-keeps-its-reader") {
		c.lines = bufio.NewReader(conn)
	}
	c.conn, c.early, c.joined = conn, nil, true
	context.AfterFunc(c.ctx, func() { _ = conn.Close() })
	return c.switchMode()
}

func (c *menuClient) switchMode() error {
	if c.isThreaded() {
		c.startThread()
	}
	if c.isThreaded() || c.has("client-without-sync") {
		c.succeed("Connected.")
		return nil
	}
	command, space := "sync", ""
	switch {
	case c.has("client-sends-async-for-sync"):
		command = "async"
	case c.has("client-sends-sync-and-a-space"):
		space = " "
	}
	if c.has("client-asks-for-help-first") {
		if _, err := c.request("help", ""); err != nil {
			return err
		}
	}
	answer, err := c.request(command+space, "")
	for err == nil && isMessage(answer) && !c.has("client-takes-a-message-for-modeok") {
		c.early = append(c.early, answer)
		answer, err = c.readLine()
	}
	switch {
	case err != nil:
		return err
	case answer != "modeok" && !c.has("client-trusts-modeok"):
		return fmt.Errorf("the server does not change its mode: %s", strings.TrimPrefix(answer, "cmderr "))
	}
	c.lookAround("help")
	c.succeed("Connected.")
	return nil
}

// lookAround sends a command that the user has not chosen.
func (c *menuClient) lookAround(command string) {
	if c.has("client-looks-around") {
		_, _ = c.request(command, "") // the next command reports an error
	}
}

func isMessage(line string) bool {
	return strings.HasPrefix(line, "msg ") || strings.HasPrefix(line, "privmsg ")
}

func (c *menuClient) disconnect() error {
	switch {
	case c.conn == nil:
		return errNoCon
	case c.has("client-misses-the-end") && c.hasEnded():
		return errors.New("broken pipe")
	case c.has("client-says-quit"):
		_ = c.send("quit", "")
	case c.has("client-keeps-the-socket"):
		c.conn = nil
	}
	c.hangUp()
	c.succeed("Disconnected.")
	return nil
}

// hasEnded reports whether the server has closed the connection.
func (c *menuClient) hasEnded() bool {
	_ = c.conn.SetReadDeadline(time.Now().Add(patience))
	_, err := c.lines.Peek(1)
	return errors.Is(err, io.EOF) || errno.IsReset(err)
}

func (c *menuClient) quit() error {
	if c.has("client-without-a-way-out") {
		return nil
	}
	return errQuit
}

func (c *menuClient) hangUp() {
	if c.conn != nil {
		_ = c.conn.Close()
	}
	if c.thread != nil {
		<-c.thread.ended
	}
	c.conn, c.thread = nil, nil
}
