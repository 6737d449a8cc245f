// Command parley is a chat server, its clients and its tools, in one binary.
package main

import (
	"context"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"time"
)

// echoTime is how long the same signal may come again. timeout(1) sends it to its child, and then to its group.
const echoTime = 250 * time.Millisecond

func main() {
	// The first signal stops the command in order, the second one at once. nohup(1) makes
	// the command ignore SIGHUP.
	ends := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) {
		ends = append(ends, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), ends...)
	context.AfterFunc(ctx, func() { time.AfterFunc(echoTime, stop) })
	resolveFolder()
	os.Exit(run(ctx, os.Args[1:], world{
		in: os.Stdin, out: os.Stdout, err: os.Stderr, environ: os.Environ(),
	}))
}

// resolveFolder removes links from the name of the current folder. [filepath.Abs] trusts $PWD, so
// ../FILE would lie next to a link, while the system finds it next to the link's target.
func resolveFolder() {
	if folder, err := filepath.EvalSymlinks(os.Getenv("PWD")); err == nil && filepath.IsAbs(folder) {
		_ = os.Setenv("PWD", folder) // fails only for an invalid name
	}
}

// resolveParents removes each .. behind a link from paths. The system follows the link first, while
// [filepath.Dir] and [filepath.Join] would drop both.
func resolveParents(paths ...*string) {
	for _, path := range paths {
		end := strings.LastIndex(filepath.ToSlash(*path)+"/", "/../") + len("/..")
		if end < len("/..") || runtime.GOOS == "windows" { // it drops both too
			continue
		}
		asText, _ := filepath.EvalSymlinks(filepath.Clean((*path)[:end])) // if that is the same, other links may still change later
		if folder, err := filepath.EvalSymlinks((*path)[:end]); err == nil && folder != asText {
			*path = filepath.Join(folder, (*path)[end:])
		}
	}
}
