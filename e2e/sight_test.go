package e2e

import (
	"strings"
	"testing"
)

// TestLogInSightFollows has a first new message that is higher than the log. The user has not left.
func TestLogInSightFollows(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c, n := s.dial(), s.proxy()
	c.lines(0, 40)
	tb := s.open(360, 340)
	tb.waitText("line 39")
	n.block(true)
	n.disconnect()
	tb.wait(`document.body.dataset.state !== "anonymous"`)
	missed := strings.Repeat("missed ", 60) + "once"
	c.request("msg "+missed, "msgok")
	n.block(false)
	tb.waitText(missed)
	if tb.do(twoFrames); !get[bool](tb, following) {
		t.Error("one missed message has stopped the log")
	}
	tb.run(window + `document.querySelector("#latest").click(); put("behind")`)
	c.request(strings.Join(count("msg burst", 25), "\n")+"\nhelp", "supported")
	tb.waitText("burst 24")
	if tb.do(twoFrames); !get[bool](tb, following) {
		t.Error("a burst has stopped the log on a projector")
	}
}

// TestMissedAfterOneInSight shows one message in a window without the focus, before the log is out of sight.
func TestMissedAfterOneInSight(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	tb, c := s.open(390, 844), s.dial()
	tb.run(window + `put("behind")`)
	c.lines(0, 1)
	tb.waitText("line 0")
	tb.click("#switch-people")
	tb.do(twoFrames)
	c.lines(1, 60)
	tb.wait(`document.title === "(60) parley"`)
	tb.run(`put("in front")`)
	tb.click("#switch-log")
	if tb.do(twoFrames); get[bool](tb, following) {
		t.Error("the log has skipped the missed messages")
	}
}

// TestDragToTheEndWithoutConnection returns to a page that cannot connect, and skips what is unread.
func TestDragToTheEndWithoutConnection(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c, n := s.dial(), s.proxy()
	tb := s.open(1280, 800)
	tb.fallBehind(c)
	n.block(true)
	n.disconnect()
	tb.wait(`document.body.dataset.state !== "anonymous"`)
	tb.run(window + `put("away"); put("in front")`)
	tb.run(`box.dispatchEvent(new PointerEvent("pointerdown", { clientY: 100 })); box.scrollTop = box.scrollHeight`)
	tb.do(twoFrames)
	tb.run(`dispatchEvent(new PointerEvent("pointerup", { clientY: 700 }))`)
	if tb.do(twoFrames); !get[bool](tb, following) {
		t.Error("the log has stopped before its end")
	}
}

// fallBehind leaves the reader at the top of the log, named box, with more unread messages than it draws.
func (tb *tab) fallBehind(c *client) {
	tb.t.Helper()
	c.lines(0, 400)
	tb.waitText("line 399")
	tb.run(`window.box = document.querySelector("#log"); box.scrollTop = 0`)
	tb.wait(`!document.querySelector("#latest").hidden`)
	c.lines(400, 2000)
	tb.wait(`document.querySelector("#latest").textContent.startsWith("1600 new")`)
}
