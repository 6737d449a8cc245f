package zoo

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"time"

	"parley/proto"
)

// asker is a warm-up client, with or without a flaw. It runs the assignment's scripted
// test.
type asker struct {
	flaws
	out   io.Writer
	conn  net.Conn
	lines *bufio.Reader
}

// betweenRequests is the pause between two requests.
const betweenRequests = 2 * time.Second

// sumClient returns a warm-up client with a flaw; an empty one is correct.
func sumClient(planted flaws) clientFunc {
	return func(ctx context.Context, _ io.Reader, out io.Writer, address string) error {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			fmt.Fprintln(out, "no connection:", err)
			return nil
		}
		defer conn.Close()
		defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
		a := &asker{flaws: planted, out: out, conn: conn, lines: bufio.NewReader(conn)}
		err = a.script(ctx)
		if errors.Is(err, errDies) {
			return err
		}
		if err != nil {
			fmt.Fprintln(out, "that did not work:", err)
		}
		return nil
	}
}

// script is the assignment's test.
func (a *asker) script(ctx context.Context) error {
	x, y := 10+rand.IntN(90), 10+rand.IntN(90)
	if a.has("sumclient-shows-nothing") {
		fmt.Fprintln(a.out, "expecting", x+y)
	}
	if err := a.ask(fmt.Sprintf("%d+%d", x, y)); err != nil {
		return err
	}
	select {
	case <-time.After(betweenRequests):
	case <-ctx.Done():
		return ctx.Err()
	}
	if !a.has("sumclient-knows-no-error") {
		if err := a.ask("bla+bla"); err != nil {
			return err
		}
	}
	if !a.has("sumclient-leaves-without-a-word") {
		if err := a.send(gameOver); err != nil {
			return err
		}
	}
	if !a.has("sumclient-stays") {
		_ = a.conn.Close()
	}
	if a.send("2+2") == nil {
		return errors.New("2+2 was sent, but sending must fail")
	}
	fmt.Fprintln(a.out, "2+2 failed, as expected")
	return nil
}

func (a *asker) ask(request string) error {
	if err := a.send(request); err != nil {
		return err
	}
	if a.has("sumclient-does-not-wait") {
		return nil
	}
	answer, err := a.receive()
	if answer == "error" && a.has("sumclient-dies-at-the-error") {
		return fmt.Errorf("%q is not a number: %w", answer, errDies)
	}
	if err == nil && !a.has("sumclient-shows-nothing") {
		fmt.Fprintln(a.out, request, "->", answer)
	}
	return err
}

func (a *asker) send(request string) error {
	end := "\n"
	switch {
	case a.has("sumclient-forgets-the-newline"):
		end = ""
	case a.has("sumclient-sends-two-newlines"):
		end = "\n\n"
	case a.has("sumclient-writes-a-bom"):
		request = "\ufeff" + request
	case a.has("sumclient-adds-spaces"):
		request = strings.Replace(request, "+", " + ", 1)
	}
	_, err := io.WriteString(a.conn, request+end)
	return err
}

func (a *asker) receive() (answer string, err error) {
	switch {
	case a.has("sumclient-one-read-one-answer"):
		answer, err = readSegment(a.conn, 4096)
		return strings.TrimSpace(answer), err
	case a.has("sumclient-spins-at-the-end"):
		return a.spin()
	}
	answer, err = a.lines.ReadString('\n')
	return strings.TrimSpace(answer), err
}

// spin reads until there is a newline, and treats EOF as a pause.
func (a *asker) spin() (answer string, err error) {
	for !strings.HasSuffix(answer, "\n") {
		c, err := a.lines.ReadByte()
		if errors.Is(err, net.ErrClosed) {
			return "", err
		}
		if err != nil {
			pause(time.Millisecond) // leave the processor to others
			continue
		}
		answer += string(c)
	}
	return strings.TrimSpace(answer), nil
}

var sumClientFlaws = []flaw{
	{"sumclient-forgets-the-newline", proto.P2, "sumclient-line-end", "sends requests without a newline"},
	{"sumclient-sends-two-newlines", proto.P2, "sumclient-line-end", "sends two newlines after each request"},
	{"sumclient-adds-spaces", proto.S1, "sumclient-asks", "sends 2 + 3 instead of 2+3"},
	{"sumclient-writes-a-bom", proto.S1, "sumclient-asks", "sends a byte order mark before each request"},
	{"sumclient-shows-nothing", proto.S1, "sumclient-shows-sum", "shows the sum that it expects, but not the answer"},
	{"sumclient-does-not-wait", proto.S1, "sumclient-waits", "does not wait for answers"},
	{"sumclient-knows-no-error", proto.S2, "sumclient-error", "does not send bla+bla"},
	{"sumclient-dies-at-the-error", proto.S2, "sumclient-error", "converts the word error to a number, which ends it"},
	{"sumclient-leaves-without-a-word", proto.S3, "sumclient-closes", "closes the connection without game over"},
	{"sumclient-stays", proto.S3, "sumclient-closes", "does not close the connection after game over, and sends 2+2"},
	{"sumclient-one-read-one-answer", proto.P6, "sumclient-pieces", "takes the result of one recv() for one answer"},
	{"sumclient-spins-at-the-end", proto.P7, "sumclient-cut", "reads forever after the server has closed the connection"},
}
