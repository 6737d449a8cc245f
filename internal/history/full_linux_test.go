package history_test

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/history"
)

const smallDisk = 2 << 20

// onSmallDisk runs a test with the name of a history on a separate disk.
func onSmallDisk(t *testing.T, test func(t *testing.T, file string)) {
	t.Helper()
	inMountNamespace(t, func(disk string) {
		must(t, syscall.Mount("none", disk, "tmpfs", 0, fmt.Sprint("size=", smallDisk)))
		synctest.Test(t, func(t *testing.T) { test(t, filepath.Join(disk, "h.db")) })
	})
}

// inMountNamespace runs a test in another process, which may mount something on an empty folder.
func inMountNamespace(t *testing.T, test func(folder string)) {
	t.Helper()
	const variable = "TEST_MOUNT_POINT"
	if folder := os.Getenv(variable); folder != "" {
		test(folder)
		return
	}
	if out, err := exec.CommandContext(t.Context(), "unshare", "-rm", "true").CombinedOutput(); err != nil {
		t.Skipf("NOT RUN: it needs a mount namespace: %v: %s", err, out)
	}
	again := exec.CommandContext(t.Context(), "unshare", "-rm", os.Args[0], "-test.run=^"+t.Name()+"$")
	again.Env = append(os.Environ(), variable+"="+t.TempDir())
	if out, err := again.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}

func resizeDisk(t *testing.T, file, size string) {
	t.Helper()
	must(t, syscall.Mount("", filepath.Dir(file), "", syscall.MS_REMOUNT, "size="+size))
}

// fillDisk fills the disk with another file. By then the log is copied, so it has room for more.
func fillDisk(t *testing.T, file string) {
	t.Helper()
	<-time.After(5 * time.Second)
	if err := os.WriteFile(file+".other", make([]byte, smallDisk), 0o600); !errors.Is(err, syscall.ENOSPC) {
		t.Fatal("the disk is not full:", err)
	}
}

// sayUntilFull returns how many messages were stored.
func (m *model) sayUntilFull() (n int) {
	for m.say(strings.Repeat("text ", 200)).Stored() {
		n++
	}
	if n == 0 {
		m.t.Fatal("no message fits:", m.h.Disk().Err)
	}
	return n
}

// A reader makes the log of changes fill the disk. Only a copy into the file ends that.
func TestFullOfItsOwnLog(t *testing.T) {
	onSmallDisk(t, func(t *testing.T, file string) {
		m := open(t, history.Options{File: file})
		endRead := holdSnapshot(t, file)
		m.sayUntilFull()
		endRead()
		<-time.After(5 * time.Second)
		if !m.say(strings.Repeat("text ", 200)).Stored() {
			t.Error("after the reader has gone:", m.h.Disk().Err)
		}
	})
}

// An operator who needs room deletes the largest file.
//
// Rules: X-4
func TestLogIsDeletedFromAFullDisk(t *testing.T) {
	onSmallDisk(t, func(t *testing.T, file string) {
		m := open(t, history.Options{File: file})
		for range 20 {
			m.say("before").Stored()
		}
		fillDisk(t, file)
		want := 20 + m.sayUntilFull()
		<-time.After(5 * time.Second) // the server tries to copy the log
		must(t, os.Remove(file+"-wal"))
		m.h.Close(t.Context())
		must(t, os.Remove(file+".other"))
		if got := len(exported(t, file)); got != want {
			t.Errorf("%d of %d messages are left", got, want)
		}
	})
}

// A removal first makes the index larger, and that only in its commit.
func TestRetentionOnAFullDisk(t *testing.T) {
	onSmallDisk(t, func(t *testing.T, file string) {
		m := open(t, history.Options{File: file, Retention: history.Retention{Lines: 1}})
		synctest.Wait() // for the removal at the start
		var words strings.Builder
		for i := range 3000 {
			words.WriteString(strconv.FormatInt(int64(i), 36) + " ")
		}
		m.say(words.String(), "kept").Stored()
		fillDisk(t, file)
		<-time.After(history.PruneEvery)
		must(t, os.Remove(file+"-wal")) // the file must have everything
		m.h.Close(t.Context())
		must(t, os.Remove(file+".other"))
		if got := len(exported(t, file)); got != 1 {
			t.Errorf("%d messages are left", got)
		}
	})
}

