package progress_test

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/rig"
)

// watcher is a student in front of `parley course watch`.
type watcher struct {
	student
	keys    chan byte
	printed chan string
}

func (s student) watch(part conform.Target) *watcher {
	w := &watcher{s, make(chan byte), make(chan string, 1000)}
	s.Out = w
	go func() {
		defer close(w.printed)
		s.Watch(s.t.Context(), part, w.keys)
	}()
	s.t.Cleanup(func() {
		for text := range w.printed {
			s.t.Log(text)
		}
	})
	return w
}

func (w *watcher) Write(text []byte) (int, error) {
	w.printed <- string(text)
	return len(text), nil
}

// sees waits for texts in their order, and returns all that was printed until then.
func (w *watcher) sees(texts ...string) string {
	w.t.Helper()
	var screen strings.Builder
	for timeout := time.After(2 * time.Minute); len(texts) > 0; {
		select {
		case text := <-w.printed:
			if screen.WriteString(text); strings.Contains(text, texts[0]) {
				texts = texts[1:]
			}
		case <-timeout:
			w.t.Fatalf("want %q after:\n%s", texts[0], &screen)
		}
	}
	return screen.String()
}

func TestWatch(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.Course.Server.Step, s.Course.Client.Step = 3, 1
	s.Course.Parts = []conform.Target{conform.Client, conform.Server}
	s.solve(conform.Server, 1, "connection.close()", "pass")
	w := s.watch(conform.Server)
	w.sees("Step 3 does not pass yet.", "q quit")
	w.keys <- 'h'
	first := w.sees("q quit")
	if w.keys <- 'h'; w.sees("q quit") == first {
		t.Errorf("the same hint twice: %s", first)
	}

	s.solve(conform.Server, 3)
	w.sees("step 3 passes now", "All steps pass.")
	s.solve(conform.Server, 1, "connection.close()", "pass")
	w.sees("Step 3, which worked, is broken.")
	s.solve(conform.Server, 3, "while True:", "while True")
	w.sees("SyntaxError", "It does not build.")
	s.solve(conform.Server, 3, "import socket", "")
	if screen := w.sees("NameError", "It does not start any more."); strings.Contains(screen, "Step 1") {
		t.Errorf("a typo must not send the student back to step 1:\n%s", screen)
	}

	s.solve(conform.Server, 3, "import time", "import time; time.sleep(600)")
	w.sees("Checking the server")
	s.solve(conform.Client, 1) // while the server hangs
	if screen := w.sees("Checking the client", "All steps pass."); strings.Contains(screen, "server ") {
		t.Errorf("a save must cancel the run, and check only its own part:\n%s", screen)
	}

	s.solve(conform.Server, 3)
	w.sees("Checking the server")
	w.keys <- 'a'
	w.sees("Checking all parts", "client      ✓", "server      ✓✓✓")
	w.keys <- 'q'
}

func TestWaysOfSaving(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	file := filepath.Join(s.Folder, "server", "server.py")
	w := s.watch(conform.Server)
	w.sees("q quit")
	for editor, save := range map[string]func(text string){
		"VS Code": func(text string) { write(t, file, text) },
		"vim": func(text string) {
			must(t, os.Rename(file, file+"~"))
			write(t, file, text)
			must(t, os.Remove(file+"~"))
		},
		"IntelliJ": func(text string) {
			write(t, file+"___jb_tmp___", text)
			must(t, os.Rename(file, file+"___jb_old___"))
			must(t, os.Rename(file+"___jb_tmp___", file))
			must(t, os.Remove(file+"___jb_old___"))
		},
	} {
		save("print('saved by " + editor + "')")
		w.sees("saved by "+editor, "q quit")
	}
}

func TestOnlySourcesCount(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	for i, name := range []string{
		"server/s.ts", "client/client.py", "server/chat.log", "server/.#server.py", "server/build/made.py", "server/s.js", "server/s.d.ts",
	} {
		file := filepath.Join(s.Folder, name)
		must(t, os.MkdirAll(filepath.Dir(file), 0o700))
		write(t, file, "")
		must(t, os.Chtimes(file, time.Time{}, time.Now().Add(time.Duration(i+1)*time.Hour)))
	}
	if got := s.Current(); got != conform.Client {
		t.Errorf("the part in work is the %s", got)
	}
}

func TestPortOfALeftover(t *testing.T) {
	t.Parallel()
	leftover, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer leftover.Close()
	s := newStudent(t, "python")
	s.Course.Server.Port = leftover.Addr().(*net.TCPAddr).Port
	write(t, filepath.Join(s.Folder, "project.toml"), "[server]\nrun = 'python3 server/server.py'")
	w := s.watch(conform.Server)
	w.sees("in use", "q quit")
	leftover.Close()
	w.keys <- '\r'
	w.sees("TODO step 1")
}

// No check runs before this one, so the run looks at a server that it has not started yet.
func TestFirstLookAtACheckThatRunsAlone(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.solve(conform.SumServer, 1, ".start()", ".run()")
	w := s.watch(conform.SumServer)
	if screen := w.sees("sum-several-clients", "q quit"); strings.Count(screen, "\n") >= 24 {
		t.Errorf("the failure scrolls out of a small terminal:\n%s", screen)
	}
	w.keys <- 'd'
	w.sees("Events", "q quit")
	s.solve(conform.SumServer, 1)
	w.sees("At first sight", "All steps pass.")
}

func TestHintAfterAllParts(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.Course.Parts, s.Course.Server.Step = []conform.Target{conform.Server, conform.Client}, 1
	s.solve(conform.Server, 1)
	w := s.watch(conform.Server)
	w.sees("q quit")
	w.keys <- 'a'
	w.sees("hint client 1", "q quit")
	w.keys <- 'h'
	w.sees("What does your program have to know")
}

func TestWatchShowsWhatIsKnown(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.Course.Parts = []conform.Target{conform.SumClient, conform.Server}
	write(t, filepath.Join(s.Folder, "project.toml"), "language = 'python'\n[sum-client]\nrun = 'python3 -c pass {port}'")
	w := s.watch(conform.Server)
	w.sees("how to start the server", "q quit")
	w.keys <- 'a'
	if screen := w.sees("q quit"); !strings.Contains(screen, "FAILED") || !strings.Contains(screen, "how to start the server") {
		t.Errorf("the screen has %q", screen)
	}
}

func TestWatchAtTheTimeLimit(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.solve(conform.Server, 14)
	ctx, quit := context.WithCancel(t.Context())
	defer quit()
	screen := &impatient{pattern: regexp.MustCompile(`step 14, [1-9]|q quit`)}
	screen.interrupt = func() {
		if s.Course.Limits.Time = time.Nanosecond; strings.Contains(screen.String(), "q quit") { // from the next run on
			quit()
		}
	}
	s.Out, s.Terminal = screen, true
	if s.Watch(ctx, conform.Server, nil); !strings.Contains(screen.String(), "Stopped without a verdict") {
		t.Errorf("the screen has %q", screen)
	}
}

// The checks of a client with a fixed port leave connections on it.
func TestPortAfterAClient(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	client, err := net.Dial("tcp", l.Addr().String())
	must(t, err)
	defer client.Close()
	left, err := l.Accept()
	must(t, err)
	defer left.Close()
	must(t, rig.Release(l))
	s := newStudent(t, "python")
	s.Course.Server.Port = l.Addr().(*net.TCPAddr).Port
	write(t, filepath.Join(s.Folder, "project.toml"), "[server]\nrun = 'false'")
	s.check(conform.Server, 1, "SO_REUSEADDR")
}
