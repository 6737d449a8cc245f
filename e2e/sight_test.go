package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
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
	tb.fallBehind(c, 0)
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

// TestPressWhileCatchingUp rests on the scroll bar while the missed messages arrive.
func TestPressWhileCatchingUp(t *testing.T) {
	for _, place := range []string{"away", "in front"} {
		t.Run(place, func(t *testing.T) { pressWhileCatchingUp(t, place) })
	}
}

func pressWhileCatchingUp(t *testing.T, place string) {
	s := serve(t, "--spam-rate", "0")
	c, n := s.dial(), s.proxy()
	c.lines(0, 60)
	tb := s.open(390, 844)
	tb.waitText("line 59")
	n.block(true)
	n.disconnect()
	tb.wait(`document.body.dataset.state !== "anonymous"`)
	tb.run(window + `put("` + place + `")`)
	c.lines(60, 160)
	tb.run(`put("in front"); document.querySelector("#log").dispatchEvent(new PointerEvent("pointerdown", { clientY: 700 }))`)
	n.block(false)
	tb.wait(`document.title === "(100) parley"`)
	tb.run(`dispatchEvent(new PointerEvent("pointerup", { clientY: 700 }))`)
	tb.waitText("line 60")
	if tb.do(twoFrames); get[bool](tb, following) {
		t.Error("the log has skipped the missed messages")
	}
}

// TestUnansweredMessageMovesAlone reads behind a message of ours that then moves to the end.
func TestUnansweredMessageMovesAlone(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c, n := s.dial(), s.proxy()
	c.lines(0, 60)
	tb := s.open(390, 844)
	tb.waitText("line 59")
	// The message gets lost with all that follows it, or the next answer would count as its own.
	// The second request for missed messages waits with all behind it.
	tb.run(`const { send } = WebSocket.prototype, held = [];
		let requests = 0;
		WebSocket.prototype.send = function (line) {
			if (line.startsWith("history since")) requests++;
			this.broken ||= line.startsWith("msg ");
			if (requests > 1) held.push(() => send.call(this, line));
			else if (!this.broken) send.call(this, line);
		};
		window.release = () => { WebSocket.prototype.send = send; for (const late of held) late(); }`)
	tb.send(strings.Repeat("mine ", 30))
	n.block(true)
	n.disconnect()
	tb.wait(`document.querySelector("#log .unsure") !== null`)
	c.lines(60, 160)
	n.block(false)
	tb.wait(`!document.querySelector("#latest").hidden`)
	tb.run(`document.querySelector("#log .unsure").scrollIntoView()`)
	tb.do(twoFrames)
	tb.run(`release()`)
	tb.wait(`document.querySelector("#log .refused") !== null`)
	tb.do(twoFrames)
	if top := get[float64](tb, `document.querySelector("#log .new").getBoundingClientRect().top`); top < 0 {
		t.Errorf("the first missed message is %.0f pixels above the window", -top)
	}
}

// TestOlderMissedComeLate goes to the end while the page still loads the first missed messages.
func TestOlderMissedComeLate(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c := s.dial()
	c.lines(0, 1)
	tb := s.open(1280, 800)
	tb.waitText("line 0")
	tb.onLoad(`const { send } = WebSocket.prototype;
		WebSocket.prototype.send = function (line) {
			if (line.startsWith("history before") && !window.release) window.release = () => send.call(this, line);
			else send.call(this, line);
		};`)
	tb.do(chromedp.Navigate("about:blank"))
	c.lines(1, 300)
	tb.visit(s)
	tb.wait(`window.release !== undefined && !document.querySelector("#latest").hidden`)
	tb.click("#latest")
	tb.wait(following)
	tb.run(`release()`)
	tb.waitText("line 150")
	if tb.do(twoFrames); !get[bool](tb, following) {
		t.Error("older messages have pulled the log back")
	}
}

// TestTurnWithinALongMessage turns a phone, which makes the message that fills the log half as high.
func TestTurnWithinALongMessage(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	tb, c := s.open(360, 640), s.dial()
	c.request("msg "+strings.Repeat("some ordinary words ", 200), "msgok")
	tb.click("#log .text button")
	c.lines(0, 40)
	tb.waitText("line 39")
	const below = `(text.getBoundingClientRect().bottom - box.getBoundingClientRect().top)`
	tb.run(`window.box = document.querySelector("#log"); window.text = box.querySelector(".text");
		box.scrollTop += ` + below + ` - box.clientHeight - 40`)
	tb.do(twoFrames, chromedp.EmulateViewport(640, 360))
	tb.wait(`innerWidth === 640 && document.body.clientHeight === 360`)
	if tb.do(twoFrames); get[float64](tb, below) < 100 {
		t.Errorf("the message ends %.0f pixels below the top of the log", get[float64](tb, below))
	}
}

// fallBehind leaves the reader at the top of the log, named box, with more unread messages than it draws.
// The first of the new messages can be invisible.
func (tb *tab) fallBehind(c *client, invisible int) {
	tb.t.Helper()
	c.lines(0, 400)
	tb.waitText("line 399")
	tb.run(`window.box = document.querySelector("#log"); box.scrollTop = 0`)
	tb.wait(`!document.querySelector("#latest").hidden`)
	for n := 1; n <= 1600; n++ {
		text := fmt.Sprint("line ", 399+n)
		if n <= invisible {
			text = "\u200e"
		}
		if c.request("msg "+text, "msgok"); n%200 == 0 { // on a busy machine, all of them take longer than one wait
			tb.wait(fmt.Sprintf(`document.querySelector("#latest").textContent.startsWith("%d new")`, n))
		}
	}
}
