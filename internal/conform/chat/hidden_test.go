package chat_test

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/chat"
	"parley/internal/conform/zoo"
)

// sociable has one login for all clients, and the flaw that its argument names by a check.
const sociable = `
import contextlib, select, socket, sys
flaw, server = sys.argv[1], socket.create_server(("127.0.0.1", 0))
unread, names, last, logged_in = {}, {}, b"", False
print("%s:%d" % server.getsockname(), flush=True)
def send(client, data):
    with contextlib.suppress(OSError):
        client.sendall(data)
while True:
    for ready in select.select([server, *unread], [], [])[0]:
        if ready is server:
            client = server.accept()[0]
            client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            names[client] = len(unread) if flaw == "crowd-comes-and-goes" else client
            unread[client], logged_in = b"", False
            send(client, last if flaw == "no-repeats" else b"")
            continue
        data = b""
        with contextlib.suppress(OSError):
            data = ready.recv(4096)
        if flaw == "cut-msg":
            data, unread = b"".join(unread.values()) + data, dict.fromkeys(unread, b"")
        unread[ready] += data
        if not data:
            del unread[ready]
            ready.close()
    for client in unread:
        while b"\n" in unread[client]:
            line, unread[client] = unread[client].split(b"\n", 1)
            answer = b"supported msg help"
            if line.startswith(b"msg "):
                answer, last = b"msgok 1", b"msg ann" + line[3:] + b"\n"
                for other in unread:
                    send(other, last if names[other] != names[client] else b"")
            elif line.startswith(b"login "):
                answer, logged_in = b"loginok", True
            elif line.startswith(b"privmsg "):
                answer = b"msgok 1" if logged_in else b"msgerr unauthorized"
            send(client, answer + b"\n")
            if flaw == "ten-in-one-segment":
                break
`

// A check that fails among others is repeated alone. One that passes only among others must never run there.
func TestOthersHideNoFlaw(t *testing.T) {
	t.Parallel()
	noise := &conform.Check{ID: "noise", TestServer: func(t *conform.ServerT) {
		p := t.Connect("other")
		for end := t.Clock() + time.Second; t.Clock() < end; p.Line(t.Timeout()) {
			p.Send("msg " + t.Text("hello"))
		}
	}}
	for id, want := range map[string]conform.Kind{
		"no-repeats": conform.ExtraLine, "ten-in-one-segment": conform.MissingLine,
	} {
		opts := conform.Options{Address: startSociable(t, id), Once: true}
		checks := slices.DeleteFunc(chat.Checks(), func(c *conform.Check) bool { return c.ID != id })
		checks[0].Needs = nil
		report, err := conform.Run(t.Context(), conform.Server, append(checks, noise), opts)
		if err != nil {
			t.Fatal(err)
		}
		if r := report.Results[0]; r.Status != conform.Failed || r.Kind != want {
			t.Errorf("%s %s, %s: %s", id, r.Status, r.Kind, r.Message)
		}
	}
}