// A copy that fills the disk would make the server lose messages.
func TestCopiesLeaveRoom(t *testing.T) {
	onSmallDisk(t, func(t *testing.T, file string) {
		resizeDisk(t, file, "40m")
		m := open(t, history.Options{File: file})
		for range 100 {
			m.say(strings.Repeat("x", 10000)).Stored()
		}
		_, err := history.Backup(t.Context(), file, file+".first")
		must(t, err)
		out, err := os.Create(file + ".export")
		must(t, err)
		defer out.Close()
		must(t, os.Symlink(file, file+".link"))
		for export := history.Paced(file+".link", out); err == nil; {
			_, err = export.Write(make([]byte, 1000))
		}
		_, refused := history.Backup(t.Context(), file, file+".second")
		for _, err := range []error{err, refused} {
			if !strings.Contains(fmt.Sprint(err), "the server needs") {
				t.Error(err)
			}
		}
		if !m.say(strings.Repeat("y", 10000)).Stored() {
			t.Error("after the copies:", m.h.Disk().Err)
		}
	})
}

// A copy to a disk that hangs ends as soon as its snapshot harms the server, and no sooner.
func TestCopyThatHangs(t *testing.T) {
	for name, c := range map[string]struct {
		disk   string
		growth int // MiB
		hangs  time.Duration
		want   string
	}{
		"long":   {"60m", 10, time.Minute, "stood still"},
		"tight":  {"30m", 12, 5 * time.Second, "would have filled"},
		"short":  {"60m", 10, 20 * time.Second, "<nil>"},
		"small":  {"6m", 1, time.Minute, "<nil>"},
		"last":   {"5m", 2, 5 * time.Second, "would have filled"},
		"rescue": {"2m", 0, time.Minute, "<nil>"},
	} {
		t.Run(name, func(t *testing.T) {
			onSmallDisk(t, func(t *testing.T, file string) {
				resizeDisk(t, file, c.disk)
				m := open(t, history.Options{File: file})
				target, to := io.Pipe()
				go func() { to.CloseWithError(history.CopyTo(t.Context(), file, to)) }()
				synctest.Wait()
				edit(t, file, "CREATE TABLE other AS SELECT zeroblob(?) AS filler", c.growth<<20)
				m.say("meanwhile").Stored()
				<-time.After(c.hangs)
				if size := logSize(t, file); c.want != "<nil>" && size > history.LogStep {
					t.Errorf("the log still has %d bytes", size)
				}
				if _, err := io.Copy(io.Discard, target); !strings.Contains(fmt.Sprint(err), c.want) {
					t.Errorf("got %v, want %s", err, c.want)
				}
			})
		})
	}
}

// A container may get only the file, and only to read it. A backup would lack all that is in the log.
func TestReadOnlyMountIsAnotherName(t *testing.T) {
	onSmallDisk(t, func(t *testing.T, file string) {
		open(t, history.Options{File: file}).say("only in the log").Stored()
		mounted := file + ".mounted"
		must(t, os.WriteFile(mounted, nil, 0o600))
		must(t, syscall.Mount(file, mounted, "", syscall.MS_BIND, ""))
		must(t, syscall.Mount("", mounted, "", syscall.MS_BIND|syscall.MS_REMOUNT|syscall.MS_RDONLY, ""))
		if _, err := history.Backup(t.Context(), mounted, newFile(t)); !strings.Contains(fmt.Sprint(err), "by another name") {
			t.Error(err)
		}
	})
}

// The log would vanish with a container that has only the file.
func TestWarnsOfAMountedFile(t *testing.T) {
	onSmallDisk(t, func(t *testing.T, file string) {
		mounted := file + " mounted"
		must(t, os.WriteFile(file, nil, 0o600))
		must(t, os.WriteFile(mounted, nil, 0o600))
		must(t, syscall.Mount(file, mounted, "", syscall.MS_BIND, ""))
		for _, name := range []string{file, mounted} {
			var log strings.Builder
			h, err := history.Open(history.Options{File: name, Log: slog.New(slog.NewTextHandler(&log, nil))})
			must(t, err)
			h.Close(t.Context())
			if strings.Contains(log.String(), "mount its folder") != (name == mounted) {
				t.Errorf("%s: the log is %q", name, &log)
			}
		}
	})
}

