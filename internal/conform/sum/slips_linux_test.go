package sum_test

import (
	"bufio"
	"os/exec"
	"strings"
	"testing"

	"parley/internal/conform"
	"parley/internal/conform/drive"
	"parley/internal/conform/sum"
)

// These programs have the slip that their first argument names.
const (
	carelessServer = `
import re, socketserver, sys, threading
slip, lock = sys.argv[1], threading.Lock()
class Client(socketserver.StreamRequestHandler):
    def handle(self):
        owner = server if slip == "share the flag" else self
        owner.runs = True
        while owner.runs and self.rfile.peek():
            with lock if slip == "wait for the rest" else threading.Lock():
                line = self.rfile.readline().decode().strip()
            if line == "game over":
                owner.runs = False
                return
            found = re.fullmatch(r"([1-9]\d*)\+([1-9]\d*)", line)
            answer = sum(map(int, found.groups())) if found and slip != "refuse " + line else "error"
            self.wfile.write(f"{answer}\n".encode() * (2 if slip == "twice at " + line else 1))
            if slip in (f"close at {line}", f"close at {answer}"):
                return
server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Client)
print("%s:%d" % server.server_address, flush=True)
server.serve_forever()
`
	carelessClient = `
import socket, sys, time
if "probe" in sys.argv[1]:
    socket.create_connection(sys.argv[2:]).close()
    time.sleep(4 * ("pause" in sys.argv[1]))
slip, conn = sys.argv[1], socket.create_connection(sys.argv[2:])
if slip == "never reads":
    conn.sendall(b"100+23\n")
    time.sleep(1)
    conn.sendall(b"bla+bla\n"), conn.sendall(b"game over\n"), conn.close(), sys.exit()
if slip == "reads once":
    conn.sendall(b"100+23\n"), conn.recv(99), time.sleep(0.3)
    for part in b"bla+bla", b"\n", b"game over", b"\n":
        conn.sendall(part), time.sleep(0.002)
    conn.close(), sys.exit()
for request in b"100+23\n", b"bla+bla\n":
    conn.sendall(request)
    time.sleep("sleep" in slip)
    print("Got", conn.recv(99).decode() if "recv" in slip else conn.makefile().readline(), flush=True)
conn.sendall(b"game over\n")
assert slip != "crash"
if slip == "late 2+2":
    time.sleep(4), conn.sendall(b"2+2\n")
if slip == "unended 2+2":
    conn.sendall(b"2+2")
if slip == "reconnect":
    conn = socket.create_connection(sys.argv[2:])
`
)

func TestSlipsOfServers(t *testing.T) {
	for _, c := range []struct {
		slip, id string
		want     conform.Status
	}{
		{"twice at 5", "sum-error-parts", conform.Failed},
		{"close at 0+1", "sum-error-zero", conform.Failed},
		{"close at error", "sum-error-parts", conform.Passed}, // sum-error counts that
		{"wait for the rest", "sum-reset", conform.Failed},
		{"share the flag", "sum-game-over", conform.Failed},
		{"close at 7", "sum-game-over", conform.Passed},
		{"refuse 1+1", "sum-adds", conform.Failed},
	} {
		t.Run(c.slip, func(t *testing.T) {
			t.Parallel()
			server := exec.CommandContext(t.Context(), "python3", "-c", carelessServer, c.slip)
			out, _ := server.StdoutPipe()
			if err := server.Start(); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { server.Wait() })
			address, _ := bufio.NewReader(out).ReadString('\n')
			results := run(t, conform.Options{Address: strings.TrimSpace(address), Only: []string{c.id}}).Results
			if r := results[len(results)-1]; r.Status != c.want {
				t.Errorf("%s %s: %s", r.Check.ID, r.Status, r.Message)
			}
		})
	}
}

func TestSlipsOfClients(t *testing.T) {
	for _, c := range []struct {
		slip, id string
		want     conform.Status
	}{
		{"sleep", "sumclient-pieces", conform.Passed},
		{"sleep and recv", "sumclient-pieces", conform.Failed},
		{"none", "sumclient-closes", conform.Passed},
		{"never reads", "sumclient-closes", conform.Passed},
		{"reads once", "sumclient-closes", conform.Passed},
		{"late 2+2", "sumclient-closes", conform.Failed},
		{"unended 2+2", "sumclient-closes", conform.Failed},
		{"probe", "sumclient-closes", conform.Passed},
		{"probe and pause", "sumclient-asks", conform.Passed},
		{"crash", "sumclient-closes", conform.Remark},
		{"reconnect", "sumclient-closes", conform.Remark},
	} {
		t.Run(c.slip, func(t *testing.T) {
			t.Parallel()
			programs, err := drive.New(drive.Options{Command: []string{"python3", "-c", carelessClient, c.slip, "{host}", "{port}"}})
			if err != nil {
				t.Fatal(err)
			}
			opts := conform.Options{Programs: programs, Only: []string{c.id}}
			checks, _ := conform.Select(sum.ClientChecks(), &opts)
			report, err := conform.Run(t.Context(), conform.SumClient, checks, opts)
			if err != nil {
				t.Fatal(err)
			}
			if r := report.Results[len(checks)-1]; r.Status != c.want {
				t.Errorf("%s %s: %s", r.Check.ID, r.Status, r.Message)
			}
		})
	}
}
