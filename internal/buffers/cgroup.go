package buffers

import (
	"math"
	"path/filepath"
	"strconv"
	"strings"
)

// Cgroup is the folder of a cgroup v2.
type Cgroup string

// OwnCgroup returns the cgroup with the lowest memory limit that applies to this process, or "".
func OwnCgroup() Cgroup { return tightest("/sys/fs/cgroup", read("/proc/self/cgroup")) }

func tightest(mount, memberships string) (found Cgroup) {
	lowest := int64(math.MaxInt64)
	for dir, child := field(memberships, "0::"), ""; dir != child; dir, child = filepath.Dir(dir), dir {
		group := Cgroup(filepath.Join(mount, dir))
		if limit, ok := group.Limit(); ok && limit <= lowest {
			found, lowest = group, limit
		}
	}
	return found
}

// Limit returns at which size the kernel kills the server, or slows it down to a halt. There may be none.
func (c Cgroup) Limit() (bytes int64, ok bool) {
	if c == "" {
		return 0, false
	}
	for _, file := range []string{"memory.max", "memory.high"} {
		if n := number(read(filepath.Join(string(c), file)), ""); n > 0 && (!ok || n < bytes) { // "max" is no limit
			bytes, ok = n, true
		}
	}
	return bytes, ok
}

// usage is the memory of a cgroup that the kernel cannot reclaim, in bytes.
type usage struct{ limit, sockets, other int64 }

func (c Cgroup) usage() (u usage, ok bool) {
	stat := read(filepath.Join(string(c), "memory.stat"))
	u.sockets = number(stat, "sock ")
	u.other = number(stat, "anon ") + number(stat, "shmem ") + number(stat, "slab_unreclaimable ")
	u.limit, ok = c.Limit()
	return u, ok
}

// field returns the rest of the first line that begins with key, or "".
func field(text, key string) string {
	for line := range strings.Lines(text) {
		if rest, ok := strings.CutPrefix(line, key); ok {
			return strings.TrimSpace(rest)
		}
	}
	return ""
}

func number(text, key string) int64 {
	n, _ := strconv.ParseInt(field(text, key), 10, 64) // 0 if it is missing
	return n
}
