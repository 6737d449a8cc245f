// Command parley is a chat server, its clients and its tools, in one binary.
package main

import (
	"context"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
)

func main() {
	// The first signal stops the command in order, the second one at once. nohup(1) makes
	// the command ignore SIGHUP.
	ends := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) {
		ends = append(ends, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), ends...)
	context.AfterFunc(ctx, stop)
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
