package chat_test

import (
	"io"
	"net"
	"strings"
	"testing"
	"unicode/utf8"

	"parley/internal/conform"
)

// leakyConn makes a correct server seem to forward a text unchanged. The server gets a harmless
// stand-in of the same length instead.
type leakyConn struct {
	net.Conn
	command, harmful string
}

func (c leakyConn) standIn() string { return strings.Repeat("~", len(c.harmful)) }

func (c leakyConn) Write(p []byte) (int, error) {
	if strings.HasPrefix(string(p), c.command) {
		p = []byte(strings.ReplaceAll(string(p), c.harmful, c.standIn()))
	}
	return c.Conn.Write(p)
}

func (c leakyConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	return copy(p, strings.ReplaceAll(string(p[:n]), c.standIn(), c.harmful)), err
}

// cutConn makes a correct server seem to keep only the start of some lines.
type cutConn struct {
	net.Conn
	kept func(line string) string
}

func (c cutConn) Write(p []byte) (int, error) {
	_, err := io.WriteString(c.Conn, c.kept(strings.TrimSuffix(string(p), "\n"))+"\n")
	return len(p), err
}

// A text that ends at NUL hides what the server does with the rest. A short buffer is another check's business.
func TestControlCharactersInCutLines(t *testing.T) {
	address := parley(t, block)
	for want, kept := range map[conform.Status]func(string) string{
		conform.Passed: func(line string) string { return line[:min(len(line), 100)] },
		conform.Failed: func(line string) string {
			if strings.HasPrefix(line, "privmsg ") {
				line, _, _ = strings.Cut(line, "\x00")
			}
			return line
		},
	} {
		opts := through(address, func(conn net.Conn) net.Conn { return cutConn{conn, kept} })
		if r := runAlone(t, "text-control", opts); r.Status != want {
			t.Errorf("%s, want %s: %s", r.Status, want, r.Message)
		}
	}
}

// splitConn makes a correct server seem to miss a U+2028 that is split after its first byte.
type splitConn struct{ leakyConn }

func (c splitConn) Write(p []byte) (int, error) {
	text := string(p)
	if start, ok := strings.CutSuffix(text, "\xe2"); ok {
		text = start + "~"
	} else if rest, ok := strings.CutPrefix(text, "\x80\xa8"); ok {
		text = "~~" + rest
	}
	return io.WriteString(c.Conn, text)
}

func TestSplitSeparatorIsChecked(t *testing.T) {
	opts := through(parley(t, block), func(conn net.Conn) net.Conn { return splitConn{leakyConn{Conn: conn, harmful: "\u2028"}} })
	if r := runAlone(t, "text-line-separators", opts); r.Status != conform.Failed {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

// pickyConn is a leakyConn that leaks only sometimes. It decides by all that it has sent, and by the last write.
type pickyConn struct {
	leakyConn
	leaks func(before, last string) bool
	sent  string
}

func (c *pickyConn) Write(p []byte) (int, error) {
	defer func() { c.sent += string(p) }()
	if c.leaks(c.sent, string(p)) {
		return c.leakyConn.Write(p)
	}
	return c.Conn.Write(p)
}

// A server may have a separate path for long lines, a first character, or senders in sync mode.
func TestSeparatorIsCheckedOnEachPath(t *testing.T) {
	address := parley(t, block)
	for name, leaks := range map[string]func(before, last string) bool{
		"long line": func(_, last string) bool { return len(last) > 2000 },
		"beginning": func(_, last string) bool {
			return strings.HasPrefix(last, "msg \xe2") || strings.HasPrefix(last, "msg \xc2")
		},
		"sync mode": func(before, _ string) bool { return strings.Contains(before, "sync\n") },
	} {
		for harmful, check := range map[string]string{"\u2028": "text-line-separators", "\u2029": "text-line-separators", "\u0085": "text-control"} {
			opts := through(address, func(conn net.Conn) net.Conn {
				return &pickyConn{leakyConn: leakyConn{conn, "msg ", harmful}, leaks: leaks}
			})
			if r := runAlone(t, check, opts); r.Status != conform.Failed {
				t.Errorf("%s, %q: %s %s", name, harmful, r.Status, r.Message)
			}
		}
	}
}

// A server may replace nothing else in a text that it cannot decode.
func TestSeparatorIsCheckedAfterAnInvalidByte(t *testing.T) {
	address := parley(t, block)
	for want, leaks := range map[conform.Status]func(before, last string) bool{
		conform.Failed: func(_, last string) bool { return !utf8.ValidString(last) },
		conform.Passed: func(_, _ string) bool { return true }, // other checks name that mistake
	} {
		for _, harmful := range []string{"\u2028", "\u2029", "\u0085", "\x1b"} {
			opts := through(address, func(conn net.Conn) net.Conn {
				return &pickyConn{leakyConn: leakyConn{conn, "msg ", harmful}, leaks: leaks}
			})
			if r := runAlone(t, "text-broken", opts); r.Status != want {
				t.Errorf("%q: %s, want %s: %s", harmful, r.Status, want, r.Message)
			}
		}
	}
}

// A server that forgets one character of P-9 fails, also if only private messages have it.
func TestEachHarmfulCharacterIsChecked(t *testing.T) {
	address := parley(t, block)
	for _, test := range []struct{ check, command, harmful string }{
		{"text-control", "msg ", "\u009b"},
		{"text-control", "msg ", "\x0e"},
		{"text-control", "privmsg ", "\u0085"},
		{"lone-cr", "privmsg ", "\r"},
		{"text-broken", "msg ", "\xc0\x8a"},
		{"text-broken", "privmsg ", "\xff"},
		{"text-line-separators", "privmsg ", "\u2029"},
		{"text-line-separators", "msg a\u2028\u2029", "\u2028"}, // the message for an inbox
		{"text-control", "msg a\x1b\v", "\u0085"},               // the same
	} {
		opts := through(address, func(conn net.Conn) net.Conn { return leakyConn{conn, test.command, test.harmful} })
		if r := runAlone(t, test.check, opts); r.Status != conform.Failed {
			t.Errorf("%q after %q: %s %s", test.harmful, test.command, test.check, r.Status)
		}
	}
}

// A server that converts whole lines to lower case fails only the checks of texts.
func TestTextInLowerCase(t *testing.T) {
	opts := through(parley(t, block), func(conn net.Conn) net.Conn { return cutConn{conn, strings.ToLower} })
	if r := runAlone(t, "text-letters", opts); !strings.Contains(r.Cause, "lower case") {
		t.Errorf("%s: %q", r.Status, r.Cause)
	}
	for _, check := range []string{"crlf", "one-connection-one-user", "speaks-without-login"} {
		if r := runAlone(t, check, opts); r.Status == conform.Failed {
			t.Errorf("%s: %s", check, r.Message)
		}
	}
}

func TestPrivateTextKeepsCapitals(t *testing.T) {
	opts := through(parley(t, block), func(conn net.Conn) net.Conn { return cutConn{conn, strings.ToLower} })
	if r := runAlone(t, "privmsg-whole-text", opts); !strings.Contains(r.Cause, "lower case") {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}

func TestRecipientKeepsCapitals(t *testing.T) {
	lower := strings.NewReplacer("privmsg B", "privmsg b").Replace
	opts := through(parley(t, block), func(conn net.Conn) net.Conn { return cutConn{conn, lower} })
	if r := runAlone(t, "privmsg-whole-text", opts); r.Status != conform.Failed {
		t.Errorf("%s: %s", r.Status, r.Message)
	}
}
