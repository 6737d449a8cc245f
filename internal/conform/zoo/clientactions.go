package zoo

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// norwegian has a client's own words for what the server says.
var norwegian = map[string]string{
	"username already in use":   "navnet er opptatt",
	"incorrect username format": "ugyldig navn",
	"incorrect recipient":       "mottakeren finnes ikke",
	"command not supported":     "ukjent kommando",
}

// check returns an error unless the answer is the wanted one.
func (c *menuClient) check(answer, wanted string) error {
	if strings.HasPrefix(answer, wanted) {
		return nil
	}
	_, reason, _ := strings.Cut(answer, " ")
	if c.has("client-in-norwegian") {
		return fmt.Errorf("det gikk ikke: %s", cmp.Or(norwegian[reason], "sperret"))
	}
	return fmt.Errorf("the server refused it: %s", reason)
}

func (c *menuClient) askForName() (string, error) {
	if c.has("client-forgets-the-typed-newline") {
		return "", nil
	}
	return c.ask("Your name: ")
}

func (c *menuClient) logIn() error {
	name, err := c.askForName()
	if err != nil {
		return err
	}
	if c.has("client-logs-in-twice") && c.conn != nil {
		_ = c.send("login", name)
	}
	command := "login"
	if c.has("client-shouts-login") {
		command = "LOGIN"
	}
	answer, err := c.request(command, name)
	if err != nil {
		return err
	}
	if c.has("client-trusts-loginok") {
		answer = "loginok"
	}
	if err := c.check(answer, "loginok"); err != nil {
		if c.has("client-asks-again") {
			c.show("%v; choose another name", err)
			return c.logIn()
		}
		if c.has("client-keeps-the-reason") {
			err = errors.New("you could not be logged in")
		}
		return err
	}
	c.lookAround("help")
	c.succeed("You are logged in.")
	return nil
}

func (c *menuClient) say() error {
	text, err := c.ask("Your message: ")
	if err != nil {
		return err
	}
	if c.has("client-sends-the-first-word") {
		text, _, _ = strings.Cut(text, " ")
	}
	if c.has("client-forgets-msgok") && c.conn != nil {
		c.succeed("Sent.")
		return c.send("msg", text)
	}
	if c.has("client-writes-small-letters") {
		text = strings.ToLower(text)
	}
	answer, err := c.request("msg", text)
	if c.has("client-waits-after-msgerr") && strings.HasPrefix(answer, "msgerr") {
		_, err = c.readLine()
	}
	switch {
	case err != nil:
		return err
	case c.has("client-trusts-msgok"):
		c.succeed("Sent.")
		return nil
	}
	if err := c.check(answer, "msgok"); err != nil {
		return err
	}
	c.succeed("Sent.")
	return nil
}

// askForPrivate asks for the recipient and the text of a private message.
func (c *menuClient) askForPrivate() (to, text string, err error) {
	if c.has("client-with-one-prompt") {
		both, err := c.ask("To whom, and what: ")
		to, text, _ = strings.Cut(both, " ")
		return to, text, err
	}
	if to, err = c.ask("To whom: "); err != nil {
		return "", "", err
	}
	text, err = c.ask("Your message: ")
	return to, text, err
}

func (c *menuClient) whisper() error {
	c.lookAround("users")
	to, text, err := c.askForPrivate()
	if err != nil {
		return err
	}
	if c.has("client-swaps-name-and-text") {
		to, text = text, to
	}
	command := "privmsg"
	if c.has("client-sends-priv") {
		command = "priv"
	}
	answer, err := c.request(command, to+" "+text)
	if err != nil {
		return err
	}
	if c.has("client-trusts-private-msgok") {
		answer = "msgok 1"
	}
	if err := c.check(answer, "msgok"); err != nil {
		if c.has("client-dies-of-its-error") && strings.HasPrefix(answer, "msgerr") {
			return errDies
		}
		return err
	}
	c.succeed("Sent.")
	return nil
}

func (c *menuClient) readInbox() error {
	command := "inbox"
	if c.has("client-asks-for-messages") {
		command = "messages"
	}
	answer, err := c.request(command, "")
	if err != nil {
		return err
	}
	if err := c.check(answer, "inbox "); err != nil {
		return err
	}
	messages, err := c.readMessages(strings.TrimPrefix(answer, "inbox "))
	c.show("%d messages", len(messages))
	for _, m := range messages {
		c.showMessage(m)
	}
	if err == nil && len(messages) > 0 && c.has("client-empties-the-inbox") {
		return c.readInbox()
	}
	return err
}

// readMessages reads as many messages as count says. Messages from before the first
// answer come first.
func (c *menuClient) readMessages(count string) ([]string, error) {
	n, err := strconv.Atoi(count)
	if err != nil {
		return nil, errors.New("the server did not send a number")
	}
	switch {
	case c.has("client-thread-waits-for-a-choice"):
		return c.takeLater(n)
	case c.thread != nil: // it shows them
		n = 0
	case c.has("client-reads-one-line-of-the-inbox"):
		n = 0
	case c.has("client-reads-a-line-more"):
		n++
	case c.has("client-reads-a-line-first"):
		n = max(n, 1)
	case c.has("client-reads-ten-messages"):
		n = min(n, 10)
	case c.has("client-reads-500-messages"):
		n = min(n, 500)
	}
	messages := c.early
	c.early = nil
	for range n {
		line, err := c.readLine()
		if err != nil {
			return messages, err
		}
		messages = append(messages, line)
	}
	return messages, nil
}

func (c *menuClient) showMessage(line string) {
	kind, rest, _ := strings.Cut(line, " ")
	sender, text, _ := strings.Cut(rest, " ")
	switch {
	case c.has("client-marks-with-colour"):
		colour := map[string]int{"msg": 36, "privmsg": 35}[kind]
		sender, text = fmt.Sprintf("\x1b[%dm%s", colour, sender), text+"\x1b[0m"
	case kind == "privmsg" && !c.has("client-shows-all-alike"):
		sender += " (private)"
	}
	if c.has("client-swallows-words") {
		text = strings.NewReplacer("msg", "", "priv", "", "joke", "").Replace(text)
	}
	if c.has("client-shows-the-first-word") {
		text, _, _ = strings.Cut(text, " ")
	}
	if c.has("client-hides-senders") {
		sender = kind
	}
	c.show("  %s: %s", sender, text)
}

func (c *menuClient) listUsers() error {
	answer, err := c.request("users", "")
	if err != nil {
		return err
	}
	if err := c.check(answer, "users "); err != nil {
		return err
	}
	names := strings.Fields(answer)[1:]
	if c.has("client-loses-the-last-name") {
		names = names[:len(names)-1]
	}
	c.show("%d users", len(names))
	for _, name := range names {
		c.show("  %s", name)
	}
	return nil
}

func (c *menuClient) joke() error {
	if c.has("client-without-joke") {
		return errors.New("no such choice")
	}
	answer, err := c.request("joke", "")
	if err != nil {
		return err
	}
	if err := c.check(answer, "joke "); err != nil {
		return err
	}
	text := strings.TrimPrefix(answer, "joke ")
	if c.has("client-tells-half-a-joke") {
		text, _, _ = strings.Cut(text, "?")
	}
	c.show("%s", text)
	return nil
}
