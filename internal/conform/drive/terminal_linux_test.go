package drive_test

import (
	"fmt"
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/creack/pty"
	"golang.org/x/sys/unix"

	"parley/internal/conform"
	"parley/internal/conform/drive"
)

// A build tool prints something long before the program reads its first key.
func TestSlowStart(t *testing.T) {
	const script = "echo building; sleep 1; read; exec 3<>/dev/tcp/{host}/{port}; echo menu; read"
	programs, err := drive.New(drive.Options{Command: []string{"bash", "-c", script}})
	if err != nil {
		t.Fatal(err)
	}
	var checks []*conform.Check
	for id, wait := range map[string]func(*conform.ClientT){
		"connects": func(t *conform.ClientT) { t.Accept("server") },
		"returns":  func(t *conform.ClientT) { t.Returns(0, "menu\n") },
	} {
		checks = append(checks, &conform.Check{ID: id, Target: conform.Client, TestClient: func(t *conform.ClientT) {
			for range 2 {
				t.StartProgram()
				t.Choose("connect")
				wait(t)
			}
		}})
	}
	report, err := conform.Run(t.Context(), conform.Client, checks, conform.Options{Programs: programs, Timeout: 200 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range report.Results {
		if r.Status != conform.Passed {
			t.Errorf("%s: %s", r.Check.ID, r.Message)
		}
	}
}

// growStack uses about n KiB of the stack.
func growStack(n int) byte {
	var frame [1 << 10]byte
	if n > 0 {
		frame[n] = growStack(n - 1)
	}
	return frame[n/2]
}

// The garbage collector moves a stack when it shrinks it. Before creack/pty 1.1.25, a program could then get
// /dev/pts/0, which may be the user's own terminal.
func TestTerminalOpensWhileTheStackMoves(t *testing.T) {
	open := func() *os.File {
		ours, theirs, err := pty.Open()
		if err != nil {
			t.Fatal(err)
		}
		defer theirs.Close()
		if number, _ := unix.IoctlGetUint32(int(ours.Fd()), unix.TIOCGPTN); theirs.Name() != fmt.Sprint("/dev/pts/", number) {
			t.Fatalf("the other side of terminal %d is %s", number, theirs.Name())
		}
		return ours
	}
	defer open().Close() // so that no other has the number 0
	go func() {
		for t.Context().Err() == nil {
			runtime.GC()
		}
	}()
	for range 2000 {
		growStack(60)
		open().Close()
	}
}
