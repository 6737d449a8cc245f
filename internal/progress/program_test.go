package progress_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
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
	write(t, filepath.Join(p.Folder, "errors"), `# chat/client
client/main.go:3:1: syntax error
	in this line
client/main.go:5:1: another one
`)
	failure, ok := errors.AsType[*progress.BuildError](p.Build(t.Context()))
	if !ok || failure.First() != "client/main.go:3:1: syntax error\n\tin this line" {
		t.Errorf("%+v", failure)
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
