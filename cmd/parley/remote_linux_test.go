package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// Few machines for tests can mount NFS, so strace changes the type of the file system.
func TestHistoryOnAnotherMachine(t *testing.T) {
	program := traceable(t)
	idle, _ := emptyHistory(t)
	used, _ := emptyHistory(t) // by a server whose lock does not reach us
	if err := os.WriteFile(used+"-wal", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	server, _ := startServerWith(t, func(*exec.Cmd) {}, "--history", idle+".live")
	defer server.Wait()
	defer server.Process.Kill()
	const serve = "serve --listen 127.0.0.1:0 --sum off --web off --history"
	for _, c := range []struct {
		system                 uint32
		command, file, refusal string
	}{
		{unix.NFS_SUPER_MAGIC, serve, idle + ".new", "network drive"},
		{unix.SMB2_SUPER_MAGIC, "history erase --user a", idle, "network drive"},
		{unix.CIFS_SUPER_MAGIC, "history restore --from " + idle, used, "network drive"},
		{unix.NFS_SUPER_MAGIC, "history export", idle + ".live", "another machine"},
		{unix.NFS_SUPER_MAGIC, "history backup --to " + idle + ".copy", idle, ""},
		{unix.NFS_SUPER_MAGIC, "history backup --to " + used, idle, "in use"},
		{unix.FUSE_SUPER_MAGIC, "history restore --from " + used, idle, "another machine"},
		{unix.FUSE_SUPER_MAGIC, "history restore --from " + idle, used, "move both files away"},
		{unix.FUSE_SUPER_MAGIC, "history restore --from " + idle, idle + ".live", "stop the server"},
		{unix.FUSE_SUPER_MAGIC, "history erase --user a", used, "another machine"},
		{unix.FUSE_SUPER_MAGIC, "history erase --user a", idle, ""},
		{unix.FUSE_SUPER_MAGIC, "history erase --user a", idle + ".live", ""},
	} {
		// With -D, the timeout kills the program instead of strace.
		args := fmt.Sprintf("-D -f -o /dev/null -e trace=statfs -e inject=statfs:poke_exit=@arg2=%x %s %s %s",
			binary.NativeEndian.AppendUint32(nil, c.system), program, c.command, c.file)
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		out, err := exec.CommandContext(ctx, "strace", strings.Fields(args)...).CombinedOutput()
		if cancel(); (err == nil) != (c.refusal == "") || !strings.Contains(string(out), c.refusal) {
			t.Errorf("%s on %x: %v\n%s", c.command, c.system, err, out)
		}
	}
	if _, err := os.Stat(idle + ".new"); err == nil {
		t.Error("the refused server has left a file")
	}
}

// SMB has its own error for a lock that is taken.
func TestGraderWaitsOnSMB(t *testing.T) {
	traceable(t) // with its link, the judge would be the test program
	class := t.TempDir()
	submission(t, class+"/alice", "sum-client", "true {port}")
	out, err := exec.CommandContext(t.Context(), "strace", "-f", "-b", "execve", "-o", os.DevNull, "-e", "inject=flock:error=EACCES:when=1",
		"parley", "grade", class, "--results", t.TempDir(), "--no-sandbox").CombinedOutput()
	if err != nil || !strings.Contains(string(out), "waiting for") {
		t.Errorf("%v\n%s", err, out)
	}
}
