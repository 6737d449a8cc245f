// Package grade checks the submissions of a class and reports the grades. Each program runs
// in a sandbox, together with its own judge, so it reaches neither the judge nor the other
// submissions.
package grade

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"parley/internal/conform"
	"parley/internal/conform/drive"
	"parley/internal/course"
)

// Options are the settings of a run.
type Options struct {
	Folder       string   // has one folder for each submission
	Only         []string // names of submissions; empty is all
	Partial      bool     // Folder does not have the whole class
	Results      string   // folder for the reports, and for what an interrupted run has done
	Course       *course.Course
	Commands     course.Project // of the teacher; they replace those of the submissions
	Flags        []string       // more flags for parley check
	Read         []string       // more folders that the programs may read
	Sandbox      bool
	SeparateUser bool // without a sandbox, each program runs under an unused user ID
	Jobs         int  // programs that are checked at the same time; 0 is as many as the machine can take
	Version      string
	Executable   string // the file that Judge runs

	// Judge returns the command that runs [Judge].
	Judge func(ctx context.Context) *exec.Cmd
	// Progress, if not nil, is called when a program starts, waits for its turn or has a grade,
	// never twice at the same time.
	Progress func(Progress)

	build   string        // the hash of Executable; Run sets it
	machine *sync.RWMutex // judges share it, except one that must run alone; Run sets it
	tracker *tracker      // calls Progress; Run sets it
}

// Unprotected returns why the sandbox, or the change to a separate user, does not work, or nil.
func Unprotected(ctx context.Context, opts *Options) error {
	work, err := os.MkdirTemp("", "parley-grade-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(work) }()
	if err := os.Chmod(work, 0o711); err != nil {
		return err
	}
	outcome, err := opts.judge(ctx, &Job{Work: work, Limits: course.Default().Limits, Sandbox: opts.Sandbox, SeparateUser: opts.SeparateUser, Read: opts.Read})
	if err == nil && outcome.Problem != "" {
		err = errors.New(outcome.Problem)
	}
	return err
}

// Run grades all submissions that have no grade yet, and returns the whole class.
// If ctx ends, the grades so far are stored, and the next run goes on with the others.
func Run(ctx context.Context, opts Options) (*Class, error) {
	names, ignored, err := opts.submissions()
	if err != nil {
		return nil, err
	}
	all := slices.Clone(names)
	parts, hasCommands := opts.parts(names)
	if len(opts.Only) > 0 {
		names, ignored = slices.DeleteFunc(names, func(name string) bool { return !slices.Contains(opts.Only, name) }), nil
	}
	class, err := newClass(opts.Course, parts, names, opts.Version)
	if err != nil {
		return nil, err
	}
	if err := claim(opts.Results, all); err != nil {
		return nil, err
	}
	if err := opts.checkHidden(); err != nil {
		return nil, err
	}
	if opts.build, err = hashFile(opts.Executable); err != nil { // all builds from source have the same version
		return nil, fmt.Errorf("identify this build of parley: %w", err)
	}
	class.Ignored = ignored
	switch {
	case !opts.Sandbox:
		opts.Jobs = 1 // the programs may all want the same port
	case opts.Jobs == 0:
		opts.Jobs = capacity(opts.Course.Limits)
	}
	tasks := opts.tasks(class)
	opts.Jobs, opts.machine = min(opts.Jobs, len(tasks)), new(sync.RWMutex)
	opts.tracker = &tracker{report: opts.Progress, state: Progress{Programs: len(tasks)}}
	if err := opts.gradeAll(ctx, tasks); err != nil {
		return nil, err
	}
	if err := class.finish(opts.Partial || hasCommands); err != nil {
		return nil, err
	}
	if err := opts.forgetMissing(ctx, class); err != nil { // after finish, so that a run without any command deletes nothing
		return nil, err
	}
	return class, class.writePages(opts.Results, len(opts.Only) == 0)
}

// submissions returns the names of all folders. It also returns the names of files
// without such a folder, which may be archives that the teacher has forgotten to unpack.
func (o *Options) submissions() (names, ignored []string, err error) {
	entries, err := os.ReadDir(o.Folder)
	if err != nil {
		return nil, nil, err
	}
	results, _ := os.Stat(o.Results) // it need not exist yet
	if folder, _ := os.Stat(o.Folder); os.SameFile(folder, results) {
		return nil, nil, fmt.Errorf("the reports would change the submissions in %s; choose another folder with --results", o.Folder)
	}
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil {
			return nil, nil, err
		}
		name := entry.Name()
		switch {
		case name[0] == '.' || os.SameFile(info, results):
		case entry.IsDir() && name != index: // which is the name of the class's page
			names = append(names, name)
		case !slices.Contains(names, strings.TrimSuffix(name, filepath.Ext(name))):
			ignored = append(ignored, name)
		}
	}
	for _, name := range o.Only {
		if !slices.Contains(names, name) {
			return nil, nil, fmt.Errorf("there is no submission %s in %s", name, o.Folder)
		}
	}
	if len(names) == 0 {
		return nil, nil, fmt.Errorf("%s has no submissions; make one folder for each", o.Folder)
	}
	return names, ignored, nil
}

