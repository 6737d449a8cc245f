package sim_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"parley/internal/room"
	"parley/internal/session"
	"parley/proto"
)

// peer is a client and its connection. It checks its input against the commands that it
// has sent, in order, and against the messages to it.
type peer struct {
	room.Member
	world  *world
	number int
	noted  string // its name, as of the last step

	out     []byte // on its way to the server
	half    bool   // it has ended its side
	closed  bool   // the connection is no more
	broken  bool   // it was cut, or has gone: it need not get everything
	reset   bool
	deaf    time.Time // since when it cannot be written to
	ended   bool      // it has seen the end of the stream
	stopped bool      // the server stops
	in      string    // received, not yet a whole line

	count   int
	asked   []asked // not answered yet
	name    string  // as it knows it
	login   bool
	stamped bool
	inSync  bool
	wasSync bool

	block  int    // lines of a block still to come
	kind   string // of which block
	before int64  // the last ID in a block, or live

	due    []*utterance    // said to it, in order
	got    map[string]bool // texts received
	last   int             // the place in due of the last live message
	spoken []*utterance    // said by it, in order
	sent   int             // messages that it has sent
	acked  int             // of these
	since  int             // the last place in due that an inbox block had
	blocks int64           // the newest ID that a block of the history had
}

type asked struct {
	verb proto.Verb
	bad  bool // not supported as it is
	long bool
	arg  string
	step int
}

func (p *peer) String() string { return fmt.Sprintf("#%d", p.number) }

func (w *world) connect() {
	if len(w.peers) >= 6 {
		return
	}
	w.joined++
	p := &peer{world: w, number: w.joined, got: map[string]bool{}, last: -1, since: -1}
	w.tell("%s connects", p)
	w.peers = append(w.peers, p)
	p.Join(w.room, p, &w.opts, &w.stats)
	p.name = p.Name()
}

// Touch has nothing to do: the world looks at everybody after each step.
func (*peer) Touch() {}
func (*peer) Urge()  {}
func (*peer) Hear()  {}

func (p *peer) InTurn(answer func()) { p.world.posted = append(p.world.posted, answer) }

var names = []string{"amy", "bob", "Anonymous3", "no name", ""}

// command has the client send something.
func (p *peer) command() {
	if p.half || p.closed {
		return
	}
	w := p.world
	switch w.choose(16) {
	case 0, 1, 2, 3:
		p.count++
		p.send(proto.Command{Verb: proto.Msg, Text: p.text()})
	case 4:
		p.count++
		to := names[w.choose(3)]
		if w.choose(3) == 0 {
			to = p.name
		}
		p.send(proto.Command{Verb: proto.Privmsg, Name: []byte(to), Text: p.text()})
	case 5:
		p.send(proto.Command{Verb: proto.Login, Name: []byte(names[w.choose(len(names))])})
	case 6:
		p.send(proto.Command{Verb: proto.Users})
	case 7:
		p.send(proto.Command{Verb: proto.Sync})
	case 8:
		p.send(proto.Command{Verb: proto.Async})
	case 9:
		p.send(proto.Command{Verb: proto.Inbox})
	case 10:
		p.send(proto.Command{Verb: proto.StampLines})
	case 11:
		page := proto.Page{Range: proto.Range(w.choose(3)), N: 1 + w.choose(20)}
		if page.Range != proto.Newest {
			page.ID = w.store.newest - int64(w.choose(20))
		}
		p.send(proto.Command{Verb: proto.History, Page: page})
	case 12:
		p.send(proto.Command{Verb: proto.Search, Text: []byte("x")})
	case 13:
		p.sendLine([]string{"help", "joke"}[w.choose(2)])
	case 14:
		p.sendLine([]string{"", "users x", "msg", " nonsense ", "history 0", "privmsg"}[w.choose(6)])
	case 15:
		p.sendLine(strings.Repeat("x", w.opts.MaxLine+1+w.choose(100)))
	}
}

// text is one that nobody else says.
func (p *peer) text() []byte {
	text := fmt.Appendf(nil, "p%d %d", p.number, p.count)
	if p.world.large {
		text = append(append(text, ' '), strings.Repeat("x", 12_000)...)
	}
	return text
}

func (p *peer) send(c proto.Command) {
	p.sendLine(strings.TrimSuffix(string(proto.AppendCommand(nil, c)), "\n"))
}

// sendLine puts a line on its way, and notes what is to answer it.
func (p *peer) sendLine(line string) {
	p.world.tell("%s < %s", p, line)
	c := proto.ParseCommand([]byte(line))
	a := asked{verb: c.Verb, bad: c.Verb == proto.Unsupported || c.Verb == proto.Privmsg && !c.Complete(), step: p.world.step}
	a.long = len(line) > p.world.opts.MaxLine
	switch c.Verb {
	case proto.Msg:
		a.arg = string(c.Text)
		if !a.long {
			p.sent++
		}
	case proto.Login:
		a.arg = string(c.Name)
	case proto.Privmsg:
		a.arg = string(c.Name) + " " + string(c.Text)
	case proto.History:
		if c.Page.Range == proto.Since {
			a.arg = strconv.FormatInt(c.Page.ID, 10) + " " + strconv.Itoa(c.Page.N)
		}
	default:
	}
	p.asked = append(p.asked, a)
	p.out = append(append(p.out, line...), '\n')
}

