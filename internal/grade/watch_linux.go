package grade

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"parley/internal/course"
)

// interval is the time between two looks at the processes. A program can fill some hundred
// megabytes meanwhile.
const interval = 100 * time.Millisecond

// watch ends all processes of the program whenever they exceed a limit together. Limits of
// the system are for single processes, or for all of a user. After stop, watch has ended
// and returns what has happened.
func (b *box) watch(limits course.Limits) (stop func() []string) {
	if !b.sandboxed {
		return func() []string { return nil }
	}
	var incidents []string
	report := func(format string, limit any) {
		if text := fmt.Sprintf(format, limit); !slices.Contains(incidents, text) {
			incidents = append(incidents, text)
		}
	}
	over, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		var hidden uint64
		var rested time.Time // from when on to look for hidden memory again
		for {
			if began := time.Now(); began.After(rested) {
				hidden = unmapped()
				rested = time.Now().Add(10 * time.Since(began)) // it is slow if there are many files
			}
			use := look()
			switch {
			case use.tasks > limits.Processes:
				killAll()
				report("started more than %d processes and threads", limits.Processes)
			case use.memory+hidden > uint64(limits.Memory) && exactMemory()+hidden > uint64(limits.Memory):
				killAll()
				report("used more than %s of memory", limits.Memory)
			case b.isFull():
				report("filled its disk of %s", limits.Disk)
			}
			select {
			case <-ticker.C:
			case <-over:
				return
			}
		}
	}()
	return func() []string {
		close(over)
		<-ended
		return incidents
	}
}

// killAll ends all processes in the namespace except its first one, which is this one.
func killAll() { _ = unix.Kill(-1, unix.SIGKILL) }

// isFull reports whether the program's disk has no room for more data or files.
func (b *box) isFull() bool {
	var disk unix.Statfs_t
	return unix.Statfs(b.home, &disk) == nil && (disk.Bavail == 0 || disk.Ffree == 0)
}

// usage is what the program's processes use.
type usage struct {
	tasks  int // processes and threads
	memory uint64
}

// look measures the processes of this namespace without the first one. It counts memory
// that processes share several times.
func look() (all usage) {
	for _, process := range processes() {
		stat, _ := os.ReadFile(process + "/stat") // it may have ended
		_, rest, _ := bytes.CutLast(stat, []byte(") "))
		fields := strings.Fields(string(rest))
		const threads, resident = 17, 21 // see proc_pid_stat(5); the fields begin with the state
		if len(fields) > resident {
			n, _ := strconv.Atoi(fields[threads])
			pages, _ := strconv.ParseUint(fields[resident], 10, 64)
			all.tasks += n
			all.memory += pages * uint64(os.Getpagesize())
		}
	}
	return all
}

// exactMemory counts shared memory once.
func exactMemory() (sum uint64) {
	for _, process := range processes() {
		rollup, _ := os.ReadFile(process + "/smaps_rollup")
		for line := range strings.Lines(string(rollup)) {
			if kilobytes, ok := strings.CutPrefix(line, "Pss:"); ok {
				n, _ := strconv.ParseUint(strings.TrimSuffix(strings.TrimSpace(kilobytes), " kB"), 10, 64)
				sum += n << 10
			}
		}
	}
	return sum
}

// processes returns the folders of all processes except this one.
func processes() []string {
	all, _ := filepath.Glob("/proc/[1-9]*")
	all = slices.DeleteFunc(all, func(process string) bool { return process == "/proc/1" })
	for i, process := range all {
		if hasMemory(process) {
			continue
		}
		// After its main thread has ended, only the folders of its other threads show its memory and files.
		threads, _ := filepath.Glob(process + "/task/*")
		if at := slices.IndexFunc(threads, hasMemory); at >= 0 {
			all[i] = threads[at]
		}
	}
	return all
}

func hasMemory(thread string) bool {
	sizes, _ := os.ReadFile(thread + "/statm")
	return len(sizes) > 0 && sizes[0] != '0'
}

// unmapped returns the memory that no process is charged for: files in memory, buffers of
// sockets, and System V segments.
func unmapped() (sum uint64) {
	sizes := make(map[string]uint64) // processes share files
	for _, process := range processes() {
		files, _ := filepath.Glob(process + "/fd/*")
		for _, file := range files {
			name, size := behind(file)
			sizes[name] = size
		}
	}
	for _, size := range sizes {
		sum += size
	}
	segments, _ := os.ReadFile("/proc/sysvipc/shm")
	for line := range strings.Lines(string(segments)) {
		const resident = 14
		if fields := strings.Fields(line); len(fields) > resident {
			n, _ := strconv.ParseUint(fields[resident], 10, 64) // 0 in the heading
			sum += n
		}
	}
	return sum
}

// behind returns the size of the memory behind an open file, and a name for it.
func behind(file string) (name string, size uint64) {
	const socketBuffer = 208 << 10 // the usual limit
	name, _ = os.Readlink(file)
	switch {
	case strings.HasPrefix(name, "socket:"):
		return name, socketBuffer
	case strings.HasPrefix(name, "/memfd:"):
		if info, err := os.Stat(file); err == nil {
			stat := info.Sys().(*syscall.Stat_t)
			return fmt.Sprint(stat.Ino), uint64(stat.Blocks) * 512
		}
	}
	return "", 0
}
