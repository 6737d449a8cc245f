package progress_test

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"parley/internal/conform"
	"parley/internal/conform/drive"
	"parley/internal/course"
	"parley/internal/progress"
)

var everyStep = flag.Bool("every-step", false, "check the solutions of all steps, not only of some")

// student has the folder that `parley course new` writes.
type student struct {
	*progress.Project
	t        *testing.T
	language string
}

func newStudent(t *testing.T, name string) student {
	t.Helper()
	if testing.Short() {
		t.Skip("NOT RUN: it needs Python and a JDK; go test without -short does it")
	}
	c := course.Default()
	language, err := c.Language(name)
	must(t, err)
	must(t, language.Find(t.Context()))
	files, err := c.Files(language)
	must(t, err)
	folder := t.TempDir()
	must(t, txtar.Write(files, folder))
	return student{&progress.Project{Folder: folder, Course: c}, t, name}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// solve saves the model solution of a step, with pairs of texts and their replacements.
func (s student) solve(part conform.Target, step int, mistakes ...string) {
	s.t.Helper()
	files, err := filepath.Glob(filepath.Join("../course/testdata/solutions", s.language, string(part), "*"))
	must(s.t, err)
	text, err := os.ReadFile(files[0])
	must(s.t, err)
	source, err := course.ParseSource(string(text))
	must(s.t, err)
	if step == conform.ExtraStep {
		step += 2 // the server has three extras
	}
	write(s.t, filepath.Join(s.Folder, string(part), filepath.Base(files[0])), strings.NewReplacer(mistakes...).Replace(source.At(step)))
}

// check returns what `parley course check` prints, which must have the wanted texts.
func (s student) check(part conform.Target, step int, want ...string) string {
	s.t.Helper()
	var screen strings.Builder
	s.Out = &screen
	_, err := s.Check(s.t.Context(), []conform.Target{part}, step)
	must(s.t, err)
	for _, text := range want {
		if !strings.Contains(screen.String(), text) {
			s.t.Errorf("want %q in:\n%s", text, &screen)
		}
	}
	return screen.String()
}

// The template is step 0. Each solution must pass its step, and fail the next one that asks for more.
// Only Linux shows that a server lacks step 6.
func TestSolutions(t *testing.T) {
	for part, steps := range map[conform.Target]struct {
		last     int
		asksMore []int
		secret   int // the first step whose solution may cause the name of a secret command
		sample   map[string]int
	}{
		conform.SumClient: {1, []int{1}, 2, map[string]int{"python": 1, "java": 1, "go": 1}},
		conform.SumServer: {1, []int{1}, 2, map[string]int{"python": 1, "java": 1, "go": 1}},
		conform.Client:    {9, []int{1, 2, 3, 4, 5, 6, 7, 8, 9}, 7, map[string]int{"python": 6, "java": 2, "go": 22}},
		conform.Server:    {21, []int{1, 3, 6, 11, 13, 14, 16, 17, 18, 19, 20, 21, 22}, 18, map[string]int{"python": 15, "java": 17, "go": 20}},
	} {
		for language, sample := range steps.sample {
			for step := range conform.ExtraStep + 1 {
				exists := step <= steps.last || step == conform.ExtraStep && steps.last > 1
				if !exists || !*everyStep && step != 0 && step != sample {
					continue
				}
				t.Run(fmt.Sprintf("%s/%s/%d", language, part, step), func(t *testing.T) {
					t.Parallel()
					s, want := newStudent(t, language), "All steps pass."
					if step > 0 {
						s.solve(part, step)
					}
					if i, _ := slices.BinarySearch(steps.asksMore, step+1); i < len(steps.asksMore) {
						want = strings.Replace(fmt.Sprintf("Step %d does not pass yet.", steps.asksMore[i]), "Step 22", "The extra step", 1)
					}
					screen := s.check(part, 0, want)
					if step < steps.secret && secret.MatchString(screen) {
						t.Errorf("a secret command is in:\n%s", screen)
					}
					if strings.Contains(screen, "?✓") {
						t.Errorf("a step before one that passes is in doubt:\n%s", screen)
					}
				})
			}
		}
	}
}

var secret = regexp.MustCompile(`(?i)joke|\busers\b`)

func TestEarlierStepIsBroken(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.solve(conform.Client, 6, `answer != "modeok"`, "False")
	s.check(conform.Client, 0, "✓✓✓✗······", "Step 4 is broken, although step 6 works.", "client-modeok", "Step 4: read the answer")
}

// A server whose messages reach nobody must not get the task to send an echo again.
func TestEchoIsNotAskedForAgain(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.solve(conform.Server, 16, `handler.send(f"msg {self.name} {text}")`, "pass")
	s.check(conform.Server, 0, "Step 14 is broken", "msg-reaches-others")
}

// A server that is too slow for a quick run must not get the task to send an echo again.
func TestSlowServerIsPastTheEcho(t *testing.T) {
	const greeting, pause = `print("A client has connected from", address)`, "import time; time.sleep(0 if 'warm' in globals() else 3); warm = True"
	t.Parallel()
	for name, mistakes := range map[string][]string{
		"correct":                    nil,
		"returns a message to alice": {" if handler is not self", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStudent(t, "python")
			s.solve(conform.Server, 16, append(mistakes, greeting, pause)...)
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			screen := &impatient{pattern: regexp.MustCompile(`step 14, `), interrupt: interrupt}
			s.Out, s.Terminal = screen, true
			if s.Assess(ctx, conform.Server, 0); ctx.Err() == nil {
				t.Errorf("the checks have not reached step 14: %q", screen)
			}
		})
	}
}

