package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// TestEndComesIntoSight closes a keyboard. Then the user is at the end, and cannot scroll there.
func TestEndComesIntoSight(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c := s.dial()
	c.lines(0, 40)
	tb := s.open(360, 340)
	tb.waitText("line 39")
	tb.do(twoFrames)
	tb.run(`document.querySelector("#log").scrollTop -= 100`)
	tb.wait(`!document.querySelector("#latest").hidden`)
	tb.do(chromedp.EmulateViewport(360, 640))
	tb.wait(`document.body.clientHeight === 640`)
	c.lines(40, 41)
	tb.waitText("line 40")
	c.lines(41, 55)
	tb.waitText("line 54")
	if tb.do(twoFrames); !get[bool](tb, following) {
		t.Error("the log does not follow")
	}
}

// TestLateStepOfSmoothScroll does what Chromium does if a message arrives during a smooth scroll
// to the end: its last step returns to the old end.
func TestLateStepOfSmoothScroll(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	tb, c := s.reader(), s.dial()
	tb.click("#latest")
	c.lines(100, 101)
	tb.waitText("line 100")
	for _, input := range []struct {
		event   string
		follows bool
	}{
		{`new KeyboardEvent("keydown", { key: "End" })`, true}, // in Firefox, an earlier scroll upwards goes on
		{`new WheelEvent("wheel", { deltaY: 120 })`, true},
		{`new KeyboardEvent("keydown", { key: "PageDown" })`, true},
		{`new WheelEvent("wheel", { deltaY: -120 })`, false},
	} {
		tb.run(`{
			const log = document.querySelector("#log");
			log.dispatchEvent(` + input.event + `);
			log.scrollTop -= 26;
			log.dispatchEvent(new Event("scroll"));
		}`)
		if got := get[bool](tb, following); got != input.follows {
			t.Errorf("after %s, following is %v", input.event, got)
		}
	}
}

// TestSmoothScrollEndsShort does what Chromium does if messages arrive before a smooth scroll has
// reached the end: it stops at the old end.
func TestSmoothScrollEndsShort(t *testing.T) {
	for name, event := range map[string]string{"key": `new KeyboardEvent("keydown", { key: "PageDown" })`, "swipe": `new Event("touchend")`} {
		t.Run(name, func(t *testing.T) {
			s := serve(t, "--spam-rate", "0")
			tb, c := s.reader(), s.dial()
			tb.run(`{
				const log = document.querySelector("#log"), now = performance.now();
				performance.now = () => now; // the scroll lasts as long as the test
				window.oldEnd = log.scrollHeight - log.clientHeight;
				log.dispatchEvent(` + event + `);
			}`)
			c.lines(100, 103)
			tb.waitText("line 102")
			tb.run(`document.querySelector("#log").scrollTop = oldEnd`)
			if tb.do(twoFrames); !get[bool](tb, following) {
				t.Error("the log does not follow")
			}
		})
	}
}

// A click on a message does not stop a smooth scroll, so the scroll still counts as the way to the end.
func TestClickDuringASmoothScroll(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	tb, c := s.reader(), s.dial()
	tb.run(`{
		const log = document.querySelector("#log"), now = performance.now();
		performance.now = () => now; // the scroll lasts as long as the test
		window.oldEnd = log.scrollHeight - log.clientHeight;
		log.dispatchEvent(new KeyboardEvent("keydown", { key: "PageDown" }));
		log.lastElementChild.dispatchEvent(new PointerEvent("pointerdown", { pointerType: "mouse", bubbles: true }));
	}`)
	c.lines(100, 103)
	tb.waitText("line 102")
	tb.run(`document.querySelector("#log").scrollTop = oldEnd`)
	if tb.do(twoFrames); !get[bool](tb, following) {
		t.Error("the log does not follow")
	}
}

// TestSwipeSkipsNoMessages passes an old end that has many messages behind it. A fast swipe does so
// whenever the log has drawn another part of a long conversation.
func TestSwipeSkipsNoMessages(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	tb, c := s.reader(), s.dial()
	tb.run(`{
		const log = document.querySelector("#log"), now = performance.now();
		performance.now = () => now; // the swipe lasts as long as the test
		window.oldEnd = log.scrollHeight - log.clientHeight;
		log.dispatchEvent(new Event("touchend"));
	}`)
	c.lines(100, 300)
	tb.waitText("line 299")
	tb.run(`document.querySelector("#log").scrollTop = oldEnd + 100`)
	if tb.do(twoFrames); get[bool](tb, following) {
		t.Error("the log has jumped to its end")
	}
}

// TestEndOfWireComesIntoSight is TestEndComesIntoSight for the wire view.
func TestEndOfWireComesIntoSight(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c, tb := s.dial(), s.open(1280, 500)
	const list = `document.querySelector("#wire-lines")`
	tb.click("#show-wire")
	c.lines(0, 60)
	tb.wait(list + `.innerText.includes("line 59")`) // in textContent, the next row's hour could follow "line 5"
	tb.run(list + `.scrollTop -= 40`)
	tb.do(twoFrames, chromedp.EmulateViewport(1280, 900))
	tb.wait(`document.body.clientHeight === 900`)
	c.lines(60, 80)
	tb.wait(list + `.innerText.includes("line 79")`)
	if below := get[float64](tb, fmt.Sprintf("%[1]s.scrollHeight - %[1]s.scrollTop - %[1]s.clientHeight", list)); below > 3 {
		t.Errorf("%.0f pixels are below the view", below)
	}
}

// TestFingerBetweenMessages touches the log itself, as a mouse does on its scroll bar.
func TestFingerBetweenMessages(t *testing.T) {
	s := serve(t)
	tb := s.open(360, 640)
	tb.run(`document.querySelector("#log").dispatchEvent(new PointerEvent("pointerdown", { pointerType: "touch", clientX: 100 }))`)
	s.dial().lines(0, 1)
	tb.waitText("line 0")
}

// TestWireFollowsAfterATap unfolds a row, which pushes the end out of sight.
func TestWireFollowsAfterATap(t *testing.T) {
	const list = `document.querySelector("#wire-lines")`
	const below = list + `.scrollHeight - ` + list + `.scrollTop - ` + list + `.clientHeight`
	s := serve(t, "--spam-rate", "0")
	c := s.dial()
	tb := s.open(360, 640)
	tb.click("#show-wire")
	c.lines(0, 20)
	c.request("msg "+strings.Repeat("long ", 100), "msgok")
	c.lines(20, 23)
	tb.wait(list + `.textContent.includes("line 22")`)
	const tap = `[...` + list + `.children].find((row) => row.textContent.includes("long")).focus()`
	tb.run(tap)
	c.lines(23, 30)
	tb.wait(list + `.textContent.includes("line 29") && ` + below + ` > 30`)
	tb.click("#text")
	tb.wait(below + ` < 3`)
	tb.run(tap)
	if tb.click("#wire-hold"); get[int](tb, `Math.round(`+below+`)`) < 30 {
		t.Error("Hold has lost the reader's place")
	}
}
