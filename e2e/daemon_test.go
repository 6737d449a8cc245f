package e2e

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

// publicName is the name of the server in the documentation. The browser finds it on loopback.
const publicName = "chat.example"

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// eventually repeats an attempt until it succeeds.
func eventually(t *testing.T, attempt func() error) {
	t.Helper()
	tick, until := time.Tick(interval), time.Now().Add(patience)
	for err := attempt(); err != nil; err = attempt() {
		if (<-tick).After(until) {
			t.Fatal(err)
		}
	}
}

// output is what a program has printed so far.
type output struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (o *output) Write(b []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(b)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

func (o *output) await(t *testing.T, text string) {
	t.Helper()
	eventually(t, func() error {
		if !strings.Contains(o.String(), text) {
			return fmt.Errorf("%q is not in the output:\n%s", text, o)
		}
		return nil
	})
}

// lastPort is below the range from which the kernel chooses, so other tests do not take the next ones.
var lastPort = 20_000 + rand.IntN(10_000)

var choosingPort sync.Mutex // guards lastPort

// freePort returns a port for a program that cannot report which one it got.
func freePort(t *testing.T) string {
	t.Helper()
	choosingPort.Lock()
	defer choosingPort.Unlock()
	eventually(t, func() error {
		lastPort++
		ln, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", lastPort))
		if err != nil {
			return err
		}
		return ln.Close()
	})
	return fmt.Sprint(lastPort)
}

// daemon runs a program in a folder until the test ends, and waits until it listens on a port.
func daemon(t *testing.T, dir, port, name string, args ...string) {
	t.Helper()
	cmd, out := exec.Command(name, args...), new(output)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, out, out
	cmd.Env = append(os.Environ(), "XDG_CONFIG_HOME="+dir, "XDG_DATA_HOME="+dir)
	if err := cmd.Start(); err != nil {
		t.Fatalf("%v; ci/debian.sh installs it", err)
	}
	t.Cleanup(func() {
		cmd.Process.Kill()
		if cmd.Wait(); t.Failed() {
			t.Logf("%s:\n%s", name, out)
		}
	})
	eventually(t, func() error {
		conn, err := net.Dial("tcp", "127.0.0.1:"+port)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// withCertificate returns a new folder with chat.pem and its key, chat.pem.key.
func withCertificate(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	cmd := exec.Command("openssl", strings.Fields("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test "+
		"-keyout chat.pem.key -out chat.pem -addext subjectAltName=IP:127.0.0.1,DNS:"+publicName)...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("openssl: %v\n%s", err, out)
	}
	return dir
}

// write creates a file, and returns its path.
func write(t *testing.T, dir, name, text string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

// menuLogin lets parley menu connect and log in, and returns its screen with the wire's lines.
func menuLogin(name string, args ...string) string {
	cmd := exec.Command(program, append([]string{"menu", "--trace"}, args...)...)
	cmd.Stdin = strings.NewReader("1\n3\n" + name + "\n")
	screen, _ := cmd.CombinedOutput() // the screen says more
	return string(screen)
}
