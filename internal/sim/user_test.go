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

// user is somebody who uses a cluster, and what is known of it: by what it has sent and
// seen, in which order. It asks for stamps first.
type user struct {
	room.Member
	chat   *chat
	at     *server
	number int

	// The lock of the chat guards all below.
	gone    bool // it has ended its side
	in      string
	asked   []request // not answered yet
	joined  int
	name    *ownership
	count   int // of its messages
	inSync  bool
	wasSync bool
	block   int // lines of a block that are still to come
	got     map[string]bool
	last    int64 // ID
	reset   bool
	// caughtUp is when it asked for a block that is not complete yet; page is what it has of
	// one of the history.
	caughtUp int
	page     map[string]bool
}

type request struct {
	verb, arg string
	at        int
}

// ownership is a time in which a user has a name.
type ownership struct {
	name  string
	by    *user
	from  int // when it knew
	until int // when it did something that may end it; 0: it has not
	freed int // when it knew that the name is free
}

// Touch and Urge are for the room; the loop looks after everybody anyway.
func (u *user) Touch() {}
func (u *user) Urge()  {}

// Hear gives the user its turn at once.
func (u *user) Hear() { u.Proceed(time.Now()) }

func (u *user) InTurn(answer func()) { u.at.post(answer) }

func (u *user) String() string { return fmt.Sprintf("#%d at %s", u.number, u.at.name) }

func (c *chat) connect(s *server) {
	if len(c.present()) >= 8 {
		return
	}
	c.joined++
	u := &user{chat: c, at: s, number: c.joined, got: map[string]bool{}}
	c.tell("%s connects", u)
	s.do(func() {
		u.Join(s.room, u, &s.opts, &s.stats)
		s.users = append(s.users, u)
	})
	c.mu.Lock()
	c.users = append(c.users, u)
	c.mu.Unlock()
	u.send("stamp")
}

// speak has a user send one or more commands.
func (u *user) speak() {
	c := u.chat
	var lines []string
	for range 1 + c.choose(6)/4 {
		name := names[c.choose(3)]
		switch k := c.choose(16); {
		case k < 6:
			u.count++
			lines = append(lines, fmt.Sprintf("msg m%d.%d", u.number, u.count))
		case k < 8:
			u.count++
			lines = append(lines, fmt.Sprintf("privmsg %s p%d.%d", name, u.number, u.count))
		case k < 11:
			lines = append(lines, "login "+name)
		case k < 13:
			lines = append(lines, "users")
		default:
			lines = append(lines, []string{"inbox", "sync", "async", "history 1000"}[c.choose(4)])
		}
	}
	u.send(lines...)
}

func (u *user) send(lines ...string) {
	c := u.chat
	c.mu.Lock()
	for _, line := range lines {
		verb, arg, _ := strings.Cut(line, " ")
		r := request{verb, arg, c.tick()}
		u.asked = append(u.asked, r)
		c.note("%s < %s", u, line)
		switch verb {
		case "msg", "privmsg":
			c.said = append(c.said, &message{text: arg[strings.LastIndex(arg, " ")+1:], from: u, at: r.at})
		case "login":
			u.maybe()
		}
	}
	c.mu.Unlock()
	u.at.post(func() { u.Receive(time.Now(), []byte(strings.Join(lines, "\n")+"\n")) })
}

// maybe says that u may not have its name any more.
func (u *user) maybe() {
	if u.name != nil && u.name.until == 0 {
		u.name.until = u.chat.clock
	}
}

// hangUp ends the connection: its side, or all of it at once.
func (u *user) hangUp(reset bool) {
	c := u.chat
	c.mu.Lock()
	u.gone, u.reset = true, reset
	u.maybe()
	c.note("%s hangs up, with a reset: %v", u, reset)
	c.mu.Unlock()
	u.at.post(func() {
		if reset {
			u.Lost(time.Now())
		} else {
			u.EOF(time.Now())
		}
	})
}

