package course_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"parley/internal/conform"
	"parley/internal/conform/drive"
	"parley/internal/course"
)

// folder writes what a student begins with.
func folder(t *testing.T, c *course.Course, language course.Language) string {
	t.Helper()
	files, err := c.Files(language)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := txtar.Write(files, dir); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestFolderBuilds(t *testing.T) {
	for _, language := range course.Languages() {
		t.Run(language.Name, func(t *testing.T) {
			t.Parallel()
			if err := language.Find(t.Context()); err != nil {
				t.Skip("NOT RUN:", err)
			}
			dir := folder(t, course.Default(), language)
			project, err := course.LoadProject(dir)
			if err != nil || project.Language != language.Name {
				t.Fatalf("%+v, %v", project, err)
			}
			for _, part := range course.Default().Parts {
				program := project.Of(part)
				if program.Run == "" {
					t.Errorf("%s: project.toml does not start it", part)
				}
				if program.Build == "" {
					continue
				}
				build := exec.CommandContext(t.Context(), "sh", "-c", program.Build)
				build.Dir = dir
				if out, err := build.CombinedOutput(); err != nil {
					t.Errorf("%s: %v\n%s", part, err, out)
				}
			}
		})
	}
}

func TestFolderOfACourse(t *testing.T) {
	c := course.Default()
	c.Parts = []conform.Target{conform.Client, conform.Server}
	c.Host, c.Client.Port, c.Server.Port = "chat.example", 4711, 4712
	for _, language := range course.Languages() {
		dir := folder(t, c, language)
		project, err := course.LoadProject(dir)
		if err != nil || project.SumClient.Run != "" || project.Client.Run == "" || project.Server.Run == "" {
			t.Errorf("%s: %+v, %v", language.Name, project, err)
		}
		if _, err := os.Stat(filepath.Join(dir, "sum-client")); err == nil {
			t.Errorf("%s: sum-client is there", language.Name)
		}
		for part, want := range map[string][2]string{"client": {"chat.example", "4711"}, "server": {"127.0.0.1", "4712"}} {
			programs, err := filepath.Glob(filepath.Join(dir, part, "*"))
			if err != nil || len(programs) != 1 {
				t.Fatal(programs, err)
			}
			text, err := os.ReadFile(programs[0])
			if err != nil || !strings.Contains(string(text), want[0]) || !strings.Contains(string(text), want[1]) || strings.Contains(string(text), "1300") {
				t.Errorf("%s: want the address %s:\n%s", programs[0], want, text)
			}
		}
	}
}

// secret are the two commands that students discover, so nothing that they get may name them.
var secret = regexp.MustCompile(`(?i)joke|\busers\b`)

// The protocol's handout has its own test.
func TestFolderKeepsSecrets(t *testing.T) {
	for _, language := range course.Languages() {
		files, err := course.Default().Files(language)
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range files.Files {
			if found := secret.Find(f.Data); found != nil && f.Name != "protocol.md" {
				t.Errorf("%s: %s names %q", language.Name, f.Name, found)
			}
		}
	}
}

func TestLinksOfTheFolder(t *testing.T) {
	link := regexp.MustCompile(`\]\(([^)#:]+)(#[^)]*)?\)`)
	for _, parts := range [][]conform.Target{course.Default().Parts, {conform.Client}, {conform.SumServer, conform.Server}} {
		c := course.Default()
		c.Parts = parts
		dir := folder(t, c, course.Languages()[0])
		pages, err := filepath.Glob(filepath.Join(dir, "assignment", "*.md"))
		if err != nil || len(pages) != len(parts)+2 {
			t.Errorf("%v: %q, %v", parts, pages, err)
		}
		for _, page := range append(pages, filepath.Join(dir, "README.md")) {
			text, err := os.ReadFile(page)
			if err != nil {
				t.Fatal(err)
			}
			for _, to := range link.FindAllStringSubmatch(string(text), -1) {
				if _, err := os.Stat(filepath.Join(filepath.Dir(page), to[1])); err != nil {
					t.Errorf("%s: %v", page, err)
				}
			}
		}
	}
}

func TestPagesOfACourse(t *testing.T) {
	c := course.Default()
	c.Title, c.Text, c.Host = "Networks", "Ask in room 12.", "chat.example"
	c.Client = course.Part{Step: 6, Port: 4711, Due: "Friday", Text: "Work in **pairs**.", Points: map[string]int{"2": 0, "3": 10}}
	c.Server.Points = map[string]int{course.Extra: 10}
	dir := folder(t, c, course.Languages()[1])
	for page, want := range map[string][]string{
		"assignment/server.md": {"(10 points for all extras together)", "!(10 points)"},

		"protocol.md": {"port **4711**"},
		"README.md":   {"# Networks", "Ask in room 12.", "(assignment/client.md), due Friday"},
		"assignment/client.md": {
			"by Friday", "**pairs**", "parley menu chat.example:4711", "`java client/ChatClient.java`", "`connectToServer`",
			"**Check (10 points):** `parley course check client --step 3`", "## Step 6",
			"!parley serve", "!## Step 2", "!## Step 7", "!## Extra",
		},
	} {
		text, err := os.ReadFile(filepath.Join(dir, page))
		if err != nil {
			t.Fatal(err)
		}
		for _, part := range want {
			part, unwanted := strings.CutPrefix(part, "!")
			if strings.Contains(string(text), part) == unwanted {
				t.Errorf("%s: %q is there: %v", page, part, unwanted)
			}
		}
	}
}

// codeBlock is a program on a page, in any language.
var codeBlock = regexp.MustCompile("(?s)```(?:python|java|go)\n(.*?)```")

// The page about sockets has a server, then its client.
func TestExamples(t *testing.T) {
	names := map[string][2]string{
		"python": {"server_example.py", "client_example.py"},
		"java":   {"ServerExample.java", "ClientExample.java"},
		"go":     {"server.go", "client.go"},
	}
	for _, language := range course.Languages() {
		t.Run(language.Name, func(t *testing.T) {
			t.Parallel()
			if err := language.Find(t.Context()); err != nil {
				t.Skip("NOT RUN:", err)
			}
			dir := folder(t, course.Default(), language)
			text, err := os.ReadFile(filepath.Join(dir, "assignment", "sockets.md"))
			if err != nil {
				t.Fatal(err)
			}
			address, err := drive.FreeAddress(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			port := address[strings.LastIndex(address, ":")+1:]
			var commands [][]string
			for i, block := range codeBlock.FindAllStringSubmatch(string(text), -1) {
				file := filepath.Join(t.TempDir(), names[language.Name][i])
				if err := os.WriteFile(file, []byte(strings.ReplaceAll(block[1], "4000", port)), 0o600); err != nil {
					t.Fatal(err)
				}
				start := map[string][]string{"python": {language.Command}, "java": {"java"}, "go": {"go", "run"}}
				commands = append(commands, append(start[language.Name], file))
			}
			server := exec.CommandContext(t.Context(), commands[0][0], commands[0][1:]...)
			if err := server.Start(); err != nil {
				t.Fatal(err)
			}
			var out []byte
			for range 100 { // it fails until the server listens
				if out, err = exec.CommandContext(t.Context(), commands[1][0], commands[1][1:]...).CombinedOutput(); err == nil {
					break
				}
			}
			if strings.TrimSpace(string(out)) != "HELLO" {
				t.Errorf("the client printed %q, %v", out, err)
			}
			if err := server.Wait(); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestFindFolder(t *testing.T) {
	dir := folder(t, course.Default(), course.Languages()[0])
	if got, err := course.FindFolder(filepath.Join(dir, "client")); err != nil || got != dir {
		t.Errorf("got %s, %v, want %s", got, err, dir)
	}
	if _, err := course.FindFolder(t.TempDir()); err == nil || !strings.Contains(err.Error(), "parley course new") {
		t.Error(err)
	}
}
