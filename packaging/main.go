// Command packaging builds a release: archives, packages, container images and their checksums.
// The same commit and the same version of Go give the same bytes. It runs in its own folder.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
)

const allPlatforms = "linux/amd64,linux/arm64,darwin/amd64,darwin/arm64,windows/amd64,windows/arm64"

func main() {
	out := flag.String("out", "dist", "`folder` for the release, relative to the repository")
	platforms := flag.String("platforms", allPlatforms, "systems and processors to build for")
	version := flag.String("version", "", "semantic version of the release (default that of the source)")
	flag.Parse()
	if err := run(context.Background(), *out, *version, strings.Split(*platforms, ",")); err != nil {
		fmt.Fprintln(os.Stderr, "packaging:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, out, version string, platforms []string) error {
	if err := os.Chdir(".."); err != nil {
		return err
	}
	scratch, err := os.MkdirTemp("", "parley-dist-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	r, err := newRelease(ctx, version, scratch)
	if err != nil {
		return err
	}
	all := tree{}
	for _, platform := range platforms {
		fmt.Fprintln(os.Stderr, "building parley", r.version, "for", platform)
		b, err := r.build(ctx, platform)
		if err != nil {
			return err
		}
		for suffix, pack := range b.formats() {
			if all[b.name()+suffix], err = pack(); err != nil {
				return fmt.Errorf("%s%s: %w", b.name(), suffix, err)
			}
		}
	}
	all["SHA256SUMS"] = all.checksums()
	return all.write(out)
}
