package e2e

import (
	"context"
	"fmt"
	"math"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
)

// reader opens the page on a phone, and scrolls to the middle of a long log.
func (s *server) reader() *tab {
	s.t.Helper()
	c := s.dial()
	for i := range 90 {
		c.request(fmt.Sprintf("msg line %d %s", i, strings.Repeat("and so on ", i%17)), "msgok")
	}
	tb := s.open(390, 844, chromedp.EmulateMobile)
	tb.waitText("line 89 and so on and so on and so on and so on")
	tb.run(`document.querySelector("#log").scrollTop = document.querySelector("#log").scrollHeight / 2`)
	tb.wait(`!document.querySelector("#latest").hidden`)
	return tb
}

// twoFrames waits until the browser has drawn all changes.
var twoFrames = chromedp.Evaluate[chromedp.Void](`new Promise((resolve) =>
	requestAnimationFrame(() => requestAnimationFrame(resolve)))`, chromedp.EvalAwaitPromise)

// firstVisible is an expression for the first visible message and its position in the log.
const firstVisible = `(() => {
	const log = document.querySelector("#log"), top = log.getBoundingClientRect().top;
	const e = [...log.querySelectorAll(".text")].find((e) => e.getBoundingClientRect().top > top);
	return e.textContent.slice(0, 8) + "at " + Math.round(e.getBoundingClientRect().top - top);
})()`

// TestReadingStays checks that the visible messages do not move. It changes the size of the
// window, opens and closes a keyboard, and shows another area meanwhile.
func TestReadingStays(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	tb := s.reader()
	was := get[string](tb, firstVisible)
	same := func(after string) {
		t.Helper()
		tb.do(twoFrames)
		if is := get[string](tb, firstVisible); is != was {
			t.Errorf("after %s the first visible message is %q, and was %q", after, is, was)
		}
	}
	same("nothing")
	for _, size := range [][2]int64{{700, 400}, {390, 480}, {390, 844}} {
		tb.do(chromedp.EmulateViewport(size[0], size[1], chromedp.EmulateMobile))
		tb.wait(fmt.Sprintf(`innerWidth === %d && document.body.clientHeight === %d`, size[0], size[1]))
		tb.wait(`document.documentElement.scrollWidth <= innerWidth && document.querySelector("#log").clientHeight > 150`)
		same(fmt.Sprint(size))
		tb.shot(fmt.Sprintf("phone-%dx%d", size[0], size[1]))
	}
	tb.click("#switch-people")
	tb.wait(`document.body.dataset.view === "people"`)
	s.dial().send("msg sent meanwhile")
	tb.wait(`document.title === "(1) parley"`)
	tb.click("#switch-log")
	tb.waitText("sent meanwhile")
	same("showing the people")
	tb.wait(`document.querySelector("#latest").textContent === "1 new ↓"`)

	// The page draws the log after a scroll, but before it gets the event for that.
	tb.run(`requestAnimationFrame(() => { document.querySelector("#log").scrollTop = 700; });
		document.querySelector("#text").dispatchEvent(new Event("input"))`)
	tb.do(twoFrames)
	if top := get[float64](tb, `document.querySelector("#log").scrollTop`); top != 700 {
		t.Errorf("scrolled to 700, and the log is at %v", top)
	}
}

// TestSlowScroll scrolls up slowly while messages arrive.
func TestSlowScroll(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c := s.dial()
	c.lines(0, 60)
	tb := s.open(390, 844)
	tb.waitText("line 59")
	tb.wait(`document.querySelector("#latest").hidden`)
	was := get[float64](tb, `document.querySelector("#log").scrollTop`)
	for i := range 10 {
		tb.run(`document.querySelector("#log").scrollTop -= 10`)
		tb.do(twoFrames)
		text := fmt.Sprintf("meanwhile %d", i)
		c.send("msg " + text)
		tb.waitText(text)
	}
	tb.do(twoFrames)
	if is := get[float64](tb, `document.querySelector("#log").scrollTop`); is != was-100 {
		t.Errorf("scrolled up by 100 pixels, and the log moved by %v", was-is)
	}
}

