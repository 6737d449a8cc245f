package chat_test

import (
	"strings"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/chat"
)

// careless has the slip that its argument names. "hold X" does not flush lines that begin with X.
const careless = `
import socketserver, sys, threading, time, contextlib
slip, clients, places, lock = sys.argv[1], [], {}, threading.RLock()
notices = ["Anonymous9 has joined\n"]
class Client(socketserver.StreamRequestHandler):
    disable_nagle_algorithm, held, sent, is_bad = True, "", 0, False
    def send(self, line):
        self.held, self.sent = self.held + line + "\n" * (slip != "unended " + line.split()[0]), self.sent + 1
        if slip == "announce logins, pad errors" and line.split()[0].endswith("err"):
            self.held += "\n"
        if line == "msgok 1" and vars(self).pop("is_unended", False):
            self.held = line
        if slip == "unended cmderr, bare private msgok" and line.startswith("cmderr"):
            self.held = line
        if slip == "unended users, one notice" and line.startswith("users"):
            self.held = line + (notices.pop() if notices else "")
        with contextlib.suppress(OSError):
            if slip == "small queue" and self.sent > 256:
                self.request.shutdown(2)
            elif slip == "drop " + line.split()[0]:
                self.held = ""
            elif slip != "hold " + line.split()[0]:
                self.wfile.write(self.held.encode())
                self.held = ""
    def handle(self):
        self.name = "user%d" % (len(clients) if slip == "count the clients" else self.client_address[1])
        clients.append(self)
        with contextlib.suppress(OSError):
            for line in self.rfile:
                time.sleep(0.1 * (slip == "announce logins, pad errors" and not line.startswith(b"login")))
                with lock:
                    self.send(self.answer(*line.decode().strip().split(" ", 1)))
        time.sleep({"share names": 0.3, "share names and stay": 60, "skip the first": 0.05 * (not self.sent)}.get(slip, 0))
        with lock:
            clients.remove(self)
            for c in clients * (slip == "publish departures"):
                c.send(f"msg server {self.name} has left")
            if slip == "free the wanted name" and hasattr(self, "owner"):
                self.owner.name = "nobody"
    def answer(self, command, rest=""):
        if command == "login":
            if slip.startswith("allow "):
                rest = rest.replace(slip[-1], "")
            if slip == "one login" and not self.name.startswith("user"):
                return "loginerr already logged in"
            if slip == "refuse z" and "z" in rest:
                return "loginerr incorrect username format"
            rest = {"skip the first letter": "x" + rest[1:], "skip the last letter": rest[:-1] + "x"}.get(slip, rest)
            self.is_bad = not rest.isalnum() and slip != "take any name" or self.is_bad and slip == "keep the flag"
            if self.is_bad:
                return "loginerr incorrect username format"
            for owner in (c for c in clients if c.name == rest and not rest.startswith("user") and not slip.startswith("share")):
                self.owner = owner
                if slip == "replace the owner":
                    clients.remove(owner)
                return "loginerr username already in use"
            self.name = rest
            for c in (c for c in clients if c != self and slip == "announce logins, pad errors"):
                c.send(rest + " has logged in")
            return "loginok"
        if command == "msg":
            to = [c for c in clients if c != self]
        elif command == "privmsg":
            name, _, rest = rest.partition(" ")
            to = [c for c in clients[slip == "skip the first":] if c.name == name]
            if slip == "keep an index" and to:
                to = clients[places.setdefault(name, clients.index(to[0])):][:1]
            self.is_unended = slip == "unended private msgok" and to
            if slip == "keep the recipient":
                to = self.to = to or getattr(self, "to", [])
            if slip == "alter private texts":
                rest = rest.replace("%", "").encode("ascii", "replace").decode()
        else:
            return {"users": "users " + " ".join(c.name for c in clients), "joke": "joke Ha",
                    "help": "supported msg help"}.get(command, "cmderr command not supported")
        if slip == "need two words" and " " not in rest:
            return "cmderr command not supported"
        for c in to:
            c.send(f"{command} {self.name} {rest}")
            if slip == "msgok in the loop" and c != to[0]:
                self.send("msgok 1")
        if slip == "keep the lock" and not to:
            lock.acquire()
        if slip == "unended cmderr, bare private msgok" and command == "privmsg":
            time.sleep(0.1)
            return "msgok"
        return f"msgok {len(to)}" if to else "msgerr incorrect recipient"
server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Client)
print("%s:%d" % server.server_address, flush=True)
server.serve_forever()
`

