package zoo

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	unsupported = "cmderr command not supported"
	silence     = "" // no answer, only in flawed servers
	nameTaken   = "loginerr username already in use"
	noName      = "loginerr incorrect username format"
)

// run runs a line and returns its answer, a line or a block. The caller holds the
// server's lock.
func (c *chat) run(m *member, line string) string {
	m.spoke = true
	word, arg, hasArg := strings.Cut(c.trim(line), " ")
	if c.has("ignores-case") {
		word = strings.ToLower(word)
	}
	switch {
	case m.locked:
		return c.unlock(m, line)
	case word == "msg" && (hasArg || c.has("says-nothing-at-all")):
		return c.msg(m, arg)
	case word == "privmsg" && len(line) > 8<<10 && c.has("private-of-8-kib"):
		return "cmderr line too long"
	case word == "privmsg":
		return c.privmsg(m, arg)
	case word == "login" && hasArg:
		return c.login(m, arg)
	case hasArg && !c.has("overlooks-arguments"):
		return c.unsupported()
	}
	switch word {
	case "users":
		return c.users()
	case "help":
		if c.has("help-resets-the-count") {
			m.spam.times = nil
		}
		if c.has("help-ends-the-block") {
			m.spam.until = time.Time{}
		}
		return c.help()
	case "joke":
		return c.joke(m)
	case "sync", "async":
		return c.mode(m, word)
	case "inbox":
		return c.readInbox(m)
	}
	return c.unsupported()
}

// trim removes white space and control bytes from both ends of a line (P-4).
func trim(line string) string {
	return strings.TrimFunc(line, func(r rune) bool { return r <= ' ' })
}

func (c *chat) trim(line string) string {
	switch {
	case c.has("trims-nothing"):
		return line
	case c.has("keeps-the-cr"):
		return strings.Trim(line, " ")
	case c.has("trims-separators"):
		return strings.TrimSpace(trim(line))
	case c.has("squeezes-spaces"):
		return strings.Join(strings.Fields(line), " ")
	}
	return trim(line)
}

func (c *chat) unsupported() string {
	if c.has("silent-at-the-unknown") {
		return silence
	}
	if c.has("rewords-the-error") {
		return "cmderr unknown command"
	}
	if c.has("invents-an-error") {
		return "Error: there is no such command"
	}
	return unsupported
}

func (c *chat) find(name string) *member {
	for _, m := range c.members {
		if m.name == name {
			return m
		}
	}
	return nil
}

// recipient returns the recipient of a private message.
func (c *chat) recipient(name string) *member {
	if c.has("finds-by-beginning") {
		for _, m := range c.members {
			if strings.HasPrefix(m.name, name) {
				return m
			}
		}
	}
	if m := c.find(name); m != nil && (m.spoke || !c.has("finds-only-speakers")) {
		return m
	}
	return nil
}

func (c *chat) login(m *member, name string) string {
	if c.has("authorizes-first") {
		m.authorized = true
	}
	switch {
	case m.authorized && c.has("logs-in-once"):
		return "loginerr already logged in"
	case !c.isName(name), len(name) == 1 && c.has("names-of-two"):
		return noName
	case c.has("rewords-a-refusal") && c.isTaken(name):
		return "loginerr somebody is called " + name
	case c.isTaken(name):
		return nameTaken
	}
	if c.has("two-winners") {
		c.mu.Unlock() // so that checking and taking the name are two steps
		pause(5 * time.Millisecond)
		c.mu.Lock()
	}
	if c.has("names-in-small-letters") {
		name = strings.ToLower(name)
	}
	if c.has("names-cut-at-31") {
		name = name[:min(len(name), 31)]
	}
	c.memory.taken[name] = true
	if !c.has("second-login-keeps-the-name") || !m.authorized {
		m.name = name
	}
	m.renamed, m.authorized = m.authorized, true
	if c.has("announces-logins") {
		c.publish(m, "msg server "+name+" has joined")
	}
	if c.has("repeats-the-name") {
		return "loginok " + name
	}
	return "loginok"
}

