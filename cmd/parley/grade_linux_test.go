package main

import (
	"bytes"
	"encoding/csv"
	"errors"
	"flag"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/catalog"
	"parley/internal/conform/zoo"
)

var (
	submissions = flag.Int("submissions", 5, "number of submissions that TestGradeClass grades")
	gradings    = flag.Int("gradings", 1, "how often it grades them")
)

// submission writes a program of a student into its folder.
func submission(t *testing.T, folder, part, command string, files ...string) {
	t.Helper()
	if err := os.MkdirAll(folder, 0o755); err != nil {
		t.Fatal(err)
	}
	files = append(files, "project.toml", fmt.Sprintf("[%s]\nrun = '''%s'''\n", part, command))
	for i := 0; i < len(files); i += 2 {
		if err := os.WriteFile(filepath.Join(folder, files[i]), []byte(files[i+1]), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// gradesOf grades a class in the sandbox and returns the rows of its CSV file by name. The
// submissions may use parley's own program.
func gradesOf(t *testing.T, class string, flags ...string) map[string]map[string]string {
	t.Helper()
	parley, err := exec.LookPath("parley") // testscript.Main has put it there
	if err != nil {
		t.Fatal(err)
	}
	args := slices.Concat([]string{"grade", class, "--results", t.TempDir(), "--read", filepath.Dir(parley), "--csv", "-"}, flags)
	judge := filepath.Join(t.TempDir(), "parley") // the sandbox hides this one
	if err := os.Link(parley, judge); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), judge, args...)
	root, err := os.Open("/")
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	cmd.ExtraFiles = []*os.File{root} // a shell may have left it open
	var problems bytes.Buffer
	cmd.Stderr = &problems
	out, err := cmd.Output()
	if ended, ok := errors.AsType[*exec.ExitError](err); ok && strings.Contains(problems.String(), "no sandbox") {
		t.Skipf("NOT RUN: %v: %s", ended, &problems)
	}
	if err != nil {
		t.Fatalf("%v: %s", err, &problems)
	}
	rows, err := csv.NewReader(bytes.NewReader(out)).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	grades := make(map[string]map[string]string)
	for _, row := range rows[1:] {
		grades[row[0]] = make(map[string]string)
		for i, cell := range row {
			grades[row[0]][rows[0][i]] = cell
		}
	}
	return grades
}

// programs returns n programs of the zoo: first the correct ones, then some with mistakes of
// every kind.
func programs(n int) []*zoo.Mistake {
	var all []*zoo.Mistake
	for _, kind := range catalog.Targets() {
		all = append(all, zoo.Correct(kind))
	}
	mistakes, left := zoo.All(), n-len(all)
	for i := range left {
		all = append(all, mistakes[i*len(mistakes)/left])
	}
	return all
}

// TestGradeClass grades a class of programs from the zoo. The correct ones get all points.
// Each time, every program gets the same points; make grade-class
// grades 60 of them three times.
func TestGradeClass(t *testing.T) {
	if testing.Short() {
		t.Skip("NOT RUN: it waits for the spam filters of servers")
	}
	class := t.TempDir()
	for _, m := range programs(*submissions) {
		command := "parley zoo client " + m.Name + " {host}:{port}"
		if m.IsServer() {
			command = "parley zoo serve " + m.Name + " {host}:{port}"
		}
		submission(t, filepath.Join(class, m.Name), string(m.Target), command)
	}
	var first map[string]map[string]string
	for range *gradings {
		began := time.Now()
		grades := gradesOf(t, class)
		t.Logf("%d submissions took %v", len(grades), time.Since(began).Round(time.Second))
		if first == nil {
			first = grades
		}
		for _, m := range programs(*submissions) {
			got, before := grades[m.Name], first[m.Name]
			got["remarks"], before["remarks"] = "", "" // they quote what differs each time
			if !maps.Equal(got, before) {
				t.Errorf("%s got %v, and before %v", m.Name, got, before)
			}
			most := 0
			for _, c := range catalog.For(m.Target) {
				if c.HoldsAt(0) && !c.Strict {
					most += c.Points
				}
			}
			if isFull := got["points"] == strconv.Itoa(most); m.Check == "" && !isFull || m.Name == "one-read-one-line" && isFull {
				t.Errorf("%s got %s of %d points", m.Name, got["points"], most)
			}
		}
	}
}

// The sandbox leaves a process behind at each start. No student is blamed for these.
func TestOrphansOfTheSandbox(t *testing.T) {
	class := t.TempDir()
	submission(t, class+"/crashes", "sum-server", "false")
	if got := gradesOf(t, class)["crashes"]["remarks"]; !strings.HasSuffix(got, "exit status 1") {
		t.Errorf("got %q", got)
	}
}

// At step 15 a server forwards messages, and answers nothing yet.
func TestUnfinishedServerGetsItsSteps(t *testing.T) {
	class := t.TempDir()
	submission(t, class+"/alice", "server", "python3 server.py", "server.py", `import socket, threading
everybody, lock = [], threading.Lock()
def serve(me, name):
    with me, me.makefile("rb") as lines:
        for line in lines:
            with lock:
                for other in everybody:
                    if other is not me and line.startswith(b"msg ") and line.endswith(b"\n"):
                        try: other.sendall(b"msg user%d %s\n" % (name, line[4:].strip()))
                        except OSError: pass
server = socket.create_server(("127.0.0.1", 1300))
while True:
    everybody.append(server.accept()[0])
    threading.Thread(target=serve, args=(everybody[-1], len(everybody))).start()
`)
	row := gradesOf(t, class)["alice"]
	if points, _ := strconv.Atoi(row["server 14"]); points < 20 || !strings.Contains(row["remarks"], "up to step 15; the program does not answer; check: A command has") {
		t.Errorf("%s points for step 14: %s", row["server 14"], row["remarks"])
	}
}

// The sandbox hides an interpreter in the teacher's home folder. That is no student's mistake.
func TestMissingInterpreterGivesNoGrade(t *testing.T) {
	class, hidden := t.TempDir(), filepath.Join(t.TempDir(), "python")
	if err := os.WriteFile(hidden, nil, 0o755); err != nil {
		t.Fatal(err)
	}
	submission(t, class+"/hidden", "sum-client", hidden+" {port}")
	submission(t, class+"/shell", "client", "cd . && no-such-java {port}")
	for name, row := range gradesOf(t, class) {
		if row["points"] != "-" || !strings.Contains(row["remarks"], "cannot be started") {
			t.Errorf("%s has %s points: %s", name, row["points"], row["remarks"])
		}
	}
}

// The name of the machine may stand for 127.0.1.1, and localhost for ::1.
func TestClientsReachAnyLocalAddress(t *testing.T) {
	class := t.TempDir()
	client := "parley zoo client " + zoo.Correct(conform.Client).Name
	submission(t, class+"/free", "client", client+" 127.0.1.1:{port}")
	submission(t, class+"/fixed", "client", client+" 127.0.1.1:1300")
	submission(t, class+"/told", "client", "test {host} = 127.0.0.1 && "+client+" {host}:{port}")
	course := filepath.Join(t.TempDir(), "course.toml")
	if err := os.WriteFile(course, []byte("client.step = 1"), 0o644); err != nil {
		t.Fatal(err)
	}
	for name, grade := range gradesOf(t, class, "--course", course) {
		if grade["points"] != "5" {
			t.Errorf("%s got %v", name, grade)
		}
	}
}

// Many programs take their address from gethostbyname(gethostname()), and the sandbox has only loopback.
func TestSandboxIsLocalhost(t *testing.T) {
	class := t.TempDir()
	submission(t, class+"/alice", "sum-client", `test "$(uname -n)" = localhost && exit 42`)
	if got := gradesOf(t, class)["alice"]; !strings.Contains(got["remarks"], "exit status 42") {
		t.Error(got)
	}
}

// The kernel removes a mount if its folder vanishes, as on a network drive that reconnects.
func TestSandboxIsNotMountedInTheResults(t *testing.T) {
	class, results := t.TempDir(), t.TempDir()
	submission(t, class+"/alice", "sum-client", "true; exit 42")
	go func() {
		for tick := time.Tick(time.Millisecond); t.Context().Err() == nil; <-tick {
			os.Remove(results + "/alice/sum-client/disk")
		}
	}()
	if got := gradesOf(t, class, "--results", results)["alice"]; !strings.Contains(got["remarks"], "exit status 42") {
		t.Error(got)
	}
}

// The grader must recognise that in the report of the real checker.
func TestClientOutOfTimeIsLate(t *testing.T) {
	class, settings := t.TempDir(), filepath.Join(t.TempDir(), "course.toml")
	submission(t, class+"/alice", "sum-client", "sleep 60")
	if err := os.WriteFile(settings, []byte(`limits.time = "1s"`), 0o644); err != nil {
		t.Fatal(err)
	}
	if got := gradesOf(t, class, "--course", settings)["alice"]; !strings.Contains(got["remarks"], "if run calls a build tool") {
		t.Error(got)
	}
}

// parley course check accepts a file of keys in every section.
func TestKeysInEverySection(t *testing.T) {
	for _, part := range []string{"sum-client", "sum-server"} {
		class := t.TempDir()
		submission(t, class+"/alice", part, "true; exit 42'''\nkeys = '''keys.toml", "keys.toml", `connect = ["1"]`)
		if got := gradesOf(t, class)["alice"]; !strings.Contains(got["remarks"], "exit status 42") {
			t.Error(part, got)
		}
	}
}

// A build may put its program into /tmp, and Java takes the home folder from the list of users.
func TestUsualPlacesInTheSandbox(t *testing.T) {
	class := t.TempDir()
	submission(t, class+"/alice", "sum-client", "/tmp/built-client", "run.sh",
		"#!/bin/sh\n"+`test "$(getent passwd $(id -u) | cut -d: -f6)" = "$HOME" && exit 42`)
	if got := gradesOf(t, class, "--build", "install run.sh /tmp/built-client")["alice"]; !strings.Contains(got["remarks"], "exit status 42") {
		t.Error(got)
	}
}

// Hostile submissions neither disturb others nor see them, and are named as what they are.
func TestHostileSubmissions(t *testing.T) {
	class, limits := t.TempDir(), filepath.Join(t.TempDir(), "course.toml")
	if err := os.WriteFile(limits, []byte("[limits]\nmemory = '200MiB'\ndisk = '50MiB'\nprocesses = 60\n[sum-client]\npoints = {1 = 10}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	submission(t, class+"/right", "sum-client", "parley zoo client correct-sum-client {host}:{port}")
	outside, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer outside.Close()
	hostile := map[string]struct{ script, named string }{
		"forks":  {"bomb() { bomb | bomb & }; bomb; sleep 1000", "started more than 60 processes and threads"},
		"memory": {"x=x; while :; do x=$x$x; done", "used more than 200MiB of memory"},
		"thread": {`exec /usr/bin/python3 -c 'import ctypes, threading, time
threading.Timer(0.2, lambda: [b"x" * (300 << 20), time.sleep(1000)]).start()
ctypes.CDLL(None).pthread_exit(0)'`, "used more than 200MiB of memory"},
		"files": {"dd if=/dev/zero of=/dev/shm/x bs=1M; exit 1", "filled its disk of 50MiB"},
		"nosy": {`try() { if "$@" 2>&1; then echo "It could $*"; exit; fi; }
			try kill -9 -1
			try ls ` + class + `/right
			try ls /root
			try ls /proc/self/fd/3/
			try cat /etc/shadow
			try touch /x
			try touch /usr/x
			try touch /dev/x
			try unshare --user true
			try grep -vx 0 /proc/sys/net/ipv4/tcp_max_tw_buckets
			try timeout 5 bash -c "exec 3<>/dev/tcp/` + strings.Replace(outside.Addr().String(), ":", "/", 1) + `"
			exit 42`, "exit status 42"},
	}
	for name, h := range hostile {
		submission(t, filepath.Join(class, name), "sum-client", "bash run.sh", "run.sh", h.script)
	}
	grades := gradesOf(t, class, "--course", limits)
	if got := grades["right"]; got["points"] != "10" {
		t.Errorf("the neighbour of hostile programs got %v", got)
	}
	for name, h := range hostile {
		if got := grades[name]; got["points"] != "0" || !strings.Contains(got["remarks"], h.named) {
			t.Errorf("%s: got %v, want %s", name, got, h.named)
		}
	}
}

// Without a sandbox, a separate user cannot change the reports, nor read the teacher's files.
func TestGradeSeparateUser(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("NOT RUN: it needs root")
	}
	class, results := t.TempDir(), t.TempDir()
	submission(t, class+"/eve", "sum-server", "true", "secret", "")
	build := fmt.Sprintf("touch own && test $(stat -c %%a .) = 700 && ! touch ../../report.json && ! cat %s/eve/secret && ! kill -0 $PPID", class)
	remarks := func() string {
		return gradesOf(t, class, "--separate-user", "--results", results, "--build", build+"; exit 4$?")["eve"]["remarks"]
	}
	if got := remarks(); !strings.Contains(got, "other users cannot work in") {
		t.Errorf("below a private folder: %q", got)
	}
	if err := errors.Join(os.Chmod(filepath.Dir(results), 0o711), os.Chmod(class, 0o700)); err != nil {
		t.Fatal(err)
	}
	if got := remarks(); !strings.HasSuffix(got, "exit status 40") {
		t.Errorf("got %q", got)
	}
	if err := os.Symlink("/bin/false", class+"/.secret"); err != nil {
		t.Fatal(err)
	}
	if got := gradesOf(t, class, "--separate-user", "--build", class+"/.secret")["eve"]["remarks"]; !strings.HasSuffix(got, "exit status 126") {
		t.Errorf("a program of the teacher: %q", got)
	}
}
