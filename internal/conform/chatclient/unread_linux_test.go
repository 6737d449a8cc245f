package chatclient_test

import (
	"cmp"
	"fmt"
	"os/exec"
	"testing"

	"parley/internal/conform"
)

// forgetful pauses and sends a query before its menu, whose prompt is a whole line. Like a new Scanner
// in Java, it reads all lines that wait, and uses only the first.
const forgetful = `
import fcntl, os, select, socket, sys, termios, time
def ask(question):
    print(question)
    select.select([0], [], [])
    waiting = int.from_bytes(fcntl.ioctl(0, termios.FIONREAD, bytes(4)), sys.byteorder)
    return b"".join(os.read(0, 1) for _ in range(waiting)).split(b"\n")[0]
def tell(command):
    server.sendall(command + b"\n")
    print(server.recv(100))
while True:
    if ask("Choice:") == b"1":
        server = socket.create_connection(tuple(sys.argv[1:]))
        tell(b"sync")
    else:
        tell(b"login " + ask("Name:"))
    time.sleep(1.5)
    tell(b"help")
`

func TestNextLineWaitsUntilTheLastIsRead(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("NOT RUN: the client needs the program python3")
	}
	t.Parallel()
	program := started(t, "python3", "-c", forgetful, "{host}", "{port}")
	wantPassed(t, run(t, conform.Options{Programs: program, Only: []string{"client-login"}}))
}

// This client has forgotten sync, and takes one read for an answer. The checker may be faster than that read.
func TestOneReadIsNoAsynchronousMode(t *testing.T) {
	t.Parallel()
	const readsOnce = `
import socket, sys, time
while True:
    if input("> ") == "1":
        server = socket.create_connection(tuple(sys.argv[1:]))
    else:
        server.sendall(f"login {input('Name: ')}\n".encode())
        time.sleep(0.002)
        print(server.recv(999).decode())
`
	for range 3 { // a busy machine may delay the read for longer than the checker waits
		results := run(t, conform.Options{Programs: started(t, "python3", "-c", readsOnce, "{host}", "{port}"), Only: []string{"client-sync"}}).Results
		if results[len(results)-1].Kind == conform.MissingLine {
			return
		}
	}
	t.Error("client-sync never missed sync")
}

// The same holds for the answers to queries, which the checker sends while it waits for something else.
func TestAnswerToAQueryDoesNotJoinAnOldLine(t *testing.T) {
	t.Parallel()
	const behind = `
import select, socket, sys, time
input("> ")
server = socket.create_connection(tuple(sys.argv[1:]))
select.select([server], [], [])
server.sendall(b"help\n")
time.sleep(0.002)
print(server.recv(999))
input("> ")
`
	check := &conform.Check{ID: "behind", Target: conform.Client, TestClient: func(t *conform.ClientT) {
		t.StartProgram()
		t.Choose("connect")
		p := t.Accept("server")
		p.Answer(func(string) (string, bool) { return "new", true })
		p.Send("old")
		t.Shows(0, `b'old\n'`)
	}}
	passesOnce(t, behind, check)
}

// A program like nc has no command at all, so that is no mistake in one. It earned 44 of 78 points.
// A client with another command may get its login wrong in any way, and any client in a small way.
func TestRelayIsNoClient(t *testing.T) {
	t.Parallel()
	const program = `
import socket, sys, threading
server = socket.create_connection(tuple(sys.argv[1:3]))
threading.Thread(target=lambda: [print(line, end="") for line in server.makefile()], daemon=True).start()
def send(line):
    if line:
        server.sendall(line.encode() + b"\n")
def other(choice):
    return "msg " + input("text: ") if choice == "4" else "dance"
send(sys.argv[4])
while True:
    line = input("> ")
    send(eval(sys.argv[3]))
`
	const loginStep = 5
	for _, test := range []struct {
		first, sends string
		check        string
		step         int
		isClient     bool
	}{
		{sends: `line`},
		{sends: `line`, step: loginStep},
		{sends: `line`, first: "sync"},
		{sends: `"msg " + line`},
		{sends: `"login"`},
		{sends: `line.isdigit() and line`},
		{sends: `input("name: ") and "login 3" if line == "3" else other(line)`, isClient: true},
		{sends: `send("login") or input("name: ") if line == "3" else other(line)`, isClient: true},
		{sends: `input("name: ") if line == "3" else line == "6" and "inbox"`, isClient: true},
		{sends: `line == "6" and "inbox"`, check: "client-inbox", isClient: true},
		{sends: `line == "3" and "login:" + input("name: ")`, isClient: true},
		{sends: `line == "3" and input("name: ")`, step: loginStep, isClient: true},
		{sends: `line == "3" and input("name: ")`, first: "sync", isClient: true},
	} {
		t.Run(fmt.Sprint(test), func(t *testing.T) {
			t.Parallel()
			opts := conform.Options{
				Programs: started(t, "python3", "-c", program, "{host}", "{port}", test.sends, test.first),
				Only:     []string{cmp.Or(test.check, "client-login-refused")}, Step: test.step,
			}
			for _, r := range run(t, opts).Results {
				if r.Check.ID == opts.Only[0] && (r.Status == conform.Passed) != test.isClient {
					t.Error(describe(r))
				}
			}
		})
	}
}
