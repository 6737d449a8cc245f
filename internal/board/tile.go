package board

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"parley/internal/explain"
	"parley/proto"
)

// steps is a set of steps of the assignment, a bit for each.
type steps uint8

const (
	connect steps = 1 << iota
	syncFirst
	login
	public
	users
	private
	inbox
	joke
)

// stepNames has the names of the steps, in the order of their bits.
var stepNames = []string{"connect", "sync first", "login", "public", "users", "private", "inbox", "joke"}

// stepOf has the steps that a successful command shows.
var stepOf = [proto.NumVerbs]steps{
	proto.Login: login, proto.Msg: public, proto.Users: users, proto.Privmsg: private, proto.Inbox: inbox, proto.Joke: joke,
}

// fault is a rule that a client has broken.
type fault struct {
	Rule proto.Rule `json:"rule"`
	Text string     `json:"text"`
}

// tile is what the board shows of a connection.
type tile struct {
	Service string  `json:"service"`
	Name    string  `json:"name,omitempty"` // of the login
	Alias   string  `json:"alias"`          // shown instead to the class
	Sync    bool    `json:"sync,omitempty"`
	Last    string  `json:"last,omitempty"` // the last command
	Silent  int     `json:"silent"`         // seconds since the client sent something, or since the end
	Steps   steps   `json:"steps"`
	Faults  []fault `json:"faults,omitempty"` // the last one is last
	Ended   string  `json:"ended,omitempty"`  // the reason

	student  *student // whose name it has; before a login, one without a name
	heard    time.Time
	old      bool
	lines    *explain.Conversation // nil if the board no longer follows them
	answered bool                  // the first command has an answer
}

func newTile(at time.Time, session uint64, service, name string) *tile {
	t := &tile{Service: service, Alias: cmp.Or(name, fmt.Sprintf("#%d", session)), student: new(student), heard: at}
	protocol := explain.Chat
	if service == "sum" {
		protocol = explain.Sum
	}
	t.lines = explain.New(explain.Options{Protocol: protocol})
	if service == "chat" || service == "tls" { // the web page is not a student's program
		t.Steps = connect
	}
	return t
}

// receive explains bytes.
func (t *tile) receive(at time.Time, from proto.Side, p []byte) {
	if from == proto.Client {
		t.heard = at
	}
	if t.lines != nil {
		t.note(t.lines.Receive(at, from, p))
	}
}

// note takes over what the board shows of some lines.
func (t *tile) note(events []explain.Event) {
	for _, e := range events {
		if t.Sync = e.State.Sync; proto.ValidName([]byte(e.State.Name)) { // spreadsheets would run other texts
			t.Name = e.State.Name
		}
		for _, f := range e.Findings {
			if f.By == proto.Client {
				t.fault(f.Rule, f.Text)
			}
		}
		switch {
		case t.Service == "sum": // which has no commands
		case e.From == proto.Client && e.Line != nil:
			t.Last = proto.ParseCommand(e.Line).Verb.String()
		case e.Answers != "" && t.Steps != 0:
			t.show(proto.ParseCommand([]byte(e.Answers)).Verb, e.Line)
		}
	}
}

// show marks the step of a command, unless the answer refuses it.
func (t *tile) show(verb proto.Verb, answer []byte) {
	word, _, _ := bytes.Cut(bytes.TrimSpace(answer), []byte(" "))
	if !bytes.HasSuffix(word, []byte("err")) {
		t.Steps |= stepOf[verb]
		if verb == proto.Sync && !t.answered {
			t.Steps |= syncFirst
		}
	}
	t.answered = true
}

// fault adds a broken rule, or moves it to the end.
func (t *tile) fault(rule proto.Rule, text string) {
	if _, rest, quotes := strings.CutLast(text, `"`); quotes {
		text = "a line" + rest // a quoted line could be a message without its command
	}
	t.Faults = append(slices.DeleteFunc(t.Faults, func(f fault) bool { return f.Rule == rule }), fault{rule, text})
}

func (t *tile) lose() {
	t.fault("", "sends more than the board can follow")
	t.lines = nil
}

func (t *tile) end(at time.Time, reason string) {
	if t.lines != nil {
		t.note(t.lines.End(at, proto.Client, false))
	}
	t.heard, t.Ended = at, strings.ReplaceAll(reason, "_", " ")
	t.lines = nil
	t.student.open--
}
