package chat

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"parley/client"
	"parley/internal/chat/uplink"
	"parley/proto"
)

// Command is one thing that the user can do. Parsing, help, completion, keys and the
// palette all read the same table of commands.
type Command struct {
	Name string // without the slash
	Args string // optional ones are in brackets
	Help string
	Key  string // of the full screen, as the user reads it: Ctrl+R

	Unless func() string                   // says why it is not possible now; nil or empty if it is
	Sends  func(args string) proto.Command // nil if it sends nothing
	Run    func(args string)               // if nil, the chat sends the result of Sends
	then   func(uplink.Answer)             // handles the answer to that, if it is a success
}

// Usage returns the command with its arguments: /login NAME.
func (cmd Command) Usage() string { return strings.TrimSpace("/" + cmd.Name + " " + cmd.Args) }

// NeedsArgs reports whether the command has an argument that is not optional.
func (cmd Command) NeedsArgs() bool { return cmd.Args != "" && cmd.Args[0] != '[' }

// Line returns the line that a possible command would send, or nothing. Without args, it
// has their placeholders.
func (cmd Command) Line(args string) string {
	if cmd.Sends == nil {
		return ""
	}
	return strings.TrimSpace(string(proto.AppendCommand(nil, cmd.Sends(cmp.Or(args, cmd.Args)))))
}

func (cmd Command) obstacle() string {
	if cmd.Unless == nil {
		return ""
	}
	return cmd.Unless()
}

// If returns the obstacle if the condition holds, for Command.Unless.
func If(condition bool, obstacle string) string {
	if condition {
		return obstacle
	}
	return ""
}

func (c *Chat) serverCommands() []Command {
	bare := func(verb proto.Verb) func(string) proto.Command {
		return func(string) proto.Command { return proto.Command{Verb: verb} }
	}
	return []Command{{
		Name: "msg", Args: "NAME [TEXT]", Help: "write to one person in private", Run: c.whisper,
		Sends: func(args string) proto.Command { return uplink.Message(Split(args)) },
	}, {
		Name: "login", Args: "NAME", Help: "choose or change your name", Unless: c.offline,
		Sends: func(name string) proto.Command { return proto.Command{Verb: proto.Login, Name: []byte(name)} },
		then:  func(uplink.Answer) {}, // the status has the new name
	}, {
		Name: "users", Help: "list the people online", Unless: c.offline, Sends: bare(proto.Users),
		then: func(uplink.Answer) { c.tell("%d online: %s", len(c.Status.Users), strings.Join(c.Status.Users, ", ")) },
	}, {
		Name: "joke", Help: "ask the server for a joke", Unless: c.offline, Sends: bare(proto.Joke),
		then: func(a uplink.Answer) { c.tell("%s", a.Joke) },
	}, {
		Name: "search", Args: "WORDS", Help: "find public messages", Key: "Ctrl+F", Sends: searchFor, Run: c.search,
		Unless: func() string { return c.lacks(proto.Search) },
	}, {
		Name: "history", Help: "load older public messages", Unless: c.noOlder, Sends: c.olderPage,
		Run: func(string) { c.LoadOlder() },
	}, {
		Name: "resend", Help: "send the failed message again", Key: "Ctrl+R", Run: c.resend,
		Unless: func() string { return If(c.Failed() == nil, "no message has failed here") },
		Sends:  func(string) proto.Command { return uplink.Message(c.Failed().Partner, c.Failed().Text) },
	}, {
		Name: "sync", Help: "let messages wait in the inbox", Sends: bare(proto.Sync),
		Unless: func() string { return cmp.Or(c.offline(), If(c.Status.Sync, "you are in sync mode")) },
		then:   func(uplink.Answer) { c.tell("Messages now wait on the server. /inbox reads them.") },
	}, {
		Name: "async", Help: "get messages at once again", Sends: bare(proto.Async),
		Unless: func() string { return cmp.Or(c.offline(), If(!c.Status.Sync, "you are in async mode")) },
		then:   func(uplink.Answer) { c.tell("Messages now arrive at once. /inbox reads those that still wait.") },
	}, {
		Name: "inbox", Help: "read the messages in the inbox", Unless: c.offline, Sends: bare(proto.Inbox), then: c.inbox,
	}}
}

