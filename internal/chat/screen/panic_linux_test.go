package screen

import (
	"context"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/charmbracelet/x/ansi"
	"github.com/creack/pty"
	"golang.org/x/sys/unix"

	"parley/client"
)

// bubbletea catches panics only in goroutines that it starts. This one is in the uplink's.
func TestPanicRestoresTerminal(t *testing.T) {
	if os.Getenv("CHAT_PANICS") != "" {
		opts := Options{In: os.Stdin, Out: os.Stdout}
		opts.Uplink.Address = "lab"
		opts.Uplink.Dial = func(context.Context, string, *client.Options) (*client.Client, error) { panic("on purpose") }
		Run(t.Context(), opts)
		return
	}
	child := exec.Command(os.Args[0], "-test.run", t.Name(), "-test.timeout", "1m")
	child.Env = append(os.Environ(), "CHAT_PANICS=1", "TERM=xterm")
	terminal, tty, err := pty.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer terminal.Close()
	child.Stdin, child.Stdout, child.Stderr = tty, tty, tty
	child.SysProcAttr = &unix.SysProcAttr{Setsid: true, Setctty: true}
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	tty.Close()
	output, _ := io.ReadAll(terminal)
	child.Wait()
	_, after, _ := strings.Cut(string(output), ansi.ResetModeAltScreenSaveCursor+ansi.SetModeAutoWrap)
	modes, err := unix.IoctlGetTermios(int(terminal.Fd()), unix.TCGETS)
	if err != nil || modes.Lflag&unix.ECHO == 0 || !strings.Contains(after, "panic: on purpose") {
		t.Errorf("modes %+v (%v) after %q", modes, err, output)
	}
}
