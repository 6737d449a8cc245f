package progress

import (
	"context"
	"errors"
	"io"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/charmbracelet/x/ansi"

	"parley/internal/conform/drive"
)

// Run runs a command in a folder until it ends or ctx does.
func Run(ctx context.Context, folder string, command []string, output io.Writer) error {
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = folder, output, output
	cmd.WaitDelay = time.Second // a process that it has left may keep the output open
	if err := drive.RunSparing(cmd); !errors.Is(err, exec.ErrWaitDelay) {
		return err
	}
	return nil
}

// BuildError means that a program cannot be built.
type BuildError struct {
	Command string
	Printed string
}

func (e *BuildError) Error() string { return "the build failed: " + e.Command }

// place begins a message of a compiler: a file, and a line in it. Maven and C# put the line in brackets.
var place = regexp.MustCompile(`^\S[^:]*(:\[?\d+[:,]|\(\d+,\d+\): )`)

// logged begins a line of a log, whose time looks like a place.
var logged = regexp.MustCompile(`^([^:]*[ T\[])?\d\d?:\d\d:\d\d`)

var noError = regexp.MustCompile(`: warning|: note|^\[(WARNING|INFO)\]`)

// failure begins an error without a place: of Maven, Gradle, Cargo or javac, CMake, and the linker.
var failure = regexp.MustCompile(`^(\[ERROR\]|FAILURE|error\b|CMake Error|\S*\bld: )`)

// First returns the first error of the compiler. Later ones often follow from it.
func (e *BuildError) First() string {
	const most, mostBytes = 12, 16 << 10
	var lines []string
	found := false
	for line := range strings.Lines(ansi.Strip(e.Printed)) {
		if place.MatchString(line) && !logged.MatchString(line) {
			if found {
				break
			}
			lines, found = nil, !noError.MatchString(line)
		}
		lines = append(lines, line)
	}
	if !found { // a linker or a build tool has failed, after its progress
		from := slices.IndexFunc(lines, failure.MatchString)
		if from < 0 {
			from = max(len(lines)-most, 0)
		}
		lines = lines[from:]
	}
	first := strings.TrimSpace(strings.Join(lines[:min(len(lines), most)], ""))
	return e.warningFor(first) + first[:min(len(first), mostBytes)]
}

var undefined = regexp.MustCompile(`undefined reference to .(\w+)`)

// warningFor returns the line in which gcc has warned of the function that a linker's error names, if any.
func (e *BuildError) warningFor(message string) string {
	name := undefined.FindStringSubmatch(message)
	if name == nil {
		return ""
	}
	return regexp.MustCompile(`.*implicit declaration of function .` + name[1] + `\b.*\n`).FindString(ansi.Strip(e.Printed))
}

// head stores the beginning of what is written to it.
type head []byte

func (h *head) Write(text []byte) (int, error) {
	const most = 8 << 20 // Maven reports its downloads first
	*h = append(*h, text[:min(len(text), most-len(*h))]...)
	return len(text), nil
}