func TestOthersSupplyNoFlush(t *testing.T) {
	t.Parallel()
	noise := &conform.Check{ID: "noise", TestServer: func(t *conform.ServerT) {
		p := t.Connect("other")
		for range 50 {
			p.Send("msg " + t.Text("hello"))
			t.Pause(20 * time.Millisecond)
		}
	}}
	words := map[string]string{
		"msg-answered": "msgok", "unknown-command": "cmderr", "login": "loginok", "users": "users", "joke": "joke",
		"privmsg-delivered": "privmsg", "privmsg-unknown-recipient": "msgerr",
	}
	for _, c := range chat.Checks() {
		if words[c.ID] == "" {
			continue
		}
		t.Run(c.ID, func(t *testing.T) {
			t.Parallel()
			opts := conform.Options{Address: startScript(t, careless, "hold "+words[c.ID]), Once: true}
			report, err := conform.Run(t.Context(), conform.Server, []*conform.Check{c, noise}, opts)
			if err != nil {
				t.Fatal(err)
			}
			if r := report.Results[0]; r.Status != conform.Failed {
				t.Errorf("%s, %s: %s", r.Status, r.Kind, r.Message)
			}
		})
	}
}

func TestSlipInOneAnswer(t *testing.T) {
	t.Parallel()
	for slip, want := range map[string]struct{ id, advice string }{
		"hold msgok": {"msg-answered", "flush()"}, "hold loginok": {"login", "flush()"},
		"msgok in the loop": {"msg-answered", "each recipient"}, "unended cmderr": {"unknown-command", "newline"},
	} {
		t.Run(slip, func(t *testing.T) {
			t.Parallel()
			only := []string{"two-in-one-segment", "rename", "command-only-begins-right"}
			for _, r := range run(t, chat.Checks(), conform.Options{Address: startScript(t, careless, slip), Only: only}).Results {
				failed := r.Status == conform.Failed || r.Status == conform.Skipped
				if failed != (r.Check.ID == want.id) || failed && !strings.Contains(r.Cause+r.Hint(), want.advice) {
					t.Errorf("%s %s: %s; %s", r.Check.ID, r.Status, r.Message, r.Cause+r.Hint())
				}
			}
		})
	}
}

// The notices of logins must not hide the empty line from the checks that cost least.
func TestTwoSlipsCostTheSame(t *testing.T) {
	t.Parallel()
	opts := conform.Options{
		Address: startScript(t, careless, "announce logins, pad errors"),
		Only:    []string{"unknown-command", "name-taken", "name-format"},
	}
	var failed []string
	lost := 0
	for _, r := range run(t, chat.Checks(), opts).Results {
		if r.Status == conform.Failed {
			failed, lost = append(failed, r.Check.ID), lost+r.Check.Points
		}
	}
	if len(failed) != 2 || lost != 4 {
		t.Errorf("%v failed, for %d points; want login and a check of 1 point", failed, lost)
	}
}

// A message of another check can supply a missing newline. That must not decide a result.
func TestMissingNewlineNextToMessages(t *testing.T) {
	t.Parallel()
	for slip, want := range map[string]struct {
		only   []string // the first one has this status
		status conform.Status
	}{
		"unended cmderr, bare private msgok": {[]string{"cut-unknown", "unknown-command", "privmsg-delivered"}, conform.Passed},
		"unended users":                      {[]string{"cut-users", "users", "cut-msg"}, conform.Skipped},
		"unended users, one notice":          {[]string{"cut-users", "users", "cut-msg"}, conform.Skipped},
	} {
		t.Run(slip, func(t *testing.T) {
			t.Parallel()
			for _, r := range run(t, chat.Checks(), conform.Options{Address: startScript(t, careless, slip), Only: want.only}).Results {
				if r.Check.ID == want.only[0] && r.Status != want.status {
					t.Errorf("%s %s: %s", r.Check.ID, r.Status, r.Message)
				}
			}
		})
	}
}