// markFile is an empty file in each folder of results.
const markFile = ".parley-grades"

// claim marks a folder as one of results. It fails if the reports of these students would
// replace anything in an unmarked folder, which may hold submissions or be one.
func claim(folder string, students []string) error {
	has := func(name string) bool {
		_, err := os.Lstat(filepath.Join(folder, name))
		return err == nil
	}
	if (has(index) || has("project.toml") || slices.ContainsFunc(students, has)) && !has(markFile) {
		return fmt.Errorf("the reports would replace other files in %s; choose another folder with --results", folder)
	}
	return cmp.Or(os.MkdirAll(folder, 0o755), os.WriteFile(filepath.Join(folder, markFile), nil, 0o644))
}

// checkHidden returns an error if the sandbox would show the class or its grades.
func (o *Options) checkHidden() error {
	if !o.Sandbox {
		return nil
	}
	for _, secret := range []string{o.Folder, o.Results} {
		for _, visible := range slices.Concat(system, o.Read) {
			if _, ok := below(secret, visible); ok {
				return fmt.Errorf("submissions could read %s, because the sandbox shows %s; move it to another place", secret, visible)
			}
		}
	}
	return nil
}

// below returns a path's name within a folder, if it leads there through whatever links.
func below(path, folder string) (rest string, ok bool) {
	path, _ = filepath.EvalSymlinks(path)
	folder, _ = filepath.EvalSymlinks(folder) // empty if it does not exist
	rest, err := filepath.Rel(folder, path)
	return rest, err == nil && filepath.IsLocal(rest)
}

// parts returns the parts that count, which are the same for all students. Unless the course names
// them, they are those for which the teacher or somebody in the class has a command, or else all.
func (o *Options) parts(class []string) (parts []conform.Target, hasCommands bool) {
	projects := []*course.Project{&o.Commands}
	if !o.Partial {
		for _, name := range class {
			project, _ := course.LoadProject(filepath.Join(o.Folder, name)) // tasks reports the error
			projects = append(projects, project)
		}
	}
	used := slices.DeleteFunc(slices.Clone(o.Course.Parts), func(part conform.Target) bool {
		return !slices.ContainsFunc(projects, func(p *course.Project) bool { return p.Of(part).Run != "" })
	})
	if o.Course.ChoseParts || len(used) == 0 {
		return o.Course.Parts, len(used) > 0
	}
	return used, true
}

// record is what is stored about a graded part.
type record struct {
	Key     string  `json:"key"` // of everything that the result depends on
	Outcome Outcome `json:"outcome"`
}

const recordFile = "result.json"

// task is a program to grade.
type task struct {
	student string
	part    *Part
	program course.Program
	result  *Grade
	wrong   error // in its project.toml
}

// tasks returns all programs of a class, and marks those that were not handed in.
func (o *Options) tasks(class *Class) (all []task) {
	for i := range class.Students {
		student := &class.Students[i]
		project, wrong := course.LoadProject(filepath.Join(o.Folder, student.Name))
		for p := range class.Parts {
			part, g := &class.Parts[p], &student.Grades[p]
			program := *project.Of(part.Name)
			program.Run = cmp.Or(o.Commands.Of(part.Name).Run, program.Run)
			program.Build = cmp.Or(o.Commands.Of(part.Name).Build, program.Build)
			switch {
			case program.Run != "":
				all = append(all, task{student.Name, part, program, g, wrong})
			case wrong != nil:
				g.Missing, g.Problem = true, wrong.Error()
			case project.Of(part.Name).Build != "":
				g.Missing, g.Problem = true, fmt.Sprintf("project.toml has a build but no run in [%s]", part.Name)
			default:
				g.Missing = true
			}
		}
	}
	return all
}