// TestSlowDrag drags a scroll bar up and back. A message arrives before each move of the mouse.
func TestSlowDrag(t *testing.T) {
	for _, id := range []string{"log", "wire-lines"} {
		t.Run(id, func(t *testing.T) {
			s := serve(t, "--spam-rate", "0")
			tb, c := s.open(1280, 800), s.dial()
			tb.click("#show-wire")
			c.lines(0, 60)
			tb.waitText("line 59")
			tb.do(twoFrames)
			tb.run(fmt.Sprintf(`window.box = document.getElementById(%q); window.was = box.scrollTop`, id))
			thumb := get[[2]float64](tb, `(({ right, bottom }) => [right - 7, bottom - 24])(box.getBoundingClientRect())`)
			mouse := func(event input.DispatchMouseEventType, up int) {
				tb.do(twoFrames, chromedp.MouseEvent(event, thumb[0], thumb[1]-float64(up), chromedp.ButtonLeft), twoFrames)
			}
			mouse("mousePressed", 0)
			for i := range 6 {
				c.lines(60+i, 61+i)
				mouse("mouseMoved", 2*(i+1))
			}
			tb.wait(`box.scrollTop < was - 20`)
			mouse("mouseMoved", -10)
			mouse("mouseReleased", -10)
			tb.wait(`box.textContent.includes("line 65") && box.scrollHeight - box.scrollTop - box.clientHeight < 3`)
		})
	}
}

// TestHeldBarSkipsNothing reaches the end of the drawn part while the mouse rests on the scroll bar,
// as it does on the arrow.
func TestHeldBarSkipsNothing(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	tb := s.open(1280, 800)
	tb.fallBehind(s.dial(), 0)
	tb.run(`box.dispatchEvent(new PointerEvent("pointerdown", { clientY: 700 })); box.scrollTop = box.scrollHeight`)
	tb.do(twoFrames)
	tb.run(`dispatchEvent(new PointerEvent("pointerup", { clientY: 700 }))`)
	if tb.do(twoFrames); get[bool](tb, following) {
		t.Error("the log has jumped to its end")
	}
	tb.waitText("line 1100")
}

// TestPinch zooms in. The page must not get smaller.
func TestPinch(t *testing.T) {
	s := serve(t)
	tb := s.open(390, 844, chromedp.EmulateMobile)
	tb.do(chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		_, err := cdp.Call(ctx, t, emulation.SetPageScaleFactor, emulation.SetPageScaleFactorParams{PageScaleFactor: 2})
		return err
	}))
	tb.wait(`Math.abs(visualViewport.scale - 2) < 0.01`)
	tb.do(twoFrames)
	if height := get[float64](tb, `document.body.getBoundingClientRect().height`); height < 843 || height > 845 {
		t.Errorf("the height of the page is %v, want 844", height)
	}
}

