package zoo

import (
	"fmt"
	"html"
	"io"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// msg publishes a message to all other members (P-50).
func (c *chat) msg(m *member, text string) string {
	if c.has("login-before-speaking") && !m.authorized {
		return "msgerr unauthorized"
	}
	if refused, answer := c.isPublicSpam(m); refused {
		return answer
	}
	reached := c.publish(m, c.heading(m)+c.clean(text))
	switch {
	case c.has("forgets-msgok"):
		return silence
	case c.has("counts-the-sender"), time.Since(m.departure) < late:
		reached++
	case c.has("counts-the-authorized"):
		reached = 0
		for _, other := range c.members {
			if other != m && other.authorized {
				reached++
			}
		}
	case c.has("counts-who-does-not-wait"):
		for _, other := range c.members {
			if other != m && other.waiting {
				reached--
			}
		}
	}
	if c.has("rewords-msgok") {
		return fmt.Sprintf("OK, %d users have it", reached)
	}
	if c.has("forgets-the-number") {
		return "msgok"
	}
	if c.has("adds-words-to-msgok") {
		return fmt.Sprintf("msgok %d users have it", reached)
	}
	return fmt.Sprintf("msgok %d", reached)
}

// heading returns what precedes the text of a public message.
func (c *chat) heading(from *member) string {
	switch {
	case c.has("empty-given-names") && !from.authorized:
		return "msg  "
	case c.has("name-and-colon"):
		return from.name + ": "
	case c.has("colon-after-the-sender"):
		return "msg " + from.name + ": "
	}
	return "msg " + from.name + " "
}

// privmsg sends a private message (P-51), after the checks of P-52.
func (c *chat) privmsg(m *member, arg string) string {
	name, text, _ := strings.Cut(arg, " ")
	switch {
	case !m.authorized && !c.has("anyone-sends-private"):
		return "msgerr unauthorized"
	case text == "" && c.has("silent-without-text"):
		return silence
	case name == "" || text == "":
		return c.unsupported()
	}
	if refused, answer := c.isPrivateSpam(m); refused {
		return answer
	}
	to := c.recipient(name)
	sender := m.name
	switch {
	case to == nil && c.has("sends-to-nobody"):
		return "msgok 1"
	case to == nil && c.has("rewords-the-recipient-error"):
		return "msgerr no user is called " + name
	case to == nil:
		return "msgerr incorrect recipient"
	case c.has("busy-at-once") && to.out.waiting() > maxAnswersWaiting/2:
		return "msgerr recipient busy"
	case c.has("busy-for-everybody") && slices.ContainsFunc(c.members, func(o *member) bool { return o.out.waiting() > maxOthersWaiting/4 }):
		return "msgerr recipient busy"
	case c.has("busy-for-ever") && (to.busy || to.out.waiting() > maxOthersWaiting/4):
		to.busy = true
		return "msgerr recipient busy"
	case c.has("private-to-everybody"):
		c.publish(m, "privmsg "+sender+" "+c.clean(text))
		return "msgok 1"
	case c.has("private-to-the-sender"):
		to = m
	case c.has("private-from-the-recipient"):
		sender = to.name
	}
	if !c.has("cleans-only-public") {
		text = c.clean(text)
	}
	c.deliver(to, "privmsg "+sender+" "+text)
	if c.has("forgets-msgok") || c.has("forgets-the-private-msgok") {
		return silence
	}
	return "msgok 1"
}

// clean makes a text safe for other people's terminals (P-9).
func (c *chat) clean(text string) string {
	switch {
	case c.has("first-word-only"):
		text, _, _ = strings.Cut(text, " ")
	case c.has("forwards-control-bytes"):
		return text
	case c.has("strips-letters"):
		text = strings.TrimLeft(text, "msg ")
	case c.has("space-before-text"):
		text = " " + text
	case c.has("command-in-text"):
		text = "msg " + text
	case c.has("space-after-text"):
		text += " "
	case c.has("escapes-html"):
		text = html.EscapeString(text)
	case c.has("speaks-ascii"):
		return strings.Map(func(r rune) rune {
			if r > '~' {
				return '?'
			}
			return r
		}, text)
	}
	return strings.Map(func(r rune) rune {
		separator := r == '\u2028' || r == '\u2029'
		allowed := r == '\t' || r == '\f' && c.has("forwards-form-feeds")
		if r < ' ' && !allowed || 0x7f <= r && r < 0xa0 || separator && !c.has("forwards-line-separators") {
			return '?'
		}
		return r // Map writes U+FFFD for an invalid byte
	}, text)
}

// publish delivers a line to all members except one, and returns their number.
func (c *chat) publish(from *member, line string) (reached int) {
	if c.has("repeats-to-newcomers") {
		c.memory.messages = append(c.memory.messages[max(0, len(c.memory.messages)-9):], line)
	}
	for _, m := range slices.Clone(c.members) {
		if c.has("iterates-without-a-lock") && c.changes() {
			from.lost = true // as an exception ends the thread in Java and C#
			return reached
		}
		if c.has("skips-after-a-departure") && c.losesBefore(m) || c.has("login-before-hearing") && !m.authorized {
			continue
		}
		switch {
		case m == from && c.has("echoes"):
			c.deliver(m, line)
		case m != from && c.deliver(m, line):
			reached++
		}
	}
	return reached
}

// changes reports whether the list of members changes within a moment.
func (c *chat) changes() bool {
	before := slices.Clone(c.members)
	c.mu.Unlock()
	pause(20 * time.Microsecond)
	c.mu.Lock()
	return !slices.Equal(before, c.members)
}

// losesBefore reports whether a member before m leaves within a moment. Then m moves to the
// place of the previous member, which a loop has left already.
func (c *chat) losesBefore(m *member) bool {
	before := slices.Index(c.members, m)
	c.mu.Unlock()
	pause(20 * time.Microsecond)
	c.mu.Lock()
	after := slices.Index(c.members, m)
	return 0 <= after && after < before
}

// deliver passes a line to a member, directly or through its inbox. If too much data
// waits for the member, deliver disconnects it and reports false (P-71).
func (c *chat) deliver(m *member, line string) bool {
	if m.waiting {
		c.store(m, line)
		return true
	}
	line += c.lineEnd()
	switch {
	case c.has("waits-for-the-slow"):
		_ = m.conn.SetWriteDeadline(time.Time{})
		_, err := io.WriteString(m.conn, line)
		return err == nil
	case c.has("waits-a-little-for-the-slow"):
		_ = m.conn.SetWriteDeadline(time.Now().Add(2 * late))
		if _, err := io.WriteString(m.conn, line); err != nil {
			c.remove(m)
			return false
		}
		return true
	case c.has("waits-often-for-the-slow") && m.out.waiting() > maxOthersWaiting/2 && m.awaited < 5:
		m.awaited++
		pause(600 * time.Millisecond)
	case c.has("tears-lines"):
		if m.deliveredNow(time.Now()) > few {
			c.tear(m, line)
			return true
		}
	case c.has("a-thread-for-each-message"):
		if n := m.deliveredNow(time.Now()); n > few && n%2 == 1 {
			time.AfterFunc(20*time.Millisecond, func() { m.out.add(line, true) })
			return true
		}
	case c.has("loses-what-is-too-much"):
		if m.deliveredNow(time.Now()) > many {
			return true
		}
	}
	if !m.out.add(line, !c.has("outbox-counts-only-public") || !strings.HasPrefix(line, "privmsg ")) {
		c.remove(m)
		m.out.fail()
		_ = m.conn.Close()
		return false
	}
	return true
}

// store puts a line into a member's inbox (P-54).
func (c *chat) store(m *member, line string) {
	maxLines, maxBytes := maxInboxLines, maxInboxBytes
	switch {
	case c.has("inbox-of-500"):
		maxLines /= 2
	case c.has("inbox-of-any-size"):
		maxBytes *= 100
	case c.has("inbox-counts-characters"):
		maxBytes = int(int64(maxBytes) * int64(len(line)) / int64(utf8.RuneCountInString(line))) // exact if the lines are alike
	case c.has("inbox-drops-only-one") && len(m.inbox.lines) > 0:
		maxBytes = max(maxBytes, m.inbox.bytes+len(line)-len(m.inbox.lines[0]))
	case c.has("inbox-cuts-lines"):
		line = line[:min(len(line), 16<<10)]
	}
	if c.has("one-inbox-for-all") {
		for _, other := range c.members {
			other.inbox.add(line, maxLines, maxBytes)
		}
		return
	}
	m.inbox.add(line, maxLines, maxBytes)
}

// Some flaws show only under load. These are the numbers of messages within a second that
// still work, as they do while a programmer tests the server.
const (
	few  = 20
	many = 100
)

// tear writes a line in two parts, so that other lines may come between them.
func (c *chat) tear(m *member, line string) {
	c.mu.Unlock()
	defer c.mu.Lock()
	_, _ = io.WriteString(m.conn, line[:len(line)/2])
	pause(2 * time.Millisecond)
	_, _ = io.WriteString(m.conn, line[len(line)/2:])
}

// deliveredNow counts the messages delivered to a member within a second.
func (m *member) deliveredNow(now time.Time) int {
	if now.Sub(m.second) >= time.Second {
		m.second, m.delivered = now, 0
	}
	m.delivered++
	return m.delivered
}

// answer sends a line or a block of lines to the client that sent the command.
func (c *chat) answer(m *member, answer string) {
	end := c.lineEnd()
	if c.has("forgets-one-newline") && answer == unsupported ||
		c.has("loginok-without-newline") && answer == "loginok" ||
		c.has("msgok-without-newline") && strings.HasPrefix(answer, "msgok") {
		end = ""
	}
	m.out.add(answer+end, false)
	c.prompt(m)
}

func (c *chat) prompt(m *member) {
	if c.has("prompts") {
		m.out.add(prompt, false)
	}
}

// lineEnd returns what the server sends after each line (P-2).
func (c *chat) lineEnd() string {
	switch {
	case c.has("forgets-the-newline"):
		return ""
	case c.has("writes-two-newlines"):
		return "\n\n"
	case c.has("writes-a-bare-cr"):
		return "\n\r"
	case c.has("writes-cr-for-lf"):
		return "\r"
	case c.has("writes-crlf"):
		return "\r\n"
	case c.has("writes-a-nul"):
		return "\n\x00"
	case c.has("writes-a-space"):
		return " \n"
	}
	return "\n"
}

// The limits of an inbox (P-54).
const (
	maxInboxLines = 1000
	maxInboxBytes = 1 << 20
)

// inbox holds the newest messages for a member in sync mode.
type inbox struct {
	lines []string
	bytes int
}

// add adds a line and drops old ones if necessary.
func (b *inbox) add(line string, maxLines, maxBytes int) {
	b.lines = append(b.lines, line)
	b.bytes += len(line) + 1
	for len(b.lines) > maxLines || b.bytes > maxBytes {
		b.bytes -= len(b.lines[0]) + 1
		b.lines = b.lines[1:]
	}
}

// spamRate is how many messages a client may send within a second (P-60).
const spamRate = 10

// spamFilter is the filter of one connection.
type spamFilter struct {
	within time.Duration // the period in which messages are counted
	block  time.Duration
	until  time.Time   // the end of the block
	times  []time.Time // of the last messages, up to spamRate

	backdates bool // a block counts from the first of those
}

// left counts a message. It returns how long messages are refused, including this one,
// and whether the block begins now.
func (f *spamFilter) left(now time.Time) (left time.Duration, begins bool) {
	if now.Before(f.until) {
		return f.until.Sub(now), false
	}
	if len(f.times) == spamRate && now.Sub(f.times[0]) < f.within {
		if f.backdates {
			now = f.times[0]
		}
		f.until, f.times = now.Add(f.block), nil
		return f.block, true
	}
	if len(f.times) == spamRate {
		f.times = f.times[1:]
	}
	f.times = append(f.times, now)
	return 0, false
}

// isSpam reports whether a message from m is refused, and returns the answer (P-61).
func (c *chat) isSpam(m *member) (refused bool, answer string) {
	if c.has("counts-fixed-seconds") && len(m.spam.times) > 0 && time.Since(m.spam.times[0]) >= time.Second {
		m.spam.times = nil
	}
	if c.has("counts-the-first-second") && len(m.spam.times) > 0 && time.Since(m.spam.times[0]) >= time.Second {
		return false, ""
	}
	left, begins := m.spam.left(time.Now())
	switch {
	case left == 0 || c.has("no-spam-filter"):
		return false, ""
	case c.has("hangs-at-spam"):
		m.lost = true
		return true, silence
	case c.has("blocks-again-for-less") && begins:
		m.spam.block = time.Second
	case c.has("blocks-for-ever"):
		m.spam.until, left = time.Now().Add(time.Hour), m.spam.block
	case c.has("prolongs-the-block"):
		m.spam.until = time.Now().Add(m.spam.block)
	case c.has("counts-refused-messages"):
		m.spam.times = append(m.spam.times[max(0, len(m.spam.times)-spamRate+1):], time.Now())
	case c.has("silent-while-blocked") && !begins:
		return true, silence
	}
	if (c.has("blocks-for-less") || c.has("blocks-sync-for-less") && m.synced) && left <= m.spam.block/4 {
		m.spam.until = time.Time{}
		return false, ""
	}
	seconds := (left + time.Second - 1) / time.Second
	if c.has("counts-seconds-down") {
		seconds = left / time.Second
	}
	if c.has("rounds-to-nearest") {
		seconds = max(1, left.Round(time.Second)/time.Second)
	}
	return true, fmt.Sprintf("msgerr spam, blocked for %d s", seconds)
}

// isPublicSpam is isSpam for a public message.
func (c *chat) isPublicSpam(m *member) (refused bool, answer string) {
	if c.has("sync-has-no-filter") && m.waiting {
		return false, ""
	}
	return c.isSpam(m)
}

// isPrivateSpam is isSpam for a private message.
func (c *chat) isPrivateSpam(m *member) (refused bool, answer string) {
	if c.has("counts-private-for-less") {
		m.spam.within /= 2
		defer func() { m.spam.within *= 2 }()
	}
	refused, answer = c.isSpam(m)
	switch {
	case refused && c.has("privmsg-prolongs-the-block"):
		m.spam.until = time.Now().Add(m.spam.block)
	case !refused && c.has("blocks-private-for-ever") && !m.spam.until.IsZero():
		return true, "msgerr spam, blocked for 1 s"
	}
	return refused, answer
}