var errClaimed = errors.New("another run of parley grade uses it; try again when that has ended")

// gradeAll grades the programs, Jobs at a time. The first error ends all of them.
func (o *Options) gradeAll(ctx context.Context, tasks []task) error {
	jobs, ctx := errgroup.WithContext(ctx)
	jobs.SetLimit(o.Jobs)
	for _, task := range tasks {
		jobs.Go(func() error {
			if ctx.Err() != nil { // grading would first delete the old result
				return ctx.Err()
			}
			program := task.student + ", " + string(task.part.Name)
			o.tracker.begin(program)
			if err := o.grade(ctx, &task); err != nil {
				return err
			}
			o.tracker.end(program, task.result)
			return nil
		})
	}
	return jobs.Wait()
}

// grade grades a program, unless that has been done before.
func (o *Options) grade(ctx context.Context, t *task) error {
	part, g := t.part, t.result
	work := filepath.Join(o.Results, t.student, string(part.Name))
	release, err := o.claimWork(ctx, work)
	if err != nil {
		return cmp.Or(ctx.Err(), err)
	}
	defer release()
	setting := o.Course.Of(part.Name)
	outcome, err := o.once(ctx, &Job{
		Submission: filepath.Join(o.Folder, t.student), Work: work,
		Part: part.Name, Program: t.program, Port: setting.Port, Step: setting.Step, Flags: o.Flags,
		Limits: o.Course.Limits, Sandbox: o.Sandbox, SeparateUser: o.SeparateUser, Read: o.Read,
	})
	if ctx.Err() != nil || errors.Is(err, errClaimed) { // each further job would wait as long
		return cmp.Or(ctx.Err(), err)
	}
	if err != nil { // only this grade is missing, and the next run tries again
		outcome.Problem = err.Error()
	}
	if t.wrong != nil { // that may be the cause of a problem, or of lost points
		outcome.Incidents = slices.Insert(outcome.Incidents, 0, t.wrong.Error())
	}
	g.Outcome = outcome
	if g.Problem == "" {
		g.read(part, filepath.Join(work, reportFile))
	}
	if g.Points == nil { // a busy machine may be the reason
		_ = os.Remove(filepath.Join(work, recordFile)) // it need not exist
	}
	return nil
}

// once does a job and stores its outcome. If the outcome is there already, it returns that.
func (o *Options) once(ctx context.Context, job *Job) (outcome Outcome, err error) {
	key, err := fingerprint(job, o.Version, o.build, o.Course.HideCommands)
	if err != nil {
		return outcome, errors.Join(err, o.forget(job.Work))
	}
	file := filepath.Join(job.Work, recordFile)
	var done record
	if text, err := os.ReadFile(file); err == nil && json.Unmarshal(text, &done) == nil && done.Key == key {
		return done.Outcome, nil
	}
	outcome, err = o.attempt(ctx, job, o.machine.RLocker())
	if (outcome.Late || outcome.SlowBuild) && o.Jobs > 1 { // the others may have taken the time that it needs to compile
		outcome, err = o.attempt(ctx, job, o.machine)
	}
	if err != nil {
		return outcome, err
	}
	text, err := json.MarshalIndent(record{key, outcome}, "", "  ")
	if err != nil {
		return outcome, err
	}
	return outcome, errors.Join(os.RemoveAll(filepath.Join(job.Work, diskFolder)), os.WriteFile(file, text, 0o644))
}

// attempt judges a job from its beginning, while it holds a share of the machine.
func (o *Options) attempt(ctx context.Context, job *Job, share sync.Locker) (Outcome, error) {
	share.Lock()
	defer share.Unlock()
	if !job.Sandbox && job.usesPort() {
		release, err := o.claimPort(ctx, job.Port)
		if err != nil {
			return Outcome{}, err
		}
		defer release()
	}
	if ctx.Err() != nil { // the wait may have been long, and the old result is still valid
		return Outcome{}, ctx.Err()
	}
	if err := cmp.Or(os.MkdirAll(job.Work, 0o755), o.forget(job.Work)); err != nil {
		return Outcome{}, err
	}
	if job.Sandbox { // the results may be on a network drive, and lose their mounts when that reconnects
		mount, err := os.MkdirTemp("", "parley-grade-")
		if err != nil {
			return Outcome{}, err
		}
		defer func() { _ = os.Remove(mount) }()
		if job.Mount, err = filepath.Abs(mount); err != nil { // the judge changes its folder
			return Outcome{}, err
		}
	}
	return o.judge(ctx, job)
}

