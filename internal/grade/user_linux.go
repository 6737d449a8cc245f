package grade

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// The IDs for separate users. Distributions and systemd leave them unused, and containers have them.
const (
	firstUser = 60706
	lastUser  = 61183
)

// separate makes the program run as a user that only this job has, without a sandbox.
func (b *box) separate(ctx context.Context) error {
	if os.Geteuid() != 0 {
		return errors.New("only root can run a program as another user")
	}
	unix.Umask(usualMask)
	if err := cmp.Or(hideFiles(), os.Chmod(filepath.Dir(b.home), 0o755), os.Mkdir(b.home, 0o755), b.claimUser(ctx)); err != nil {
		return err
	}
	if text, err := b.asUser(ctx, "test", "-x", b.home); err != nil {
		return fmt.Errorf("other users cannot work in %s: %s", b.home, cmp.Or(text, err.Error()))
	}
	return os.Chmod(b.home, 0o700) // after an interrupt it stays, and other submissions could copy from it
}

// claimUser chooses an ID that no account, process or other judge has.
func (b *box) claimUser(ctx context.Context) error {
	for _, n := range rand.Perm(lastUser - firstUser + 1) {
		id := firstUser + n
		claim, err := new(net.ListenConfig).Listen(ctx, "unix", fmt.Sprint("@parley-grade-", id))
		if err != nil {
			continue
		}
		if !isKnown(ctx, "passwd", id) && !isKnown(ctx, "group", id) && len(processesOf(id)) == 0 {
			b.user, b.claim = id, claim
			return nil
		}
		_ = claim.Close() // nobody has connected
	}
	return fmt.Errorf("no user ID from %d to %d is unused", firstUser, lastUser)
}

// isKnown reports whether an ID is in a database of the system. Unlike os/user, getent also asks LDAP.
func isKnown(ctx context.Context, database string, id int) bool {
	return exec.CommandContext(ctx, "getent", database, strconv.Itoa(id)).Run() == nil
}

// processesOf returns the processes of a user that have not ended.
func processesOf(user int) (pids []int) {
	for _, process := range processes() {
		text, _ := os.ReadFile(process + "/status") // it may have ended
		status := string(text)
		ended := strings.Contains(status, "\nState:\tZ") && strings.Contains(status, "\nThreads:\t1\n")
		if pid, err := strconv.Atoi(filepath.Base(process)); err == nil && !ended && strings.Contains(status, fmt.Sprintf("\nUid:\t%d\t", user)) {
			pids = append(pids, pid)
		}
	}
	return pids
}

// sweeping limits how long the judge tidies up after a separate user.
const sweeping = 4 * time.Second

// sweep ends all processes of a separate user.
func (b *box) sweep(ctx context.Context) {
	if b.claim == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), sweeping)
	defer cancel()
	for ctx.Err() == nil {
		// Only this reaches a process that forks faster than we read the list. But a process can kill it first.
		_, err := b.asUser(ctx, "sh", "-c", "kill -KILL -1; true")
		left := processesOf(b.user)
		if err == nil && len(left) == 0 {
			return
		}
		for _, pid := range left {
			_ = unix.Kill(pid, unix.SIGKILL) // it may have ended
		}
	}
}

// release ends the processes of a separate user, and frees its ID. The user removes its temporary
// files, because the next one could not replace them.
func (b *box) release(ctx context.Context) {
	if b.claim == nil {
		return
	}
	b.sweep(ctx)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), sweeping)
	defer cancel()
	_, _ = b.asUser(ctx, "find", "/tmp", "/var/tmp", "/dev/shm", "-maxdepth", "1", "-uid", strconv.Itoa(b.user), "-exec", "rm", "-rf", "{}", "+")
	_ = b.claim.Close() // nobody has connected
}

// asUser runs a command of the judge as the program's user, and returns its output.
func (b *box) asUser(ctx context.Context, command ...string) (string, error) {
	command = append(b.becomeUser(), command...)
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Dir, cmd.WaitDelay = "/", time.Second
	text, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(text)), err
}

// becomeUser returns the words that make a command run as the program's user. setpriv itself would
// still start it with the rights of root, even from a private folder. Without an account, programs
// take the user's name from USER.
func (b *box) becomeUser() []string {
	id := strconv.Itoa(b.user)
	return []string{"setpriv", "--reuid=" + id, "--regid=" + id, "--clear-groups", "--inh-caps=-all", "--no-new-privs", "env", "USER=student"}
}

// giveOutput returns the words that give the terminal or pipe of a command to the program's user.
// Otherwise it could not open /dev/stdout by name.
func (b *box) giveOutput() []string {
	if b.user == 0 {
		return nil
	}
	return []string{"sh", "-c", `out=/proc/self/fd/1; [ -t 1 ] || [ -p $out ] && chown -f $0 $out; exec "$@"`, strconv.Itoa(b.user)}
}