// The simplest check of private messages passes, because nobody connects during it.
func TestSharedLoginFails(t *testing.T) {
	t.Parallel()
	if r := runAlone(t, "privmsg-only-recipient", conform.Options{Address: startSociable(t, ""), Once: true}); !strings.Contains(r.Cause, "login") {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// The server names a client after the number of clients, and skips a sender by its name.
func TestNewcomerInThePlaceOfAnother(t *testing.T) {
	t.Parallel()
	const id = "crowd-comes-and-goes"
	if r := runAlone(t, id, conform.Options{Address: startSociable(t, id), Once: true}); r.Kind != conform.MissingLine {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// A static field makes one buffer for all clients. Lines that are split one after the other do not show that.
func TestSharedBufferFails(t *testing.T) {
	t.Parallel()
	const id = "cut-msg"
	if r := runAlone(t, id, conform.Options{Address: startSociable(t, id), Step: 15, Once: true}); !strings.Contains(r.Cause, "buffer") {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// The course does not run users-gone-without-a-line.
func TestGuestLeavesInTheCourse(t *testing.T) {
	t.Parallel()
	opts := conform.Options{Address: startMistake(t, "only-logins-leave"), Once: true}
	if r := runAlone(t, "users-gone-after-close", opts); !strings.Contains(r.Message, "still there") {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// startMistake starts a server of the zoo.
func startMistake(t *testing.T, name string) (address string) {
	t.Helper()
	m, err := zoo.Find(name)
	if err != nil {
		t.Fatal(err)
	}
	server, err := m.Start(t.Context(), "127.0.0.1:0", zoo.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Stop)
	return server.Address
}

// namelessConn makes a correct server seem to give empty names.
type namelessConn struct{ net.Conn }

func (c namelessConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	return copy(p, regexp.MustCompile(`Anonymous\d+`).ReplaceAll(p[:n], nil)), err
}

// That mistake is one for users-anonymous.
func TestNamelessGuestCostsNothingMore(t *testing.T) {
	t.Parallel()
	opts := through(parley(t, block), func(c net.Conn) net.Conn { return namelessConn{c} })
	opts.Dialect = conform.DialectCourse
	if r := runAlone(t, "users-gone-after-close", opts); r.Status != conform.Passed {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

func startSociable(t *testing.T, flaw string) (address string) {
	t.Helper()
	return startScript(t, sociable, flaw)
}

func startScript(t *testing.T, script, flaw string) (address string) {
	t.Helper()
	server := exec.CommandContext(t.Context(), "python3", "-c", script, flaw)
	out, _ := server.StdoutPipe()
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Wait() })
	if _, err := fmt.Fscan(out, &address); err != nil {
		t.Fatal(err)
	}
	return address
}

// tardyConn delivers an eleventh message in the next second.
type tardyConn struct{ net.Conn }

func (c tardyConn) Write(p []byte) (int, error) {
	if strings.Contains(string(p), "eleven") {
		<-time.After(time.Second)
	}
	return c.Conn.Write(p)
}

func TestUndecidedSecondIsARemark(t *testing.T) {
	t.Parallel()
	opts := through(parley(t, block), func(c net.Conn) net.Conn { return tardyConn{c} })
	if r := runAlone(t, "spam-second", opts); !strings.Contains(r.Message, "too late to tell") {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// lateEOFConn delays the EOF of a connection that begins with opening.
type lateEOFConn struct {
	net.Conn
	opening string
	late    atomic.Bool
}

func (c *lateEOFConn) Write(p []byte) (int, error) {
	if strings.HasPrefix(string(p), c.opening) {
		c.late.Store(true)
	}
	return c.Conn.Write(p)
}

func (c *lateEOFConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if errors.Is(err, io.EOF) && c.late.Load() {
		<-time.After(2 * time.Second)
	}
	return n, err
}

func TestLateEndOfARefusal(t *testing.T) {
	t.Parallel()
	for check, opening := range map[string]string{"ends-in-order": "\x00\x03", "browser-with-a-long-path": "POST /a"} {
		opts := through(parley(t, block), func(c net.Conn) net.Conn { return &lateEOFConn{Conn: c, opening: opening} })
		if r := runAlone(t, check, opts); !strings.Contains(r.Message, "EOF did not follow") {
			t.Errorf("%s %s: %s", check, r.Status, r.Message)
		}
	}
}

// tirelessConn makes a server seem to read for ever from a connection that begins with opening.
type tirelessConn struct {
	net.Conn
	opening string
	refused bool
}

func (c *tirelessConn) Write(p []byte) (int, error) {
	if c.refused {
		return len(p), nil
	}
	c.refused = strings.HasPrefix(string(p), c.opening)
	return c.Conn.Write(p)
}

// Rules: P-15
func TestEachRefusalLingersForASecond(t *testing.T) {
	t.Parallel()
	for opening, check := range map[string]string{"\x00\x03": "ends-in-order", "\x01\x64": "ends-in-order", "POST /a": "browser-with-a-long-path"} {
		t.Run(fmt.Sprintf("%x", opening), func(t *testing.T) {
			t.Parallel()
			opts := through(parley(t, block), func(c net.Conn) net.Conn { return &tirelessConn{Conn: c, opening: opening} })
			if r := runAlone(t, check, opts); !strings.Contains(r.Message, "still reading") {
				t.Errorf("%s %s: %s", check, r.Status, r.Message)
			}
		})
	}
}
