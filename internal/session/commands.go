package session

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"parley/internal/hub"
	"parley/proto"
)

const (
	// maxAnswers is the number of bytes of answers that are gathered before they go to
	// the outbox.
	maxAnswers = 16 << 10
	// maxGathered is the number of bytes of messages that are published as one block.
	maxGathered = 32 << 10
)

// MaxBlock returns the maximum size of a block in bytes, for lines of up to maxLine. A
// cleaned text may be three times as long as the original.
func MaxBlock(maxLine int) int {
	return maxGathered + 3*maxLine + len("msg ") + proto.MaxName + len(" \n")
}

// Answer is the result of a handler: P-43 as a type. It holds lines, or the request
// whose reply is needed first. It is empty for a message that is published together
// with those behind it.
type Answer struct {
	lines string
	ask   Ask
}

func say(lines string) Answer { return Answer{lines: lines} }
func ask(a Ask) Answer        { return Answer{ask: a} }

// command is a row of the table of commands: the condition for running it, and its
// handler.
type command struct {
	authorized bool // only after login (P-52)
	gathers    bool // joins the messages before it; other commands publish these first
	answers    bool // affects only the output to its client, so it does not run if nobody gets that
	costly     bool // counts against the budget of the address (P-76)
	run        func(s *Session, now time.Time, c proto.Command) Answer
}

var commands = [proto.NumVerbs]command{
	proto.Unsupported: {run: (*Session).unsupported},
	proto.Login:       {run: (*Session).login, costly: true},
	proto.Msg:         {run: (*Session).msg, gathers: true},
	proto.Privmsg:     {run: (*Session).privmsg, authorized: true},
	proto.Users:       {run: (*Session).users, answers: true, costly: true},
	proto.Help:        {run: (*Session).help, answers: true},
	proto.Sync:        {run: (*Session).mode, answers: true},
	proto.Async:       {run: (*Session).mode, answers: true},
	proto.Inbox:       {run: (*Session).settle, answers: true},
	proto.Joke:        {run: (*Session).joke, answers: true},
	proto.StampLines:  {run: (*Session).stamp},
	proto.History:     {run: (*Session).settle, answers: true, costly: true},
	proto.Token:       {run: (*Session).unsupported}, // a member needs none
	proto.Search:      {run: (*Session).settle, answers: true, costly: true},
}

// run runs one command; every command has exactly one answer (P-43). It reports false
// if the messages before it are still being published.
func (s *Session) run(now time.Time, c proto.Command) (done bool) {
	row := &commands[c.Verb]
	if !row.gathers && !s.publish(now) {
		return false
	}
	s.stats.Lines[c.Verb].Add(1)
	switch {
	case row.answers && s.broken:
		return true
	case row.costly && s.Guard != nil && !s.Guard.Affords(now):
		s.Reply(proto.CmdTooManyRequests)
		return true
	case row.authorized && !s.authorized:
		s.Reply(proto.MsgUnauthorized)
		return true
	}
	a := row.run(s, now, c)
	if a.ask.Kind == Nothing {
		s.Reply(a.lines)
	} else {
		s.ask(now, a.ask)
	}
	return true
}

// take turns a reply into the answer of the command that requested it. It reports
// whether the command is finished.
func (s *Session) take(now time.Time, a Ask, r Reply) (done bool) {
	switch a.Kind {
	case Join:
		s.name = r.Name
		s.Reply(s.behind)
		s.behind = ""
	case Rename:
		if s.expelIfBanned(now, a.Name) { // since the request
			return false
		}
		s.renamed(a.Name, r.Err)
	case Publish:
		s.published(a.Block, r)
	case Whisper:
		s.whispered(a.Block, r.Err)
	case Users:
		s.answerWith(r.Lines)
	case Settle:
		return s.settled(now, a, r.Newest)
	case Switch:
		s.switched(a.Verb)
	case Page, Search:
		s.out.fill(s.place, s.found(a.Kind, r))
		s.place = nil
	case Nothing, Leave:
	}
	return true
}

func (s *Session) unsupported(time.Time, proto.Command) Answer { return say(proto.CmdUnsupported) }

// maxLateLogins is how many logins of a client that has gone get the time of [lastLines]. Unlike
// messages, they have no limit for spam.
const maxLateLogins = 2

// login implements P-22 to P-27.
func (s *Session) login(now time.Time, c proto.Command) Answer {
	if !proto.ValidName(c.Name) {
		return say(s.loginAnswer(LoginBadName))
	}
	name := string(c.Name)
	if s.expelIfBanned(now, name) {
		return Answer{}
	}
	if s.broken {
		s.lateLogins++
		s.hurried = s.hurried || s.lateLogins > maxLateLogins
	}
	return ask(Ask{Kind: Rename, Name: name})
}

