package main

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// An interrupted run reports what it knows, but has no verdict and no grade, even if
// checks have passed.
func TestInterruptedCheck(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	ctx, cancel := context.WithCancel(t.Context())
	file := filepath.Join(t.TempDir(), "results.json")
	before := make(chan string, 1)
	go func() {
		for range 3 { // by then, the check whether the server accepts a connection has passed
			if conn, err := silent.Accept(); err == nil {
				defer conn.Close()
			}
		}
		text, _ := os.ReadFile(file)
		before <- string(text)
		cancel()
	}()
	var out, errs bytes.Buffer
	args := []string{"check", "server", silent.Addr().String(), "--step", "6", "--timeout", "1m", "--gradescope", file}
	if code := run(ctx, args, world{out: &out, err: &errs}); code != exitInterrupted {
		t.Errorf("exit code %d", code)
	}
	if text := <-before; !strings.Contains(text, "still running") {
		t.Errorf("before its end the file says: %s", text)
	}
	results, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"The run ended early: interrupted", `No verdict and no grade: of 3 checks, [12] ran and 0 failed\.`} {
		if re := regexp.MustCompile(want); !re.MatchString(out.String()) || !re.Match(results) {
			t.Errorf("the report does not say %q:\n%s\n%s", want, out.String(), results)
		}
	}
}

// If a run cannot begin, its files say that there is no verdict. Nothing of an earlier
// run is left in them.
func TestFilesWithoutVerdict(t *testing.T) {
	closed, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	closed.Close()
	for says, args := range map[string][]string{
		"connection refused":         {"check", "server", closed.Addr().String()},
		"choose a step from 1":       {"check", "server", "--step", "99"},
		"start the program":          {"check", "client", "--", "no-such-program", "{port}"},
		"no check or rule is called": {"check", "client", "--only", "nonsense", "--", "true", "{port}"},
		"there is no flag --stepp":   {"check", "server", "--allow-remote", "--stepp", "3"},
		"is not a whole number":      {"check", "sum-client", "--step", "three", "--", "true", "{port}"},
		"is not one address":         {"check", "sum-server", "127.0.0.1", "1301"},
		"name the kind of program":   {"check", "127.0.0.1"},
	} {
		t.Run(says, func(t *testing.T) {
			var out, errs bytes.Buffer
			dir := t.TempDir()
			files := []string{
				"--json", "-", "--junit", filepath.Join(dir, "j.xml"), "--gradescope", filepath.Join(dir, "g.json"), "--html", filepath.Join(dir, "h.html"),
			}
			if at := slices.Index(args, "--"); at >= 0 { // it is read even behind a wrong argument
				args = slices.Insert(slices.Clone(args), at, files...)
			} else {
				args = slices.Concat(args, files)
			}
			for at := 2; at < len(files); at += 2 {
				writeOldReport(t, files[at], files[at+1])
			}
			if code := run(t.Context(), args, world{out: &out, err: &errs}); code != exitNoVerdict || errs.Len() == 0 {
				t.Errorf("exit code %d: %s", code, errs.String())
			}
			if !strings.Contains(out.String(), `"verdict": "none"`) {
				t.Errorf("the JSON does not say that it is no verdict:\n%s", out.String())
			}
			for _, file := range []string{"j.xml", "g.json", "h.html"} {
				written, err := os.ReadFile(filepath.Join(dir, file))
				if err != nil || bytes.Contains(written, []byte("old ")) ||
					!bytes.Contains(written, []byte("No verdict and no grade")) || !bytes.Contains(written, []byte(says)) {
					t.Errorf("%s: %v, %s", file, err, written)
				}
			}
		})
	}
}

// writeOldReport writes a report of this flag, which ends in the word "old" many times.
func writeOldReport(t *testing.T, flag, file string) {
	t.Helper()
	var report bytes.Buffer
	run(t.Context(), []string{"check", "server", "--step", "98", flag, "-"}, world{out: &report, err: io.Discard})
	if err := os.WriteFile(file, []byte(report.String()+strings.Repeat("old ", 1<<12)), 0o600); err != nil {
		t.Fatal(err)
	}
}

// If one file cannot be written, the others still lose their old grades.
func TestOneFileOfTwo(t *testing.T) {
	for _, flag := range []string{"--html", "--junit", "--gradescope"} {
		other := map[string]string{"--html": "--junit", "--junit": "--gradescope", "--gradescope": "--html"}[flag]
		file := filepath.Join(t.TempDir(), "old.json")
		writeOldReport(t, other, file)
		var errs bytes.Buffer
		code := run(t.Context(), []string{"check", "server", flag, t.TempDir(), other, file}, world{out: io.Discard, err: &errs})
		written, err := os.ReadFile(file)
		if code != exitNoVerdict || !strings.Contains(errs.String(), flag) || err != nil ||
			!bytes.Contains(written, []byte("No verdict")) || bytes.Contains(written, []byte("old ")) {
			t.Errorf("exit code %d, %q; the file of %s: %v, %q", code, errs.String(), other, err, written)
		}
	}
}

// Writing to a closed pipe ends the program, so the files must lose their old grades before that.
func TestFilesBeforeStandardOutput(t *testing.T) {
	file := filepath.Join(t.TempDir(), "old.json")
	writeOldReport(t, "--gradescope", file)
	out := &spy{file: file}
	run(t.Context(), []string{"check", "server", "--json", "-", "--gradescope", file, "--bogus"}, world{out: out, err: io.Discard})
	if !bytes.Contains(out.saw, []byte("No verdict")) || bytes.Contains(out.saw, []byte("old ")) {
		t.Errorf("at the first output, the file had %.300q", out.saw)
	}
}

// spy is a writer that reads a file at its first write.
type spy struct {
	file string
	saw  []byte
}

func (s *spy) Write(p []byte) (n int, err error) {
	if s.saw == nil {
		s.saw, err = os.ReadFile(s.file)
	}
	return len(p), err
}

// If a server cannot start on a port that closed connections block, the error names that cause.
func TestBlockedPortIsNamed(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("NOT RUN: connections block a port in other ways here")
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	left, err := l.Accept()
	if err = errors.Join(err, l.Close()); err != nil {
		t.Fatal(err)
	}
	defer left.Close()
	var errs bytes.Buffer
	code := run(t.Context(), []string{"check", "server", l.Addr().String(), "--", "false"}, world{out: io.Discard, err: &errs})
	if code != exitNoVerdict || !strings.Contains(errs.String(), "SO_REUSEADDR") {
		t.Errorf("exit code %d, %q", code, &errs)
	}
}

func TestShellWords(t *testing.T) {
	got := shellWords([]string{"java", "-cp", "a b", "it's", "", "{port}", "$HOME", "x=1"})
	if want := `java -cp 'a b' 'it'\''s' '' '{port}' '$HOME' x=1`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// The command for the same check has all flags that matter, in front of the command of a
// client.
func TestAgain(t *testing.T) {
	cmd := newCheckClient(world{}, "client", 1300)
	err := cmd.Flags().Parse([]string{"--step", "6", "--json", "-", "--only", "x", "--seed", "5", "--keys", "my keys.toml", "--", "java", "Client"})
	if err != nil {
		t.Fatal(err)
	}
	got := again(cmd, nil, cmd.Flags().Args())("--seed 5 --only y")
	if want := "client --step 6 --keys 'my keys.toml' --seed 5 --only y -- java Client"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
