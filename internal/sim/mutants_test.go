package sim_test

import (
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

var mutate = flag.Bool("sim.mutants", false, "break the code in one place after the other, and see the schedules find it")

// mutants are mistakes that a schedule must find, each in one place of a file.
var mutants = []struct{ name, file, old, with string }{
	{"a name is given twice", "hub/hub.go", "if h.names[name] != nil {", "if false {"},
	{"a name in use is given", "hub/hub.go", "if h.names[name] == nil {", "if true {"},
	{"the sender gets its own message", "hub/hub.go", "if m != from && !m.gone {", "if !m.gone {"},
	{"sync mode is forgotten", "session/session.go", "case s.inSync:", "case false:"},
	{"the driver's memory is kept", "session/life.go", "\t\tl.lines.Keep() // the memory belongs to the driver\n", ""},
	{"a byte is sent twice behind each part", "session/outbox.go", "e.bytes[sent:]", "e.bytes[max(sent-1, 0):]"},
	{"a sender does not wait for the disk", "session/commands.go", "case r.Wait:", "case false:"},
	{"what comes later overtakes a place", "session/outbox.go", "\t\tif e.place != nil {\n\t\t\tbreak\n\t\t}\n", ""},
	{"who has gone stays", "session/life.go", "\tl.leave()\n\tl.flush()\n", "\tl.flush()\n"},
	{"an inbox is never emptied", "session/commands.go", "s.inbox, s.aside = nil, 0", "s.aside = 0"},
	{"the last of a group is not told", "room/alone.go", ".id <= upTo", ".id < upTo"},
	{"a page is of a later moment", "session/commands.go", "= Search, newest", "= Search, proto.MaxID"},
	{
		"a full outbox forgets what is asked", "session/life.go",
		"\t\t\tl.full(now)\n",
		"\t\t\tl.full(now)\n\t\t\tl.lines.Drop()\n",
	},
	{"a turn is lost", "room/query.go", "m.State() != session.Asking", "l.ctx.Err() != nil"},
	{"a stop forgets the oldest line", "session/outbox.go", "e.place != nil && e.place.lines == 0", "e.place == nil || e.place.lines == 0"},
	{"a stop leaves an empty place", "session/outbox.go", "\to.took(0, l)\n", "\t_ = l\n"},
	{"a slow disk makes a slow reader", "session/life.go", "case !l.out.ready():", "case l.out.empty():"},
	{"who has gone stays for a second answer", "session/ask.go", "\t\ts.leaveEarly()\n", ""},
	{
		"a lost answer takes the lines behind it along", "session/commands.go",
		"\tcase row.answers && s.broken:\n", "\tcase row.answers && s.broken:\n\t\ts.Drain(now, Left)\n",
	},
	{"what is sent still counts", "session/outbox.go", "\t\to.held -= int(e.own)\n", ""},
	{"nobody is cut for memory", "session/relief.go", "\t\th.disconnect(now, OverMemory)\n", ""},
	{"private messages need no login", "session/commands.go", "authorized: true", "authorized: false"},

	// Of a cluster.
	{"a name is taken from its owner", "cluster/names.go", "has, _ = l.presence.find(name)", ""},
	{"a claim that comes too late stays", "cluster/names.go", "l.running.Go(func() { l.release(has.name, has.sequence) })", ""},
	{"a newcomer deletes names of nodes that it does not know yet", "cluster/names.go", "|| l.room.live() != l", ""},
	{"who leaves while its node joins stays in users", "cluster/names.go", "l.gained(has) // its", "// its"},
	{"nobody is told that a name is lost", "cluster/names.go", "c.to.NameLost()", ""},
	{"an old name is free later than the answer", "cluster/names.go", "l.after(func() { l.release(old.name, old.sequence) }, func() { reply(nil) })", "reply(nil)\n\t\tl.running.Go(func() { l.release(old.name, old.sequence) })"},
	{"users does not wait for other nodes", "cluster/room.go", "&l.forNames, l.settleUsers,", "&l.forNames, func() error { return nil },"},
	{"an inbox does not wait for other nodes", "cluster/link.go", "l.await(&l.room.delivered, newest.Sequence)", "l.await(&l.room.delivered, min(newest.Sequence, 1))"},
	{"a private message overtakes public ones", "cluster/private.go", "!l.reached(&r.delivered, got.Delivered, catchUpTime) ||", ""},
	{"what a partitioned node has said is said again", "cluster/messages.go", "!strings.HasPrefix(e.ID, r.ownPrefix())", "strings.HasPrefix(e.ID, \"\")"},
	{"what was said while a node was partitioned is missing", "cluster/messages.go", "\t\tr.base = has.FirstID", "\t\tat = has.Last\n\t\tr.base = has.FirstID"},
}

// TestMutants checks that every mutant fits the present code. With -sim.mutants it
// also runs the schedules on the broken code, which takes minutes (make sim-mutants).
func TestMutants(t *testing.T) {
	for _, m := range mutants {
		t.Run(strings.ReplaceAll(m.name, " ", "-"), func(t *testing.T) {
			file, err := filepath.Abs(filepath.Join("..", m.file))
			if err != nil {
				t.Fatal(err)
			}
			code, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if n := strings.Count(string(code), m.old); n != 1 {
				t.Fatalf("%s has %q %d times", m.file, m.old, n)
			}
			if !*mutate {
				return
			}
			dir := t.TempDir()
			broken, overlay := filepath.Join(dir, "broken.go"), filepath.Join(dir, "overlay.json")
			write(t, broken, strings.Replace(string(code), m.old, m.with, 1))
			replace, _ := json.Marshal(map[string]any{"Replace": map[string]string{file: broken}})
			write(t, overlay, string(replace))
			schedules := "TestSchedules"
			if strings.HasPrefix(m.file, "cluster/") {
				schedules = "TestClusters"
			}
			out, err := exec.Command("go", "test", "-count=1", "-overlay", overlay, "-timeout", "90s", "-run", schedules, ".",
				"-args", "-sim.time", "60s").CombinedOutput()
			if err == nil || !strings.Contains(string(out), " breaks ") {
				t.Errorf("no schedule finds it:\n%s", out)
			}
		})
	}
}

func write(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}