// deliver brings up to n bytes to the server, behind lines that waited there. It reports
// whether there were any.
func (p *peer) deliver(n int) bool {
	if p.closed || !p.Reads() {
		return false
	}
	if len(p.Waiting()) > 0 {
		p.TakeTurn(p.world.now, n)
		p.world.note()
		return true
	}
	n = min(n, len(p.out))
	if n > 0 {
		chunk := slices.Clone(p.out[:n])
		p.out = p.out[n:]
		p.Receive(p.world.now, chunk)
		clear(chunk) // it is the driver's again
		p.world.note()
	}
	if len(p.out) == 0 && p.half && !p.ended && p.State() < session.Gone {
		p.ended = true
		p.EOF(p.world.now)
		p.world.note()
		return true
	}
	return n > 0
}

// take has the client read up to n bytes. It reports whether there were any.
func (p *peer) take(n int) bool {
	if p.closed {
		return false
	}
	took := 0
	iov := p.Output(make([][]byte, 0, 1+p.world.choose(4)))
	if len(iov) == 0 {
		return false
	}
	for _, b := range iov {
		part := b[:min(len(b), n-took)]
		p.in += string(part)
		took += len(part)
	}
	p.Wrote(p.world.now, took)
	p.read()
	return took > 0
}

// waits reports whether there is something that the client could take.
func (p *peer) waits() bool { return len(p.Output(make([][]byte, 0, 1))) > 0 }

// heardAll checks, after the server has stopped, whether all live messages have
// arrived.
func (p *peer) heardAll() {
	if p.broken || p.wasSync || p.half || !p.stopped || p.Reason() != session.Stopping {
		return
	}
	for _, u := range p.due {
		if !p.got[u.text] {
			p.world.fail("P-73", "%s has not got %.40q before the end", p, u.text)
		}
	}
}

// hangUp ends the client's side: in order, or not.
func (p *peer) hangUp(how int) {
	if p.closed {
		return
	}
	switch how {
	case 0:
		p.half = true
		p.world.tell("%s ends its side", p)
	case 1:
		p.broken, p.reset = true, true
		p.world.tell("%s resets", p)
		p.Lost(p.world.now)
	case 2:
		if p.deaf.IsZero() {
			p.deaf = p.world.now
		}
		p.broken, p.half = true, true
		p.world.tell("%s is not to be written to any more", p)
		p.Broken(p.world.now)
	}
}

// tend is the driver's part.
func (p *peer) tend() {
	if p.closed {
		return
	}
	switch p.State() {
	case session.Lingering:
		p.heardAll()
		p.half, p.out = true, nil
		p.broken = p.broken || p.wasCut()
		p.Closing()
	case session.Gone:
		p.broken = p.broken || p.wasCut()
		p.Closing()
		p.leave()
	default:
	}
}

// wasCut reports whether the server has ended it because too much waited for it.
func (p *peer) wasCut() bool {
	return p.Reason() == session.SlowReader || p.Reason() == session.OverMemory
}

// allSaid looks whether the lines of a client took effect that ended its side. If nobody
// can write to it, it has half a second.
func (p *peer) allSaid() {
	inTime := p.Reason() == session.Left || p.Reason() == session.Lost && p.world.now.Sub(p.deaf) < time.Second/2
	if p.ended && !p.reset && inTime && len(p.spoken) < p.sent {
		p.world.fail("P-10", "%s sent %d messages and said %d", p, p.sent, len(p.spoken))
	}
}

// leave takes a peer out whose connection is closed.
func (p *peer) leave() {
	p.closed = true
	p.allSaid()
	p.lose(p.world.step)
	if !p.Leaving() {
		p.world.fail("P-11", "%s is gone and still a member", p)
	}
	p.finish()
	p.world.peers = slices.DeleteFunc(p.world.peers, func(q *peer) bool { return q == p })
}

// lose ends the tenure of the name that the peer has had.
func (p *peer) lose(step int) {
	for i := range p.world.held[p.noted] {
		if t := &p.world.held[p.noted][i]; t.peer == p && t.until == 0 {
			t.until = step
		}
	}
	p.noted = ""
}

// finish looks whether all has come that was to come, at the end of the stream or
// of everything.
func (p *peer) finish() {
	w := p.world
	if p.in != "" && !p.broken {
		w.fail("P-2", "%s got an unfinished line: %q", p, p.in)
	}
	if p.broken || p.wasCut() || w.opts.InboxLimit < 1000 || p.half {
		return
	}
	if len(p.asked) > 0 {
		w.fail("P-43", "%s has no answer to %v", p, p.asked)
	}
	for _, u := range p.due {
		if !p.got[u.text] && (!p.wasSync || !w.short) {
			w.fail("P-82", "%s has never got %q", p, u.text)
		}
	}
}
