package course

import (
	"embed"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/template"

	"github.com/rogpeppe/go-internal/txtar"

	"parley/docs"
	"parley/internal/conform"
)

//go:embed pages
var pageFiles embed.FS

// page is what the template of a page can use.
type page struct {
	*Course
	Language Language
	Name     conform.Target // the part that the page is about, if it is one
	Program  string         // the path of the part's program
}

// pages returns the text of the assignment, for a student with these programs.
func (c *Course) pages(language Language, programs []txtar.File) ([]txtar.File, error) {
	ports := strings.NewReplacer(
		strconv.Itoa(Default().Client.Port), strconv.Itoa(c.Client.Port),
		strconv.Itoa(Default().SumClient.Port), strconv.Itoa(c.SumClient.Port),
	)
	pages := []txtar.File{{Name: "protocol.md", Data: []byte(ports.Replace(handout()))}}
	err := fs.WalkDir(pageFiles, "pages", func(file string, d fs.DirEntry, err error) error {
		name := strings.TrimPrefix(file, "pages/")
		p := page{Course: c, Language: language, Name: conform.Target(strings.TrimSuffix(path.Base(file), ".md"))}
		if err != nil || d.IsDir() || partOf(name) == "examples" || c.Of(p.Name) != nil && !c.Has(p.Name) {
			return err
		}
		if i := slices.IndexFunc(programs, func(f txtar.File) bool { return partOf(f.Name) == p.Name }); i >= 0 {
			p.Program = programs[i].Name
		}
		text, err := p.render(file)
		pages = append(pages, txtar.File{Name: name, Data: []byte(p.steps(text))})
		return err
	})
	return pages, err
}

// handout returns the protocol for students.
func handout() string {
	_, text, _ := strings.Cut(docs.Handout, "-->\n\n") // after the note for contributors
	return text
}

func (p page) render(file string) (string, error) {
	text, err := pageFiles.ReadFile(file)
	if err != nil {
		return "", err
	}
	return p.fill(string(text))
}

// fill fills in a template.
func (p page) fill(text string) (string, error) {
	t, err := template.New("").Parse(text)
	if err != nil {
		return "", err
	}
	var b strings.Builder
	err = t.Execute(&b, p)
	return emptyLines.ReplaceAllString(b.String(), "\n\n"), err
}

// emptyLines are left where a teacher has said nothing.
var emptyLines = regexp.MustCompile(`\n{3,}`)

// stepSection is a step of a part, up to the next one.
var stepSection = regexp.MustCompile(`(?m)^## (?:Step (\d+)|Extra): .*\n(?:[^#\n].*\n|\n)*`)

// steps removes the steps that are off, and adds to the others how to check them.
func (p page) steps(text string) string {
	return stepSection.ReplaceAllStringFunc(text, func(section string) string {
		step, check := conform.ExtraStep, "parley course check "+string(p.Name)
		if number := stepSection.FindStringSubmatch(section)[1]; number != "" {
			step, _ = strconv.Atoi(number)
			check += " --step " + number
		}
		if !p.Setting().Has(step) {
			return ""
		}
		points := ""
		if n, chosen := p.Setting().Points[StepName(step)]; chosen {
			points = fmt.Sprintf(" (%d points)", n)
			if step == conform.ExtraStep {
				points = fmt.Sprintf(" (%d points for all extras together)", n)
			}
		}
		return fmt.Sprintf("%s\n\n**Check%s:** `%s`\n\n", strings.TrimSpace(section), points, check)
	})
}

// Page returns the path of a part's page in a student's folder.
func Page(part conform.Target) string { return "assignment/" + string(part) + ".md" }

// Task returns the heading of a step and what it asks for, from the page in a student's folder.
// Both are empty if the page has no such step.
func Task(folder string, part conform.Target, step int) (title, do string) {
	text, _ := os.ReadFile(filepath.Join(folder, Page(part))) // students may delete it
	found := regexp.MustCompile(fmt.Sprintf(`## (Step %d: .*)\n\n\*\*Do:\*\* ((?:.+\n)+)`, step)).FindSubmatch(text)
	if found == nil {
		return "", ""
	}
	return string(found[1]), strings.Join(strings.Fields(string(found[2])), " ")
}

// Setting returns the teacher's choices for the page's part.
func (p page) Setting() *Part { return p.Of(p.Name) }

// Notes returns what the teacher says about the page's part.
func (p page) Notes() string {
	notes := p.Setting().Text
	if due := p.Setting().Due; due != "" {
		notes = "**Hand it in by " + due + ".**\n\n" + notes
	}
	return notes
}

// HasServer reports whether the students have a common server.
func (p page) HasServer() bool { return p.Host != Default().Host }

// Serve returns the command that starts a server.
func (p page) Serve() string {
	command := "parley serve"
	if p.Client.Port != Default().Client.Port {
		command += fmt.Sprintf(" --listen :%d", p.Client.Port)
	}
	if p.SumClient.Port != Default().SumClient.Port {
		command += fmt.Sprintf(" --sum :%d", p.SumClient.Port)
	}
	return command
}

// At returns the address of the server for the page's part, as parley takes it.
func (p page) At() string { return net.JoinHostPort(p.Host, strconv.Itoa(p.Setting().Port)) }

// Start returns the command that starts the page's program.
func (p page) Start() string {
	switch p.Language.Name {
	case "java":
		return "java " + p.Program
	case "go":
		return "go run ./" + path.Dir(p.Program)
	}
	return p.Language.Command + " " + p.Program
}

// StartAt returns the command that starts the program with an address.
func (p page) StartAt(host string, port int) string {
	if p.Language.Name == "go" {
		return fmt.Sprintf("%s %s:%d", p.Start(), host, port)
	}
	return fmt.Sprintf("%s %s %d", p.Start(), host, port)
}

// Example returns the examples for the student's language.
func (p page) Example() (string, error) { return p.render("pages/examples/" + p.Language.Name + ".md") }

// Thread returns the language's word for one.
func (p page) Thread() string {
	if p.Language.Name == "go" {
		return "goroutine"
	}
	return "thread"
}

var wordStart = regexp.MustCompile(`_[a-z]`)

// Spell spells the name of a function as usual in the language.
func (p page) Spell(name string) string {
	if p.Language.Name == "python" {
		return name
	}
	return wordStart.ReplaceAllStringFunc(name, func(s string) string { return strings.ToUpper(s[1:]) })
}

// Handler returns the name of what serves one client.
func (p page) Handler() string {
	if p.Language.Name == "go" {
		return "clientHandler"
	}
	return "ClientHandler"
}
