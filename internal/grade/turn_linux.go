package grade

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

const (
	claimTime  = 15 * time.Minute      // how long a job waits for its turn; any program could hold the claim
	claimPause = 10 * time.Millisecond // between attempts
)

// claimPort waits until no job of another run uses a port. Without sandboxes, they would check each
// other's servers.
func (o *Options) claimPort(ctx context.Context, port int) (release func(), err error) {
	var claim net.Listener
	err = o.awaitTurn(ctx, fmt.Sprint("port ", port), unix.EADDRINUSE, func() (err error) {
		claim, err = new(net.ListenConfig).Listen(ctx, "unix", fmt.Sprint("@parley-grade-port-", port))
		return err
	})
	return func() { _ = claim.Close(); time.Sleep(2 * claimPause) }, err // so that the runs take turns
}

// claimWork waits until no other run uses the folder of a job. They would delete each other's copy of
// the program, and its failures would become the grade.
func (o *Options) claimWork(ctx context.Context, work string) (release func(), err error) {
	_ = os.MkdirAll(work, 0o755)
	folder, _ := os.Open(work) // the job reports both errors
	// Other machines see only the lock of a regular file. That needs the right to write, which another user may lack.
	file, _ := os.OpenFile(filepath.Join(work, ".lock"), os.O_RDWR|os.O_CREATE, 0o666)
	release = func() { _, _ = file.Close(), folder.Close() }
	err = o.awaitTurn(ctx, work, errClaimed, func() error {
		for _, f := range []*os.File{folder, file} {
			err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
			if errors.Is(err, unix.EWOULDBLOCK) || errors.Is(err, unix.EACCES) { // the latter on SMB
				return errClaimed
			}
		}
		return nil // also on a file system without locks
	})
	if err != nil {
		release()
		return nil, err
	}
	return release, nil
}

// awaitTurn calls try until it does not return busy, and returns its error. It gives up with [errClaimed].
func (o *Options) awaitTurn(ctx context.Context, what string, busy error, try func() error) error {
	ctx, cancel := context.WithTimeout(ctx, claimTime)
	defer cancel()
	for first := true; ctx.Err() == nil; first = false {
		if err := try(); !errors.Is(err, busy) {
			return err
		}
		if first {
			o.tracker.change(func(p *Progress) { p.News = "waiting for " + what + ": another run of parley grade uses it" })
		}
		time.Sleep(claimPause)
	}
	return fmt.Errorf("%s: %w", what, errClaimed)
}