// TestDraftGrows changes the height of the draft, and so that of the log. At the end, the log
// follows. After the user has scrolled up a little, the position stays.
func TestDraftGrows(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c := s.dial()
	c.lines(0, 40)
	tb := s.open(360, 640)
	tb.waitText("line 39")
	draft := func(lines int) {
		t.Helper()
		for _, part := range strings.SplitAfter(strings.Repeat("a few words that fill a line of the draft ", lines), " ") {
			tb.do(chromedp.SendKeys(chromedp.CSS("#text"), part), twoFrames)
		}
	}
	const toEnd = `(({ scrollHeight, scrollTop, clientHeight }) => scrollHeight - scrollTop - clientHeight)(document.querySelector("#log"))`
	atEnd := func(after string) {
		t.Helper()
		tb.do(twoFrames)
		if left := get[float64](tb, toEnd); left > 2 || !get[bool](tb, `document.querySelector("#latest").hidden`) {
			tb.shot("phone-draft-lost")
			t.Errorf("after %s the log ends %.0f pixels further down", after, left)
		}
	}
	lines := func(after string, want int) {
		t.Helper()
		// The text area is as high as the draft, without a scroll bar.
		if got := get[[]int](tb, `(({ clientHeight, scrollHeight }) => [Math.floor(clientHeight / 23), scrollHeight - clientHeight])(document.querySelector("#text"))`); got[0] != want || got[1] > 0 {
			t.Errorf("%s: the text area has %d lines, want %d, and hides %d pixels", after, got[0], want, got[1])
		}
	}
	lines("no draft", 1)
	draft(2)
	lines("a short draft", 3)
	draft(2)
	atEnd("a draft of four lines")
	c.send("msg the newest")
	tb.waitText("the newest")
	atEnd("a message during a draft")
	tb.shot("phone-draft")
	tb.do(chromedp.KeyEvent("\r"))
	tb.wait(`document.querySelector("#text").value === ""`)
	atEnd("sending it")
	tb.click("#switch-people")
	c.send("msg unseen " + strings.Repeat("and high ", 40))
	tb.wait(`document.title === "(1) parley"`)
	tb.click("#switch-log")
	atEnd("showing the people")
	for _, height := range []int64{400, 900, 640} {
		tb.do(chromedp.EmulateViewport(360, height))
		tb.wait(fmt.Sprintf(`innerHeight === %d`, height))
		atEnd(fmt.Sprintf("a window %d high", height))
	}
	// The user scrolls up by less than the height of the draft. Without the draft, the end of
	// the log is visible. With it, the position is the same as before.
	draft(4)
	tb.run(`document.querySelector("#log").scrollTop -= 60`)
	tb.wait(`!document.querySelector("#latest").hidden`)
	was := get[string](tb, firstVisible)
	for _, text := range []string{"", get[string](tb, `document.querySelector("#text").value`)} {
		tb.run(fmt.Sprintf(`{ const text = document.querySelector("#text"); text.value = %s; text.dispatchEvent(new Event("input")); }`, quote(text)))
		tb.do(twoFrames)
	}
	if is := get[string](tb, firstVisible); is != was || get[bool](tb, `document.querySelector("#latest").hidden`) {
		t.Errorf("after the draft is back, the first visible message is %q, and was %q", is, was)
	}

	// The wire view follows its end like the log.
	tb.click("#show-wire")
	for _, height := range []int64{400, 900, 500} {
		tb.do(chromedp.EmulateViewport(360, height))
		tb.wait(fmt.Sprintf(`innerHeight === %d`, height))
		tb.do(twoFrames)
		line := fmt.Sprint("the height is ", height) // it need not stay the last, because the page asks for the users
		c.request("msg "+line, "msgok")
		tb.wait(fmt.Sprintf(`document.querySelector("#wire-lines").textContent.includes(%s)`, quote(line)))
		tb.do(twoFrames)
		if left := get[float64](tb, strings.ReplaceAll(toEnd, "#log", "#wire-lines")); left > 2 {
			t.Errorf("in a window %d high the wire view ends %.0f pixels further down", height, left)
		}
	}
}

// following is true if the log is at its end, and follows it.
const following = `document.querySelector("#latest").hidden &&
	(({ scrollHeight, scrollTop, clientHeight }) => scrollHeight - scrollTop - clientHeight < 3)(document.querySelector("#log"))`

// TestWiderAndLower turns a phone. Fewer lines move the log up, and then a lower box hides its end.
func TestWiderAndLower(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	tb := s.reader()
	tb.click("#latest")
	for _, size := range [][2]int64{{390, 800}, {844, 390}, {390, 844}, {600, 700}} {
		tb.do(chromedp.EmulateViewport(size[0], size[1], chromedp.EmulateMobile))
		tb.wait(fmt.Sprintf(`innerWidth === %d && document.body.clientHeight === %d`, size[0], size[1]))
		tb.do(twoFrames)
		if !get[bool](tb, following) {
			t.Fatalf("at %v the log no longer follows", size)
		}
	}
}

// TestRoundedEnd moves the log up by a pixel, as Chromium does if the user scrolls down at the end.
// More such steps are a slow scroll, even if a message arrives after each.
func TestRoundedEnd(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	tb, c := s.reader(), s.dial()
	tb.click("#latest")
	step := func(i int) {
		tb.run(`document.querySelector("#log").scrollTop -= 1`)
		tb.do(twoFrames)
		c.lines(i, i+1)
		tb.waitText(fmt.Sprint("line ", i))
	}
	if step(100); !get[bool](tb, following) {
		t.Error("the log no longer follows")
	}
	for i := range 5 {
		step(101 + i)
	}
	if get[bool](tb, following) {
		t.Error("new messages undo a slow scroll")
	}
}

// TestEndKey checks that the key End needs no animation, during which the end could move on.
func TestEndKey(t *testing.T) {
	tb := serve(t, "--spam-rate", "0").reader()
	if !get[bool](tb, `document.querySelector("#log").dispatchEvent(new KeyboardEvent("keydown", { key: "End" })), `+following) {
		t.Error("the log does not follow at once")
	}
}

