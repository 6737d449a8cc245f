package course_test

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/course"
)

func write(t *testing.T, name, text string) string {
	file := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestLoad(t *testing.T) {
	got, err := course.Load(write(t, "course.toml", `
title = "Networks"
parts = ["client", "sum-server"]
hide_commands = true

[client]
step = 9
points = {1 = 5, 7 = 0, extra = 2}

[sum-server]
port = 4711

[limits]
time = "10m"
memory = "2GiB"
`))
	if err != nil {
		t.Fatal(err)
	}
	want := course.Default()
	want.ChoseParts = true
	want.Title, want.HideCommands = "Networks", true
	want.Parts = []conform.Target{conform.Client, conform.SumServer}
	want.Client.Step, want.Client.Points = 9, map[string]int{"1": 5, "7": 0, "extra": 2}
	want.SumServer.Port = 4711
	want.Limits.Time, want.Limits.Memory = 10*time.Minute, 2<<30
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v\nwant %+v", got, want)
	}
}

func TestLoadRefuses(t *testing.T) {
	for text, want := range map[string]string{
		"[client]\nstp = 9":               "course.toml: there is no setting client.stp",
		"title = 'x":                      "course.toml line 1: ",
		"parts = []":                      "parts: name at least one part",
		`parts = ["chat"]`:                `there is no part "chat"; choose from sum-client,`,
		`parts = ["client", "client"]`:    "client is there twice",
		"[client]\nstep = 23":             "client: step: there is no step 23",
		"[client]\nstep = 10":             "client: step: there is no step 10",
		"[client]\nport = 0":              "client: port: 0 is not a port",
		"[client]\npoints = {22 = 1}":     `there is no step "22"`,
		"[client]\npoints = {01 = 1}":     `there is no step "01"`,
		"[client]\npoints.1 = 1000001":    "step 1 has 1000001 points",
		"[client]\npoints = {1 = -1}":     "step 1 has -1 points",
		"[server]\npoints = {19 = 0}":     "step 19 cannot be off",
		"[client]\npoints = {5 = 0}":      "client: points: step 5 cannot be off",
		"[limits]\nmemory = 'much'":       `"much" is not a size such as 512MiB`,
		"[limits]\nmemory = 512":          `need a unit, such as "512MiB"`,
		"[limits]\nbuild = 60":            `need a unit, such as "90s"`,
		"[limits]\nprocesses = 0":         "limits: must be positive",
		"[server]\nrun = 'rm -rf /home'":  "there is no setting server.run",
		"[limits]\ntime = 'a long while'": "a long while",
	} {
		if _, err := course.Load(write(t, "course.toml", text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %s", text, err, want)
		}
	}
}

func TestLoadProject(t *testing.T) {
	file := write(t, "project.toml", "[server]\nbuild = 'javac Server.java'\nrun = 'java Server {port}'\n")
	p, err := course.LoadProject(filepath.Dir(file))
	want := course.Program{Build: "javac Server.java", Run: "java Server {port}"}
	if err != nil || p.Server != want || *p.Of(conform.Client) != (course.Program{}) {
		t.Errorf("%+v, %v", p, err)
	}
	if p, err = course.LoadProject(t.TempDir()); err != nil || *p != (course.Project{}) {
		t.Errorf("without a file: %+v, %v", p, err)
	}
	// A submission must not choose its points.
	file = write(t, "project.toml", "[server]\npoints = {1 = 100}\n")
	if _, err = course.LoadProject(filepath.Dir(file)); err == nil || !strings.Contains(err.Error(), "no setting server.points") {
		t.Error(err)
	}
}

// The decoder takes the settings in a random order, and stops at a wrong value.
func TestWrongValueLeavesNoCommands(t *testing.T) {
	file := write(t, "project.toml", "[client]\nrun = 'java Client'\nbuild = ['javac', 'Client.java']\n")
	for range 100 {
		if p, err := course.LoadProject(filepath.Dir(file)); err == nil || *p != (course.Project{}) {
			t.Fatalf("%+v, %v", p, err)
		}
	}
}

// A project.toml must not make the grader hang, or show it files of others.
func TestLoadProjectHostile(t *testing.T) {
	secret := write(t, "secret", "the teacher's password")
	for name, plant := range map[string]func(file string) error{
		"link":   func(file string) error { return os.Symlink(secret, file) },
		"device": func(file string) error { return os.Symlink("/dev/zero", file) },
		"folder": func(file string) error { return os.Mkdir(file, 0o700) },
		"large":  func(file string) error { return os.WriteFile(file, make([]byte, 1<<20), 0o600) },
	} {
		folder := t.TempDir()
		if err := plant(filepath.Join(folder, "project.toml")); err != nil {
			t.Fatal(err)
		}
		if p, err := course.LoadProject(folder); p == nil || err == nil || !strings.Contains(err.Error(), "must be a regular file of at most 4KiB") {
			t.Errorf("%s: %v, %v", name, p, err)
		}
	}
}

func TestWords(t *testing.T) {
	for line, want := range map[string][]string{
		"java  Server {port}":    {"java", "Server", "{port}"},
		"java -Dx=1 Server":      {"java", "-Dx=1", "Server"},
		`python3 "my server.py"`: {"sh", "-c", `python3 "my server.py"`},
		"PORT=1 ./server":        {"sh", "-c", "PORT=1 ./server"},
		"cd src && ./server":     {"sh", "-c", "cd src && ./server"},
	} {
		if got := course.Words(line); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", line, got, want)
		}
	}
}