func (s *Session) renamed(name string, err error) {
	result := LoginUnavailable
	switch {
	case err == nil:
		s.name, s.authorized = name, true
		result = LoginOK
	case errors.Is(err, hub.ErrNameTaken):
		result = LoginTaken
	}
	s.Reply(s.loginAnswer(result))
}

var loginAnswers = [numLogins]string{
	LoginOK:          proto.LoginOK,
	LoginBadName:     proto.LoginBadName,
	LoginTaken:       proto.LoginTaken,
	LoginUnavailable: proto.LoginNotNow,
}

func (s *Session) loginAnswer(r LoginResult) string {
	s.stats.Logins[r].Add(1)
	return loginAnswers[r]
}

// stampSize is the most that a stamp adds to a line.
const stampSize = len(" 9007199254740991 ") + proto.TimeLen

// msg implements P-50. The message waits for others that arrived with it.
func (s *Session) msg(now time.Time, c proto.Command) Answer {
	if refusal := s.refusal(now, c); refusal != "" {
		if s.publish(now) {
			return say(refusal)
		}
		s.behind = refusal
		return Answer{}
	}
	l := s.limits
	before := len(l.gathered)
	l.gathered = proto.AppendPublic(l.gathered, s.name, c.Text)
	size := len(l.gathered) - before + stampSize
	if s.spoken += size; s.spoken%hub.SpoolSize < size {
		// Each short message that waits for the peer could hold an array full of the peer's own
		// messages. Those count nowhere (P-74).
		s.out.hearNoMore(s.limits.Memory)
	}
	l.messages++
	if len(l.gathered) > maxGathered || l.messages == hub.MaxLines {
		s.publish(now)
	}
	return Answer{}
}

// publish publishes the gathered messages as one block (P-50, P-82). It reports false
// if the reply comes later.
func (s *Session) publish(now time.Time) (done bool) {
	l := s.limits
	if l.messages == 0 {
		return true
	}
	if l.Spool == nil {
		l.Spool = new(hub.Spool)
	}
	block := hub.NewBlock(l.Spool.Store(l.gathered), l.messages)
	l.gathered, l.messages = l.gathered[:0], 0
	return s.ask(now, Ask{Kind: Publish, Block: block, Stamped: s.stamped})
}

// published answers the messages of a block. A stamped sender gets its answer once the
// disk has confirmed them.
func (s *Session) published(b *hub.Block, r Reply) {
	s.stats.countPublic(b.Len(), r.N)
	switch {
	case !s.stamped:
		for range b.Len() {
			*s.Answers() = proto.AppendMsgOK(*s.Answers(), r.N)
		}
	case r.Wait:
		s.flush()
		s.out.push(entry{place: &promise{b.Stamp(0), b.Len(), r.N}}, s.limits)
	default:
		*s.Answers() = (&promise{b.Stamp(0), b.Len(), r.N}).appendAnswer(*s.Answers(), r.Stored)
	}
	s.Reply(s.behind)
	s.behind = ""
}

// privmsg implements P-51 and P-52, in the order of the latter.
func (s *Session) privmsg(now time.Time, c proto.Command) Answer {
	if !c.Complete() {
		return say(proto.CmdUnsupported)
	}
	if refusal := s.refusal(now, c); refusal != "" {
		return say(refusal)
	}
	if !proto.ValidName(c.Name) {
		return say(proto.MsgNoRecipient)
	}
	if string(c.Name) == s.name {
		s.flush() // the message must not overtake the answers before it
	}
	b := hub.NewBlock(proto.AppendPrivate(nil, s.name, c.Text), 1)
	return ask(Ask{Kind: Whisper, Name: string(c.Name), Block: b})
}

func (s *Session) whispered(b *hub.Block, err error) {
	switch {
	case errors.Is(err, hub.ErrBusy):
		s.stats.Busy.Add(1)
		s.Reply(proto.MsgBusy)
		return
	case err != nil:
		s.Reply(proto.MsgNoRecipient)
		return
	case s.stamped:
		*s.Answers() = proto.AppendMsgOKStamped(*s.Answers(), 1, b.Stamp(0))
	default:
		*s.Answers() = proto.AppendMsgOK(*s.Answers(), 1)
	}
	s.stats.Private.Add(1)
}

// refusal counts a message and returns the line that refuses it, if any (P-60, P-76, P-71d).
func (s *Session) refusal(now time.Time, c proto.Command) string {
	if s.opts.SpamRate == 0 {
		return s.overBudget(now, c.Text)
	}
	public := 0
	if c.Verb == proto.Msg {
		public = sentSize(c.Text)
	}
	if s.spam == nil {
		s.spam = &spamWindow{opts: s.opts}
	}
	if left, began := s.spam.take(now, public); left > 0 {
		return s.asSpam(left, began)
	}
	if line := s.overBudget(now, c.Text); line != "" {
		return line
	}
	if s.spam.congests(now, public) { // last, because it can cost as much as a delivery to everybody
		return s.asSpam(s.spam.block(now), true)
	}
	return ""
}

