package grade

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/charmbracelet/x/ansi"

	"parley/internal/conform"
	"parley/internal/conform/drive"
	"parley/internal/course"
)

// Job is what a judge does: it builds and checks one part of one submission. A judge is a
// separate process. In a sandbox, no process of the submission outlives it.
type Job struct {
	Submission   string         // its folder; the judge works with a copy
	Work         string         // the folder for the report, and for the copy without a sandbox
	Mount        string         // an empty folder, where a sandbox mounts its disk
	Part         conform.Target // empty only tests the sandbox
	Program      course.Program
	Port, Step   int
	Flags        []string // more flags for parley check
	Limits       course.Limits
	Sandbox      bool
	SeparateUser bool     // without a sandbox
	Read         []string // more folders that the program may read
}

// Outcome is what a judge has found out besides the report.
type Outcome struct {
	Problem   string   `json:"problem,omitempty"`    // why there is no grade
	Incidents []string `json:"incidents,omitempty"`  // what may have cost points, such as a limit
	Printed   string   `json:"printed,omitempty"`    // a part of the output of a build or a program that failed
	Late      bool     `json:"late,omitempty"`       // the program has not started in time, or a client has not finished
	SlowBuild bool     `json:"slow_build,omitempty"` // the build has not ended in time
}

// Checker runs parley with these arguments, which begin with "check". It passes the command
// of the program under test through wrap before it starts it. Without a verdict, it returns the
// reason, and what the program has printed.
type Checker func(ctx context.Context, args []string, wrap func([]string) []string) (printed string, err error)

// The files in [Job.Work].
const (
	reportFile = "report.json"
	pageFile   = "report.html"
	keysFile   = "keys.toml"
	diskFolder = "disk" // what the program may write
)

// Judge reads a job from in, does it, and writes the outcome to out. It stops when in
// ends, so it does not outlive the process that has started it.
func Judge(ctx context.Context, in io.Reader, out io.Writer, check Checker) error {
	var job Job
	if err := json.NewDecoder(in).Decode(&job); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		defer cancel()
		_, _ = io.Copy(io.Discard, in)
	}()
	return json.NewEncoder(out).Encode(job.do(ctx, check))
}

// do does the job.
func (j *Job) do(ctx context.Context, check Checker) (o Outcome) {
	box, err := open(ctx, j)
	if err != nil {
		return Outcome{Problem: err.Error()}
	}
	defer box.release(ctx)
	stop := box.watch(j.Limits)
	defer func() { o.Incidents = append(o.Incidents, stop()...) }()
	var output excerpt
	if j.Part == "" {
		if err := j.run(ctx, box, "true", &output); err != nil {
			return Outcome{Problem: fmt.Sprintf("%v: %s", err, &output)}
		}
		return Outcome{}
	}
	if err := box.adopt(j.Submission); err != nil {
		return Outcome{Problem: "copying the submission failed: " + err.Error()}
	}
	if j.Program.Build != "" {
		j.Program.Clean(box.home, j.Part)
		if err := j.run(ctx, box, j.Program.Build, &output); err != nil {
			return Outcome{Problem: "the build failed: " + err.Error(), Printed: ansi.Strip(output.String()), SlowBuild: errors.Is(err, errNotEnded)}
		}
	}
	o = j.check(ctx, box, check)
	if o.Problem == "" && j.graded().tardy {
		j.rehearse(ctx, box)
		o = j.check(ctx, box, check)
		o.Late = j.graded().tardy
	}
	if isServer(j.Part) {
		o.Late = strings.HasPrefix(o.Problem, conform.LateListen)
	} else if strings.HasPrefix(j.graded().Problem, conform.OutOfTime) {
		o.Late = true // each check starts it
	}
	why := j.whyNoAnswers()
	if o.Problem != "" || why == "" {
		return o
	}
	j.Step = lastUnanswered
	o = j.check(ctx, box, check)
	o.Incidents = []string{fmt.Sprintf("graded up to step %d; %s", lastUnanswered, why)} // the new report does not say it
	return o
}

