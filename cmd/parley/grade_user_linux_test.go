package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"parley/internal/conform/drive"
)

// gradeInContainer grades a class with --separate-user, and returns all that parley prints. As in a
// container, root may not trace the processes of other users.
func gradeInContainer(t *testing.T, class string, flags ...string) string {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("NOT RUN: it needs root")
	}
	results := t.TempDir()
	if err := os.Chmod(filepath.Dir(results), 0o711); err != nil {
		t.Fatal(err)
	}
	args := []string{"--bounding-set=-sys_ptrace", "parley", "grade", class, "--separate-user", "--results", results, "--json", "-"}
	out, err := exec.CommandContext(t.Context(), "setpriv", append(args, flags...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return string(out)
}

// A process that hides from the checker ends with its job. So do the files in /tmp, which the user
// of the next job could not replace.
func TestSeparateUserLeavesNothing(t *testing.T) {
	class, file := t.TempDir(), fmt.Sprint("/tmp/parley-test-", os.Getpid())
	t.Cleanup(func() { _ = os.Remove(file) })
	submission(t, class+"/eve", "sum-server", "false", "build.sh",
		"touch "+file+` && echo $(setsid env -i sh -c 'echo hidden=$$; exec sleep 20 >&- 2>&-' &); exit 1`)
	out := gradeInContainer(t, class, "--build", "sh build.sh")
	found := regexp.MustCompile(`hidden=(\d+)`).FindStringSubmatch(out)
	if found == nil {
		t.Fatal(out)
	}
	if command, _ := os.ReadFile("/proc/" + found[1] + "/cmdline"); len(command) > 0 { // a zombie has none
		t.Errorf("still running: %q", command)
	}
	if _, err := os.Stat(file); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("%s is still there: %v", file, err)
	}
}

// The checker finds the processes and sockets of the other user.
func TestSeparateUserIsSeen(t *testing.T) {
	class := t.TempDir()
	if _, err := os.Stat("/usr/bin/python3"); err != nil {
		t.Skip("NOT RUN:", err)
	}
	other, err := drive.FreeAddress(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := strings.Cut(other, ":")
	submission(t, class+"/eve", "sum-server", "/usr/bin/python3 server.py", "server.py",
		"import socket, time\nwith socket.create_server(('127.0.0.1', "+port+")): time.sleep(90)")
	if out := gradeInContainer(t, class, "--course", courseWithFreePort(t)); !strings.Contains(out, "listens on "+other) {
		t.Error(out)
	}
}

// Programs open /dev/stdout and its like by name. parley's own tools never come from a submission.
func TestProtectedProgramsOpenTheirOutput(t *testing.T) {
	class := t.TempDir()
	submission(t, class+"/eve", "sum-server", "sh run.sh", "run.sh", "true </dev/stdin >/dev/stdout; exit 4$?")
	for _, tool := range []string{"bwrap", "setpriv", "env", "chown"} {
		if err := os.WriteFile(filepath.Join(class, "eve", tool), []byte("#!/bin/sh\nexit 7"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", ".:"+os.Getenv("PATH"))
	flags := []string{"--build", "echo >/dev/stderr", "--course", courseWithFreePort(t)}
	if got := gradesOf(t, class, flags...)["eve"]["remarks"]; !strings.Contains(got, "exit status 40") {
		t.Errorf("in the sandbox: %q", got)
	}
	if out := gradeInContainer(t, class, flags...); !strings.Contains(out, "exit status 40") {
		t.Errorf("as a separate user: %s", out)
	}
}

// A teacher who keeps grades private still has the sandbox.
func TestSandboxWithAStrictUmask(t *testing.T) {
	class := t.TempDir()
	submission(t, class+"/eve", "sum-server", "true")
	gradesOf(t, class, "--build", "false") // it skips if there is no sandbox at all
	script := `umask 077; exec parley grade "$0" --results "$1" --build "false" --csv -`
	if out, _ := exec.CommandContext(t.Context(), "sh", "-c", script, class, t.TempDir()).CombinedOutput(); !strings.Contains(string(out), "exit status") ||
		strings.Contains(string(out), "no sandbox") {
		t.Errorf("%s", out)
	}
}

// courseWithFreePort returns the file of a course whose sum server has a free port.
func courseWithFreePort(t *testing.T) string {
	t.Helper()
	address, err := drive.FreeAddress(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := strings.Cut(address, ":")
	file := filepath.Join(t.TempDir(), "course.toml")
	if err := os.WriteFile(file, []byte("sum-server.port = "+port), 0o644); err != nil {
		t.Fatal(err)
	}
	return file
}

// parley would get all points as a submission. It is often installed next to compilers.
func TestSandboxHidesParleyInAVisibleFolder(t *testing.T) {
	class := t.TempDir()
	submission(t, class+"/eve", "sum-server", "true")
	gradesOf(t, class, "--build", "false") // it skips if there is no sandbox at all
	parley, _ := exec.LookPath("parley")
	args := []string{"grade", class, "--results", t.TempDir(), "--read", filepath.Dir(parley), "--build", parley + " version && exit 7", "--csv", "-"}
	if out, _ := exec.CommandContext(t.Context(), parley, args...).CombinedOutput(); !strings.Contains(string(out), "exit status 126") {
		t.Errorf("%s", out)
	}
}

// The terminal's Ctrl+C must not reach the judge: a second one would end it before it has tidied up.
func TestJudgeHasItsOwnGroup(t *testing.T) {
	class := t.TempDir()
	submission(t, class+"/eve", "sum-server", "true", "build.sh", `set -- $(cat /proc/$PPID/stat); [ $1 = $5 ]; exit 4$?`)
	if out := gradeInContainer(t, class, "--build", "sh build.sh"); !strings.Contains(out, "exit status 40") {
		t.Error(out)
	}
}

// A typo must not lead to the advice to do without the sandbox.
func TestMissingFolderToRead(t *testing.T) {
	t.Parallel()
	runs(t.Context(), t, "", exitNoVerdict, "--read: ", "grade", t.TempDir(), "--results", t.TempDir(), "--read", "/no/such/folder")
}