func TestSlips(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		slip, id string
		dialect  conform.Dialect
		status   conform.Status
		says     string
	}{
		{"", "msg-answered", conform.DialectCourse, conform.Passed, ""}, // it refuses a message to nobody
		{"", "privmsg-to-anonymous", conform.DialectCourse, conform.Remark, "given name"},
		{"", "privmsg-to-anonymous", conform.DialectParley, conform.Failed, "given name"},
		{"skip the first", "privmsg-whole-name", conform.DialectCourse, conform.Failed, "first index"}, // it forgets a silent client late
		{"keep the recipient", "privmsg-to-one-who-left", conform.DialectCourse, conform.Failed, "previous recipient"},
		{"unended private msgok", "privmsg-delivered", conform.DialectCourse, conform.Failed, "newline"},
		{"small queue", "crowd-each-once", conform.DialectCourse, conform.Failed, "queue"},
		{"keep the lock", "every-command-answered", conform.DialectCourse, conform.Failed, "lock"},
		{"drop privmsg", "privmsg-to-one-who-left", conform.DialectCourse, conform.Passed, ""},
		{"take any name", "failed-login-changes-nothing", conform.DialectCourse, conform.Passed, ""},
		{"one login", "failed-login-changes-nothing", conform.DialectCourse, conform.Passed, ""}, // rename covers it
		{"publish departures", "failed-login-changes-nothing", conform.DialectCourse, conform.Passed, ""},
		{"take any name", "answers-in-order", conform.DialectCourse, conform.Passed, ""},
		{"share names", "name-free-after-close", conform.DialectParley, conform.Passed, ""}, // name-taken covers it
		{"share names and stay", "name-free-after-close", conform.DialectParley, conform.Failed, "still in the list"},
		{"hold joke", "answers-in-order", conform.DialectCourse, conform.Passed, ""},
	} {
		r := runAlone(t, c.id, conform.Options{Address: startScript(t, careless, c.slip), Dialect: c.dialect})
		if r.Status != c.status || !strings.Contains(r.Message+r.Cause, c.says) {
			t.Errorf("%+v: %s: %s", c, r.Status, r.Message)
		}
	}
}

func TestSlipsThatShowLater(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ slip, id string }{
		{"count the clients", "msg-given-name"},
		{"keep an index", "privmsg-to-one-who-left"},
		{"need two words", "text-inner-spaces"},
		{"need two words", "privmsg-whole-text"},
		{"alter private texts", "text-signs"},
		{"alter private texts", "text-beyond"},
		{"allow ,", "name-format"},
		{"skip the first letter", "name-format"},
		{"skip the last letter", "name-format"},
		{"refuse z", "name-characters"},
		{"allow |", "name-format"},
		{"keep the flag", "failed-login-changes-nothing"},
		{"free the wanted name", "failed-login-changes-nothing"},
		{"replace the owner", "failed-login-changes-nothing"},
	} {
		t.Run(c.slip+" "+c.id, func(t *testing.T) {
			t.Parallel()
			for _, slip := range []string{"", c.slip} {
				r := runAlone(t, c.id, conform.Options{Address: startScript(t, careless, slip), Once: true})
				if r.Status == conform.Skipped || (r.Status == conform.Failed) != (slip != "") {
					t.Errorf("%q: %s: %s", slip, r.Status, r.Message)
				}
			}
		})
	}
}

func TestJokeNeedsNoOtherCommand(t *testing.T) {
	t.Parallel()
	for _, r := range run(t, chat.Checks(), conform.Options{Address: startScript(t, careless, "drop cmderr"), Only: []string{"unknown-command", "joke"}}).Results {
		if r.Check.ID == "joke" && r.Status != conform.Passed {
			t.Errorf("%s: %s", r.Status, r.Message)
		}
	}
}