// A student has read ahead, and sends an answer after the echo.
func TestAnswerAfterTheEcho(t *testing.T) {
	t.Parallel()
	for name, echo := range map[string]string{
		"whole": `self.send(line); import time; time.sleep(0.01); self.send("msgok 1")`,
		"cut":   `self.send(line[:9] + "\nmsgok 1")`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStudent(t, "python")
			s.solve(conform.Server, 11, "self.send(line)", echo)
			if screen := s.check(conform.Server, 0); strings.Contains(screen, "Step 14") {
				t.Errorf("the screen has:\n%s", screen)
			}
		})
	}
}

// A mistake in every line must not send a finished server back to the echo.
func TestWrongLineEndsAreNoMissingEcho(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.solve(conform.Server, 21, `+ b"\n")`, `+ b"\r\n")`)
	if screen := s.check(conform.Server, 0, `\r\n`, "although step 14 works"); strings.Contains(screen, "echo") {
		t.Error(screen)
	}
}

// One slip fails several checks of a step. The others would blame recv() or a global variable.
func TestCauseComesBeforeConsequences(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.solve(conform.Server, 18, `f"msg {self.name} {text}"`, `f"msg {self.name}: {text}"`)
	s.check(conform.Server, 0, "msg-sender-name")
}

// At step 14, only the line to the other clients shows that a server is past the echo.
func TestWrongForwardingIsNoMissingEcho(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.solve(conform.Server, 14, `f"msg {self.name} {text}"`, "text")
	s.check(conform.Server, 0, "Step 14 does not pass yet.", "it forwards only the text", "Step 14: forward")
}

// Without a newline, the client waits for ever. That is no mistake of the step before.
func TestMissingNewlineIsNoBrokenDisconnect(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.solve(conform.Client, 4, ` + b"\n")`, ")")
	s.check(conform.Client, 0, "✓?✗", "Step 3 does not pass yet.", "without a line feed")
}

// The end of the whole program looks like the end of one connection, and the next check starts it again.
func TestEndedServerIsNoClosedConnection(t *testing.T) {
	t.Parallel()
	for check, when := range map[string]string{"sum-game-over": `request == "game over"`, "sum-unfinished": `line == b"20+22"`} {
		s := newStudent(t, "python")
		s.solve(conform.SumServer, 1, "return  # without", "return "+when+` and __import__("os")._exit(0)  #`)
		s.check(conform.SumServer, 0, check, "the whole program ended")
	}
}

