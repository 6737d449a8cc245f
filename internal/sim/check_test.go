package sim_test

import (
	"slices"
	"strconv"
	"strings"

	"parley/proto"
)

// read looks at the lines that have come.
func (p *peer) read() {
	for {
		line, rest, whole := strings.Cut(p.in, "\n")
		if !whole {
			return
		}
		p.in = rest
		p.world.tell("%s > %s", p, line)
		p.line(line)
	}
}

func (p *peer) line(line string) {
	w := p.world
	if line == "" || strings.Contains(line, "\r") {
		w.fail("P-2", "%s got %q", p, line)
	}
	if p.block > 0 {
		p.block--
		p.inBlock(line)
		return
	}
	said, err := proto.ParseServerLine([]byte(line))
	if err == nil && (said.Kind == proto.PublicMessage || said.Kind == proto.PrivateMessage) {
		p.message(line, false)
		return
	}
	if len(p.asked) == 0 {
		w.fail("P-43", "%s got %q, which answers nothing", p, line)
	}
	a := p.asked[0]
	p.asked = p.asked[1:]
	p.answer(a, line)
}

// inBlock is a line of the answer to inbox or history.
func (p *peer) inBlock(line string) {
	if p.kind == "inbox" {
		p.message(line, true)
		return
	}
	said, err := proto.ParseServerLine([]byte(line))
	if err != nil || said.Kind != proto.PublicMessage || said.Stamp.ID == 0 {
		p.world.fail("X-6", "%s got %q in a block", p, line)
	}
	if said.Stamp.ID <= p.before {
		p.world.fail("X-9", "%s got %d behind %d in a block", p, said.Stamp.ID, p.before)
	}
	p.before = said.Stamp.ID
	p.blocks = max(p.blocks, said.Stamp.ID)
}

// message is what somebody has said.
func (p *peer) message(line string, inbox bool) {
	w := p.world
	said, err := proto.ParseServerLine([]byte(line))
	if err != nil || (said.Stamp.Time != "") != p.stamped {
		w.fail("X-3", "%s got %q (stamped %v)", p, line, p.stamped)
	}
	if p.inSync && !inbox {
		w.fail("P-41", "%s got %q in sync mode", p, line)
	}
	text := string(said.Text)
	if p.got[text] {
		w.fail("P-82", "%s got %q twice", p, text)
	}
	p.got[text] = true
	if said.Kind == proto.PrivateMessage {
		return
	}
	at := slices.IndexFunc(p.due, func(u *utterance) bool { return u.text == text })
	if at < 0 {
		w.fail("P-50", "%s got %q, which was not said to it", p, text)
	}
	if said.Stamp.ID != 0 && said.Stamp.ID != p.due[at].id {
		w.fail("X-2", "%s got %q with another ID than %d", p, line, p.due[at].id)
	}
	latest := &p.last
	if inbox {
		latest = &p.since
	}
	if at < *latest {
		w.fail("P-81", "%s got %q behind %q", p, text, p.due[*latest].text)
	}
	*latest = at
	if !inbox && !p.wasSync && p.due[at].id <= p.blocks {
		w.fail("X-8", "%s got %q live behind a block that had it", p, text)
	}
}

// answer holds a line against the command that it must answer.
func (p *peer) answer(a asked, line string) {
	w := p.world
	word, rest, _ := strings.Cut(line, " ")
	is := func(rule string, ok bool) {
		if !ok {
			w.fail(rule, "%s got %q for %v %q", p, line, a.verb, a.arg)
		}
	}
	switch {
	case a.long:
		is("P-8", line+"\n" == proto.CmdLineTooLong)
	case a.verb == proto.Privmsg && !p.login:
		is("P-52", line+"\n" == proto.MsgUnauthorized)
	case a.bad:
		is("P-30", line+"\n" == proto.CmdUnsupported)
	case a.verb == proto.Msg:
		p.acknowledged(a, line)
	case a.verb == proto.Privmsg:
		is("P-51", line+"\n" == proto.MsgNoRecipient || word == "msgok" && strings.HasPrefix(rest, "1"))
		name, text, _ := strings.Cut(a.arg, " ")
		if word == "msgok" {
			is("P-52", p.hadName(name, a.step) || p.got[text])
		}
	case a.verb == proto.Login:
		p.loggedIn(a, line)
	case a.verb == proto.Users:
		is("P-55", w.hadUsers(p, line, a.step))
	case (a.verb == proto.History || a.verb == proto.Search) && line+"\n" == proto.CmdUnsupported:
		is("X-10", a.step <= w.stalled)
	case a.verb == proto.Inbox, a.verb == proto.History, a.verb == proto.Search:
		is("P-53", word == a.verb.String())
		count, _, _ := strings.Cut(rest, " ")
		n, err := strconv.Atoi(count)
		is("P-53", err == nil)
		p.block, p.kind, p.before, p.since = n, word, 0, -1
	case a.verb == proto.Sync, a.verb == proto.Async, a.verb == proto.StampLines:
		is("P-41", line+"\n" == proto.ModeOK)
		p.stamped = p.stamped || a.verb == proto.StampLines
		if a.verb != proto.StampLines {
			p.inSync = a.verb == proto.Sync
			p.wasSync = p.wasSync || p.inSync
		}
	case a.verb == proto.Help:
		is("P-56", line+"\n" == proto.HelpWithSearch)
	case a.verb == proto.Joke:
		is("P-57", line == "joke ha")
	}
}

