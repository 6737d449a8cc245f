package grade

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"parley/internal/conform"
	"parley/internal/conform/catalog"
	"parley/internal/course"
	"parley/internal/rules"
	"parley/proto"
)

// Class has the grades of all students.
type Class struct {
	Title    string    `json:"title,omitempty"`
	Version  string    `json:"version"`
	Points   int       `json:"points"` // the maximum
	Parts    []Part    `json:"parts"`
	Students []Student `json:"students"`
	Ignored  []string  `json:"ignored,omitempty"` // what else is among the submissions, such as archives

	hidesCommands bool
}

// Part is one program of the assignment.
type Part struct {
	Name   conform.Target `json:"part"`
	Points int            `json:"points"` // the maximum
	Steps  []Step         `json:"steps"`

	reached int // the last step that students must reach; 0 is all
}

// Step is one step of a part.
type Step struct {
	Name   string `json:"step"`
	Points int    `json:"points"` // the maximum

	number  int
	weights map[string]int // of its checks, by ID
	worth   int            // their sum
}

// add adds a check. If the course has chosen the step's points, optional checks count too.
func (s *Step) add(c *conform.Check, chosen bool) {
	weight := c.Points
	if chosen && !c.Unrewarded {
		weight = max(weight, 1)
	}
	s.weights[c.ID] = weight
	s.worth += weight
}

// Student has the grades of one submission.
type Student struct {
	Name   string  `json:"name"`
	Points *int    `json:"points"` // nil if a part has no grade
	Grades []Grade `json:"parts"`  // in the order of [Class.Parts]
}

// Grade is the result of one part.
type Grade struct {
	Part    conform.Target `json:"part"`
	Missing bool           `json:"missing"` // there is no command for it; without a problem it counts as 0 points
	Points  *int           `json:"points"`  // nil without a grade
	Steps   []int          `json:"steps"`   // the points for each step; nil without a grade
	Outcome

	results []checkResult
	died    string // why a server could not be started again
	tardy   bool   // a client may have failed only because it did not start in time
}

// reason returns an error of the checker without the part behind the semicolon. That tells
// a person how to run `parley check`.
func reason(text string) string {
	why, _, _ := strings.Cut(text, "; ")
	return why
}

// Remark returns what a teacher must know about the grade, or "".
func (g *Grade) Remark() string {
	if g.IsMissing() {
		return "not handed in"
	}
	notes := slices.Clone(g.Incidents)
	switch {
	case g.Problem != "" && g.died != "": // the restarts may have taken the time
		notes = append(notes, g.Problem, g.died)
	case g.Problem != "":
		notes = append(notes, g.Problem)
	case g.died != "" || g.mostlySkipped():
		notes = append(notes, g.blocker())
	}
	if g.Late {
		notes = append(notes, "if run calls a build tool, move that to build: it may start too slowly, or the program may sleep often")
	}
	if warning := g.warning(); warning != "" {
		notes = append(notes, warning)
	}
	return strings.Join(notes, "; ")
}

// warning returns the first one that a check has given, or "".
func (g *Grade) warning() (first string) {
	for _, r := range g.results {
		first = cmp.Or(first, conform.Warning(r.Remarks))
	}
	return first
}

func (g *Grade) mostlySkipped() bool { return g.count(conform.Skipped) > len(g.results)/2 }

// blocker returns the failure that made the checker skip most checks. It begins with what
// happened, because tables cut the end off.
func (g *Grade) blocker() string {
	if g.died != "" {
		return g.died
	}
	needed := make(map[string]int) // by how many skipped checks
	for _, c := range catalog.For(g.Part) {
		if slices.ContainsFunc(g.results, func(r checkResult) bool { return r.ID == c.ID && r.Status == conform.Skipped }) {
			for _, id := range c.Needs {
				needed[id]++
			}
		}
	}
	for _, r := range slices.SortedStableFunc(slices.Values(g.results), func(a, b checkResult) int { return needed[b.ID] - needed[a.ID] }) {
		switch {
		case r.Status != conform.Failed || r.overlooked:
		case r.Kind == conform.Timeout && r.Cause == "":
			return "the program does not answer; check: " + cmp.Or(r.Title, r.ID)
		default:
			return cmp.Or(r.Cause, r.Message, "a failure has blocked most checks") + "; check: " + cmp.Or(r.Title, r.ID)
		}
	}
	return ""
}

// count returns the number of checks with a status.
func (g *Grade) count(status conform.Status) (n int) {
	for _, r := range g.results {
		if r.Status == status {
			n++
		}
	}
	return n
}

// IsMissing reports whether the part counts as 0 points because it was not handed in.
func (g *Grade) IsMissing() bool { return g.Missing && g.Problem == "" }

// HasReport reports whether any check has run.
func (g *Grade) HasReport() bool { return len(g.results) > 0 }

// String returns the points and the remark.
func (g *Grade) String() string {
	text := "no grade"
	if g.Points != nil {
		text = fmt.Sprintf("%d points", *g.Points)
		if *g.Points == 1 {
			text = "1 point"
		}
	}
	if remark := g.Remark(); remark != "" {
		text += "; " + short(remark)
	}
	return text
}

// newClass returns a class without grades.
func newClass(c *course.Course, parts []conform.Target, students []string, version string) (*Class, error) {
	class := &Class{Title: c.Title, Version: version, hidesCommands: c.HideCommands}
	for _, name := range parts {
		part, err := newPart(name, c.Of(name))
		if err != nil {
			return nil, err
		}
		class.Parts = append(class.Parts, part)
	}
	for _, name := range students {
		student := Student{Name: name}
		for i := range class.Parts {
			student.Grades = append(student.Grades, Grade{Part: class.Parts[i].Name})
		}
		class.Students = append(class.Students, student)
	}
	return class, nil
}