// asSpam counts a message that a block refuses, and returns its answer (P-61).
func (s *Session) asSpam(left time.Duration, began bool) string {
	s.stats.Refused.Add(1)
	if began {
		s.stats.Blocks.Add(1)
	}
	return string(proto.AppendSpamBlocked(nil, int((left+time.Second-1)/time.Second)))
}

// users implements P-55.
func (s *Session) users(time.Time, proto.Command) Answer {
	return ask(Ask{Kind: Users})
}

// answerWith answers with lines that other peers may share. A long answer is not
// copied, so all slow readers of one list hold one copy together.
func (s *Session) answerWith(lines []byte) {
	if len(lines) <= maxAnswers {
		*s.Answers() = append(*s.Answers(), lines...)
		return
	}
	s.flush()
	s.out.push(entry{bytes: lines, shared: true}, s.limits)
}

func (s *Session) help(time.Time, proto.Command) Answer {
	if s.opts.CanSearch {
		return say(proto.HelpWithSearch)
	}
	return say(proto.HelpAnswer)
}

func (s *Session) joke(time.Time, proto.Command) Answer {
	return say(string(proto.AppendJoke(nil, s.opts.Jokes[rand.IntN(len(s.opts.Jokes))])))
}

// mode serves sync and async. Messages that anybody has had an answer for arrive in the old mode (P-84).
func (s *Session) mode(_ time.Time, c proto.Command) Answer {
	if s.inSync == (c.Verb == proto.Sync) {
		return say(proto.ModeOK)
	}
	return ask(Ask{Kind: Switch, Verb: c.Verb})
}

// switched changes the mode at exactly this point of the stream (P-42).
func (s *Session) switched(to proto.Verb) {
	if s.inSync = to == proto.Sync; s.inSync {
		s.out.hearNoMore(s.limits.Memory)
	}
	s.Reply(proto.ModeOK)
}

// stamp implements X-3.
func (s *Session) stamp(time.Time, proto.Command) Answer {
	s.stamped = true
	return say(proto.ModeOK)
}

// settle serves inbox, history and search. Their answers must contain every message
// that anybody has had an answer for (P-84).
func (s *Session) settle(_ time.Time, c proto.Command) Answer {
	if c.Verb == proto.Search && !s.opts.CanSearch {
		return say(proto.CmdUnsupported)
	}
	return ask(Ask{Kind: Settle, Verb: c.Verb, Page: c.Page, Words: bytes.Clone(c.Text)})
}

// settled answers with messages up to newest, the newest ID at this moment. The answer
// keeps its place among the messages of others, however long the query takes.
func (s *Session) settled(now time.Time, a Ask, newest int64) (done bool) {
	s.flush()
	if a.Verb == proto.Inbox {
		if !s.broken { // sending may have failed since the request
			s.answerInbox()
		}
		return true
	}
	s.place = new(promise)
	s.out.push(entry{place: s.place}, s.limits)
	a.Kind, a.Newest = Search, newest
	if a.Verb != proto.Search {
		a.Kind, a.Budget = Page, s.budget()
	}
	return s.ask(now, a)
}

// budget returns the bytes that the messages of an answer may have now, and counts a short one (P-74).
func (s *Session) budget() int {
	n := s.limits.Memory.forAnswer()
	if n < proto.MaxBlock {
		s.stats.Shortened.Add(1)
	}
	return n
}

// found returns the answer to a Page or a Search. A search gets its budget only now: many slow
// ones wait together, and each would have been promised the same free memory.
func (s *Session) found(kind Kind, r Reply) []byte {
	switch {
	case r.Err != nil:
		if !s.broken { // otherwise the peer has cancelled it
			s.stats.Unanswered.Add(1)
		}
		return []byte(proto.CmdUnsupported)
	case kind == Search:
		return bestMatches(r.Lines, s.budget())
	}
	return r.Lines
}

// bestMatches shortens the answer to a search until its messages fit the budget, or are a single one.
func bestMatches(answer []byte, budget int) []byte {
	_, lines, _ := bytes.Cut(answer, []byte("\n"))
	if len(lines) <= budget {
		return answer
	}
	lines = lines[:max(bytes.LastIndexByte(lines[:budget], '\n'), bytes.IndexByte(lines, '\n'))+1]
	return slices.Concat(proto.AppendSearch(nil, bytes.Count(lines, []byte("\n"))), lines)
}

// answerInbox answers with the number of messages in the inbox and the messages, as one
// block (P-53).
func (s *Session) answerInbox() {
	var messages chain
	if s.inbox != nil {
		messages = s.inbox.lines
		s.inbox, s.aside = nil, 0
	}
	s.out.push(owned(proto.AppendInbox(nil, messages.len())), s.limits)
	for m := range messages.all() {
		s.out.push(inAnswer(m, s.stamped), s.limits)
	}
}
