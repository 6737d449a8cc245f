package zoo

import (
	"bytes"
	"errors"
	"io"
	"net"
	"strings"
	"time"
	"unicode/utf8"

	"parley/internal/errno"
)

// prompt is sent by a flawed server.
const prompt = "> "

// maxLine is the maximum length of a line (P-8).
const maxLine = 16384

// handshake is how TLS begins (P-17).
const handshake = "\x16\x03"

var errTooLong = errors.New("line too long")

// source returns one line after the other, without its end.
type source func() (line string, err error)

// lines splits a stream into lines, in any segments (P-6). It stores only the end of a line
// that is too long (P-8).
type lines struct {
	conn     net.Conn
	buf      []byte
	skipping bool // until the end of a long line
	keepCR   bool
	hasty    bool              // forgets the beginning of a line after five seconds
	ahead    int               // bytes that it counts for an unfinished line before they have come
	withRest bool              // counts what follows a line in the buffer too
	inRunes  bool              // measures a complete line in characters
	free     string            // characters that do not count at the end of a line
	refused  func([]byte) bool // knows the beginnings that need no LF; nil after the first line
	afterLF  func([]byte) bool // refused, for the second line if the first one was empty
	wary     bool              // looks at the end of a first line that is too long (P-17)
	browser  bool              // that line was a browser's
}

func (l *lines) next() (string, error) {
	for {
		end := bytes.IndexByte(l.buf, '\n')
		switch {
		case l.wasBrowser():
			l.browser, l.afterLF = false, nil // a server that goes on after EOF must still notice a closed connection
			return "", io.EOF
		case l.refused != nil && l.refused(l.buf):
			line := string(l.buf)
			l.buf = nil
			return line, nil
		case end < 0 && len(l.buf)+l.ahead > maxLine:
			l.buf, l.refused, l.afterLF = l.buf[len(l.buf)-len("/ HTTP/1.1\r"):], nil, nil
			if !l.skipping {
				l.skipping = true
				return "", errTooLong
			}
		case end < 0:
			if err := l.read(); err != nil {
				return "", err
			}
		default:
			line := string(l.buf[:end])
			l.buf = l.buf[end+1:]
			if skipped := l.ended(line); skipped {
				continue
			}
			if l.length(line) > maxLine {
				return "", errTooLong
			}
			if l.keepCR {
				return line, nil
			}
			return strings.TrimSuffix(line, "\r"), nil
		}
	}
}

// wasBrowser reports whether the first line, which has its answer, has turned out to be a browser's.
func (l *lines) wasBrowser() bool {
	return l.browser || l.afterLF != nil && l.afterLF(append([]byte("\n"), l.buf...))
}

// ended notes the end of a line, and reports whether its beginning was skipped.
func (l *lines) ended(line string) (skipped bool) {
	skipped = l.skipping
	l.browser = l.wary && (skipped || l.length(line) > maxLine) && endsAsHTTP(line)
	if l.afterLF = nil; line == "" {
		l.afterLF = l.refused
	}
	l.skipping, l.refused, l.wary = false, nil, false
	return skipped
}

// refusesOpening reports whether a server with these flaws refuses a stream that begins with b (P-17).
func refusesOpening(f flaws, b []byte) bool {
	toRelay := bytes.HasPrefix(b, []byte("\x00\x03"))
	toPeer := len(b) >= 4 && b[1]%4 == 0 && string(b[2:4]) == "\x00\x01"
	return bytes.HasPrefix(b, []byte(handshake)) || (toRelay || toPeer) && !f.has("obeys-webrtc")
}

func (l *lines) length(line string) int {
	line = strings.TrimRight(line, l.free)
	if l.inRunes {
		return utf8.RuneCountInString(line)
	}
	if l.withRest {
		return len(line) + len(l.buf)
	}
	return len(line)
}

// read reads one segment.
func (l *lines) read() error {
	began := time.Now()
	segment, err := readSegment(l.conn, 5000) // no divisor of the limit, so only a client can end a read there
	if l.hasty && time.Since(began) > 5*time.Second {
		l.buf = nil
	}
	l.buf = append(l.buf, segment...)
	return err
}

