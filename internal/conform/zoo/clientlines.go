package zoo

import (
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"time"
	"unicode/utf8"
)

// request sends a command and reads an answer of one line.
func (c *menuClient) request(command, arguments string) (answer string, err error) {
	if c.conn == nil {
		return "", errNoCon
	}
	if c.thread != nil {
		c.thread.waits.Store(true)
	}
	if err := c.send(command, arguments); err != nil {
		return "", err
	}
	answer, err = c.readLine()
	if c.has("client-dies-at-cmderr") && command != "sync" && strings.HasPrefix(answer, "cmderr") {
		return "", errDies
	}
	return answer, err
}

func (c *menuClient) send(command, arguments string) error {
	line := command
	if arguments != "" || c.has("client-adds-a-space") {
		line += " " + arguments
	}
	end := "\n"
	switch {
	case c.has("client-forgets-the-newline"), c.has("client-sync-without-newline") && line == "sync":
		end = ""
	case c.has("client-forgets-to-flush"):
		return nil
	case c.has("client-appends-null") && !strings.Contains(line, " "):
		line += " null"
	case c.has("client-writes-crlf"):
		end = "\r\n"
	case c.has("client-writes-two-newlines"):
		end = "\n\n"
	case c.has("client-writes-a-nul"):
		end = "\n\x00"
	case c.has("client-writes-latin1"):
		line = latin1(line)
	}
	data := line + end
	switch {
	case c.has("client-writes-utf16"):
		data = strings.Join(strings.Split(data, ""), "\x00") + "\x00"
	case c.has("client-writes-lengths"):
		data = string([]byte{byte(len(data) >> 8), byte(len(data))}) + data
	}
	if _, err := io.WriteString(c.conn, data); err != nil {
		c.hangUp()
		return errGone
	}
	return nil
}

// latin1 encodes text with one byte for each character.
func latin1(text string) string {
	var encoded []byte
	for _, r := range text {
		encoded = append(encoded, byte(r))
	}
	return string(encoded)
}

// patience is how long the impatient client waits.
const patience = 300 * time.Millisecond

// readLine reads a line and removes its end.
func (c *menuClient) readLine() (string, error) {
	if c.thread != nil {
		line, ok := <-c.thread.answers
		if !ok {
			c.hangUp()
			return "", errGone
		}
		return line, nil
	}
	line, err := c.readUntilLF()
	for line == "\n" && c.has("client-skips-empty-lines") {
		line, err = c.readUntilLF()
	}
	switch {
	case err == nil:
		return c.decode(strings.TrimSuffix(strings.TrimSuffix(line, "\n"), "\r"))
	case errors.Is(err, errDies), errors.Is(err, os.ErrDeadlineExceeded):
		return "", err
	case line == "" && c.has("client-uses-null"):
		return "", errDies
	case c.has("client-reads-on-at-the-end"):
		<-c.ctx.Done() // like a loop in which recv() returns nothing forever
	}
	c.hangUp()
	return "", errGone
}

// readUntilLF reads until there is a line feed. Some flawed clients do not use it.
func (c *menuClient) readUntilLF() (string, error) {
	switch {
	case c.has("client-one-read-one-line"):
		return c.readOnce(64 << 10)
	case c.has("client-buffer-of-20"):
		return c.readOnce(20)
	case c.has("client-decodes-each-segment"):
		return c.readAndDecode()
	case c.has("client-reads-bytes"):
		return c.readBytes()
	case c.has("client-hangs-when-late"):
		return c.readInTime()
	}
	return c.lines.ReadString('\n')
}

// readBytes reads one byte at a time.
func (c *menuClient) readBytes() (string, error) {
	var line strings.Builder
	one := make([]byte, 1)
	for one[0] != '\n' {
		if _, err := c.conn.Read(one); err != nil {
			return "", err
		}
		line.Write(one)
	}
	return line.String(), nil
}

// readOnce takes the result of one read for a line.
func (c *menuClient) readOnce(most int) (string, error) {
	buf := make([]byte, most)
	n, err := c.conn.Read(buf)
	return string(buf[:n]), err
}

// readAndDecode decodes the result of each read separately.
func (c *menuClient) readAndDecode() (string, error) {
	for line := ""; ; {
		if before, after, ok := strings.Cut(c.unread+line, "\n"); ok {
			c.unread = after
			return before, nil
		}
		part, err := c.readOnce(64 << 10)
		if err != nil {
			return "", err
		}
		if !utf8.ValidString(part) {
			c.show("UnicodeDecodeError: 'utf-8' codec can't decode the last byte: unexpected end of data")
			return "", errDies
		}
		line += part
	}
}

// readInTime waits a short time for an answer, and then for something that never comes.
func (c *menuClient) readInTime() (string, error) {
	if err := c.conn.SetReadDeadline(time.Now().Add(patience)); err != nil {
		return "", err
	}
	line, err := c.lines.ReadString('\n')
	if late := net.Error(nil); errors.As(err, &late) && late.Timeout() {
		<-c.ctx.Done()
	}
	return line, err
}

// decode converts the bytes of a line to text.
func (c *menuClient) decode(line string) (string, error) {
	switch {
	case c.has("client-buffer-of-100"):
		return line[:min(len(line), 100)], nil
	case c.has("client-line-limit") && len(line) > 64<<10:
		c.hangUp()
		return "", errors.New("token too long")
	case c.has("client-reads-latin1"):
		return string(runes(line)), nil
	}
	return line, nil
}

// runes converts each byte to a character.
func runes(line string) []rune {
	var all []rune
	for i := range len(line) {
		all = append(all, rune(line[i]))
	}
	return all
}