func (c *Chat) localCommands() []Command {
	return []Command{{
		Name: "close", Help: "close this conversation", Run: func(string) { c.close(c.Current) },
		Unless: func() string { return If(c.Current.Partner == Everyone, "this conversation stays open") },
	}, {
		Name: "connect", Args: "[ADDRESS]", Help: "connect now, or to another server", Run: c.connect,
	}, {
		Name: "disconnect", Help: "go offline", Run: func(string) { c.Uplink.Disconnect() },
		Unless: func() string { return If(c.Status.State == uplink.Offline, "you are offline") },
	}, {
		Name: "help", Help: "list all commands", Run: c.help,
	}, {
		Name: "quit", Help: "leave the chat", Key: "Ctrl+C", Run: func(string) { c.quits++; c.StopPaste() },
	}}
}

// Possible returns the commands that can run now.
func (c *Chat) Possible() []Command {
	return slices.DeleteFunc(slices.Clone(c.Commands), func(cmd Command) bool { return cmd.obstacle() != "" })
}

// Split returns the first word of a text, and the rest.
func Split(text string) (word, rest string) {
	word, rest, _ = strings.Cut(text, " ")
	return word, strings.TrimSpace(rest)
}

// IsCommand reports whether a typed line is a command. Two slashes begin a message. So does
// a space or an invisible character, except before /msg: that slip would publish a private message.
func IsCommand(line string) bool {
	rest, isPrivate := strings.CutPrefix(TrimCommand(line), "/msg")
	return strings.HasPrefix(line, "/") && !strings.HasPrefix(line, "//") || isPrivate && strings.IndexFunc(rest, isBlank) == 0
}

// TrimCommand removes the spaces around a command, and invisible characters before it.
func TrimCommand(line string) string {
	return strings.TrimSpace(strings.TrimLeftFunc(line, isBlank))
}

// isBlank reports whether a character shows nothing by itself.
func isBlank(r rune) bool {
	const emptyBraille = '\u2800'
	return r == emptyBraille || unicode.In(r, unicode.White_Space, unicode.Cf, unicode.Mn, unicode.Other_Default_Ignorable_Code_Point)
}

// CutCommand returns the part of an input that one Enter takes: a command, or the lines before
// one. A stalled link delivers typed lines like a paste without marks, and none may reach the wrong
// people for that. CR ends such lines, and also rest, because the user may go on typing. The lines
// of a paste with marks end in LF.
func CutCommand(input string) (first, rest string) {
	lines := strings.Split(input, "\r")
	for i := 1; i < len(lines); i++ {
		if IsCommand(lines[i]) || IsCommand(lines[0]) && strings.TrimSpace(lines[i]) != "" {
			return strings.Join(lines[:i], "\r"), strings.TrimRight(strings.Join(lines[i:], "\r"), "\r") + "\r"
		}
	}
	return input, ""
}

// Enter runs a typed line. If it returns an error for the user, nothing has happened.
func (c *Chat) Enter(line string) error {
	switch {
	case IsCommand(line):
		return c.run(Split(TrimCommand(line)[1:]))
	case uplink.IsBlank(line):
	case c.Current.Partner == Results:
		return c.run("search", line)
	default:
		c.say(c.Current.Partner, strings.TrimPrefix(line, "/"))
	}
	return nil
}

func (c *Chat) run(name, args string) error {
	i := slices.IndexFunc(c.Commands, func(cmd Command) bool { return cmd.Name == name })
	if i < 0 {
		return fmt.Errorf("there is no /%s; /help lists the commands, and // sends a slash", name)
	}
	switch cmd := c.Commands[i]; {
	case cmd.obstacle() != "":
		return fmt.Errorf("/%s: %s", name, cmd.obstacle())
	case args == "" && cmd.NeedsArgs(), args != "" && cmd.Args == "":
		return fmt.Errorf("usage: %s", cmd.Usage())
	case cmd.Run != nil:
		cmd.Run(args)
	default:
		c.request(&uplink.Request{Command: cmd.Sends(args)}, func(a uplink.Answer) {
			if c.succeeded(a) {
				cmd.then(a)
			}
		})
	}
	return nil
}

