package main

import (
	"bufio"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"parley/internal/history"
)

// A stamped sender gets its answer after its message is on disk. In the system calls of a
// server, each answer follows a successful sync of the file that began after the previous
// answer.
//
// Rules: X-4
func TestEveryAnswerIsAfterASync(t *testing.T) {
	dir := t.TempDir()
	program, trace, addrs := traceable(t), filepath.Join(dir, "trace"), filepath.Join(dir, "addrs")
	server := exec.CommandContext(t.Context(), "strace", "-f", "-y", "-s", "16", "-e", "trace=fsync,fdatasync,write,writev,sendto,sendmsg", "-o", trace,
		program, "serve", "--listen", "127.0.0.1:0", "--sum", "off", "--web", "off", "--spam-rate", "0", "--log-level", "error",
		"--history", filepath.Join(dir, "said.db"), "--addr-file", addrs)
	server.Stderr = t.Output()
	greeting, err := server.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	if _, err := bufio.NewReader(greeting).ReadString('\n'); err != nil {
		_ = server.Wait()
		t.Fatal(err)
	}
	const messages = 50
	sayOneByOne(t, chatAddress(t, addrs), messages)
	interruptChild(t, server.Process.Pid)
	_ = server.Wait()
	text, err := os.ReadFile(trace)
	if err != nil {
		t.Fatal(err)
	}
	syncs, answers := countSyncs(t, string(text))
	if answers != messages || syncs < messages {
		t.Errorf("%d answers and %d syncs of %d messages", answers, syncs, messages)
	}
	t.Logf("%d syncs before %d answers", syncs, answers)
}

// A backup goes to the disk in parts, so that a server's commits do not wait behind all of it.
func TestBackupIsSyncedInParts(t *testing.T) {
	for _, served := range []bool{false, true} {
		trace, err := traceBackup(t, served)
		if err != nil || !regexp.MustCompile(`(?s)fdatasync\(\S+unfinished-\d+>.*write\(\S+unfinished-`).MatchString(trace) {
			t.Errorf("served: %v; no sync before the last write (%v):\n%s", served, err, trace)
		}
	}
}

func TestBackupToAFullDisk(t *testing.T) {
	for _, served := range []bool{false, true} {
		trace, err := traceBackup(t, served, "-e", "inject=fdatasync:error=ENOSPC")
		if err == nil || !regexp.MustCompile("disk is full|no space left").MatchString(trace) {
			t.Errorf("served: %v; %v:\n%s", served, err, trace)
		}
	}
}

// A network drive can hang in close(2), for which SQLite usually takes a lock of the whole process.
func TestBackupHangsInClose(t *testing.T) {
	program := traceable(t)
	backup, _ := emptyHistory(t)
	trace, tracer, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer trace.Close()
	defer tracer.Close()
	server, address := startServerWith(t, func(server *exec.Cmd) {
		args := []string{"-f", "-P", backup, "-e", "trace=close", "-e", "signal=none", "-e", "inject=close:delay_enter=60s", program}
		*server = *exec.Command("strace", append(args, server.Args[1:]...)...)
		server.Stderr, server.SysProcAttr = tracer, &syscall.SysProcAttr{Setpgid: true}
	}, "--history", backup+".live", "--history-backup", backup, "--log-level", "error")
	defer server.Wait()
	defer syscall.Kill(-server.Process.Pid, syscall.SIGKILL)
	trace.SetDeadline(time.Now().Add(patience))
	if text, err := bufio.NewReader(trace).ReadString('('); !strings.HasSuffix(text, "close(") {
		t.Fatal(text, err)
	}
	sayOneByOne(t, address, 3)
}

// traceable returns a name by which strace can start the program.
func traceable(t *testing.T) string {
	if err := exec.Command("strace", "true").Run(); err != nil {
		t.Skip("strace does not work here: ", err)
	}
	t.Setenv("GODEBUG", "asyncpreemptoff=1") // strace fails if Go's SIGURG reaches a thread during the exit
	program := filepath.Join(t.TempDir(), "parley")
	if err := os.Symlink(os.Args[0], program); err != nil { // its name makes it the program: see TestMain
		t.Fatal(err)
	}
	return program
}

// traceBackup returns the output and the system calls of a backup. The flags are for strace.
func traceBackup(t *testing.T, served bool, flags ...string) (string, error) {
	program := traceable(t)
	file, db := emptyHistory(t)
	_, err := db.Exec("CREATE TABLE padding AS SELECT zeroblob(1 << 19); DROP TABLE padding") // free pages for several parts
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	h, err := history.Open(history.Options{File: file})
	if err != nil {
		t.Fatal(err)
	}
	if served {
		defer h.Close(t.Context())
	} else {
		h.Close(t.Context())
	}
	trace, err := exec.Command("strace", append(flags, "-f", "-y", "-e", "trace=write,fdatasync",
		program, "history", "backup", file, "--to", file+".copy")...).CombinedOutput()
	return string(trace), err
}

// interruptChild ends the program that strace has started. strace ignores the signal, and ends
// with the program.
func interruptChild(t *testing.T, strace int) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%d/children", strace, strace))
	if err != nil {
		t.Fatal(err)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	if err != nil {
		t.Fatal(err)
	}
	child, err := os.FindProcess(pid)
	if err == nil {
		err = child.Signal(os.Interrupt)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// sayOneByOne sends each message after the answer to the previous one.
func sayOneByOne(t *testing.T, address string, messages int) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	lines := bufio.NewScanner(conn)
	fmt.Fprint(conn, "stamp\n")
	lines.Scan()
	for i := range messages {
		fmt.Fprintf(conn, "msg %d\n", i)
		if !lines.Scan() || !strings.HasPrefix(lines.Text(), "msgok 0 1") {
			t.Fatalf("answer %q, %v", lines.Text(), lines.Err())
		}
	}
}

var (
	called  = regexp.MustCompile(`^(\d+) +(?:fsync|fdatasync)\(\d+<[^>]*/said\.db-wal>(.*)$`)
	resumed = regexp.MustCompile(`^(\d+) +<\.\.\. (?:fsync|fdatasync) resumed>(.*)$`)
)

// countSyncs counts the successful syncs and the answers in a trace. A sync must precede each
// answer.
func countSyncs(t *testing.T, trace string) (syncs, answers int) {
	open := make(map[string]int) // by thread: how many answers there were when its sync began
	covered := -1                // the most of these of a sync that has ended
	for line := range strings.Lines(trace) {
		line = strings.TrimSuffix(line, "\n")
		end := ""
		if m := called.FindStringSubmatch(line); m != nil {
			open[m[1]] = answers
			end = m[2]
		}
		m := resumed.FindStringSubmatch(line)
		if m != nil {
			end = m[2]
		}
		if strings.HasSuffix(end, "= 0") {
			thread, _, _ := strings.Cut(line, " ")
			if began, ok := open[thread]; ok {
				covered = max(covered, began)
				delete(open, thread)
				syncs++
			}
		}
		if strings.Contains(line, `"msgok 0 `) {
			if covered < answers {
				t.Errorf("answer %d is before its sync: %s", answers, line)
			}
			answers++
		}
	}
	return syncs, answers
}
