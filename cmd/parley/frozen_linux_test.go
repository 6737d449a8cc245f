package main

import (
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// TestFrozenDisk freezes the file system of the history, as a snapshot does. The chat goes on, also
// when the server collects garbage. A stamped sender gets its answer after the freeze.
//
// Rules: P-71, X-4
func TestFrozenDisk(t *testing.T) {
	disk, ok := mountDisk(t)
	if !ok {
		return
	}
	addrs := serveForTest(t, "--history", filepath.Join(disk, "said.db"))
	stamped, other := dialForTest(t, addrs["chat"]), dialForTest(t, addrs["chat"])
	stamped.ask(t, "stamp", "modeok")
	stamped.ask(t, "msg before", "msgok 1 1")
	other.ask(t, "sync", "msg ")
	other.ask(t, "sync", "modeok")

	command(t, "fsfreeze", "--freeze", disk)
	t.Cleanup(func() { _ = exec.Command("fsfreeze", "--unfreeze", disk).Run() }) // if it still is frozen
	sent := time.Now()
	fmt.Fprintln(stamped, "msg during")
	collect := http.Client{Timeout: time.Minute}
	for range 20 { // the writer soon waits for the disk
		resp, err := collect.Get("http://" + addrs["admin"] + "/debug/pprof/heap?gc=1")
		if err != nil {
			t.Fatalf("the server stands still: %v", err)
		}
		resp.Body.Close()
		other.ask(t, "sync", "modeok")
	}
	command(t, "fsfreeze", "--unfreeze", disk)
	thawed := time.Since(sent)
	got, err := stamped.lines.ReadString('\n')
	if time.Since(sent) >= 7*time.Second && thawed > 3*time.Second && strings.HasPrefix(got, "msgok 1 0 ") {
		t.Logf("NOT RUN: the freeze took %v on this machine, so the sender has stopped waiting (X-4)", thawed)
	} else if err != nil || !strings.HasPrefix(got, "msgok 1 1") {
		t.Errorf("after the freeze: %q, %v", got, err)
	}
}

// mountDisk mounts a separate file system, where that is allowed.
func mountDisk(t *testing.T) (folder string, ok bool) {
	image, folder := filepath.Join(t.TempDir(), "disk"), t.TempDir()
	command(t, "truncate", "--size", "16M", image)
	for _, c := range [][]string{{"mkfs.ext4", "-q", image}, {"mount", "-o", "loop", image, folder}} {
		if out, err := exec.Command(c[0], c[1:]...).CombinedOutput(); err != nil {
			t.Logf("NOT RUN: a disk that can be frozen needs root: %v, %s", err, out)
			return "", false
		}
	}
	t.Cleanup(func() { command(t, "umount", folder) })
	return folder, true
}

func command(t *testing.T, program string, args ...string) {
	t.Helper()
	if out, err := exec.Command(program, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v, %s", program, err, out)
	}
}