// succeeded reports whether a request has succeeded, and tells the user if not.
func (c *Chat) succeeded(a uplink.Answer) bool {
	if a.Err != nil {
		c.warn("/%s failed: %s.", a.Request.Verb, reason(a.Err))
	}
	return a.Err == nil
}

func (c *Chat) offline() string { return If(!c.online(), "you are not connected") }

func (c *Chat) lacks(verb proto.Verb) string {
	return cmp.Or(c.offline(), If(!slices.Contains(c.Status.Commands, verb.String()), "this server does not offer it"))
}

func (c *Chat) help(string) {
	for _, cmd := range c.Commands {
		c.tell("%-14s  %s%s", cmd.Usage(), cmd.Help, If(c.Print == nil && cmd.Key != "", " ("+cmd.Key+")"))
	}
	c.tell("Tab completes names and commands. // sends a slash.")
}

func (c *Chat) whisper(args string) {
	name, text := Split(args)
	name = cmp.Or(strings.TrimPrefix(name, "@"), name)
	isEmpty := uplink.IsBlank(text)
	if !isEmpty {
		c.say(name, text)
	}
	if isEmpty || c.Print == nil {
		c.Current = c.with(name)
	}
}

func (c *Chat) connect(address string) {
	if address != "" && address != c.Status.Address {
		c.StopPaste()
		for r := range c.waiting {
			c.withdraw(r, "it was for "+c.Status.Address)
		}
	}
	c.Trouble, c.Status.State = "", uplink.Connecting
	c.Uplink.Connect(cmp.Or(address, c.Status.Address))
}

func (c *Chat) inbox(a uplink.Answer) {
	c.tell("The inbox had %s.", Count(len(a.Messages), "message"))
	for _, m := range a.Messages {
		c.hear(m)
	}
}

func searchFor(words string) proto.Command {
	return proto.Command{Verb: proto.Search, Text: []byte(words)}
}

// search shows the best result next to the input. It opens the results at once, because a
// late answer must not change where typed text goes.
func (c *Chat) search(words string) {
	if c.Print == nil {
		c.close(c.find(Results))
		c.with(Results).origin = c.Current.Partner
		c.Current = c.with(Results)
	}
	conv := c.Current
	c.request(&uplink.Request{Command: searchFor(words)}, func(a uplink.Answer) {
		if c.succeeded(a) {
			slices.Reverse(a.Messages)
			c.quote(conv, a.Messages)
			c.note(conv, Note, "Found %s with %q.", Count(len(a.Messages), "message"), words)
		}
	})
}

func (c *Chat) noOlder() string {
	return cmp.Or(c.lacks(proto.History), If(c.Current.before == 0, "this conversation has no older messages"))
}

func (c *Chat) olderPage(string) proto.Command {
	page := proto.Page{Range: proto.Before, ID: c.Current.before, N: c.opts.Uplink.Backlog}
	return proto.Command{Verb: proto.History, Page: page}
}

// LoadOlder fetches the messages before those of the current conversation, if there are any.
func (c *Chat) LoadOlder() {
	if c.fetching || c.noOlder() != "" {
		return
	}
	c.fetching = true
	conv := c.Current
	c.request(&uplink.Request{Command: c.olderPage("")}, func(a uplink.Answer) {
		if c.fetching = false; !c.succeeded(a) {
			return
		}
		conv.before = oldest(a.Messages)
		if c.Print != nil {
			c.tell("Loaded %s.", Count(len(a.Messages), "older message"))
			c.quote(conv, a.Messages)
			return
		}
		var entries []*Entry
		for _, m := range a.Messages {
			entries = append(entries, NewEntry(Old, m))
		}
		conv.prepend(entries)
		c.trim(conv)
	})
}

// oldest returns the first ID of a page, or 0.
func oldest(page []client.Message) int64 {
	if len(page) == 0 {
		return 0
	}
	return page[0].Stamp.ID
}
