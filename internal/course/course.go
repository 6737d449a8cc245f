// Package course has the course around the protocol: the teacher's course.toml, and the
// folder with which students begin, with its project.toml.
package course

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/BurntSushi/toml"
	"github.com/dustin/go-humanize"

	"parley/internal/conform"
	"parley/proto"
)

// Course has the teacher's choices. Nothing in it comes from a submission.
type Course struct {
	Title string           `toml:"title"`
	Text  string           `toml:"text"`  // the teacher's own words, in Markdown
	Parts []conform.Target `toml:"parts"` // of the assignment, in the order of the course

	Languages []string `toml:"languages"` // that students can choose
	Host      string   `toml:"host"`      // of the class's server, for the clients

	// HideCommands omits the commands that students have to discover from all output, also
	// for a finished program.
	HideCommands bool `toml:"hide_commands"`

	Limits Limits `toml:"limits"` // of each submission
	Each[Part]

	ChoseParts bool `toml:"-"` // the file has set Parts
}

// Each has one value for each part of the assignment.
type Each[T any] struct {
	SumClient T `toml:"sum-client"`
	SumServer T `toml:"sum-server"`
	Client    T `toml:"client"`
	Server    T `toml:"server"`
}

// Of returns the value for a part.
func (e *Each[T]) Of(part conform.Target) *T {
	switch part {
	case conform.SumClient:
		return &e.SumClient
	case conform.SumServer:
		return &e.SumServer
	case conform.Client:
		return &e.Client
	case conform.Server:
		return &e.Server
	}
	return nil
}

// Part describes one program of the assignment.
type Part struct {
	Step int    `toml:"step"` // the last one that students must reach; 0 is all
	Port int    `toml:"port"` // that the programs use
	Due  string `toml:"due"`  // a date in any form
	Text string `toml:"text"` // the teacher's own words, in Markdown

	// Points has the points for a step, by its number or [Extra]. A step that is missing has
	// the points of its checks. A step with 0 points is off.
	Points map[string]int `toml:"points"`
}

// Has reports whether the course has a step of the part.
func (p *Part) Has(step int) bool {
	points, chosen := p.Points[StepName(step)]
	return (p.Step == 0 || step <= p.Step) && (!chosen || points > 0)
}

// Extra is the name of the optional step after the last one.
const Extra = "extra"

// StepName returns the name of a step in [Part.Points].
func StepName(step int) string {
	if step == conform.ExtraStep {
		return Extra
	}
	return strconv.Itoa(step)
}

// Limits protect the machine, and the other submissions, from a program.
type Limits struct {
	Build     time.Duration `toml:"build"`     // time for building one part
	Time      time.Duration `toml:"time"`      // time for checking one part
	Memory    Size          `toml:"memory"`    // of all processes together
	Disk      Size          `toml:"disk"`      // that the program may write
	Processes int           `toml:"processes"` // threads count too
}

// Size is a number of bytes, in a file "512MiB".
type Size uint64

// UnmarshalText reads a size from a file.
func (s *Size) UnmarshalText(text []byte) error {
	n, err := humanize.ParseBytes(string(text))
	if err != nil {
		return fmt.Errorf("%q is not a size such as 512MiB", text)
	}
	*s = Size(n)
	return nil
}

// MarshalText writes the exact size.
func (s Size) MarshalText() ([]byte, error) { return strconv.AppendUint(nil, uint64(s), 10), nil }

func (s Size) String() string {
	return strings.NewReplacer(".0 ", "", " ", "").Replace(humanize.IBytes(uint64(s)))
}

// Has reports whether the course has a part.
func (c *Course) Has(part conform.Target) bool { return slices.Contains(c.Parts, part) }

// Default returns the course without a file: the whole assignment with the points of the
// checks.
func Default() *Course {
	c := &Course{
		Parts: []conform.Target{conform.SumClient, conform.SumServer, conform.Client, conform.Server},
		Host:  "127.0.0.1",
		Limits: Limits{
			Build: 5 * time.Minute, Time: 5 * time.Minute, Memory: 1 << 30, Disk: 256 << 20, Processes: 500,
		},
	}
	for _, language := range Languages() {
		c.Languages = append(c.Languages, language.Name)
	}
	c.SumClient.Port, c.SumServer.Port = proto.DefaultSumPort, proto.DefaultSumPort
	c.Client.Port, c.Server.Port = proto.DefaultPort, proto.DefaultPort
	return c
}

// Load reads a course.toml. [Default] has the values of settings that are not in the file.
func Load(file string) (*Course, error) {
	c := Default()
	c.Parts = nil
	if err := decode(file, c); err != nil {
		return nil, err
	}
	if c.ChoseParts = c.Parts != nil; !c.ChoseParts {
		c.Parts = Default().Parts
	}
	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Base(file), err)
	}
	return c, nil
}

// hostname can stand in the source of a program.
var hostname = regexp.MustCompile(`^[A-Za-z0-9._-]+$`)

// needed are the steps without which a program fails checks of other steps.
var needed = Each[[]int]{Client: []int{3, 4, 5}, Server: []int{14, 16, 18, 19, 20}}

// Validate finds the first wrong setting.
func (c *Course) Validate() error {
	if len(c.Parts) == 0 {
		return errors.New("parts: name at least one part")
	}
	for i, part := range c.Parts {
		switch {
		case c.Of(part) == nil:
			return fmt.Errorf("parts: there is no part %q; choose from sum-client, sum-server, client and server", part)
		case slices.Contains(c.Parts[:i], part):
			return fmt.Errorf("parts: %s is there twice", part)
		}
	}
	if len(c.Languages) == 0 {
		return errors.New("languages: name at least one")
	}
	for _, name := range c.Languages {
		if _, err := Default().Language(name); err != nil {
			return err
		}
	}
	if !hostname.MatchString(c.Host) && net.ParseIP(c.Host) == nil {
		return fmt.Errorf("host: %q is not the name or the address of a machine", c.Host)
	}
	for _, part := range Default().Parts {
		if err := c.Of(part).validate(part); err != nil {
			return fmt.Errorf("%s: %w", part, err)
		}
	}
	return c.Limits.validate()
}