// graded returns the results in the newest report, without points.
func (j *Job) graded() *Grade {
	g := new(Grade)
	g.read(new(Part), filepath.Join(j.Work, reportFile))
	return g
}

// rehearsalTime is how long a client's command may take to compile it.
const rehearsalTime = 90 * time.Second

// rehearse runs a client without input and without a server. Its command may compile it first,
// and each box has an empty cache: go run then needs half a minute. Output means nothing: make prints first.
func (j *Job) rehearse(ctx context.Context, box *box) {
	ctx, cancel := context.WithTimeout(ctx, rehearsalTime)
	defer cancel()
	line := strings.NewReplacer("{host}", "127.0.0.1", "{port}", strconv.Itoa(j.Port)).Replace(j.Program.Run)
	_ = j.run(ctx, box, line, io.Discard) // the next check reports what is wrong
}

// lastUnanswered is the last step at which a chat server only forwards messages. At later steps, even
// the checks of earlier ones need answers.
const lastUnanswered = 15

// whyNoAnswers returns the failure if most checks of a server were skipped because of its answers, or "".
func (j *Job) whyNoAnswers() string {
	g := j.graded()
	at := slices.IndexFunc(g.results, func(r checkResult) bool { return r.ID == "answers" })
	if at < 0 || !g.mostlySkipped() {
		return ""
	}
	return (&Grade{results: g.results[at : at+1]}).blocker()
}

// check checks the program, and writes the report.
func (j *Job) check(ctx context.Context, box *box, check Checker) Outcome {
	args, err := j.arguments(box)
	if err != nil {
		return Outcome{Problem: err.Error()}
	}
	blocked := j.isBlocked(ctx)
	printed, err := check(ctx, args, box.wrap)
	if err != nil && blocked {
		for until := time.Now().Add(drive.BlockTime); j.isBlocked(ctx) && time.Now().Before(until); {
			time.Sleep(100 * time.Millisecond)
		}
		printed, err = check(ctx, args, box.wrap)
	}
	if err != nil {
		return Outcome{Problem: reason(err.Error()), Printed: printed}
	}
	return Outcome{}
}

// isBlocked reports whether connections of an earlier job, at any address, may keep a server from
// listening. Most servers do not mind, so only those that fail wait. Each sandbox has its own ports.
func (j *Job) isBlocked(ctx context.Context) bool {
	return isServer(j.Part) && drive.NeedsReuse(ctx, netip.AddrPortFrom(netip.IPv4Unspecified(), uint16(j.Port)))
}

// arguments returns the command line that checks the program.
func (j *Job) arguments(box *box) ([]string, error) {
	args := []string{"check", string(j.Part)}
	if j.usesPort() {
		args = append(args, "127.0.0.1:"+strconv.Itoa(j.Port))
	}
	args = append(args, "--json", filepath.Join(j.Work, reportFile), "--html", filepath.Join(j.Work, pageFile), "--limit", j.Limits.Time.String())
	if j.Step != 0 {
		args = append(args, "--step", strconv.Itoa(j.Step))
	}
	if j.Program.Keys != "" && !isServer(j.Part) {
		keys := filepath.Join(j.Work, keysFile)
		if err := box.copyOut(j.Program.Keys, keys); err != nil {
			return nil, fmt.Errorf("project.toml: keys: %w", err)
		}
		args = append(args, "--keys", keys)
	}
	return slices.Concat(args, j.Flags, []string{"--"}, course.Words(j.Program.Run)), nil
}

// usesPort reports whether the program or the checker listens at the course's port.
func (j *Job) usesPort() bool { return isServer(j.Part) || !strings.Contains(j.Program.Run, "{port}") }

func isServer(part conform.Target) bool { return part == conform.Server || part == conform.SumServer }

var errNotEnded = errors.New("has not ended")

// run runs a command line in the submission's folder, within the time for a build.
func (j *Job) run(ctx context.Context, box *box, line string, output io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, j.Limits.Build)
	defer cancel()
	command := box.wrap(course.Words(line))
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr = output, output
	cmd.WaitDelay = time.Second // a process that it has left may keep the output open
	err := drive.Run(cmd)
	defer box.sweep(ctx)
	if errors.Is(err, exec.ErrWaitDelay) {
		err = nil
	} else if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = fmt.Errorf("%s %w after %v", line, errNotEnded, j.Limits.Build)
	}
	return err
}

