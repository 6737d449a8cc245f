package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"parley/internal/cluster"
)

// An interrupted command exits with 130 and prints no error. Only a server that the user
// stops has done its work.
func TestInterrupted(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0") // clients wait in its queue
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	address := silent.Addr().String()
	ctx, interrupt := context.WithCancel(t.Context())
	interrupt()
	for _, args := range [][]string{{"sum", address, "1+1"}, {"menu", address}, {"load", address}, {"cluster", "status", address}} {
		var errs bytes.Buffer
		nobody, _ := io.Pipe()
		if got := run(ctx, args, world{in: nobody, out: io.Discard, err: &errs}); got != exitInterrupted || errs.Len() > 0 {
			t.Errorf("%s: exit code %d; %s", args[0], got, &errs)
		}
	}

	// The server prints its addresses when it listens. Before that, it is like any other command.
	ctx, interrupt = context.WithCancel(t.Context())
	defer interrupt()
	var errs bytes.Buffer
	args := []string{"serve", "--listen", "127.0.0.1:0", "--sum", "off", "--web", "off", "--log-level", "error"}
	if got := run(ctx, args, world{out: atOutput(interrupt), err: &errs}); got != exitOK || errs.Len() > 0 {
		t.Errorf("serve: exit code %d; %s", got, &errs)
	}
}

// atOutput is called at each write.
type atOutput func()

func (f atOutput) Write(b []byte) (int, error) { f(); return len(b), nil }

// A cluster with a node that does not answer has failed.
func TestSilentNode(t *testing.T) {
	var out bytes.Buffer
	err := printCluster(&out, &cluster.Report{Cluster: "lab", Stream: &jetstream.StreamInfo{}, Nodes: []*cluster.NodeStatus{
		{Node: "one", Answered: true, NATS: "nats1"}, {Node: "two"},
	}})
	if failed, ok := errors.AsType[exitError](err); !ok || failed.code != exitFailed || !strings.HasPrefix(err.Error(), "1 of 2 nodes do not answer") {
		t.Errorf("got %v", err)
	}
	if !strings.Contains(out.String(), "no answer") {
		t.Errorf("the table does not show it:\n%s", &out)
	}
}

// misbehave starts a server that calls answer for each line, and hangs up if that returns nothing.
func misbehave(t *testing.T, answer func(line string) string) (address string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			for lines, n := bufio.NewScanner(conn), 1; n > 0 && lines.Scan(); {
				n, _ = io.WriteString(conn, answer(lines.Text()))
			}
			conn.Close()
		}
	}()
	return l.Addr().String()
}

// runs runs a command, and compares its exit code and all its output with a pattern.
func runs(ctx context.Context, t *testing.T, input string, code int, pattern string, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	var out bytes.Buffer
	got := run(ctx, args, world{in: strings.NewReader(input), out: &out, err: &out})
	if got != code || !regexp.MustCompile(pattern).Match(out.Bytes()) {
		t.Errorf("want exit code %d and %q, got %d:\n%.2000s", code, pattern, got, &out)
	}
}

func TestInterruptedLoadSaysWhatItKnows(t *testing.T) {
	t.Parallel()
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	asked := 0
	address := misbehave(t, func(string) string {
		if asked++; asked == 2 {
			interrupt()
		}
		return "nonsense\n"
	})
	runs(ctx, t, "", exitInterrupted, `interrupted.*1 × .*"nonsense"`, "load", address, "--scenario", "connect", "--senders", "1")
}
