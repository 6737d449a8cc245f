package main

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// repository is the root, as seen from a test of this package.
const repository = "../.."

// sandbox runs a command in separate namespaces, as if the repository $1 was a
// fresh clone. Its changes and the programs that it installs stay in memory, at $2.
const sandbox = `
set -e
mount -t tmpfs none "$2"
mkdir "$2/changes" "$2/work"
mount -t overlay -o "lowerdir=$1,upperdir=$2/changes,workdir=$2/work,userxattr" none "$1"
ip link set lo up
cd "$1"
for made in bin build; do # other steps of make test write there meanwhile
	[ ! -d $made ] || mount -t tmpfs none $made
done
export GOSUMDB=off # it is out of reach, and modules in the cache have been verified
export GOBIN="$2/bin" PATH="$2/bin:$PATH"
shift 2
exec "$@"`

// TestPages runs the commands in the project's pages, and compares what they print
// with what the pages show. CONTRIBUTING.md explains how it reads a page.
func TestPages(t *testing.T) {
	if page := os.Getenv("TEST_PAGE"); page != "" {
		runPage(t, page)
		return
	}
	if testing.Short() {
		t.Skip("NOT RUN: it runs every command of every page, which takes minutes; go test without -short does it")
	}
	root, err := filepath.Abs(repository)
	if err != nil {
		t.Fatal(err)
	}
	inside := func(t *testing.T, argv ...string) *exec.Cmd {
		unshare := []string{"--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"}
		if os.Getuid() != 0 {
			unshare = append(unshare, "--map-root-user")
		}
		argv = slices.Concat(unshare, []string{"sh", "-c", sandbox, "sh", root, t.TempDir()}, argv)
		return exec.CommandContext(t.Context(), "unshare", argv...)
	}
	if out, err := inside(t, "true").CombinedOutput(); err != nil {
		t.Skipf("NOT RUN: the pages need namespaces and an overlay: %v: %s", err, out)
	}
	for _, page := range pages(t) {
		t.Run(page, func(t *testing.T) {
			t.Parallel()
			cmd := inside(t, os.Args[0], "-test.run=^TestPages$", "-test.v")
			cmd.Env = append(os.Environ(), "TEST_PAGE="+page)
			if out, err := cmd.CombinedOutput(); err != nil {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}

// pages returns the paths of the pages that have commands.
func pages(t *testing.T) []string {
	pages := []string{"README.md", "CONTRIBUTING.md"}
	err := fs.WalkDir(os.DirFS(repository), "docs", func(path string, _ fs.DirEntry, err error) error {
		if filepath.Ext(path) == ".md" {
			pages = append(pages, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(pages, func(page string) bool {
		return len(blocks(t, filepath.Join(repository, page))) == 0
	})
}

// block is a code block that is run, or that its reader saves in a file.
type block struct {
	file, language string
	lines          []string
}

var (
	codeBlock = regexp.MustCompile("(?ms)^(?: *<!-- (norun|file): ([^\n]*\\w[^\n]*) -->\n)?( *)```(\\w*)\n(.*?)\n *```$")
	// contents are the languages of blocks that only show a file.
	contents = []string{"go", "ini", "json", "markdown", "toml", "yaml"}
)

// blocks returns the blocks of a page, without those that are exempt.
func blocks(t *testing.T, page string) (all []block) {
	text, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	for _, found := range codeBlock.FindAllStringSubmatch(string(text), -1) {
		comment, file, indent, language := found[1], found[2], found[3], found[4]
		if comment == "norun" || comment == "" && slices.Contains(contents, language) {
			continue
		}
		lines := strings.Split(found[5], "\n")
		for i := range lines {
			lines[i] = strings.TrimPrefix(lines[i], indent)
		}
		all = append(all, block{file, language, lines})
	}
	return all
}

// runPage types the blocks of a page into shells, one for each.
func runPage(t *testing.T, page string) {
	var shells []*shell
	var started []block // those that have started servers
	open := func() *shell {
		shells = append(shells, newShell(t))
		return shells[len(shells)-1]
	}
	for _, b := range blocks(t, page) {
		before := servers()
		switch {
		case b.language == "diff":
			patch(t, b.file, b.lines)
			stop(t, shells)
			shells = nil
			for _, server := range started {
				open().session(server.lines)
			}
		case b.file != "":
			save(t, b.file, b.lines)
		case strings.HasPrefix(b.lines[0], "$ "):
			open().session(b.lines)
			if servers() > before {
				started = append(started, b)
			}
		case b.language == "console":
			continued(t, shells, b.lines[0]).session(b.lines)
		default:
			for commands := b.lines; len(commands) > 0; {
				commands = open().script(commands)
			}
		}
	}
}

// hunk begins a part of a diff, with the first line that it changes.
var hunk = regexp.MustCompile(`^@@ -(\d+)`)

// patch changes a file as a diff says.
func patch(t *testing.T, file string, diff []string) {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	old := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	var changed []string
	next := 0 // of the old lines
	for _, line := range diff {
		if begin := hunk.FindStringSubmatch(line); begin != nil {
			first, _ := strconv.Atoi(begin[1])
			changed = append(changed, old[next:first-1]...)
			next = first - 1
			continue
		}
		if added, ok := strings.CutPrefix(line, "+"); ok {
			changed = append(changed, added)
			continue
		}
		if line != "" && line[1:] != old[next] || line == "" && old[next] != "" {
			t.Fatalf("%s line %d is\n%s\nbut the diff has\n%s", file, next+1, old[next], line)
		}
		if !strings.HasPrefix(line, "-") {
			changed = append(changed, old[next])
		}
		next++
	}
	save(t, file, append(changed, old[next:]...))
}

// save writes the lines into a file.
func save(t *testing.T, file string, lines []string) {
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(strings.Join(lines, "\n")+"\n"), 0o644); err != nil {
		t.Fatal(err)
	}
}

// continued returns the shell in which a line comes next.
func continued(t *testing.T, shells []*shell, line string) (found *shell) {
	t.Helper()
	until(t, line, func() (bool, string) {
		all := ""
		for _, sh := range shells {
			sh.mu.Lock()
			next, _, ended := strings.Cut(sh.unread, "\n")
			all += sh.unread
			sh.mu.Unlock()
			if ended && same(line, next) {
				found = sh
			}
		}
		return found != nil, all
	})
	return found
}
