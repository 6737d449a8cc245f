package progress

import (
	"context"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"parley/internal/conform"
	"parley/internal/course"
)

// sources has the state of each source file of a project, by its path.
type sources map[string]struct{ modified, size int64 }

var (
	// Only these files count. Others come from editors, builds and the programs themselves, so
	// each check would cause the next.
	extensions = []string{
		".toml", ".py", ".java", ".go", ".mod", ".c", ".h", ".cc", ".cpp", ".hpp", ".cs", ".fs", ".rs",
		".js", ".mjs", ".ts", ".kt", ".scala", ".rb", ".php", ".swift", ".zig", ".hs", ".ex", ".exs", ".lua", ".pl", ".sh",
		".csproj", ".gradle", ".kts",
	}
	settings  = []string{"pom.xml", "CMakeLists.txt"} // not Makefile, which a build may write
	generated = strings.Fields("build target obj out dist venv node_modules __pycache__")
)

// scan leaves out what it cannot read: an editor may be renaming it.
func scan(folder string) sources {
	found := sources{}
	_ = fs.WalkDir(os.DirFS(folder), ".", func(name string, d fs.DirEntry, _ error) error {
		isHidden := name != "." && strings.HasPrefix(path.Base(name), ".")
		if d == nil || d.IsDir() && (isHidden || slices.Contains(generated, d.Name())) {
			return fs.SkipDir
		}
		if isHidden || !slices.Contains(extensions, path.Ext(name)) && !slices.Contains(settings, d.Name()) {
			return nil
		}
		if info, err := d.Info(); err == nil {
			found[name] = struct{ modified, size int64 }{info.ModTime().UnixNano(), info.Size()}
		}
		return nil
	})
	for name := range found {
		if stem, ok := strings.CutSuffix(name, ".ts"); ok {
			delete(found, stem+".js") // tsc writes both next to their source
			delete(found, stem+".d.ts")
		}
	}
	return found
}

// newest returns the file that was saved last, of those that differ from an earlier scan.
func (s sources) newest(earlier sources) (file string) {
	for name, state := range s {
		if state != earlier[name] && (file == "" || state.modified > s[file].modified) {
			file = name
		}
	}
	return file
}

// poll sends the name of a file for each save, or "" if files were only removed. It waits until
// two scans agree, because editors save in several steps. Decision 35 says why it polls.
func poll(ctx context.Context, folder string, known sources, saves chan<- string) {
	for previous := known; ctx.Err() == nil; {
		began := time.Now()
		now := scan(folder)
		pause := max(100*time.Millisecond, 10*time.Since(began)) // a large folder gets a tenth of a core
		var ready chan<- string
		if maps.Equal(now, previous) && !maps.Equal(now, known) {
			ready = saves
		}
		select {
		case ready <- now.newest(known):
			known = now
		case <-time.After(pause):
		case <-ctx.Done():
		}
		previous = now
	}
}

// partOf returns the part whose folder or commands have a file. It returns "" for a file that any
// part may use.
func (p *Project) partOf(file string) conform.Target {
	project, _ := course.LoadProject(p.Folder) // the next check reports the error
	for _, part := range p.Course.Parts {
		commands := project.Of(part)
		if strings.HasPrefix(file, string(part)+"/") || slices.Contains(strings.Fields(commands.Build+" "+commands.Run), file) {
			return part
		}
	}
	return ""
}

// Current returns the part that the student has saved last. In a new or freshly copied folder,
// that is the first one.
func (p *Project) Current() conform.Target {
	files := scan(p.Folder)
	newest := files.newest(nil)
	if part := p.partOf(newest); part != "" && time.Duration(files[newest].modified-files["project.toml"].modified) > 2*time.Second {
		return part
	}
	return p.Course.Parts[0]
}