// TestFollowsWithoutFocus has a window on a projector. The room drops its first unread message.
func TestFollowsWithoutFocus(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c := s.dial()
	tb := s.open(1280, 800)
	tb.run(window + `put("behind")`)
	from := 0
	for _, to := range []int{1, 200, 400, 500, 600, 700, 800, 900, 1000, 1001} { // a busy browser is slow
		c.lines(from, to)
		tb.waitText(fmt.Sprint("line ", to-1))
		from = to
	}
	if !get[bool](tb, following) {
		t.Error("the log no longer follows")
	}
}

// TestWireStays reads older lines of a full wire view, which drops a line for each new one.
func TestWireStays(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c := s.dial()
	tb := s.open(1280, 800)
	c.lines(0, 500)
	tb.waitText("line 499")
	tb.click("#show-wire")
	tb.do(twoFrames)
	tb.run(`window.row = document.querySelector("#wire-lines").children[300]; row.scrollIntoView({ block: "nearest" })`)
	tb.do(twoFrames)
	was := get[float64](tb, `row.getBoundingClientRect().top`)
	c.lines(500, 505)
	tb.waitText("line 504")
	if moved := get[float64](tb, `row.getBoundingClientRect().top`) - was; math.Abs(moved) > 10 {
		t.Errorf("the line moved by %.0f pixels", moved)
	}
}

// TestWireFollowsAfterAnotherWindow leaves the window while a row has the focus, and returns. The
// browser then sends these two events, but the row stays the active element.
func TestWireFollowsAfterAnotherWindow(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c := s.dial()
	tb := s.open(1280, 800)
	tb.click("#show-wire")
	tb.do(twoFrames)
	tb.run(`window.list = document.querySelector("#wire-lines"); window.row = list.lastElementChild; row.focus()`)
	c.lines(0, 100)
	tb.waitText("line 99")
	tb.run(`for (const type of ["focusout", "focusin"]) row.dispatchEvent(new FocusEvent(type, { bubbles: true }))`)
	tb.do(twoFrames)
	if below := get[float64](tb, `list.scrollHeight - list.scrollTop - list.clientHeight`); below > 2 {
		t.Errorf("the view is %.0f pixels above its end", below)
	}
	tb.run(`row.blur()`)
	c.lines(100, 101)
	tb.waitText("line 100")
	if !get[bool](tb, `list.lastElementChild.tabIndex === 0`) {
		t.Error("Tab leads to an old row, where the view would stop")
	}
}

// TestSecondSearch searches again at the end of the results. The best matches must be visible.
func TestSecondSearch(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c := s.dial()
	c.request("stamp", "modeok") // answers wait for the disk
	for range 15 {
		c.request("msg apple", "msgok")
		c.request("msg pear", "msgok")
	}
	tb := s.open(1280, 800)
	tb.click("#show-search")
	const list = `document.querySelector("#search-list")`
	for _, word := range []string{"apple", "pear"} {
		tb.run(fmt.Sprintf(`document.querySelector("#search-words").value = %q; document.querySelector("#search-form").requestSubmit()`, word))
		tb.wait(fmt.Sprintf(`%s.textContent.includes(%q)`, list, word))
		if top := get[float64](tb, list+`.scrollTop`); top != 0 {
			t.Errorf("the results for %s begin at pixel %v", word, top)
		}
		tb.run(list + `.scrollTop = 300`)
	}
}

// TestMissedInAnotherArea shows something else on a phone while many messages arrive. Then the log
// stops at the first of them.
func TestMissedInAnotherArea(t *testing.T) {
	t.Run("people", func(t *testing.T) { missBetween(t, "#switch-people", "#switch-log") })
	t.Run("search", func(t *testing.T) { missBetween(t, "#show-search", "#search .choices button") })
}

func missBetween(t *testing.T, away, back string) {
	s := serve(t, "--spam-rate", "0", "--history", filepath.Join(t.TempDir(), "history.db"))
	tb := s.open(390, 844, chromedp.EmulateMobile)
	tb.click(away)
	tb.do(twoFrames)
	s.dial().lines(0, 60)
	tb.wait(`document.title === "(60) parley"`)
	tb.click(back)
	tb.do(twoFrames)
	if is := get[string](tb, firstVisible); !strings.HasPrefix(is, "line 0at") || get[string](tb, "document.title") != "(60) parley" {
		t.Errorf("the first visible message is %q, and the title %q", is, get[string](tb, "document.title"))
	}
}