// readSegment reads once, like one recv().
func readSegment(conn net.Conn, size int) (string, error) {
	buf := make([]byte, size)
	n, err := conn.Read(buf)
	if n > 0 {
		err = nil // the next read returns it again
	}
	return string(buf[:n]), err
}

// linesOf returns the source of lines for a server with these flaws.
func linesOf(conn net.Conn, f flaws) source {
	l := &lines{conn: conn, inRunes: f.has("counts-characters"), wary: !f.has("obeys-a-long-request")}
	switch {
	case f.has("counts-no-cr"):
		l.free = "\r"
	case f.has("counts-no-spaces"):
		l.free = " "
	}
	if !f.has("waits-for-a-tls-line") {
		l.refused = func(b []byte) bool { return refusesOpening(f, b) }
	}
	switch {
	case f.has("one-read-one-line"):
		return oneRead(conn, 4096)
	case f.has("buffer-of-10"):
		return oneRead(conn, 10)
	case f.has("first-of-a-segment"):
		return firstOfSegment(conn)
	case f.has("buffer-of-100"):
		return short(l, 100)
	case f.has("buffer-of-1000"):
		return short(l, 1000)
	case f.has("dies-at-a-cut-character"):
		return decodedBySegment(l)
	case f.has("runs-the-unfinished-line"):
		return withUnfinished(l)
	case f.has("dies-at-a-reset"):
		return fragile(l)
	case f.has("spins-at-the-end"):
		return spinning(l)
	case f.has("ignores-the-end"):
		return readingOn(l)
	case f.has("forgets-a-slow-line"):
		l.hasty = true
	case f.has("refuses-at-the-limit"):
		l.ahead = 1
	case f.has("measures-the-buffer"):
		l.withRest = true
	case f.has("keeps-the-cr"):
		l.keepCR = true
	}
	return l.next
}

// oneRead takes the result of one read for one line.
func oneRead(conn net.Conn, size int) source {
	return func() (string, error) {
		segment, err := readSegment(conn, size)
		return strings.TrimRight(segment, "\r\n"), err
	}
}

// firstOfSegment waits for a line end, returns the first line and drops the rest.
func firstOfSegment(conn net.Conn) source {
	return func() (string, error) {
		read := ""
		for !strings.HasSuffix(read, "\n") && read != handshake {
			segment, err := readSegment(conn, 4096)
			if err != nil {
				return "", err
			}
			read += segment
		}
		line, _, _ := strings.Cut(read, "\n")
		return strings.TrimSuffix(line, "\r"), nil
	}
}

// short stores only size bytes of a line.
func short(l *lines, size int) source {
	return func() (string, error) {
		line, err := l.next()
		return line[:min(len(line), size)], err
	}
}

// decodedBySegment decodes each segment separately, and crashes if a character was split.
func decodedBySegment(l *lines) source {
	return func() (string, error) {
		for !bytes.Contains(l.buf, []byte("\n")) && string(l.buf) != handshake {
			segment, err := readSegment(l.conn, 4096)
			if err != nil {
				return "", err
			}
			if !utf8.ValidString(segment) {
				return "", errors.New("invalid start byte")
			}
			l.buf = append(l.buf, segment...)
		}
		return l.next()
	}
}

// withUnfinished takes the rest of the stream for a line.
func withUnfinished(l *lines) source {
	return func() (string, error) {
		line, err := l.next()
		if errors.Is(err, io.EOF) && len(l.buf) > 0 && !l.skipping {
			line, l.buf = string(l.buf), nil
			return line, nil
		}
		return line, err
	}
}

// fragile ends the server when a connection breaks.
func fragile(l *lines) source {
	return func() (string, error) {
		line, err := l.next()
		if errno.IsReset(err) {
			return "", errDies
		}
		return line, err
	}
}

// spinning takes EOF for one empty line after the other.
func spinning(l *lines) source {
	return func() (string, error) {
		line, err := l.next()
		if errors.Is(err, io.EOF) {
			return "", nil
		}
		return line, err
	}
}

// readingOn reads again after EOF, until a read fails. A student's server does that without a pause.
func readingOn(l *lines) source {
	return func() (string, error) {
		line, err := l.next()
		for ; errors.Is(err, io.EOF); line, err = l.next() {
			pause(time.Second / 10)
		}
		return line, err
	}
}
