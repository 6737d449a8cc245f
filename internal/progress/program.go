// Package progress builds the parts of a student's project, and finds out how far each is.
// It uses only the checks of the assignment's steps, and stores no state.
package progress

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"parley/internal/conform"
	"parley/internal/conform/catalog"
	"parley/internal/conform/drive"
	"parley/internal/course"
	"parley/internal/rules"
)

// Program is one part of a project.
type Program struct {
	Part    conform.Target
	Folder  string // of the project, where its commands run
	Command course.Program
	Course  *course.Course

	status func(text string) // shows what is running; may be nil
	saying sync.Mutex        // for status, because landmarks run at the same time
}

// Open returns a part of the project in a folder.
func Open(folder string, part conform.Target, c *course.Course) (*Program, error) {
	project, err := course.LoadProject(folder)
	if err != nil {
		return nil, err
	}
	p := &Program{Part: part, Folder: folder, Command: *project.Of(part), Course: c}
	if p.Command.Run == "" {
		return nil, fmt.Errorf("project.toml does not say how to start the %s: add run = \"COMMAND\" below [%s]", part, part)
	}
	if len(p.Steps()) == 0 {
		return nil, fmt.Errorf("the course turns all steps of the %s off: remove it from parts in course.toml", part)
	}
	return p, nil
}

func (p *Program) setting() *course.Part { return p.Course.Of(p.Part) }

// Steps returns the part's steps that the course has, in their order.
func (p *Program) Steps() (steps []int) {
	for step := 1; step <= conform.ExtraStep; step++ {
		hasChecks := slices.ContainsFunc(catalog.For(p.Part), func(c *conform.Check) bool { return c.Step == step && !c.Strict })
		if p.setting().Has(step) && (hasChecks || p.isUnseen(step)) {
			steps = append(steps, step)
		}
	}
	return steps
}

func (p *Program) say(format string, args ...any) {
	p.saying.Lock()
	defer p.saying.Unlock()
	if p.status != nil {
		p.status(string(p.Part) + ": " + fmt.Sprintf(format, args...))
	}
}

// Build builds the program. If the program itself is wrong, the error is a [*BuildError].
func (p *Program) Build(ctx context.Context) error {
	if p.Command.Build == "" {
		return nil
	}
	command := course.Words(p.Command.Build)
	if err := p.exists(command); err != nil {
		return err
	}
	p.Command.Clean(p.Folder, p.Part)
	ctx, cancel := context.WithTimeout(ctx, p.Course.Limits.Build)
	defer cancel()
	var output head
	err := Run(ctx, p.Folder, command, &output)
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fmt.Errorf("the build did not finish within %v; run it yourself to see why: %s", p.Course.Limits.Build, p.Command.Build)
	}
	if _, failed := errors.AsType[*exec.ExitError](err); failed && ctx.Err() == nil {
		return &BuildError{p.Command.Build, string(output)}
	}
	return err
}

// run adds the options that say how to start the program.
func (p *Program) run(ctx context.Context, checks []*conform.Check, opts conform.Options) (*conform.Report, error) {
	command := course.Words(p.Command.Run)
	if err := p.exists(command); err != nil {
		return nil, err
	}
	prepare := p.client
	if p.Part == conform.Server || p.Part == conform.SumServer {
		prepare = p.server
	}
	if err := prepare(ctx, command, &opts); err != nil {
		return nil, err
	}
	opts.Limit = p.Course.Limits.Time
	if opts.Waiting == nil {
		opts.Waiting = func(_ *conform.Check, what string) { p.say("waiting for %s", rules.Conceal(what)) }
	}
	report, err := conform.Run(ctx, p.Part, checks, opts)
	if absent, ok := errors.AsType[*conform.AbsentError](err); ok {
		absent.Why += drive.ReuseAdvice(ctx, opts.Address) // our check of the client may have blocked it
	}
	return report, err
}

// whyBroken returns why a run has ended early, or nil.
func whyBroken(run *conform.Report) error {
	if run.Broken == "" {
		return nil
	}
	return errors.New(strings.Replace(run.Broken, "--limit", "limits.time in course.toml", 1))
}

// canBeTold reports whether the program learns its address when it starts.
func (p *Program) canBeTold() bool { return strings.Contains(p.Command.Run, "{port}") }

func (p *Program) address() string {
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(p.setting().Port))
}

func (p *Program) server(ctx context.Context, command []string, opts *conform.Options) (err error) {
	opts.Address = p.address()
	if p.canBeTold() {
		opts.Address, err = drive.FreeAddress(ctx)
	}
	opts.Server = &drive.Server{Command: command, Dir: p.Folder, Address: opts.Address}
	return err
}

func (p *Program) client(_ context.Context, command []string, opts *conform.Options) (err error) {
	how := drive.Options{Command: command, Dir: p.Folder}
	if p.Command.Keys != "" {
		text, err := os.ReadFile(filepath.Join(p.Folder, p.Command.Keys))
		if err != nil {
			return fmt.Errorf("project.toml: keys: %w", err)
		}
		if how.Keys, err = drive.ParseKeys(p.Command.Keys, string(text)); err != nil {
			return err
		}
	}
	if !p.canBeTold() && !how.Keys.AsksForPort() {
		how.Listen = p.address()
	}
	opts.Address = p.Command.Run
	opts.Programs, err = drive.New(how)
	return err
}

// exists checks that a command can be started.
func (p *Program) exists(command []string) error {
	if filepath.Base(command[0]) != command[0] { // a path is relative to the project
		if _, err := exec.LookPath(p.Folder + "/" + command[0]); errors.Is(err, fs.ErrPermission) {
			return fmt.Errorf("%s is not executable: run chmod +x %[1]s", command[0])
		}
		return nil // any other error will say enough
	}
	if _, err := exec.LookPath(command[0]); err == nil {
		return nil
	}
	for _, tool := range []struct{ name, install string }{
		{"python", "Python 3 from https://www.python.org"},
		{"java", "a JDK, version 17 or later, from https://adoptium.net"},
		{"go", "Go from https://go.dev"},
	} {
		if strings.HasPrefix(command[0], tool.name) {
			return fmt.Errorf("there is no %s on this machine: install %s, and open a new terminal", command[0], tool.install)
		}
	}
	return fmt.Errorf("there is no program %s on this machine: install it, or change the %s's commands in project.toml", command[0], p.Part)
}