// TestDiscardWhileReading removes the first visible message with each of its buttons. The next one stays where it is.
func TestDiscardWhileReading(t *testing.T) {
	for _, button := range []string{"first-of-type", "last-of-type"} {
		t.Run(button, func(t *testing.T) { removeFirstVisible(t, button) })
	}
}

func removeFirstVisible(t *testing.T, button string) {
	tb := serve(t, "--spam-block", "1s").open(1280, 400)
	tb.flood(30)
	tb.wait(`document.querySelectorAll(".refused").length === 20`)
	tb.run(`window.first = document.querySelectorAll(".refused")[2]; window.next = first.nextSibling; first.scrollIntoView()`)
	tb.wait(`!document.querySelector("#latest").hidden`)
	was := get[float64](tb, `next.getBoundingClientRect().top`)
	tb.wait(`!first.querySelector("button").disabled`)
	tb.run(`first.querySelector("button:` + button + `").click()`)
	tb.wait(`!first.isConnected`)
	if moved := get[float64](tb, `next.getBoundingClientRect().top`) - was; math.Abs(moved) > 2 {
		t.Errorf("the next message moved by %.0f pixels", moved)
	}
}

// TestMessageLeavesPositionAlone counts writes to the position, because each one ends a smooth scroll in WebKit.
func TestMessageLeavesPositionAlone(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	tb, c := s.reader(), s.dial()
	c.lines(100, 101)
	tb.waitText("line 100")
	tb.run(`{
		const log = document.querySelector("#log"), top = log.scrollTop;
		window.writes = 0;
		Object.defineProperty(log, "scrollTop", { get: () => top, set: () => writes++ });
	}`)
	c.lines(101, 102)
	tb.waitText("line 101")
	if writes := get[int](tb, `writes`); writes > 0 {
		t.Errorf("the page has set the position %d times", writes)
	}
}

// TestEndOfDrawnPartIsNotTheEnd scrolls in one long step, as the focus on a link or PgDn in a tall
// log does. The log must draw the next part, however many messages it shows at once.
func TestEndOfDrawnPartIsNotTheEnd(t *testing.T) {
	for name, test := range map[string]struct{ height, invisible int }{
		"ordinary":        {900, 0},
		"tall log":        {5400, 0},
		"invisible texts": {900, 700},
	} {
		t.Run(name, func(t *testing.T) {
			s := serve(t, "--spam-rate", "0")
			tb, c := s.open(1400, int64(test.height)), s.dial()
			tb.fallBehind(c, test.invisible)
			tb.run(`document.querySelector("#log").lastElementChild.scrollIntoView()`)
			tb.waitText("line 1100")
			tb.do(twoFrames)
			if get[bool](tb, following) {
				t.Error("the log has jumped to its end")
			}
		})
	}
}

// TestReadingStaysWithoutIDs restarts the server without its history, so all old messages lose their IDs.
// The log draws only those around the reader's place.
func TestReadingStaysWithoutIDs(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c := s.dial()
	c.lines(0, 300)
	tb := s.open(1280, 800)
	tb.waitText("line 299")
	c.lines(300, 1180)
	tb.waitText("line 1179")
	tb.run(`document.querySelector("#log").scrollTop = 1000`)
	tb.wait(`!document.querySelector("#latest").hidden`)
	s.stop()
	tb.wait(`!document.querySelector("#retry").hidden`)
	s.dir = t.TempDir()
	s.start()
	tb.waitState("anonymous")
	c = s.dial()
	c.lines(2000, 2003)
	tb.waitText("line 2002")
	tb.run(`document.querySelector("#log").scrollTop += 50`)
	tb.do(twoFrames)
	was := get[string](tb, firstVisible)
	c.lines(2003, 2303)
	tb.wait(`document.querySelector("#latest").textContent === "303 new ↓"`)
	if tb.do(twoFrames); get[string](tb, firstVisible) != was {
		t.Errorf("the first visible message is %q, and was %q", get[string](tb, firstVisible), was)
	}
}