// take receives what there is. It is called by the loop.
func (u *user) take() {
	c := u.chat
	for out := u.Output(make([][]byte, 0, 64)); len(out) > 0; out = u.Output(make([][]byte, 0, 64)) {
		n := 0
		for _, b := range out {
			u.in += string(b)
			n += len(b)
		}
		u.Wrote(time.Now(), n)
		u.Proceed(time.Now())
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if u.joined == 0 && u.Name() != "" {
		u.joined = c.tick()
		u.has(u.Name())
	}
	for {
		line, rest, whole := strings.Cut(u.in, "\n")
		if !whole {
			break
		}
		u.in = rest
		c.tick()
		c.note("%s > %s", u, line)
		u.line(line)
	}
	if u.State() < session.Draining {
		return
	}
	u.maybe()
	if !u.gone && c.calmSince(u.name.from) {
		c.fail("P-22", "%s is thrown out: %v", u, u.Reason())
	}
	u.gone = true
	if u.State() == session.Gone {
		u.at.users = slices.DeleteFunc(u.at.users, func(other *user) bool { return other == u })
		if !u.reset && !c.troubled { // it has seen the end of the stream, and all nodes know
			u.name.freed = c.tick()
		}
	} else if u.State() == session.Lingering {
		u.EOF(time.Now())
	}
}

// has says that a user knows its name now.
func (u *user) has(name string) {
	if u.name != nil && !u.chat.troubled { // else NATS may hold the old one until the node's lease expires
		u.name.freed = u.chat.clock
	}
	u.name = &ownership{name: name, by: u, from: u.chat.clock}
	u.chat.names = append(u.chat.names, u.name)
	u.unsure()
}

// unsure says that the user may lose its name, if it has asked for another or leaves.
func (u *user) unsure() {
	if u.gone || slices.ContainsFunc(u.asked, func(r request) bool { return r.verb == "login" }) {
		u.maybe()
	}
}

// calmSince reports whether the nodes have been together since a moment.
func (c *chat) calmSince(at int) bool { return !c.troubled && c.trouble < at }

// line is one that has come.
func (u *user) line(line string) {
	c := u.chat
	if u.block > 0 {
		u.block--
		if u.page != nil {
			u.page[line[strings.LastIndex(line, " ")+1:]] = true
		} else {
			u.hears(line, true)
		}
		if u.block == 0 {
			u.complete()
		}
		return
	}
	if strings.HasPrefix(line, "@") {
		u.hears(line, false)
		return
	}
	if len(u.asked) == 0 {
		c.fail("P-43", "%s got %q, which answers nothing", u, line)
		return
	}
	r := u.asked[0]
	u.asked = u.asked[1:]
	u.answer(r, line)
}

// answer holds a line against what the user has asked.
func (u *user) answer(r request, line string) {
	c := u.chat
	is := func(rule string, ok bool) {
		if !ok {
			c.fail(rule, "%s got %q for %s %s", u, line, r.verb, r.arg)
		}
	}
	word, rest, _ := strings.Cut(line, " ")
	switch r.verb {
	case "stamp", "sync", "async":
		is("P-41", line+"\n" == proto.ModeOK)
		u.inSync = r.verb == "sync" || u.inSync && r.verb == "stamp"
		u.wasSync = u.wasSync || u.inSync
	case "msg":
		var to int
		var id int64
		_, err := fmt.Sscanf(line, "msgok %d %d ", &to, &id)
		is("P-43", err == nil)
		m := c.message(r.arg)
		m.known(c, id)
		m.ok = c.clock
		is("P-82", c.settled == 0 || to == c.settled-1)
	case "privmsg":
		name, _, _ := strings.Cut(r.arg, " ")
		switch line + "\n" {
		case proto.MsgUnauthorized:
		case proto.MsgNoRecipient:
			is("P-51", c.lossy || !c.surely(name, r.at))
		default:
			is("P-51", strings.HasPrefix(line, "msgok 1 0 "))
			is("P-52", c.maybe(name, r.at))
		}
	case "login":
		u.loggedIn(r, line)
	case "users":
		is("P-55", word == "users")
		u.listed(r, strings.Fields(rest))
	case "inbox", "history":
		if r.verb == "history" && line+"\n" == proto.CmdUnsupported && (c.lossy || !c.calmSince(r.at)) {
			return // it took too long
		}
		n, err := strconv.Atoi(rest)
		is("P-53", word == r.verb && err == nil)
		u.block, u.caughtUp, u.page = n, r.at, nil
		if r.verb == "history" {
			u.page = map[string]bool{}
		}
		if n == 0 {
			u.complete()
		}
	}
}

// loggedIn is the answer to login.
func (u *user) loggedIn(r request, line string) {
	c := u.chat
	switch line + "\n" {
	case proto.LoginOK:
		for _, t := range c.names {
			if t.name == r.arg && t.by != u && t.until == 0 && c.calmSince(t.from) {
				c.fail("P-26", "%s is %s, and so is %s", u, r.arg, t.by)
			}
		}
		u.has(r.arg)
	case proto.LoginTaken:
		if c.calmSince(r.at) && !c.maybe(r.arg, r.at) {
			c.fail("P-24", "%s is told that %s is taken, and nobody has it", u, r.arg)
		}
		u.name.until = 0
	default:
		if line+"\n" != proto.LoginNotNow || c.calmSince(r.at) && !u.gone {
			c.fail("P-27", "%s got %q for login", u, line)
		}
		u.name.until = 0
		// NATS may have the claim, and forgets it when the node comes back or is dead.
		c.names = append(c.names, &ownership{name: r.arg, by: u, from: c.clock, until: c.clock})
	}
	u.unsure()
}

// surely reports whether somebody has had a name since before a moment, and all nodes know
// it.
func (c *chat) surely(name string, at int) bool {
	return slices.ContainsFunc(c.names, func(t *ownership) bool {
		return t.name == name && t.from < at && t.until == 0 && c.calmSince(t.from)
	})
}

// maybe reports whether anybody can have had a name since a moment.
func (c *chat) maybe(name string, since int) bool {
	return slices.ContainsFunc(c.names, func(t *ownership) bool {
		return t.name == name && (t.freed == 0 || t.freed > since)
	}) || slices.ContainsFunc(c.users, func(u *user) bool {
		return u.joined == 0 && strings.HasPrefix(name, "Anonymous") ||
			slices.ContainsFunc(u.asked, func(r request) bool { return r.verb == "login" && r.arg == name })
	})
}

// listed is the answer to users.
func (u *user) listed(r request, names []string) {
	c := u.chat
	if c.settled > 0 && len(names) != c.settled {
		c.fail("P-55", "%s sees %q, and there are %d", u, names, c.settled)
	}
	if !c.calmSince(r.at) {
		return
	}
	for i, name := range names {
		if !c.maybe(name, r.at) {
			c.fail("P-84", "%s sees %s, who has gone", u, name)
		}
		if slices.Contains(names[:i], name) {
			c.fail("P-26", "%s sees %s twice", u, name)
		}
	}
	for _, t := range c.names {
		if c.surely(t.name, r.at) && !slices.Contains(names, t.name) {
			c.fail("P-84", "%s does not see %s", u, t.name)
		}
	}
}

func (u *user) hears(line string, inbox bool) {
	c := u.chat
	said, err := proto.ParseServerLine([]byte(line))
	if err != nil || said.Stamp.Time == "" {
		c.fail("X-3", "%s got %q", u, line)
		return
	}
	text := string(said.Text)
	if u.got[text] {
		c.fail("P-82", "%s got %q twice", u, text)
	}
	u.got[text] = true
	if u.inSync && !inbox {
		c.fail("P-41", "%s got %q in sync mode", u, line)
	}
	if said.Kind == proto.PrivateMessage {
		if inbox || !u.wasSync { // else those before may be in its inbox
			u.hearsPrivate(text)
		}
		return
	}
	m := c.message(text)
	m.known(c, said.Stamp.ID)
	if m.from == u {
		c.fail("P-50", "%s got its own message %q", u, text)
	}
	if said.Stamp.ID != 0 && !u.wasSync {
		if said.Stamp.ID < u.last {
			c.fail("P-81", "%s got %q too late", u, line)
		}
		u.last = said.Stamp.ID
	}
}

// hearsPrivate looks whether the sender's public messages were there before (P-80).
func (u *user) hearsPrivate(text string) {
	private := u.chat.message(text)
	for _, m := range u.chat.said {
		if m.from == private.from && m.at < private.at && m.ok != 0 {
			u.must(m, "P-80", "before "+text)
		}
	}
}

// complete looks whether a block has brought all that was acknowledged before it was asked
// for (P-84).
func (u *user) complete() {
	for _, m := range u.chat.said {
		if m.ok == 0 || m.ok > u.caughtUp {
			continue
		}
		if u.page == nil {
			u.must(m, "P-84", "by now")
		} else if m.id != 0 && u.chat.calmSince(m.at) && !u.page[m.text] {
			u.chat.fail("P-84", "%s does not find %q in the history", u, m.text)
		}
	}
}

// must checks that a user has a message if the user was present when it was sent.
func (u *user) must(m *message, rule, when string) {
	if m.from != u && m.id != 0 && u.joined != 0 && u.joined < m.at && u.chat.calmSince(m.at) && !u.got[m.text] {
		u.chat.fail(rule, "%s has not got %q %s", u, m.text, when)
	}
}

// finish looks whether a user who is still there has got all that it must.
func (u *user) finish() {
	c := u.chat
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(u.asked) > 0 {
		c.fail("P-43", "%s has no answer to %v", u, u.asked)
	}
	for _, m := range c.said {
		if m.ok != 0 && m.from != u && u.joined < m.at && !u.got[m.text] && (m.id != 0 || m.from.at == u.at) {
			c.fail("P-82", "%s has never got %q", u, m.text)
		}
	}
}