// excerpt stores both ends of what is written to it. A compiler prints the decisive error first, and a
// build tool last.
type excerpt []byte

func (e *excerpt) Write(text []byte) (int, error) {
	const end = 8 << 10
	if *e = append(*e, text...); len(*e) > 3*end {
		*e = slices.Concat((*e)[:end], []byte("…"), (*e)[len(*e)-end:])
	}
	return len(text), nil
}

func (e *excerpt) String() string {
	const first, last = 15, 40
	lines := strings.Split(strings.TrimSpace(strings.ToValidUTF8(string(*e), "�")), "\n")
	if len(lines) > first+last {
		lines = slices.Replace(lines, first, len(lines)-last, "…")
	}
	return strings.Join(lines, "\n")
}

// insideHome is where a program in a sandbox sees its copy of the submission.
const insideHome = "/home/student"

// system has the folders with programs and their settings. Nothing else is visible in the
// sandbox: no other submission, no home folder, no socket of a service.
var system = []string{"/usr", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/libx32", "/etc", "/opt", "/nix"}

// box is where the program runs.
type box struct {
	home      string // its copy of the submission
	sandboxed bool
	user      int       // the ID of the program's user; 0 is the judge's
	claim     io.Closer // reserves a separate user for this job; else nil
	read      []string  // more folders that it may read
	processes int       // and threads that it may have
	parley    string    // this program; it would get all points as a submission
}

// open prepares an empty box.
func open(ctx context.Context, j *Job) (*box, error) {
	disk := cmp.Or(j.Mount, filepath.Join(j.Work, diskFolder))
	b := &box{home: filepath.Join(disk, "home"), sandboxed: j.Sandbox, read: j.Read, processes: j.Limits.Processes}
	if err := os.MkdirAll(disk, 0o755); err != nil {
		return nil, err
	}
	switch {
	case j.Sandbox:
		return b, b.seal(disk, uint64(j.Limits.Disk))
	case j.SeparateUser:
		return b, b.separate(ctx)
	}
	return b, nil
}

// adopt copies the submission into the box.
func (b *box) adopt(submission string) error {
	root, err := os.OpenRoot(submission)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	if err := os.CopyFS(b.home, root.FS()); err != nil {
		return err
	}
	if err := errors.Join(copyTimes(b.home, root.FS()), b.giveAway(b.home)); err != nil {
		return err
	}
	return os.Chdir(b.home)
}

// copyTimes gives the files in a folder the times of their originals. Otherwise make would take an
// old program for as new as its source.
//
// A zip file from another time zone has times in the future, with which some build tools never end.
// They move into a second that has passed, and keep their order.
func copyTimes(folder string, originals fs.FS) error {
	times := make(map[string]time.Time)
	err := fs.WalkDir(originals, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			times[name] = info.ModTime()
		}
		return err
	})
	recently := time.Now().Add(-2 * time.Second)
	order := slices.SortedFunc(maps.Values(times), time.Time.Compare)
	for name, at := range times {
		if rank, _ := slices.BinarySearchFunc(order, at, time.Time.Compare); at.After(recently) {
			at = recently.Add(time.Second * time.Duration(rank) / time.Duration(len(order)))
		}
		err = cmp.Or(err, os.Chtimes(filepath.Join(folder, name), time.Time{}, at))
	}
	return err
}

// copyOut copies a small file out of the box. The program may have replaced it by a link
// to a file of somebody else, or by a pipe.
func (b *box) copyOut(name, to string) error {
	root, err := os.OpenRoot(b.home)
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	info, err := root.Stat(name)
	if err == nil && (!info.Mode().IsRegular() || info.Size() > int64(course.Largest)) {
		err = fmt.Errorf("%s must be a regular file of at most %s", name, course.Largest)
	}
	if err != nil {
		return err
	}
	text, err := root.ReadFile(name)
	if err != nil {
		return err
	}
	return os.WriteFile(to, text, 0o600)
}
