package terminal_test

import (
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"parley/internal/terminal"
)

// After a pause, a plain timer would end a paste before its waiting keys are read. A bubble cannot
// pause, so a child process stops itself for the whole wait.
func TestAfterOutlastsAPause(t *testing.T) {
	const wait, isChild = time.Second, "PARLEY_TEST_PAUSES"
	if os.Getenv(isChild) != "" {
		over := terminal.After(wait)
		syscall.Kill(os.Getpid(), syscall.SIGSTOP)
		<-over
		os.Stdout.WriteString(".")
		return
	}
	t.Parallel()
	child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), isChild+"=1")
	out, _ := child.StdoutPipe()
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { child.Wait() })
	if _, err := syscall.Wait4(child.Process.Pid, nil, syscall.WUNTRACED, nil); err != nil {
		t.Fatal(err)
	}
	<-time.After(wait)
	continued := time.Now()
	child.Process.Signal(syscall.SIGCONT)
	if _, err := out.Read(make([]byte, 1)); err != nil || time.Since(continued) < wait/10 {
		t.Errorf("the wait ends %v after the pause: %v", time.Since(continued), err)
	}
}
