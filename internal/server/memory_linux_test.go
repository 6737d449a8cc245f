package server_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"parley/internal/server"
)

// The test repeats itself with other files in place of the cgroups, because few machines let it create one.
func TestDefaultLimitFollowsMemoryHigh(t *testing.T) {
	t.Parallel()
	if os.Getenv("TEST_MEMORY_HIGH") != "" {
		if got := server.DefaultMemoryLimit(); got != 100_000_000 {
			t.Errorf("the default limit is %d", got)
		}
		return
	}
	if own, _ := os.ReadFile("/proc/self/cgroup"); !strings.Contains(string(own), "0::") {
		t.Skip("NOT RUN: this kernel has no cgroups of version 2")
	}
	inside := func(argv ...string) ([]byte, error) {
		const script = `mount -t tmpfs none /sys/fs/cgroup && echo "$TEST_MEMORY_HIGH" >/sys/fs/cgroup/memory.high && exec "$0" "$@"`
		cmd := exec.CommandContext(t.Context(), "unshare", append([]string{"--mount", "--map-root-user", "sh", "-c", script}, argv...)...)
		cmd.Env = append(os.Environ(), "TEST_MEMORY_HIGH=300000000")
		return cmd.CombinedOutput()
	}
	if out, err := inside("true"); err != nil {
		t.Skipf("NOT RUN: it needs a mount namespace: %v: %s", err, out)
	}
	if out, err := inside(os.Args[0], "-test.run=^"+t.Name()+"$"); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