// newPart returns a part with the steps for which there are points.
func newPart(name conform.Target, setting *course.Part) (Part, error) {
	part := Part{Name: name, reached: setting.Step}
	checks, err := conform.Select(catalog.For(name), &conform.Options{Step: setting.Step})
	if err != nil {
		return part, err
	}
	for _, c := range checks {
		i := slices.IndexFunc(part.Steps, func(s Step) bool { return s.number == c.Step })
		if i < 0 {
			i = len(part.Steps)
			part.Steps = append(part.Steps, Step{Name: course.StepName(c.Step), number: c.Step, weights: make(map[string]int)})
		}
		_, chosen := setting.Points[part.Steps[i].Name]
		part.Steps[i].add(c, chosen)
	}
	slices.SortFunc(part.Steps, func(a, b Step) int { return cmp.Compare(a.number, b.number) })
	for i := range part.Steps {
		step := &part.Steps[i]
		step.Points = step.worth
		if points, chosen := setting.Points[step.Name]; chosen {
			step.Points = points
		}
		part.Points += step.Points
	}
	part.Steps = slices.DeleteFunc(part.Steps, func(s Step) bool { return s.Points == 0 })
	return part, nil
}

// The parts of a report of `parley check --json` that count.
type (
	checkReport struct {
		Verdict string        `json:"verdict"`
		Broken  string        `json:"broken"`
		Died    string        `json:"died"`
		Late    bool          `json:"started_late"`
		Results []checkResult `json:"results"`

		Overlooked []string `json:"overlooked"`
	}
	checkResult struct {
		ID      string         `json:"id"`
		Rule    proto.Rule     `json:"rule"`
		Title   string         `json:"title"`
		Step    int            `json:"step"`
		Excused bool           `json:"excused"`
		Status  conform.Status `json:"status"`
		Kind    conform.Kind   `json:"kind"`
		Message string         `json:"message"`
		Cause   string         `json:"cause"`
		Remarks []string       `json:"remarks"`

		overlooked bool // the failure has not blocked other checks
	}
)

// read reads the report of a part and counts its points.
func (g *Grade) read(part *Part, file string) {
	var rep checkReport
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &rep)
	}
	for i := range rep.Results {
		rep.Results[i].overlooked = slices.Contains(rep.Overlooked, rep.Results[i].ID)
	}
	g.results, g.died, g.tardy = rep.Results, reason(rep.Died), rep.Late
	switch {
	case err != nil:
		g.Problem = "there is no report: " + err.Error()
		return
	case rep.Verdict == "none":
		g.Problem = cmp.Or(reason(rep.Broken), "no check could run")
		return
	}
	sum := 0
	for _, step := range part.Steps {
		points := step.reached(rep.Results)
		g.Steps = append(g.Steps, points)
		sum += points
	}
	g.Points = &sum
}

// reached returns the points for a step. If the course has its own points for it, they are
// rounded down, so only a step without a failure has all of them. In the optional step, a
// missing part earns nothing.
func (s *Step) reached(results []checkResult) int {
	sum := 0
	for _, r := range results {
		if r.Status == conform.Passed || r.Status == conform.Remark || r.Excused && s.number != conform.ExtraStep {
			sum += s.weights[rules.Reveal(r.ID)] // the course may hide commands
		}
	}
	return sum * s.Points / max(s.worth, 1)
}

// mistakes says why a step does not have all points: a line for each failed check, and one
// for those that could not run. It adds the warnings.
func (g *Grade) mistakes(step *Step) (lines []string) {
	skipped := 0
	for _, r := range g.results {
		switch {
		case r.Step != step.number:
		case r.Status == conform.Failed:
			lines = append(lines, proto.Visible(r.String()))
		case r.Status == conform.Skipped && !r.Excused:
			skipped++
		case conform.Warning(r.Remarks) != "":
			lines = append(lines, proto.Visible(conform.Warning(r.Remarks)))
		}
	}
	if skipped > 0 {
		lines = append(lines, fmt.Sprintf("checks that could not run: %d", skipped))
	}
	return lines
}

// String returns the check, with the rule and what it says if the report has them.
func (r checkResult) String() string {
	text := cmp.Or(r.Title, r.ID)
	if r.Rule != "" {
		text = fmt.Sprintf("%s %s", r.Rule, text)
	}
	if why := cmp.Or(r.Cause, r.Message); why != "" {
		text += ": " + why
	}
	return text
}

// finish adds up points. It fails if nobody has handed in anything, unless mayBeEmpty is set.
func (c *Class) finish(mayBeEmpty bool) error {
	why := "no submission says how to start its programs: each needs a project.toml, or name commands for all of them"
	handedIn := false
	for _, s := range c.Students {
		for _, g := range s.Grades {
			handedIn, why = handedIn || !g.Missing, cmp.Or(g.Problem, why)
		}
	}
	if !handedIn && !mayBeEmpty {
		return errors.New(why)
	}
	for _, part := range c.Parts {
		c.Points += part.Points
	}
	for i := range c.Students {
		s := &c.Students[i]
		if !slices.ContainsFunc(s.Grades, func(g Grade) bool { return !g.IsMissing() }) {
			for p := range s.Grades {
				s.Grades[p].Problem = "no project.toml in its main folder names a command"
			}
		}
		s.add()
	}
	return nil
}

func (s *Student) add() {
	sum := 0
	for _, g := range s.Grades {
		switch {
		case g.IsMissing():
		case g.Points == nil:
			return
		default:
			sum += *g.Points
		}
	}
	s.Points = &sum
}
