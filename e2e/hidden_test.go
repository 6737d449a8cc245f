package e2e

import (
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// TestHeightOfAHiddenLog makes the log higher and lower again without a frame, as a status line
// does during a reconnect in the background. Nobody has scrolled.
func TestHeightOfAHiddenLog(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	s.dial().lines(0, 40)
	tb := s.open(360, 640)
	tb.waitText("line 39")
	tb.do(twoFrames)
	tb.run(window + `put("away");
		for (const hidden of [true, false]) {
			document.querySelector("#status").hidden = hidden;
			document.querySelector("#log").scrollTop;
		}
		put("in front")`)
	if tb.do(twoFrames); !get[bool](tb, following) {
		t.Error("the log no longer follows")
	}
}

// TestReturnBeforeTheConnection shows a frozen page before it has its connection again. The missed
// messages are fewer than a log in sight would stop for, but more than the window shows.
func TestReturnBeforeTheConnection(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c, n := s.dial(), s.proxy()
	c.lines(0, 1)
	tb := s.open(360, 340)
	tb.waitText("line 0")
	n.block(true)
	tb.run(window + `put("away"); document.dispatchEvent(new Event("freeze"))`)
	for _, word := range []string{"one ", "two ", "three "} {
		c.request("msg "+strings.Repeat(word, 100), "msgok")
	}
	tb.run(`put("in front")`)
	tb.do(twoFrames)
	n.block(false)
	tb.run(`dispatchEvent(new Event("online"))`)
	tb.wait(`document.querySelector("#latest").textContent === "3 new ↓"`)
}

// TestTitleNeedsNoTimer delays the timer that draws a hidden page by a minute, as Chromium does.
func TestTitleNeedsNoTimer(t *testing.T) {
	s := serve(t)
	tb := s.open(1280, 800)
	tb.run(window + `put("away");
		const timer = setTimeout;
		window.setTimeout = (f, ms) => timer(f, ms ?? 60_000)`)
	s.dial().request("msg hi", "msgok")
	tb.wait(`document.title === "(1) parley"`)
}

// TestVisitWithoutHistory leaves a page that could not connect. The next one knows what was read.
func TestVisitWithoutHistory(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c := s.dial()
	c.lines(0, 5)
	tb := s.open(360, 640)
	tb.waitText("line 4")
	tb.onLoad(`if (sessionStorage.offline) WebSocket = class extends EventTarget {}`)
	tb.run(`sessionStorage.offline = true`)
	tb.do(chromedp.Reload())
	c.lines(5, 85)
	tb.run(`delete sessionStorage.offline`)
	tb.do(chromedp.Reload())
	tb.wait(`document.querySelector("#latest").textContent === "80 new ↓"`)
}

// TestLogWithoutRoom leaves the log only its padding, as the keyboard of a phone can.
func TestLogWithoutRoom(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c := s.dial()
	c.lines(0, 1)
	tb := s.open(360, 640)
	tb.waitText("line 0")
	tb.run(`document.querySelector("#log").style.height = "0"`)
	tb.do(twoFrames)
	c.lines(1, 61)
	const visibility = `getComputedStyle(document.querySelector("#log .text")).visibility` // hides it from the keyboard too
	tb.wait(`document.title === "(60) parley" && ` + visibility + ` === "hidden"`)
	tb.run(`document.querySelector("#log").style.height = ""`)
	tb.wait(visibility + ` === "visible"`)
	tb.wait(`!document.querySelector("#latest").hidden && document.title === "(60) parley"`)
}
