package chat_test

import (
	"net"
	"strings"
	"testing"

	"parley/internal/conform"
)

// A client that polls its inbox must neither cause a block nor suffer from one.
func TestOnlyMessagesAreSpam(t *testing.T) {
	address := parley(t, block)
	for _, command := range []string{"inbox", "joke"} {
		asMessage := func(line string) string {
			if line == command {
				return "msg hi"
			}
			return line
		}
		opts := through(address, func(conn net.Conn) net.Conn { return cutConn{conn, asMessage} })
		for _, check := range []string{"spam-commands-during-block", "spam-counts-messages"} {
			if r := runAlone(t, check, opts); r.Status != conform.Failed || !strings.Contains(r.Message, "msgerr spam") {
				t.Errorf("%s: %s %s: %s", command, check, r.Status, r.Message)
			}
		}
	}
}

// leaky has a spam filter with the slip that its argument names. It forgets no time when a block ends early.
const leaky = `
import math, socketserver, sys, time
slip, names, blocks = sys.argv[1], set(), {}
class Client(socketserver.StreamRequestHandler):
    disable_nagle_algorithm, name = True, ""
    def handle(self):
        self.times, self.ends = [], {}
        for line in self.rfile:
            self.wfile.write(self.answer(*line.decode().split()).encode() + b"\n")
    def finish(self):
        names.discard(self.name)
        blocks[self.name] = self.ends
    def refusal(self, command):
        now = time.time()
        if now >= self.ends.get(command, 0):
            self.times = [t for t in self.times if now - t < 1] + [now]
            if len(self.times) <= 10:
                return None
            self.ends[command] = now + 10
            if slip != command + " blocks only itself":
                self.ends.update(msg=now + 10, privmsg=now + 10)
        return "msgerr spam, blocked for %d s" % min(10, math.ceil(self.ends[command] - now))
    def answer(self, command, *rest):
        event = command
        if command == "login":
            event = "a refused login" if rest[0] in names else "a second login" if self.name else "a login"
        if slip == event + " ends the block":
            self.ends = {}
        if slip == event + " prolongs the block":
            self.ends = {kind: time.time() + 10 for kind, end in self.ends.items() if end > time.time()}
        if slip == "wordy" and event in ("a refused login", "users"):
            return "cmderr command not supported\nTry again."
        if event == "a refused login":
            return "loginerr username already in use"
        if command == "login":
            names.add(name := rest[0])
            self.name = name
            if slip == "the name keeps the block":
                self.ends = blocks.get(name, self.ends)
            return "loginok"
        if command == "privmsg" and rest and not self.name:
            return "msgerr unauthorized"
        if command == "privmsg" and len(rest) == 1 and slip != "empty texts":
            is_blocked = self.ends.get(command, 0) > time.time()
            asks = slip == "no text counts for a block" and not is_blocked or slip == "a block refuses no text" and is_blocked
            return asks and self.refusal(command) or "cmderr command not supported"
        if command in ("msg", "privmsg") and rest:
            return self.refusal(command) or ("msgok 1" if command == "msg" or rest[0] in names else "msgerr incorrect recipient")
        return {"sync": "modeok", "async": "modeok", "inbox": "inbox 0"}.get(command, "cmderr command not supported")
server = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Client)
print("%s:%d" % server.server_address, flush=True)
server.serve_forever()
`

// Within the second of the burst, a new block would hide these slips.
//
// Rules: P-60
func TestBlockOutlastsEverything(t *testing.T) {
	for _, c := range []struct{ slip, id string }{
		{"", "spam-login-lifts-nothing"},
		{"", "spam-counts-messages"},
		{"empty texts", "spam-counts-messages"}, // privmsg-incomplete covers that
		{"wordy", "spam-login-lifts-nothing"},   // other checks cover that
		{"a login ends the block", "spam-login-lifts-nothing"},
		{"a second login ends the block", "spam-login-lifts-nothing"},
		{"a refused login ends the block", "spam-login-lifts-nothing"},
		{"inbox ends the block", "spam-login-lifts-nothing"},
		{"msg blocks only itself", "spam-counts-messages"},
		{"privmsg blocks only itself", "spam-counts-messages"},
		{"no text counts for a block", "spam-counts-messages"},
		{"a block refuses no text", "spam-counts-messages"},
		{"the name keeps the block", "spam-login-lifts-nothing"},
		{"help prolongs the block", "spam-block-not-prolonged"},
	} {
		t.Run(c.slip+" "+c.id, func(t *testing.T) {
			t.Parallel()
			r := runAlone(t, c.id, conform.Options{Address: startScript(t, leaky, c.slip), Dialect: conform.DialectParley, SpamBlock: conform.DefaultSpamBlock})
			if r.Status == conform.Skipped || (r.Status == conform.Failed) != strings.Contains(c.slip, "block") {
				t.Errorf("%s: %s", r.Status, r.Message)
			}
		})
	}
}
