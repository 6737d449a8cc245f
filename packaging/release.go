package main

import (
	"cmp"
	"compress/gzip"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"time"
)

// release has everything that is the same for all platforms.
type release struct {
	version, commit string
	date            time.Time // of the commit; every file has it
	scratch         string    // a temporary folder

	docs, units, manuals, completions tree
	config                            string // what parley config prints
}

var semantic = regexp.MustCompile(`^\d+\.\d+\.\d+(-[0-9A-Za-z.]+)?$`)

func newRelease(ctx context.Context, version, scratch string) (*release, error) {
	r := &release{scratch: scratch, completions: tree{}, manuals: tree{}}
	if err := r.readRepository(ctx); err != nil {
		return nil, err
	}
	program := filepath.Join(scratch, "host.exe")
	if err := compile(ctx, runtime.GOOS, runtime.GOARCH, program, ""); err != nil {
		return nil, err
	}
	var failed error
	parley := func(args ...string) string {
		text, err := output(ctx, nil, program, args...)
		failed = cmp.Or(failed, err)
		return text
	}
	own, _, _ := strings.Cut(strings.TrimPrefix(parley("version"), "parley "), " ")
	if r.version = cmp.Or(version, own); !semantic.MatchString(r.version) {
		return nil, cmp.Or(failed, fmt.Errorf("%q is not a version such as 1.2.0 or 1.2.0-rc.1", r.version))
	}
	r.config = parley("config")
	for shell, name := range map[string]string{"bash": "parley.bash", "zsh": "_parley", "fish": "parley.fish", "powershell": "parley.ps1"} {
		r.completions[name] = []byte(parley("completion", shell))
	}
	r.addManuals(parley, nil, summary)
	return r, failed
}

// readRepository reads only files that git knows, so that no stray file gets into a release.
func (r *release) readRepository(ctx context.Context) error {
	head, err := output(ctx, nil, "git", "log", "-1", "--no-show-signature", "--format=%H %ct")
	if err != nil {
		return fmt.Errorf("%w; build releases in a clone of the repository", err)
	}
	var seconds int64
	if _, err := fmt.Sscan(head, &r.commit, &seconds); err != nil {
		return err
	}
	r.date = time.Unix(seconds, 0).UTC()
	if r.units, err = tracked(ctx, "packaging/systemd"); err != nil {
		return err
	}
	r.docs, err = tracked(ctx, ".", ":(glob)*.md", "docs", "contrib", "LICENSE", ":!*.go")
	return err
}

func tracked(ctx context.Context, dir string, patterns ...string) (tree, error) {
	names, err := output(ctx, nil, "git", append([]string{"-C", dir, "ls-files"}, patterns...)...)
	if err != nil {
		return nil, err
	}
	return readTree(dir, strings.Fields(names))
}

// build is the program for one platform.
type build struct {
	*release
	system, arch string
	program      []byte
	licences     []byte // of all code in the program that is not ours
}

func (r *release) build(ctx context.Context, platform string) (b *build, err error) {
	b = &build{release: r}
	var valid bool
	if b.system, b.arch, valid = strings.Cut(platform, "/"); !valid {
		return nil, fmt.Errorf("%q is not a platform such as linux/amd64", platform)
	}
	file := filepath.Join(r.scratch, b.name())
	stamp := fmt.Sprintf("-X main.version=%s -X main.commit=%s -X main.date=%s", r.version, r.commit, r.date.Format(time.DateOnly))
	if err := compile(ctx, b.system, b.arch, file, stamp); err != nil {
		return nil, err
	}
	if b.program, err = os.ReadFile(file); err != nil {
		return nil, err
	}
	b.licences, err = licences(ctx, target(b.system, b.arch))
	return b, err
}

// name begins the names of all files for this platform. The page /get recognises them by it.
func (b *build) name() string { return fmt.Sprintf("parley_%s_%s_%s", b.version, b.system, b.arch) }

// formats returns the functions that make the platform's files, by the suffix of the file.
func (b *build) formats() map[string]func() ([]byte, error) {
	formats := map[string]func() ([]byte, error){".cdx.json": b.sbom}
	switch b.system {
	case "windows":
		formats[".zip"] = func() ([]byte, error) { return b.archive("parley.exe").zip(b.date) }
	case "linux":
		formats[".deb"], formats[".rpm"], formats[".oci.tar"] = b.deb, b.rpm, b.image
		fallthrough
	default:
		formats[".tar.gz"] = func() ([]byte, error) {
			plain, err := b.archive("parley").tar(b.date)
			return gzipped(plain, gzip.DefaultCompression), err
		}
	}
	return formats
}

func (b *build) archive(program string) tree {
	files := tree{program: b.program, licencesFile: b.licences}.
		add(".", b.docs).add("man/man1", b.manuals).add("completions", b.completions)
	if b.system == "linux" {
		files.add("systemd", b.units)["systemd/parley.toml"] = b.serviceConfig()
	}
	return tree{}.add(b.name(), files)
}

// compile uses the compiler flags of make build, and so its cache.
func compile(ctx context.Context, system, arch, file, ldflags string) error {
	_, err := output(ctx, target(system, arch),
		"go", "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w "+ldflags, "-o", file, "./cmd/parley")
	return err
}

func target(system, arch string) []string {
	return []string{"GOOS=" + system, "GOARCH=" + arch, "CGO_ENABLED=0", "GOAMD64=v1", "GOARM64=v8.0"}
}

// output runs a program with additional environment variables.
func output(ctx context.Context, env []string, program string, args ...string) (string, error) {
	var complaint strings.Builder
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env, cmd.Stderr = append(os.Environ(), env...), &complaint
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w: %s", cmd, err, strings.TrimSpace(complaint.String()))
	}
	return string(out), nil
}