// A loop that waits in accept takes one more client before it looks at its flag.
func TestStoppedLoopIsNoClosedConnection(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.solve(conform.SumServer, 1, "return  # without", `return request == "game over" and sys.argv.clear()  #`,
		"while True:", "while sys.argv:", "daemon=True", "daemon=False")
	s.check(conform.SumServer, 0, "sum-game-over")
}

func TestStepsThatNoCheckSees(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.solve(conform.Server, 6)
	s.check(conform.Server, 0, "✓✓✓???????✗·", "Step 4: let a client wait")
	s.check(conform.Server, 6, "✓✓✓???·", "Nothing is broken.", "Step 7: try it with two clients")
}

// The assignment's step 15 lets a client leave.
func TestSendingToOneWhoLeft(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.solve(conform.Server, 14, `print("Sending failed:", error)`, "raise")
	s.check(conform.Server, 15, "others-go-on")
}

func TestStepsThatAreOff(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.Course.Client.Step, s.Course.Client.Points = 4, map[string]int{"4": 0}
	s.solve(conform.Client, 3)
	s.check(conform.Client, 0, " ✓✓✓ ", "All steps pass.", "The next part is in assignment/server.md.")
}

func TestCompilersFirstError(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "go")
	s.solve(conform.SumServer, 1, "func main() {", "func main() {\nfirstSlip()\nsecondSlip()")
	if screen := s.check(conform.SumServer, 0, "It does not build.", "undefined: firstSlip"); strings.Contains(screen, "secondSlip") {
		t.Error(screen)
	}
}

func TestClientWithATypo(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.solve(conform.Client, 1, "import sys", "import syss")
	s.check(conform.Client, 0, "\n  | ModuleNotFoundError")
}

func TestStatusNamesTheWait(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.solve(conform.SumServer, 1, "def answer(request):", "def answer(request):\n    import time; time.sleep(60)")
	s.Terminal = true
	s.check(conform.SumServer, 1, "checks, waiting for a line to ")
}

func TestSkippedChecksDoNotPass(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.solve(conform.Client, 5)
	write(t, filepath.Join(s.Folder, "keys.toml"), regexp.MustCompile(`(?m)^login.*`).ReplaceAllString(drive.Template, ""))
	project, err := os.ReadFile(filepath.Join(s.Folder, "project.toml"))
	must(t, err)
	write(t, filepath.Join(s.Folder, "project.toml"), strings.Replace(string(project), "[client]", "[client]\nkeys = 'keys.toml'", 1))
	s.check(conform.Client, 5, "✓?·", "some could not run", "client-login", "Step 5:")
}

// Only a check that prepares something else meets this mistake.
func TestUnmetNeedDoesNotPass(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	const send = `handler.send(f"msg {self.name} {text}")`
	s.solve(conform.Server, 21, send, "(handler.is_authorized and not self.is_authorized) or "+send)
	s.check(conform.Server, 21, "does not pass yet", "unmet need")
}

// A check that cannot prove a mistake still has to name it.
func TestWarningIsShown(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "python")
	s.solve(conform.Client, 5, `if answer == "loginok":`, `if answer == "loginok\n":`)
	s.check(conform.Client, 5, "it seems to take “loginok” for a refusal")
}

// Java prints its error above the trace. The check that fails first is about a second connection.
func TestCrashAfterConnecting(t *testing.T) {
	t.Parallel()
	s := newStudent(t, "java")
	s.Text.Brief = true
	s.solve(conform.Client, 3, "connection.getOutputStream().write(", `Integer.parseInt("x"); connection.getOutputStream().write(`)
	s.check(conform.Client, 2, "it crashes right after connecting", "For input string", "|  at ChatClient.sendCommand")
}
