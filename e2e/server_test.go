package e2e

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// server is a parley process.
type server struct {
	t           *testing.T
	dir         string
	env, flags  []string
	cmd         *exec.Cmd
	out         *bufio.Reader
	log         output
	chat, pages string // addresses
}

// serve starts a server on free ports, with a history file.
func serve(t *testing.T, flags ...string) *server {
	t.Helper()
	return serveWith(t, nil, flags...)
}

// serveWith is serve with more environment variables. Parallel tests cannot use t.Setenv.
func serveWith(t *testing.T, env []string, flags ...string) *server {
	t.Helper()
	s := &server{t: t, dir: t.TempDir(), env: env, flags: flags, chat: "127.0.0.1:0", pages: "127.0.0.1:0"}
	s.start()
	t.Cleanup(func() {
		if s.cmd != nil {
			s.stop()
		}
	})
	return s
}

// start starts the server. After a stop it uses the same ports.
func (s *server) start() {
	s.t.Helper()
	addresses := filepath.Join(s.dir, "addresses")
	os.Remove(addresses)
	args := append([]string{
		"serve", "--listen", s.chat, "--web", s.pages, "--sum", "off", "--log-level", "warn",
		"--history", filepath.Join(s.dir, "history.db"), "--addr-file", addresses,
	}, s.flags...)
	s.cmd = exec.Command(program, args...)
	s.cmd.Env = append(os.Environ(), s.env...)
	out, err := s.cmd.StdoutPipe()
	if err != nil {
		s.t.Fatal(err)
	}
	s.cmd.Stderr = io.MultiWriter(os.Stderr, &s.log)
	if err := s.cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	// The server prints its first line after it has written the addresses.
	s.out = bufio.NewReader(out)
	if _, err := s.out.ReadString('\n'); err != nil {
		s.t.Fatalf("the server did not start: %v", err)
	}
	content, err := os.ReadFile(addresses)
	if err != nil {
		s.t.Fatal(err)
	}
	for line := range strings.Lines(string(content)) {
		switch service, address, _ := strings.Cut(strings.TrimSpace(line), " "); service {
		case "chat":
			s.chat = address
		case "web":
			s.pages = address
		}
	}
}

// stop interrupts the server, as an operator does.
func (s *server) stop() {
	s.t.Helper()
	if err := s.cmd.Process.Signal(os.Interrupt); err != nil {
		s.t.Error(err)
	}
	if err := s.cmd.Wait(); err != nil {
		s.t.Errorf("the server ended with %v", err)
	}
	s.cmd = nil
}

// client speaks the protocol over TCP.
type client struct {
	t    *testing.T
	conn net.Conn
	in   *bufio.Reader
}

func (s *server) dial() *client {
	s.t.Helper()
	conn, err := net.Dial("tcp", s.chat)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { conn.Close() })
	return &client{s.t, conn, bufio.NewReader(conn)}
}

// user returns a new client that has logged in.
func (s *server) user(name string) *client {
	s.t.Helper()
	c := s.dial()
	c.request("login "+name, "loginok")
	return c
}

func (c *client) send(line string) {
	c.t.Helper()
	if _, err := c.conn.Write([]byte(line + "\n")); err != nil {
		c.t.Fatal(err)
	}
}

// expect skips lines until one has this beginning, and returns it.
func (c *client) expect(beginning string) string {
	c.t.Helper()
	c.conn.SetReadDeadline(time.Now().Add(patience))
	for last := ""; ; {
		line, err := c.in.ReadString('\n')
		if err != nil {
			if errors.Is(err, os.ErrDeadlineExceeded) {
				c.t.Fatalf("no line begins with %q; the last one was %.200q", beginning, last)
			}
			c.t.Fatal(err)
		}
		if strings.HasPrefix(line, beginning) {
			return strings.TrimSuffix(line, "\n")
		}
		last = line
	}
}

// request sends a command and waits for its answer.
func (c *client) request(line, answer string) {
	c.t.Helper()
	c.send(line)
	c.expect(answer)
}

// whisper sends a private message, and repeats it while the recipient is far behind (P-71e).
func (c *client) whisper(to, text string) {
	c.t.Helper()
	for end := time.Now().Add(patience); ; {
		c.send("privmsg " + to + " " + text)
		switch answer := c.expect("msg"); {
		case answer == "msgok 1":
			return
		case answer != "msgerr recipient busy" || time.Now().After(end):
			c.t.Fatalf("a private message to %s got %q", to, answer)
		}
	}
}

// lines sends the messages "line from" up to, but not including, "line to".
func (c *client) lines(from, to int) {
	c.t.Helper()
	for i := range to - from {
		c.request(fmt.Sprintf("msg line %d", from+i), "msgok")
	}
}
