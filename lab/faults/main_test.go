// Package faults_test tests a cluster of real processes: the built program, and a real
// NATS server. The tests kill, freeze, partition, slow down and restart them.
package faults_test

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"slices"
	"testing"
)

// binaries is the folder of the programs that TestMain has built.
var binaries string

func TestMain(m *testing.M) { os.Exit(buildAndRun(m)) }

func buildAndRun(m *testing.M) int {
	dir, err := os.MkdirTemp("", "parley-faults")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	binaries = dir
	nodes := []string{"build", "-o", dir, "./cmd/parley"}
	if raceDetector() {
		// To find races in the nodes. With the flags of ci/gotest.sh, SQLite is compiled only once.
		nodes = slices.Insert(nodes, 1, "-race", "-gcflags=modernc.org/...=-race=false", "-gcflags=modernc.org/sqlite=-d=checkptr=0")
	}
	for _, args := range [][]string{nodes, {"build", "-o", dir, "github.com/nats-io/nats-server/v2"}} {
		build := exec.Command("go", args...)
		build.Dir = "../.."
		if out, err := build.CombinedOutput(); err != nil {
			fmt.Fprintf(os.Stderr, "go %v: %v\n%s", args, err, out)
			return 1
		}
	}
	// These tests usually wait, so more of them than there are processors run in parallel.
	flag.Parse()
	if err := flag.Set("test.parallel", "12"); err != nil {
		panic(err)
	}
	return m.Run()
}

// raceDetector reports whether this program was built with it.
func raceDetector() bool {
	info, ok := debug.ReadBuildInfo()
	return ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"})
}

func binary(name string) string { return filepath.Join(binaries, name) }

// long skips a slow test, unless `make faults` runs it.
func long(t *testing.T) {
	t.Helper()
	if os.Getenv("FAULTS") != "all" {
		t.Skip("slow; run it with make faults")
	}
}
