package grade

import (
	"cmp"
	_ "embed"
	"html/template"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"parley/internal/conform"
	"parley/internal/conform/report"
	"parley/internal/rules"
	"parley/proto"
)

//go:embed pages.html
var pagesText string

// pages are the templates "class" and "student".
var pages = template.Must(template.New("").Funcs(template.FuncMap{"page": pageOf, "visible": visible}).Parse(pagesText))

const index = "index.html"

// pageOf returns the address of a student's page. The name may have characters that mean
// something in an address.
func pageOf(student string) template.URL {
	return template.URL("./" + url.PathEscape(student) + "/" + index) //nolint:gosec // it is escaped
}

// visible escapes the control characters in a program's output. It keeps lines and indents.
func visible(text string) string {
	lines := strings.Split(strings.NewReplacer("\r\n", "\n", "\t", "    ").Replace(text), "\n")
	for i, line := range lines {
		lines[i] = proto.Visible(line)
	}
	return strings.Join(lines, "\n")
}

// writePages writes a page for each student, and one for the class if it is complete.
func (c *Class) writePages(folder string, complete bool) error {
	for i := range c.Students {
		s := &c.Students[i]
		if err := writePage(filepath.Join(folder, s.Name), "student", studentView{c, s, c.partsOf(s)}); err != nil {
			return err
		}
	}
	if !complete {
		return nil
	}
	return writePage(folder, "class", classView{c, c.broken()})
}

func writePage(folder, name string, view any) error {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(folder, index))
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	if err := pages.ExecuteTemplate(file, name, view); err != nil {
		return err
	}
	return file.Close()
}

type classView struct {
	*Class
	Broken []brokenRule
}

type studentView struct {
	Class   *Class
	Student *Student
	Parts   []partView
}

// partView is one part on a student's page.
type partView struct {
	Part  *Part
	Grade *Grade
	Steps []stepView
}

type stepView struct {
	Step     *Step
	Reached  int
	Mistakes []string
}

func (c *Class) partsOf(s *Student) []partView {
	var parts []partView
	for p := range c.Parts {
		view := partView{Part: &c.Parts[p], Grade: &s.Grades[p]}
		for i, points := range view.Grade.Steps {
			step := &view.Part.Steps[i]
			view.Steps = append(view.Steps, stepView{step, points, view.Grade.mistakes(step)})
		}
		parts = append(parts, view)
	}
	return parts
}

// brokenRule is a rule that programs of the class break.
type brokenRule struct {
	Part     conform.Target
	Rule     proto.Rule
	Text     template.HTML
	Students []string
}

// broken returns the rules that the class breaks, the most common one first.
func (c *Class) broken() (all []brokenRule) {
	for p := range c.Parts {
		part := &c.Parts[p]
		students := make(map[proto.Rule][]string)
		for i := range c.Students {
			for _, rule := range c.Students[i].Grades[p].broken() {
				students[rule] = append(students[rule], c.Students[i].Name)
			}
		}
		step := part.reached
		if c.hidesCommands {
			step = 1 // the rules then do not mention them
		}
		book := rules.For(part.Name == conform.Client, step)
		for _, id := range slices.Sorted(maps.Keys(students)) {
			rule, _ := book.Rule(id)
			all = append(all, brokenRule{part.Name, id, report.Markup(rule.Text), students[id]})
		}
	}
	slices.SortStableFunc(all, func(a, b brokenRule) int { return cmp.Compare(len(b.Students), len(a.Students)) })
	return all
}

// broken returns the rules that a program breaks.
func (g *Grade) broken() (all []proto.Rule) {
	for _, r := range g.results {
		if r.Status == conform.Failed && r.Rule != "" && !slices.Contains(all, r.Rule) {
			all = append(all, r.Rule)
		}
	}
	return all
}
