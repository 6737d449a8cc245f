package drive

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"runtime"
	"strconv"

	"golang.org/x/sys/unix"
)

// marked returns the running processes whose environment has this entry.
func marked(entry string) (pids []int) {
	for _, pid := range processes() {
		environment, err := peek(pid, "environ", os.ReadFile)
		if err == nil && bytes.Contains(environment, []byte(entry)) {
			pids = append(pids, pid)
		}
	}
	return pids
}

// peek reads a file of a process in /proc. In a container, root may not do that for other users.
// It then reads with the IDs of the process, which change only this thread's access to files.
func peek[T any](pid int, name string, read func(string) (T, error)) (T, error) {
	folder := "/proc/" + strconv.Itoa(pid) + "/"
	found, err := read(folder + name)
	var owner unix.Stat_t
	if !errors.Is(err, fs.ErrPermission) || os.Geteuid() != 0 || unix.Stat(folder, &owner) != nil {
		return found, err
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	_, _ = unix.Setfsgid(int(owner.Gid)), unix.Setfsuid(int(owner.Uid)) // a failure shows in read
	defer func() { _, _ = unix.Setfsuid(0), unix.Setfsgid(os.Getegid()) }()
	return read(folder + name)
}

// processes returns the IDs of all processes.
func processes() (pids []int) {
	proc, err := os.Open("/proc")
	if err != nil {
		return nil
	}
	defer func() { _ = proc.Close() }()
	names, _ := proc.Readdirnames(-1) // an error leaves those that were read
	for _, name := range names {
		if pid, err := strconv.Atoi(name); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}