// A script tries again at once. The log that the first copy has left must shrink before another snapshot.
func TestSecondCopyLetsTheLogShrink(t *testing.T) {
	onSmallDisk(t, func(t *testing.T, file string) {
		resizeDisk(t, file, "30m")
		m := open(t, history.Options{File: file})
		endFirst := holdSnapshot(t, file)
		edit(t, file, "CREATE TABLE other AS SELECT zeroblob(?) AS filler", 12<<20)
		m.say("meanwhile").Stored()
		endFirst()
		target, to := io.Pipe()
		go func() { to.CloseWithError(history.CopyTo(t.Context(), file, to)) }()
		<-time.After(10 * time.Second)
		if size := logSize(t, file); size > history.LogStep {
			t.Errorf("the log still has %d bytes", size)
		}
		_, err := io.Copy(io.Discard, target)
		must(t, err)
	})
}

func TestRestoreOntoAMountedFile(t *testing.T) {
	onSmallDisk(t, func(t *testing.T, file string) {
		open(t, history.Options{File: file}).h.Close(t.Context())
		_, err := history.Backup(t.Context(), file, file+".copy")
		must(t, err)
		must(t, syscall.Mount(file, file, "", syscall.MS_BIND, ""))
		if _, err := history.Restore(t.Context(), file, file+".copy", time.Now()); !strings.Contains(fmt.Sprint(err), "mount its folder") {
			t.Error(err)
		}
	})
}

// A container's overlay has another device than its volume, and takes the same room.
func TestExportToAnotherMount(t *testing.T) {
	onSmallDisk(t, func(t *testing.T, file string) {
		resizeDisk(t, file, "20m")
		open(t, history.Options{File: file}).say("one").Stored()
		t.Chdir(filepath.Dir(file))
		for _, folder := range []string{"lower", "upper", "work", "overlay", "twin"} {
			must(t, os.Mkdir(folder, 0o700))
		}
		must(t, syscall.Mount("none", "overlay", "overlay", 0, "lowerdir=lower,upperdir=upper,workdir=work"))
		must(t, syscall.Mount("none", "twin", "tmpfs", 0, "size=20m"))
		export := func(to string) error {
			out, err := os.Create(to + "/export")
			must(t, err)
			defer out.Close()
			_, err = history.Paced(file, out).Write(make([]byte, 13<<20))
			return err
		}
		if err := export("overlay"); !strings.Contains(fmt.Sprint(err), "the server needs") {
			t.Error(err)
		}
		must(t, export("twin"))
	})
}

// The lock of a server in a container does not reach the folder in which the host sees its files.
func TestBelowAnOverlay(t *testing.T) {
	const probe = `mount -t tmpfs none "$0" && cd "$0" && mkdir l u w m && mount -t overlay -o lowerdir=l,upperdir=u,workdir=w none m`
	if out, err := exec.CommandContext(t.Context(), "unshare", "-rm", "sh", "-c", probe, t.TempDir()).CombinedOutput(); err != nil {
		t.Skipf("NOT RUN: it needs an overlay in a mount namespace: %v: %s", err, out)
	}
	onSmallDisk(t, func(t *testing.T, file string) {
		in := func(names ...string) string { return filepath.Join(filepath.Dir(file), filepath.Join(names...)) }
		for _, folder := range []string{"lower", "upper 1", "upper 12", "work", "merged"} {
			must(t, os.Mkdir(in(folder), 0o700))
		}
		folders := fmt.Sprintf("lowerdir=%s,upperdir=%s,workdir=%s", in("lower"), in("upper 1"), in("work"))
		must(t, syscall.Mount("none", in("merged"), "overlay", 0, folders))
		m := open(t, history.Options{File: in("merged", "h.db")})
		m.say("first")
		_, erased := history.Erase(t.Context(), in("upper 1", "h.db"), "bob")
		_, restored := history.Restore(t.Context(), in("upper 1", "new.db"), in("merged", "h.db"), time.Now())
		// Even a reader would rebuild the server's shared memory.
		_, copied := history.Backup(t.Context(), in("upper 1", "h.db"), in("copy.db"))
		_, read := history.Restore(t.Context(), in("new.db"), in("upper 1", "h.db"), time.Now())
		exported := history.Export(t.Context(), in("upper 1", "h.db"), func(history.Message) error { return nil })
		for i, err := range []error{erased, restored, copied, read, exported} {
			if err == nil || !strings.Contains(err.Error(), "this command there") {
				t.Errorf("error %d is %v", i+1, err)
			}
		}
		if !m.say("second").Stored() || !open(t, history.Options{File: in("upper 12", "h.db")}).say("other").Stored() {
			t.Error("a message is not stored")
		}
	})
}
