package explain

import (
	"bytes"
	"fmt"
	"slices"

	"parley/proto"
)

// answersTo has the answers to each command, in addition to cmderr.
var answersTo = [proto.NumVerbs][]proto.Kind{
	proto.Unsupported: {},
	proto.Login:       {proto.LoginAccepted, proto.LoginRefused},
	proto.Msg:         {proto.MsgAccepted, proto.MsgRefused},
	proto.Privmsg:     {proto.MsgAccepted, proto.MsgRefused},
	proto.Users:       {proto.UserNames},
	proto.Help:        {proto.Commands},
	proto.Sync:        {proto.ModeSwitched},
	proto.Async:       {proto.ModeSwitched},
	proto.Inbox:       {proto.InboxFollows},
	proto.Joke:        {proto.JokeTold},
	proto.StampLines:  {proto.ModeSwitched},
	proto.History:     {proto.HistoryFollows},
	proto.Search:      {proto.FoundFollows},
	proto.Token:       {proto.TokenAccepted},
}

var (
	// lastLines may come without a command, before the server ends a connection.
	lastLines = []string{
		proto.CmdServerFull, proto.CmdKicked, proto.CmdBanned, proto.CmdNotAllowed, proto.CmdTokenRequired, proto.CmdTokenNeedsTLS,
	}
	// refusals may come instead of any answer.
	refusals = append([]string{proto.CmdUnsupported, proto.CmdLineTooLong, proto.CmdTooManyRequests, proto.CmdWrongToken}, lastLines...)
)

// answer follows a line of the server.
func (c *Conversation) answer(e *Event, text []byte) {
	if c.lost {
		return
	}
	line, err := proto.ParseServerLine(text)
	message := err == nil && line.IsMessage()
	missing := c.block > 0 && !message && len(text) > 0
	if missing {
		e.find(proto.P53, fmt.Sprintf("a message should be here: %d more were announced", c.block))
		c.block = 0
	}
	switch {
	case len(text) == 0: // a finding already
	case c.block > 0:
		c.block--
	case message:
		c.message(e, line)
	case len(c.pending) == 0 && missing: // a finding already
	case len(c.pending) == 0 && err != nil:
		e.find(proto.P14, "a server only answers commands and delivers messages; this is neither")
	case len(c.pending) == 0:
		if !slices.Contains(lastLines, proto.WithoutDetails(string(text))) {
			e.find(proto.P43, "no command is waiting for an answer")
		}
	default:
		asked := c.takeOldest()
		e.Answers, e.Took = asked.line, e.At.Sub(asked.at)
		if err != nil {
			e.find(malformed(asked.command.Verb, text), quote(asked.line)+" has no such answer")
			return
		}
		c.reply(e, asked, line)
	}
}

// rulesOf has the rule with the exact form of the answers to each command.
var rulesOf = [proto.NumVerbs]proto.Rule{
	proto.Unsupported: proto.P30,
	proto.Login:       proto.P22,
	proto.Msg:         proto.P50,
	proto.Privmsg:     proto.P51,
	proto.Users:       proto.P55,
	proto.Help:        proto.P56,
	proto.Sync:        proto.P41,
	proto.Async:       proto.P41,
	proto.Inbox:       proto.P53,
	proto.Joke:        proto.P57,
	proto.StampLines:  proto.X3,
	proto.History:     proto.X6,
	proto.Search:      proto.X10,
	proto.Token:       proto.X12,
}

var answerWords = []string{
	"loginok", "loginerr", "modeok", "msgok", "msgerr", "inbox", "users", "supported", "joke", "history", "search", "tokenok", "cmderr",
}

// malformed returns the rule that a line breaks which is not a line of the protocol. If
// its first word is right, the form of this answer is wrong, otherwise the answer itself.
func malformed(verb proto.Verb, text []byte) proto.Rule {
	word, _, _ := bytes.Cut(bytes.ToLower(text), []byte(" "))
	if slices.Contains(answerWords, string(word)) {
		return rulesOf[verb]
	}
	return proto.P43
}

// message follows a message that does not belong to an answer.
func (c *Conversation) message(e *Event, line proto.ServerLine) {
	switch {
	case c.state.Sync:
		e.find(proto.P41, "in sync mode, messages wait in the inbox until the client asks for it")
	case len(c.pending) > 0 && c.pending[0].command.Verb == proto.Sync:
		e.means = "; it is not the answer to sync, which is still to come"
		e.rules = ", P-44"
	}
	if line.Kind == proto.PublicMessage && c.state.Name != "" && string(line.Sender) == c.state.Name {
		e.find(proto.P50, "the sender gets its own message")
	}
	if (line.Stamp.Time != "") != c.stamped {
		e.find(proto.X3, "messages have stamps exactly when the client has asked for them")
	}
}

// reply follows the answer to a command.
func (c *Conversation) reply(e *Event, asked request, line proto.ServerLine) {
	verb := asked.command.Verb
	if line.Kind != proto.CmdRefused && !slices.Contains(answersTo[verb], line.Kind) {
		e.find(proto.P43, "this does not answer "+quote(asked.line))
		return
	}
	switch line.Kind {
	case proto.LoginAccepted:
		if !proto.ValidName(asked.command.Name) {
			e.find(proto.P23, quote(string(asked.command.Name))+" is not a valid name")
		}
		c.state.Name = string(asked.command.Name)
	case proto.ModeSwitched:
		if verb == proto.StampLines {
			c.stamped = true
		} else {
			c.state.Sync = verb == proto.Sync
		}
	case proto.InboxFollows, proto.HistoryFollows, proto.FoundFollows:
		c.block = line.Count
	case proto.MsgAccepted:
		if verb == proto.Privmsg && c.state.Name == "" {
			e.find(proto.P52, "private messages need a login first")
		}
	case proto.UserNames:
		c.checkNames(e, line.Text)
	case proto.CmdRefused:
		if !slices.Contains(refusals, proto.WithoutDetails("cmderr "+string(line.Text))) {
			e.find(proto.P30, `the answer to an unknown command is exactly "cmderr command not supported"`)
		}
	case proto.MsgRefused:
		if verb == proto.Msg && string(line.Text) == "unauthorized" {
			e.find(proto.P20, "public messages need no login")
		}
		if bytes.HasPrefix(line.Text, []byte("spam")) {
			e.blame(proto.P60, "the client sent more messages within a second than the server allows")
		}
	case proto.LoginRefused:
		c.checkLogin(e, asked.command.Name)
	default: // nothing follows from the others
	}
}

// checkLogin finds a client that logs in twice.
func (c *Conversation) checkLogin(e *Event, name []byte) {
	if c.state.Name != "" && string(name) == c.state.Name {
		e.blame(proto.P22, "the client has this name already; one login is enough")
	}
}

// checkNames checks the answer to users.
func (c *Conversation) checkNames(e *Event, names []byte) {
	listed := c.state.Name == ""
	for name := range bytes.SplitSeq(names, []byte(" ")) {
		if !proto.ValidName(name) {
			e.find(proto.P55, quote(string(name))+" is not a name; names are separated by single spaces")
			return
		}
		listed = listed || string(name) == c.state.Name
	}
	if !listed {
		e.find(proto.P55, "the client's own name is missing")
	}
}
