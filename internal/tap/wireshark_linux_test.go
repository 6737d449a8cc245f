package tap_test

import (
	"bytes"
	"errors"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"parley/internal/pcapng"
	"parley/proto"
)

// conversation has a line in each form that the dissector tells apart.
const conversation = `> sync
< msg bob hi æøå
< modeok
> login ann
< loginok
> privmsg bob psst
< msgok 1
> inbox
< inbox 1
< privmsg bob pssst
> dance
< cmderr command not supported
> stamp
< modeok
< @7 2026-11-22T16:49:00.123Z msg bob numbered
< nonsense
`

// fields are printed for each line; a comma separates the lines of a packet.
const want = `1|sync|||||
0|msg|bob|hi æøå|||
0|modeok|||||0.002000000
1|login|ann||||
0|loginok|||||0.001000000
1|privmsg|bob|psst|||
0|msgok|||1||0.001000000
1|inbox|||||
0|inbox|||1||0.001000000
0|privmsg|bob|pssst|||
1||||||
0|cmderr||command not supported|||0.001000000
1|stamp|||||
0|modeok|||||0.001000000
0|msg|bob|numbered||7|
0||||||`

// The dissector finds the same fields however the stream is divided into segments.
func TestDissector(t *testing.T) {
	for name, size := range map[string]int{"lines": 0, "bytes": 1, "pieces of 7": 7} {
		t.Run(name, func(t *testing.T) {
			file := segments(t, conversation, size)
			for _, script := range []string{"parley.lua", "parley-handout.lua"} {
				if got := dissect(t, script, file); got != want {
					t.Errorf("%s: got\n%s\nwant\n%s", script, got, want)
				}
			}
		})
	}
}

// An early or incomplete answer must not shift the later ones. The first of two passes has no TCP fields.
func TestDissectorStaysInStep(t *testing.T) {
	const odd = "< cmderr line too long\n> msg the end of that line\n> inbox\n< inbox 3\n> help\n< supported\n"
	got := dissect(t, "parley.lua", segments(t, odd, 0), "-2")
	if want := "1|inbox|||||0.001000000\n0|inbox|||3||0.001000000\n1|help|||||0.001000000\n0|supported|||||0.001000000"; !strings.HasSuffix(got, want) {
		t.Errorf("got\n%s\nwant at the end\n%s", got, want)
	}
}

// segments returns a capture of a conversation. A line is a separate segment if size
// is 0.
func segments(t *testing.T, conversation string, size int) []byte {
	t.Helper()
	var file bytes.Buffer
	w, err := pcapng.NewWriter(&file)
	if err != nil {
		t.Fatal(err)
	}
	at := time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC)
	c := w.Connect(at, route)
	for line := range strings.Lines(conversation) {
		from := proto.Client
		if line[0] == '<' {
			from = proto.Server
		}
		for b := []byte(line[2:]); len(b) > 0; {
			n := len(b)
			if size > 0 {
				n = min(size, n)
			}
			c.Send(at, from, b[:n])
			b = b[n:]
		}
		at = at.Add(time.Millisecond)
	}
	return file.Bytes()
}

// dissect returns the fields of all lines, each on its own line. It runs tshark as nobody:
// for root, some versions disable scripts.
func dissect(t *testing.T, script string, capture []byte, args ...string) string {
	t.Helper()
	code, err := os.ReadFile("../../contrib/wireshark/" + script)
	if err != nil {
		t.Fatal(err)
	}
	dir, err := os.MkdirTemp("", "dissector") //nolint:usetesting // that of the test is closed to others
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	path, file := filepath.Join(dir, script), filepath.Join(dir, "capture")
	if err := errors.Join(os.WriteFile(path, code, 0o644), os.WriteFile(file, capture, 0o644)); err != nil { //nolint:gosec // read by another user
		t.Fatal(err)
	}
	if err := os.Chmod(dir, 0o755); err != nil { //nolint:gosec // the same
		t.Fatal(err)
	}
	args = append(args, "-r", file, "-X", "lua_script:"+path, "-T", "fields", "-E", "separator=|", "-E", "aggregator=;")
	for _, field := range []string{"request", "command", "user", "text", "count", "id", "time"} {
		args = append(args, "-e", "parley."+field)
	}
	cmd := exec.Command("tshark", args...)
	cmd.Env = append(os.Environ(), "HOME="+dir)
	if os.Getuid() == 0 {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
	}
	var out, report bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &report
	if err := cmd.Run(); err != nil || report.Len() > 0 {
		t.Fatalf("tshark: %v, %s", err, report.String())
	}
	// A filter for packets without a line would make tshark provide more fields to the script.
	return strings.Trim(regexp.MustCompile(`(?m)^\|+\n`).ReplaceAllString(out.String(), ""), "\n")
}

var route = pcapng.Route{Client: netip.MustParseAddrPort("192.0.2.1:50000"), Server: netip.MustParseAddrPort("192.0.2.2:1300")}
