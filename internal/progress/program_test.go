package progress_test

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/course"
	"parley/internal/progress"
)

func write(t *testing.T, file, text string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestBuildFails(t *testing.T) {
	p := &progress.Program{Folder: t.TempDir(), Course: course.Default(), Command: course.Program{Build: "cat errors && exit 1"}}
	write(t, filepath.Join(p.Folder, "errors"), strings.Repeat("Downloading\n", 20_000)+`# chat/client
Chat.java:2: warning: deprecated
	in that line
chat.c:2:1: note: include a header
client/main.go:3:1: syntax error
	in this line
client/main.go:5:1: another one
`)
	failure, ok := errors.AsType[*progress.BuildError](p.Build(t.Context()))
	if !ok || failure.First() != "client/main.go:3:1: syntax error\n\tin this line" {
		t.Errorf("%+v", failure)
	}
}

// Before version 14, gcc only warns of a misspelled function. The linker then knows no line.
func TestFirstErrorOfAMisspelledFunction(t *testing.T) {
	const (
		other   = "a.c:1:9: warning: implicit declaration of function ‘close’\n"
		warning = "a.c:2:19: warning: implicit declaration of function ‘prinf’; did you mean ‘printf’?\n"
		linker  = "/usr/bin/ld: a.o: in function `main':\na.c:(.text+0x14): undefined reference to `prinf'"
	)
	if got := (&progress.BuildError{Printed: other + warning + other + linker}).First(); got != warning+linker {
		t.Errorf("got %q", got)
	}
}

func TestFirstErrorOfBuildTools(t *testing.T) {
	for want, printed := range map[string]string{
		"[ERROR] /a/Chat.java:[12,5] first": "[INFO] Scanning\n[WARNING] /a/Chat.java:[2,1] old\n" +
			"[\x1b[1;31mERROR\x1b[m] /a/Chat.java:[12,5] first\n[ERROR] /a/Chat.java:[13,5] second\n",
		"[ERROR] a test failed":                                 "Jan 02, 2027 1:30:02 AM Chat main\n[12:30:02] up\n2027-01-02T12:30:02 up\n[ERROR] a test failed\n",
		"[ERROR] invalid target release":                        strings.Repeat("[INFO] step\n", 20) + "[ERROR] invalid target release\n",
		strings.Repeat("-- step\n", 11) + "undefined reference": strings.Repeat("-- step\n", 20) + "undefined reference\n",
		"/usr/bin/ld: main" + strings.Repeat("\nmore", 11):      "/usr/bin/ld: main" + strings.Repeat("\nmore", 20),
		"A.java:4: error\nf(0, n);":                             "A.java:4: error\nf(0, n);\n",
		"/a/Chat.cs(12,5): error CS1002":                        "Restored\n/a/Chat.cs(2,1): warning CS0168\n/a/Chat.cs(12,5): error CS1002\n/a/Chat.cs(13,5): error CS1513\n",
	} {
		if got := (&progress.BuildError{Printed: printed}).First(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestNoCompiler(t *testing.T) {
	p := &progress.Program{Folder: t.TempDir(), Course: course.Default(), Command: course.Program{Build: "javac Chat.java"}}
	t.Setenv("PATH", "")
	if err := p.Build(t.Context()); err == nil || !strings.Contains(err.Error(), "there is no javac on this machine: install a JDK") {
		t.Error(err)
	}
}

// Build tools leave a daemon, which may keep their output open.
func TestBuildLeavesAProcess(t *testing.T) {
	p := &progress.Program{Folder: t.TempDir(), Course: course.Default(), Command: course.Program{Build: "while echo; do sleep 1; done &"}}
	if err := p.Build(t.Context()); err != nil {
		t.Error(err)
	}
}

// The compiler of a cancelled build would write an old program, which the next build takes for a new one.
func TestCancelledBuildLeavesNoProcess(t *testing.T) {
	folder := t.TempDir()
	pipe := filepath.Join(folder, "pipe")
	if err := exec.Command("mkfifo", pipe).Run(); err != nil {
		t.Skip(err)
	}
	p := &progress.Program{Folder: folder, Course: course.Default(), Command: course.Program{Build: "(sleep 20; echo left) >pipe & wait"}}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var building sync.WaitGroup
	defer building.Wait()
	building.Go(func() { _ = p.Build(ctx) })
	output, err := os.Open(pipe) // it waits for the build
	must(t, err)
	defer output.Close()
	cancel()
	if text, _ := io.ReadAll(output); len(text) > 0 { // it ends with the last process
		t.Errorf("the build has printed %q", text)
	}
}

// make deletes a half-written file only after a signal that it can catch.
func TestCancelledBuildMayTidyUp(t *testing.T) {
	folder := t.TempDir()
	pipe := filepath.Join(folder, "pipe")
	if err := exec.Command("mkfifo", pipe).Run(); err != nil || signal.Ignored(syscall.SIGHUP) {
		t.Skip("it needs pipes and SIGHUP: ", err)
	}
	p := &progress.Program{Folder: folder, Course: course.Default(), Command: course.Program{Build: "trap 'echo >tidy' HUP; sleep 20 >pipe & wait"}}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var building sync.WaitGroup
	building.Go(func() { _ = p.Build(ctx) })
	output, err := os.Open(pipe) // it waits for the build
	must(t, err)
	defer output.Close()
	cancel()
	building.Wait()
	_, err = os.Stat(filepath.Join(folder, "tidy"))
	must(t, err)
}

// A zip file or Windows drops the permission.
func TestScriptIsNotExecutable(t *testing.T) {
	for _, command := range []course.Program{{Build: "./gradlew", Run: "true {port}"}, {Run: "./gradlew {port}"}} {
		p := &progress.Program{Part: conform.SumServer, Folder: t.TempDir(), Course: course.Default(), Command: command}
		write(t, filepath.Join(p.Folder, "gradlew"), "#!/bin/sh")
		if _, err := p.Assess(t.Context(), 0); err == nil || !strings.Contains(err.Error(), "chmod +x ./gradlew") {
			t.Errorf("%v: %v", command, err)
		}
	}
}

func TestTimeLimits(t *testing.T) {
	c := course.Default()
	c.Limits.Build, c.Limits.Time = time.Millisecond, 2*time.Millisecond
	for want, command := range map[string]course.Program{
		"the build did not finish within 1ms":  {Build: "sleep 20", Run: "true {port}"},
		"the checks did not finish within 2ms": {Run: "sleep 20 {port}"},
	} {
		p := &progress.Program{Part: conform.SumServer, Folder: t.TempDir(), Course: c, Command: command}
		if _, err := p.Assess(t.Context(), 0); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

// An editor may add a package to a class. Then javac writes it elsewhere, and the old one would be checked.
func TestBuildLeavesNoOldClass(t *testing.T) {
	p := &progress.Program{Part: conform.Server, Folder: t.TempDir(), Course: course.Default()}
	p.Command.Build = "javac Chat.java -d build/server/"
	output := filepath.Join(p.Folder, "build", "server")
	must(t, os.MkdirAll(output, 0o700))
	write(t, filepath.Join(output, "Chat.class"), "old")
	write(t, filepath.Join(output, "jokes.txt"), "by the student")
	write(t, filepath.Join(p.Folder, "Chat.java"), "package moved; class Chat {}")
	if _, err := exec.LookPath("javac"); err != nil {
		t.Skip("NOT RUN: ", err)
	}
	must(t, p.Build(t.Context()))
	for file, want := range map[string]bool{"Chat.class": false, "moved/Chat.class": true, "jokes.txt": true} {
		if _, err := os.Stat(filepath.Join(output, file)); (err == nil) != want {
			t.Errorf("%s: %v", file, err)
		}
	}
}

func TestFirstErrorIsShort(t *testing.T) {
	if got := (&progress.BuildError{Printed: strings.Repeat("progress\r", 20_000)}).First(); len(got) > 16<<10 {
		t.Errorf("it has %d bytes", len(got))
	}
}