// isName reports whether name is valid (P-21).
func (c *chat) isName(name string) bool {
	if c.has("takes-any-name") {
		return name != "" && !strings.Contains(name, " ")
	}
	return name != "" && len(name) <= 32 && strings.Trim(name, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ") == ""
}

func (c *chat) isTaken(name string) bool {
	switch {
	case c.has("names-not-unique"):
		return false
	case c.has("names-stay-taken"):
		return c.memory.taken[name]
	case c.has("names-free-when-asked") && c.find(name) == nil:
		defer delete(c.memory.taken, name)
		return c.memory.taken[name]
	case c.has("given-names-stay-taken") && c.hasGiven(name),
		c.has("silent-names-stay-taken") && c.hasGiven(name) && c.memory.taken[name]:
		return true
	case c.has("finds-by-contains"):
		return strings.Contains(c.names(), name)
	case c.has("names-ignore-case"):
		return strings.Contains(strings.ToLower(c.names()+" "), " "+strings.ToLower(name)+" ")
	}
	return c.find(name) != nil
}

func (c *chat) hasGiven(name string) bool {
	digits, isGiven := strings.CutPrefix(name, "Anonymous")
	n, err := strconv.Atoi(digits)
	return isGiven && err == nil && n <= c.given
}

// names returns the names in the answer to users: " alice bob".
func (c *chat) names() string {
	var names []string
	for _, m := range c.members {
		if m.authorized || !c.has("users-without-anonymous") {
			names = append(names, " "+m.name)
		}
	}
	if c.has("users-sorted") {
		slices.Sort(names)
	}
	return strings.Join(names, "")
}

func (c *chat) users() string {
	names := c.names()
	if c.has("users-of-yesterday") {
		names, c.memory.users = c.memory.users, names
	}
	if c.has("users-with-commas") {
		names = strings.ReplaceAll(names, " ", ", ")[min(1, len(names)):]
	}
	return "users" + names
}

func (c *chat) help() string {
	const supported = "supported login msg privmsg users help sync async inbox joke"
	if c.has("capital-help") {
		return strings.Replace(supported, "s", "S", 1)
	}
	if c.has("help-in-two-lines") {
		return supported + c.lineEnd() + "type a command and press return"
	}
	return supported
}

func (c *chat) joke(m *member) string {
	jokes := []string{
		"A TCP segment walks into a bar, in two halves.",
		"I would tell you one about UDP, but you might not get it.",
		"There are two hard things in networking: order, exactly once, and order.",
	}
	joke := "joke " + jokes[rand.IntN(len(jokes))]
	switch {
	case c.has("joke-in-two-lines"):
		return joke + c.lineEnd() + "Ha ha."
	case c.has("joke-in-a-thread"):
		time.AfterFunc(20*time.Millisecond, func() { m.out.add(joke+"\n", false) })
		return silence
	}
	return joke
}

func (c *chat) mode(m *member, word string) string {
	m.waiting = word == "sync" && !c.has("sync-changes-nothing")
	m.synced = m.synced || word == "sync"
	if c.has("sync-resets-the-count") {
		m.spam.times = nil
	}
	if word == "async" && c.has("async-empties-the-inbox") {
		m.inbox = inbox{}
	}
	return "modeok"
}

// readInbox answers with a block (P-53).
func (c *chat) readInbox(m *member) string {
	lines := m.inbox.lines
	if !c.has("inbox-stays-full") {
		m.inbox = inbox{}
	}
	if c.has("one-inbox-for-all") {
		for _, other := range c.members {
			other.inbox = inbox{}
		}
	}
	if c.has("inbox-newest-first") {
		slices.Reverse(lines)
	}
	answer := []string{fmt.Sprintf("inbox %d", len(lines))}
	for _, line := range lines {
		if text, private := strings.CutPrefix(line, "priv"); private && c.has("inbox-knows-no-private") {
			line = text
		}
		answer = append(answer, line)
	}
	return strings.Join(answer, c.lineEnd())
}

// pause delays a flawed server.
func pause(d time.Duration) { <-time.After(d) }
