package grade

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"parley/internal/conform/report"
	"parley/proto"
)

// number returns points, or a dash if there is no grade.
func number(points *int) string {
	if points == nil {
		return "-"
	}
	return strconv.Itoa(*points)
}

// Cells returns the points for each step of the grade's part, then their sum. They are
// empty if the part was not handed in.
func (g *Grade) Cells(part *Part) []string {
	cells := make([]string, len(part.Steps)+1)
	if g.IsMissing() {
		return cells
	}
	for i := range part.Steps {
		cells[i] = "-"
		if g.Steps != nil {
			cells[i] = strconv.Itoa(g.Steps[i])
		}
	}
	cells[len(part.Steps)] = number(g.Points)
	return cells
}

// Remarks returns what a teacher must know about a student's grades.
func (s *Student) Remarks() []string { return s.remarks(short) }

func (s *Student) remarks(show func(string) string) (all []string) {
	for i := range s.Grades {
		g := &s.Grades[i]
		switch {
		case g.IsMissing() || g.Remark() == "":
		case g.Missing: // the reason is the same for all parts
			all = append(all, show(g.Remark()))
		default:
			all = append(all, fmt.Sprintf("%s: %s", g.Part, show(g.Remark())))
		}
	}
	return slices.Compact(all)
}

// Columns returns the names of what [Grade.Cells] returns.
func (p *Part) Columns() (names []string) {
	for _, step := range p.Steps {
		names = append(names, step.Name)
	}
	return append(names, "points")
}

// Maximum returns the most points for each column.
func (p *Part) Maximum() (most []string) {
	for _, step := range p.Steps {
		most = append(most, strconv.Itoa(step.Points))
	}
	return append(most, strconv.Itoa(p.Points))
}

// WriteText writes a table of students and steps for each part.
func (c *Class) WriteText(w io.Writer) error {
	width := 10
	for i := range c.Students {
		width = max(width, min(40, utf8.RuneCountInString(proto.Visible(c.Students[i].Name))))
	}
	var text strings.Builder
	for p := range c.Parts {
		names, most := c.Parts[p].Columns(), c.Parts[p].Maximum()
		row := func(name string, cells []string, remark string) {
			fmt.Fprintf(&text, "%-*s", width, name)
			for i, cell := range cells {
				fmt.Fprintf(&text, "  %*s", max(len(names[i]), len(most[i])), cell)
			}
			if remark != "" {
				text.WriteString("  " + short(remark))
			}
			text.WriteString("\n")
		}
		if p > 0 {
			text.WriteString("\n")
		}
		row(string(c.Parts[p].Name), names, "")
		row("maximum", most, "")
		var missing []string
		for i := range c.Students {
			name, g := proto.Visible(c.Students[i].Name), &c.Students[i].Grades[p]
			if g.IsMissing() {
				missing = append(missing, name)
			} else {
				row(name, g.Cells(&c.Parts[p]), g.Remark())
			}
		}
		if len(missing) > 0 {
			fmt.Fprintf(&text, "not handed in: %s\n", strings.Join(missing, ", "))
		}
	}
	if len(c.Ignored) > 0 {
		fmt.Fprintf(&text, "\nignored, because a submission is a folder: %s\n", proto.Visible(strings.Join(c.Ignored, ", ")))
	}
	_, err := io.WriteString(w, text.String())
	return err
}

// short cuts the end off a long remark. The student's page has all of it.
func short(remark string) string {
	const most = 100
	if runes := []rune(proto.Visible(remark)); len(runes) > most {
		return string(runes[:most]) + "…"
	}
	return proto.Visible(remark)
}

// formula matches the start of a cell that a spreadsheet would execute. In many countries, a
// semicolon begins a cell too.
var formula = regexp.MustCompile(`(^|;)([ "]*[-=+@])`)

// plainCell returns a text for a CSV file, with an apostrophe before each formula.
func plainCell(text string) string { return formula.ReplaceAllString(proto.Visible(text), "$1'$2") }

// unfinished is all that the files say until a run has ended. Only then does a class have students.
const unfinished = "There is no grade: parley grade has not finished."

// WriteCSV writes one row for each student.
func (c *Class) WriteCSV(w io.Writer) error {
	head := []string{"name", "points"}
	for p := range c.Parts {
		for _, name := range c.Parts[p].Columns() {
			head = append(head, string(c.Parts[p].Name)+" "+name)
		}
	}
	rows := [][]string{append(head, "remarks")}
	if len(c.Students) == 0 {
		rows = append(rows, []string{"", number(nil), unfinished})
	}
	for i := range c.Students {
		s := &c.Students[i]
		row := []string{plainCell(s.Name), number(s.Points)}
		for p := range s.Grades {
			row = append(row, s.Grades[p].Cells(&c.Parts[p])...)
		}
		rows = append(rows, append(row, plainCell(strings.Join(s.Remarks(), "; "))))
	}
	return csv.NewWriter(w).WriteAll(rows)
}

// WriteJSON writes all grades as one object.
func (c *Class) WriteJSON(w io.Writer) error {
	if len(c.Students) == 0 {
		return report.WriteObject(w, struct {
			Version string `json:"version"`
			Points  *int   `json:"points"`
			Problem string `json:"problem"`
		}{Version: c.Version, Problem: unfinished})
	}
	return report.WriteObject(w, c)
}

// The parts of Gradescope's results.json that we write.
type (
	gradescope struct {
		Score  *int             `json:"score,omitempty"`
		Output string           `json:"output"`
		Tests  []gradescopeStep `json:"tests,omitempty"`
	}
	gradescopeStep struct {
		Name     string `json:"name"`
		Score    int    `json:"score"`
		MaxScore int    `json:"max_score"`
		Output   string `json:"output"`
	}
)

// WriteGradescope writes the grade of the only student as results.json for a Gradescope
// autograder. Without a grade it has no score, so Gradescope says that the autograder has
// failed.
func (c *Class) WriteGradescope(w io.Writer) error {
	if len(c.Students) == 0 {
		return report.WriteObject(w, gradescope{Output: unfinished})
	}
	if len(c.Students) > 1 {
		return errors.New("--gradescope is for one submission; name it with --only")
	}
	s := &c.Students[0]
	results := gradescope{Score: s.Points, Output: strings.Join(s.remarks(proto.Visible), "; ")}
	if s.Points == nil {
		for _, g := range s.Grades { // the reports that have these lines end with the container
			if g.Printed != "" {
				results.Output += "\n" + visible(strings.TrimRight(g.Printed, "\r\n"))
			}
		}
		return report.WriteObject(w, results) // without tests, which Gradescope would add up
	}
	for p := range s.Grades {
		part, g := &c.Parts[p], &s.Grades[p]
		if g.IsMissing() {
			results.Tests = append(results.Tests, gradescopeStep{Name: string(part.Name), MaxScore: part.Points, Output: g.Remark()})
		}
		for i, points := range g.Steps {
			step := &part.Steps[i]
			results.Tests = append(results.Tests, gradescopeStep{
				Name: fmt.Sprintf("%s, step %s", part.Name, step.Name), Score: points, MaxScore: step.Points,
				Output: strings.Join(g.mistakes(step), "\n"),
			})
		}
	}
	return report.WriteObject(w, results)
}
