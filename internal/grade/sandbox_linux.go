package grade

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"golang.org/x/sys/unix"

	"parley/internal/course"
)

// nobody is the user and group without files.
const nobody = 65534

// usualMask replaces the teacher's umask, which may lock the program out of its folders.
const usualMask = 0o022

// detach keeps the terminal's signals from a judge. It ends when its input does, and tidies up first.
func detach(judge *exec.Cmd) { judge.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

// isolate makes a judge the first process of new namespaces. It has its own network, and
// all its descendants end with it.
func isolate(judge *exec.Cmd) {
	everyone := []syscall.SysProcIDMap{{Size: 1<<32 - 1}}
	attr := &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWNET |
			syscall.CLONE_NEWIPC | syscall.CLONE_NEWUTS,
		UidMappings: everyone, GidMappings: everyone, GidMappingsEnableSetgroups: true,
	}
	if os.Getuid() != 0 {
		attr.UidMappings = []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}}
		attr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}}
		attr.GidMappingsEnableSetgroups = false
	}
	judge.SysProcAttr = attr
}

// capacity returns how many programs may run at the same time if each reaches its limits.
// Most of them usually wait, so there are more than processors.
func capacity(each course.Limits) int {
	all, _ := memlimit.FromSystem() // 0 if it is unknown
	if group, err := memlimit.FromCgroup(); err == nil {
		all = min(all, group) // beyond it, the kernel kills programs, and they lose points
	}
	processes := processLimit(os.DirFS("/")) / headroom // the judges and the teacher need some too
	return int(max(1, min(all/uint64(each.Memory), processes/uint64(each.Processes), 4*uint64(runtime.GOMAXPROCS(0)))))
}

// processLimit returns the lowest limit of processes and threads among our user and our cgroups.
func processLimit(root fs.FS) uint64 {
	limit := unix.Rlimit{Cur: unix.RLIM_INFINITY}
	_ = unix.Getrlimit(unix.RLIMIT_NPROC, &limit)
	groups, _ := fs.ReadFile(root, "proc/self/cgroup")      // without it, there are none
	_, group, isV1 := strings.Cut(string(groups), ":pids:") // only one version has that controller
	if group = "pids" + group; !isV1 {
		_, group, _ = strings.Cut(string(groups), "0::")
	}
	group, _, _ = strings.Cut(group, "\n")
	for folder := filepath.Join("sys/fs/cgroup", group); folder != "."; folder = filepath.Dir(folder) {
		text, _ := fs.ReadFile(root, folder+"/pids.max") // missing, "max" or a number
		if n, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64); err == nil {
			limit.Cur = min(limit.Cur, n)
		}
	}
	return limit.Cur
}

// seal prepares the namespaces from inside, before any program runs in them. disk
// becomes a file system in memory of the given size.
func (b *box) seal(disk string, size uint64) error {
	if os.Getpid() != 1 {
		return errors.New("the judge is not alone, and would change the whole system") // see isolate and killAll
	}
	if _, err := exec.LookPath("bwrap"); err != nil {
		return errors.New("bubblewrap is not installed (Debian: apt-get install bubblewrap)")
	}
	var err error
	if b.parley, err = os.Executable(); err != nil {
		return err
	}
	unix.Umask(usualMask)
	// Else a server without SO_REUSEADDR waits a minute after each crash.
	_ = os.WriteFile("/proc/sys/net/ipv4/tcp_max_tw_buckets", []byte("0"), 0) // the sandbox is safe without it

	const inodes = 100_000 // each needs memory, too
	for _, step := range []struct {
		what string
		do   func() error
	}{
		{"make mounts private", func() error { return unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, "") }},
		{"mount /proc", func() error { return unix.Mount("proc", "/proc", "proc", 0, "") }},
		{"mount " + disk, func() error {
			return unix.Mount("none", disk, "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, fmt.Sprintf("mode=755,size=%d,nr_inodes=%d", size, inodes))
		}},
		{"bring up the loopback network", bringUpLoopback},
		// Programs look up the machine's name, whose real address they cannot reach here.
		{"name the machine", func() error { return unix.Sethostname([]byte("localhost")) }},
		// In a user namespace, a program could mount file systems of any size.
		{"forbid user namespaces", func() error { return os.WriteFile("/proc/sys/user/max_user_namespaces", []byte("0"), 0) }},
		{"offer processes to the kernel if memory is short", func() error { return os.WriteFile("/proc/self/oom_score_adj", []byte("1000"), 0) }},
		{"hide open files", hideFiles},
		{fmt.Sprintf("allow %d open files (see ulimit -Hn)", openFiles), func() error {
			return unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: openFiles, Max: openFiles})
		}},
		{"create folders", func() error { return b.furnish(disk) }},
	} {
		if err := step.do(); err != nil {
			return fmt.Errorf("%s: %w", step.what, err)
		}
	}
	return nil
}

