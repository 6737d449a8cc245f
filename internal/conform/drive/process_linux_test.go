package drive_test

import (
	"strconv"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// Tidying up after a program can take long on a busy machine. Here, a child delays it: it keeps the
// terminal open. The program must not seem to run in that time.
func TestEndIsKnownAtOnce(t *testing.T) {
	s := server(t, "")
	s.Command = []string{"sh", "-c", `trap 'exit 3' USR1; setsid env -i sh -c "echo $$; exec sleep 2" & wait`}
	if err := s.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	pid := 0
	for ; pid == 0; <-time.After(time.Millisecond) {
		last, ending := s.Output()
		if pid, _ = strconv.Atoi(last); ending != "" {
			t.Fatal(last, ending)
		}
	}
	for err := unix.Kill(pid, unix.SIGUSR1); err == nil; err = unix.Kill(pid, 0) {
		<-time.After(time.Millisecond)
	}
	if _, ending := s.Output(); ending != "exit status 3" {
		t.Errorf("it ended with %q", ending)
	}
}