// forget removes the files of an earlier run from the folder of a job, and the pages that show its
// grade. Other files stay: the teacher may have added some.
func (o *Options) forget(work string) (err error) {
	for _, folder := range []string{o.Results, filepath.Dir(work)} {
		_ = os.Remove(filepath.Join(folder, index)) // it need not exist
	}
	for _, name := range []string{recordFile, reportFile, pageFile, diskFolder} {
		err = cmp.Or(err, os.RemoveAll(filepath.Join(work, name)))
	}
	return err
}

// forgetMissing removes the reports of programs that an earlier submission had, and the present one lacks.
func (o *Options) forgetMissing(ctx context.Context, class *Class) error {
	for _, student := range class.Students {
		for p, g := range student.Grades {
			work := filepath.Join(o.Results, student.Name, string(class.Parts[p].Name))
			if _, absent := os.Lstat(filepath.Join(work, reportFile)); !g.Missing || absent != nil {
				continue
			}
			release, err := o.claimWork(ctx, work) // another run may have a command for it
			if err == nil {
				err = o.forget(work)
				release()
			}
			if err != nil {
				return cmp.Or(ctx.Err(), err)
			}
		}
	}
	return nil
}

// judge starts a judge for a job and returns its outcome. An error means that the judge
// itself has failed, or was interrupted.
func (o *Options) judge(ctx context.Context, job *Job) (outcome Outcome, err error) {
	const slack = time.Minute + drive.BlockTime // to copy the submission, to wait for its port, and to write reports
	// A check may be repeated once.
	limited, cancel := context.WithTimeout(ctx, job.Limits.Build+rehearsalTime+2*job.Limits.Time+slack)
	defer cancel()
	cmd := o.Judge(limited)
	orders, err := cmd.StdinPipe()
	if err != nil {
		return outcome, err
	}
	var out, problems bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &problems
	cmd.Env = environment(job)
	cmd.Cancel = orders.Close // it then ends the program first
	cmd.WaitDelay = 10 * time.Second
	if job.Sandbox {
		isolate(cmd)
	} else {
		detach(cmd)
	}
	if err := cmd.Start(); err != nil {
		return outcome, err
	}
	_ = json.NewEncoder(orders).Encode(job) // if this fails, the judge has ended
	err = cmd.Wait()
	switch {
	case limited.Err() != nil && ctx.Err() == nil:
		return Outcome{Problem: "the judge has not finished in time"}, nil
	case err != nil:
		return outcome, fmt.Errorf("the judge has failed: %w: %s", err, strings.TrimSpace(problems.String()))
	}
	return outcome, json.Unmarshal(out.Bytes(), &outcome)
}

// environment returns the variables for a program. Those of the teacher may have secrets. The
// teacher's locale may be missing on this machine, and Java 17 then reads and prints only ASCII.
func environment(job *Job) []string {
	home := filepath.Join(job.Work, diskFolder, "home")
	if job.Sandbox {
		home = insideHome
	}
	env := []string{"HOME=" + home, "LANG=C.UTF-8", "GOFLAGS=-buildvcs=false"} // git refuses a repository of the teacher around home
	if path, ok := os.LookupEnv("PATH"); ok {
		folders := filepath.SplitList(path)
		if job.Sandbox || job.SeparateUser { // else the tools that protect could be files of the submission
			folders = slices.DeleteFunc(folders, func(folder string) bool { return !filepath.IsAbs(folder) })
		}
		env = append(env, "PATH="+strings.Join(folders, string(filepath.ListSeparator)))
	}
	for _, name := range []string{"TZ", "JAVA_HOME", "DOTNET_ROOT"} {
		if value, ok := os.LookupEnv(name); ok {
			env = append(env, name+"="+value)
		}
	}
	return env
}