// validate also refuses a bare number, which means nanoseconds or bytes.
func (l Limits) validate() error {
	switch {
	case min(l.Build, l.Time) <= 0 || min(l.Memory, l.Disk) == 0 || l.Processes <= 0:
		return errors.New("limits: must be positive")
	case min(l.Build, l.Time) < time.Millisecond:
		return errors.New(`limits: build and time need a unit, such as "90s"`)
	case min(l.Memory, l.Disk) < 64<<10:
		return errors.New(`limits: memory and disk must be 64KiB or more, and need a unit, such as "512MiB"`)
	}
	return nil
}

// maxPoints bounds the points of a step, so that no sum overflows.
const maxPoints = 1_000_000

func (p *Part) validate(part conform.Target) error {
	if p.Step < 0 || p.Step > conform.ExtraStep || !part.HasStep(p.Step) {
		return fmt.Errorf("step: there is no step %d", p.Step)
	}
	if p.Port < 1 || p.Port > 65535 {
		return fmt.Errorf("port: %d is not a port", p.Port)
	}
	for name, points := range p.Points {
		step, err := strconv.Atoi(name)
		if name != Extra && (err != nil || step < 1 || step >= conform.ExtraStep || StepName(step) != name) {
			return fmt.Errorf("points: there is no step %q", name)
		}
		if points < 0 || points > maxPoints {
			return fmt.Errorf("points: step %s has %d points; give it 0 to %d", name, points, maxPoints)
		}
	}
	for _, step := range *needed.Of(part) {
		if !p.Has(step) && (p.Step == 0 || step <= p.Step) {
			return fmt.Errorf("points: step %d cannot be off, because the checks of other steps need it; end earlier with step = %d", step, step-1)
		}
	}
	return nil
}

// errUnknown is the only error of decode after which all other settings have been read.
var errUnknown = errors.New("there is no setting")

// decode reads a TOML file and rejects unknown keys.
func decode(file string, into any) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	name := filepath.Base(file)
	known, err := toml.Decode(string(text), into)
	if syntax, ok := errors.AsType[toml.ParseError](err); ok {
		return fmt.Errorf("%s line %d: %s", name, syntax.Position.Line, syntax.Message)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if unknown := known.Undecoded(); len(unknown) > 0 {
		return fmt.Errorf("%s: %w %s", name, errUnknown, unknown[0])
	}
	return nil
}

// projectFile is in the main folder of each student.
const projectFile = "project.toml"

// Project has a student's commands.
type Project struct {
	Language string `toml:"language"`
	Each[Program]
}

// Program says how to build and start one part. [Words] splits its commands, which run in
// the folder of the project.
type Program struct {
	Build string `toml:"build"`
	Run   string `toml:"run"`  // {host} and {port} stand for the address
	Keys  string `toml:"keys"` // the file for parley check client --keys
}

// Clean removes the old classes of a part from a project's folder, if javac writes them to build/PART.
// javac leaves a class that has got another name or package, which would then run instead of the student's code.
// The build reports a folder that does not work.
func (p Program) Clean(folder string, part conform.Target) {
	output := "build/" + string(part)
	if !regexp.MustCompile(`^javac (.* )?-d ` + output + `/?( |$)`).MatchString(p.Build) {
		return
	}
	root, err := os.OpenRoot(folder) // a submission may have links to files of others
	if err != nil {
		return
	}
	defer func() { _ = root.Close() }()
	_ = fs.WalkDir(root.FS(), output, func(name string, _ fs.DirEntry, _ error) error {
		if filepath.Ext(name) == ".class" {
			_ = root.Remove(name)
		}
		return nil
	})
}

// Largest is the maximum size of a student's TOML file. The parser runs outside the sandbox, and
// its memory grows with the square of a key's depth.
const Largest Size = 4 << 10

// LoadProject reads the project.toml in a folder. Without one, or if it cannot be read,
// the project is empty.
func LoadProject(folder string) (*Project, error) {
	file, p := filepath.Join(folder, projectFile), &Project{}
	info, err := os.Lstat(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return p, nil
	case err != nil:
		return p, err
	// A hostile submission may have a link to a file of somebody else, or a pipe.
	case !info.Mode().IsRegular() || info.Size() > int64(Largest):
		return p, fmt.Errorf("project.toml must be a regular file of at most %s", Largest)
	}
	if err = decode(file, p); err != nil && !errors.Is(err, errUnknown) {
		return &Project{}, err // chance decides which settings the decoder has read until then
	}
	for _, part := range Default().Parts {
		if program := p.Of(part); strings.Contains(program.Build+program.Run+program.Keys, "\x00") {
			return &Project{}, fmt.Errorf("project.toml: %s: a command cannot contain a NUL character", part)
		}
	}
	return p, err
}

// Words splits a command line. If it needs a shell, Words returns the command of one.
func Words(line string) []string {
	words := strings.Fields(line)
	isPlain := len(words) > 0 && !strings.Contains(words[0], "=") && !strings.ContainsAny(line, "\"'\\$`&|;<>()*?[]#~%\n")
	switch {
	case isPlain:
		return words
	case runtime.GOOS == "windows":
		return []string{"cmd", "/c", line}
	}
	return []string{"sh", "-c", line}
}