// acknowledged is the answer to a message: how many others have it, and for a
// stamped sender what has become of it.
func (p *peer) acknowledged(a asked, line string) {
	w := p.world
	if p.acked >= len(p.spoken) {
		w.fail("P-82", "%s got %q for %q, which was not said", p, line, a.arg)
	}
	u := p.spoken[p.acked]
	p.acked++
	fields := strings.Fields(line)
	if u.text != a.arg || fields[0] != "msgok" || fields[1] != strconv.Itoa(u.to) {
		w.fail("P-82", "%s got %q for %q, which went to %d", p, line, u.text, u.to)
	}
	if len(fields) == 2 != !p.stamped {
		w.fail("X-4", "%s got %q (stamped %v)", p, line, p.stamped)
	}
	if p.stamped && fields[2] == strconv.FormatInt(u.id, 10) && !w.store.keeps(u.id) {
		w.fail("X-4", "%s was told that %q is kept, and it is not", p, u.text)
	}
	if p.stamped && fields[2] == "0" && w.store.keeps(u.id) {
		w.fail("X-4", "%s was told that %q is not kept, and it is", p, u.text)
	}
}

// loggedIn is the answer to login. A name that is taken was somebody's meanwhile.
func (p *peer) loggedIn(a asked, line string) {
	w := p.world
	switch line + "\n" {
	case proto.LoginOK:
		p.name, p.login = a.arg, true
		if !p.tookName(a.arg, a.step) {
			w.fail("P-22", "%s is told that it is %s, and never was", p, a.arg)
		}
	case proto.LoginTaken:
		if !p.hadName(a.arg, a.step) {
			w.fail("P-24", "%s is told that %s is taken, and nobody had it", p, a.arg)
		}
	case proto.LoginBadName:
		if proto.ValidName([]byte(a.arg)) {
			w.fail("P-23", "%s is told that %q is no name", p, a.arg)
		}
	default:
		w.fail("P-22", "%s got %q for login", p, line)
	}
}

// hadName reports whether anybody had a name since a step; a name may come and go
// within one.
func (p *peer) hadName(name string, since int) bool {
	for _, t := range p.world.held[name] {
		if t.until == 0 || t.until >= since {
			return true
		}
	}
	return p.name == name || strings.HasPrefix(name, "Anonymous")
}

func (p *peer) tookName(name string, since int) bool {
	for _, t := range p.world.held[name] {
		if t.peer == p && (t.until == 0 || t.until >= since) {
			return true
		}
	}
	return p.Name() != name || p.Leaving() // it has logged in again within the same step, or is no member any more
}

// hadUsers reports whether line was a valid answer to users at some time since a step.
// It must match the list at the end of a step. If several lines arrived in one step, it
// must contain everybody who was present all the time, and nobody twice.
func (w *world) hadUsers(asker *peer, line string, since int) bool {
	for _, s := range slices.Backward(w.users) {
		if s.line == line {
			return true
		}
		if s.from < since {
			break
		}
	}
	listed := strings.Fields(line)[1:]
	for _, p := range w.peers {
		if p == asker {
			continue // it may have had another name in between
		}
		for _, t := range w.held[p.noted] {
			if t.peer == p && t.until == 0 && t.from < since && !slices.Contains(listed, p.noted) {
				return false
			}
		}
	}
	slices.Sort(listed)
	return len(slices.Compact(slices.Clone(listed))) == len(listed)
}