// openFiles is how many files a process may have open. Buffers of sockets need memory that
// no process is charged for.
const openFiles = 4096

// headroom is how many times its limit of processes the system allows a program. Many programs
// end when the system refuses a process, so the watchdog needs time to see them before that.
const headroom = 2

// hideFiles keeps files from the program that the teacher's shell has left open. An open
// folder would lead out of the sandbox.
func hideFiles() error {
	files, err := os.ReadDir("/proc/self/fd")
	for _, file := range files {
		if fd, _ := strconv.Atoi(file.Name()); fd > 2 {
			unix.CloseOnExec(fd)
		}
	}
	return err
}

func bringUpLoopback() error {
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer func() { _ = unix.Close(socket) }()
	lo, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	lo.SetUint16(unix.IFF_UP)
	return unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, lo)
}

// places are the folders on the disk, and what the program sees them as.
var places = map[string]string{"home": insideHome, "tmp": "/tmp", "shm": "/dev/shm"}

// furnish creates the folders that the program may write, and its list of users.
func (b *box) furnish(disk string) error {
	for name := range places {
		if err := os.Mkdir(filepath.Join(disk, name), 0o755); err != nil {
			return err
		}
	}
	if os.Lchown(b.home, nobody, nobody) == nil { // else no other user exists here
		b.user = nobody
	}
	for name := range places {
		if err := b.giveAway(filepath.Join(disk, name)); err != nil {
			return err
		}
	}
	user := fmt.Appendf(nil, "student:x:%d:%[1]d::%s:/bin/sh\n", b.user, insideHome) // Java ignores HOME
	return errors.Join(os.WriteFile(filepath.Join(disk, "passwd"), user, 0o644),
		// All copies of a program have the same process ID. If Java could make this folder, it would warn of that.
		os.WriteFile(filepath.Join(disk, "tmp", "hsperfdata_student"), nil, 0o644))
}

// giveAway makes the program the owner of a folder and all its files. A folder comes after its
// files, so root follows no path that the program's user can change.
func (b *box) giveAway(folder string) error {
	if b.user == 0 {
		return nil
	}
	var paths []string
	err := filepath.WalkDir(folder, func(path string, _ fs.DirEntry, err error) error {
		paths = append(paths, path)
		return err
	})
	for _, path := range slices.Backward(paths) {
		err = cmp.Or(err, os.Lchown(path, b.user, b.user))
	}
	return err
}

// parents creates the folders above a folder. Otherwise only root may enter them.
func parents(folder string) (words []string) {
	for folder = filepath.Dir(folder); folder != "/"; folder = filepath.Dir(folder) {
		words = append([]string{"--dir", folder}, words...)
	}
	return words
}

// namesOfParley returns the names under which the sandbox would show this program.
func (b *box) namesOfParley() (names []string) {
	if slices.ContainsFunc(system, func(folder string) bool { return strings.HasPrefix(b.parley, folder+"/") }) {
		names = append(names, b.parley)
	}
	for _, folder := range b.read {
		if rest, ok := below(b.parley, folder); ok {
			names = append(names, filepath.Join(folder, rest))
		}
	}
	return names
}

// wrap makes a command run in the sandbox, or as a separate user.
func (b *box) wrap(command []string) []string {
	if !b.sandboxed && b.user != 0 {
		return slices.Concat(b.giveOutput(), b.becomeUser(), command)
	}
	if !b.sandboxed {
		return command
	}
	words := []string{
		"prlimit", "--core=0", "--nproc=" + strconv.Itoa(b.processes*headroom),
		"bwrap", "--unshare-pid", "--die-with-parent", "--cap-drop", "ALL",
	}
	for _, folder := range system {
		if to, err := os.Readlink(folder); err == nil {
			words = append(words, "--symlink", to, folder)
		} else {
			words = append(words, "--ro-bind-try", folder, folder)
		}
	}
	words = append(words, "--dir", "/home", "--proc", "/proc", "--dev", "/dev")
	words = append(words, "--ro-bind", filepath.Join(filepath.Dir(b.home), "passwd"), "/etc/passwd")
	for name, place := range places {
		words = append(words, "--bind", filepath.Join(filepath.Dir(b.home), name), place)
	}
	for _, folder := range b.read {
		words = append(append(words, parents(folder)...), "--ro-bind", folder, folder)
	}
	for _, name := range b.namesOfParley() {
		words = append(words, "--ro-bind", "/dev/null", name)
	}
	words = append(words, "--remount-ro", "/dev", "--remount-ro", "/", "--chdir", insideHome)
	if b.user != 0 {
		words = append(append(words, "--cap-add", "CAP_SETUID", "--cap-add", "CAP_SETGID"), b.becomeUser()...)
	} else {
		words = append(words, "env") // unlike bwrap, it has a shell's exit status for a missing program
	}
	return slices.Concat(b.giveOutput(), words, command)
}
