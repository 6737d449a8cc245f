package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
)

// sibling opens the page in another tab of the same browser window.
func (tb *tab) sibling(s *server) *tab {
	tb.t.Helper()
	ctx, cancel := chromedp.NewContext(tb.ctx)
	tb.t.Cleanup(cancel)
	if err := chromedp.Do(ctx); err != nil {
		tb.t.Fatal(err)
	}
	other := &tab{tb.t, ctx}
	other.visit(s)
	other.wait(`["anonymous", "authorized"].includes(document.body.dataset.state)`)
	return other
}

const draft = `document.querySelector("#text").value`

// TestDraftsOfTwoTabs checks that each tab has its own drafts. They survive a change of the
// conversation, even if the browser stores nothing.
func TestDraftsOfTwoTabs(t *testing.T) {
	s := serve(t)
	s.user("bob")
	for name, prepare := range map[string]string{
		"stored":    "",
		"forbidden": `Storage.prototype.setItem = Storage.prototype.getItem = Storage.prototype.removeItem = () => { throw new Error("no") }`,
	} {
		t.Run(name, func(t *testing.T) {
			first := s.open(1280, 800)
			first.run(prepare)
			first.do(chromedp.SendKeys(chromedp.CSS("#text"), "half a thought"))
			second := first.sibling(s)
			if got := get[string](second, draft); got != "" {
				t.Errorf("another tab starts with the draft %q", got)
			}
			second.send("something else")
			first.wait(`document.querySelector("#people-list").textContent.includes("bob")`)
			first.run(`[...document.querySelectorAll("#people-list .row")].find((e) => e.textContent.includes("bob")).click()`)
			first.wait(draft + ` === ""`)
			first.run(`document.querySelector("#conversations .row").click()`)
			first.wait(draft + ` === "half a thought"`)
		})
	}
}

// TestQuickEnter presses Enter so soon after a change of the conversation that the browser has
// drawn no frame. The old conversation's draft must not go to the new one.
func TestQuickEnter(t *testing.T) {
	s := serve(t)
	s.user("bob")
	carol := s.user("carol")
	tb := s.open(1280, 800)
	tb.logIn("alice")
	tb.wait(`document.querySelector("#people-list").textContent.includes("bob")`)
	for _, change := range []string{`#conversations .row`, `#conversations .close`} {
		tb.run(`[...document.querySelectorAll("#people-list .row")].find((e) => e.textContent.includes("bob")).click()`)
		tb.wait(`document.querySelector("#title").textContent === "bob"`)
		tb.run(draft + ` = ""`)
		tb.do(chromedp.SendKeys(chromedp.CSS("#text"), "only for bob"))
		tb.run(fmt.Sprintf(`document.querySelector(%q).click(); document.querySelector("#compose").requestSubmit()`, change))
		tb.wait(draft + ` === ""`)
		tb.send("for everybody")
		if got := carol.expect("msg alice "); got != "msg alice for everybody" {
			t.Errorf("after a click on %s, everybody got %q", change, got)
		}
	}
}

// TestTypingAfterClose closes another conversation. The next sentence must stay in the open one.
func TestTypingAfterClose(t *testing.T) {
	s := serve(t)
	tb := s.open(1280, 800)
	tb.logIn("alice")
	for _, name := range []string{"bob", "eve"} {
		s.user(name).send("privmsg alice hello")
		tb.wait(`document.querySelector("#conversations-list").textContent.includes(` + quote(name) + `)`)
	}
	tb.click("#conversations li:nth-child(2) .row")
	tb.click("#conversations li:nth-child(3) .close")
	tb.do(chromedp.KeyEvent("the secret"))
	tb.wait(draft + ` === "the secret"`)
	if got := get[string](tb, `document.querySelector("#title").textContent`); got != "bob" {
		t.Errorf("the text is in the conversation %q", got)
	}
}

// On the button, a space would open the dialog again, and the next word would become the user's name.
func TestTypingAfterCancelledLogin(t *testing.T) {
	tb := serve(t).open(1280, 800)
	tb.click("#show-login")
	tb.wait(`document.activeElement.id === "login-name"`)
	tb.click("#login-cancel")
	tb.wait(`document.activeElement.id === "text"`)
	tb.do(chromedp.EmulateViewport(400, 700))
	tb.click(`#switcher [data-view="people"]`) // hides the draft
	tb.click("#show-login")
	tb.click("#login-cancel")
	tb.wait(`document.activeElement === document.body`)
}

func TestTypingAfterSearch(t *testing.T) {
	tb := serve(t).open(1280, 800)
	tb.click("#show-search")
	tb.click("#search .choices button")
	tb.wait(`document.activeElement.id === "text"`)
}

// enter presses Enter in one event, so that the page can cancel it.
func enter(held bool) chromedp.Action[chromedp.Void] {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		_, err := cdp.Call(ctx, t, input.DispatchKeyEvent, input.DispatchKeyEventParams{
			Type: input.DispatchKeyEventTypeKeyDown, Key: "Enter", Text: "\r", WindowsVirtualKeyCode: 13, AutoRepeat: &held,
		})
		return err
	})
}

// TestHeldEnter holds Enter down while the focus moves to a draft, as it does after a login.
func TestHeldEnter(t *testing.T) {
	s := serve(t)
	carol := s.user("carol")
	tb := s.open(1280, 800)
	tb.logIn("alice")
	tb.do(chromedp.SendKeys(chromedp.CSS("#text"), "half"), enter(true), chromedp.KeyEvent(" and whole\r"))
	if got := carol.expect("msg alice "); got != "msg alice half and whole" {
		t.Errorf("everybody got %q", got)
	}
}

// TestDoubleEnter presses Enter twice on a conversation, so the second one reaches its draft.
func TestDoubleEnter(t *testing.T) {
	s := serve(t)
	carol := s.user("carol")
	tb := s.open(1280, 800)
	tb.logIn("alice")
	tb.do(chromedp.SendKeys(chromedp.CSS("#text"), "half"))
	tb.run(`Object.defineProperty(KeyboardEvent.prototype, "timeStamp", { value: 1 }), null`) // however busy the machine is
	tb.run(`document.querySelector("#conversations .row").focus()`)
	tb.do(enter(false), enter(false), chromedp.KeyEvent(" and whole\r"))
	if got := carol.expect("msg alice "); got != "msg alice half and whole" {
		t.Errorf("everybody got %q", got)
	}
}

// TestDoubleTap must not send a draft. On a phone, the first tap may close what has covered Send.
func TestDoubleTap(t *testing.T) {
	s := serve(t)
	carol := s.user("carol")
	tb := s.open(360, 640)
	tb.logIn("alice")
	tap := func(css string, count int) {
		tb.run(fmt.Sprintf(`document.querySelector(%q).dispatchEvent(new MouseEvent("click", { detail: %d, cancelable: true }))`, css, count))
	}
	tb.do(chromedp.SendKeys(chromedp.CSS("#text"), "half"))
	tap("#log", 1)
	tap("#send", 2)
	tb.do(chromedp.KeyEvent(" and whole"))
	tap("#send", 1)
	if got := carol.expect("msg alice "); got != "msg alice half and whole" {
		t.Errorf("everybody got %q", got)
	}
}

// edit runs a command of the browser's Edit menu.
func edit(command string) chromedp.Action[chromedp.Void] {
	return chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		_, err := cdp.Call(ctx, t, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: input.DispatchKeyEventTypeKeyDown, Commands: []string{command}})
		return err
	})
}

// TestUndo must not bring a private text into the public draft.
func TestUndo(t *testing.T) {
	s := serve(t)
	s.user("bob")
	tb := s.open(1280, 800)
	tb.logIn("alice")
	tb.wait(`document.querySelector("#people-list").textContent.includes("bob")`)
	tb.run(`[...document.querySelectorAll("#people-list .row")].find((e) => e.textContent.includes("bob")).click()`)
	tb.do(chromedp.KeyEvent("secret"), edit("selectAll"), edit("delete"))
	tb.click("#conversations .row")
	tb.do(chromedp.KeyEvent("hello"))
	tb.wait(draft + ` === "hello"`)
	for range 8 {
		if tb.do(edit("undo")); !strings.HasPrefix("hello", get[string](tb, draft)) {
			t.Fatalf("the public draft is %q", get[string](tb, draft))
		}
	}
	tb.wait(draft + ` === ""`)
}

// TestLongPaste pastes more than a message may have. The page rejects that, and the draft stays.
func TestLongPaste(t *testing.T) {
	s := serve(t)
	tb := s.open(1280, 800)
	paste := func(where, text string) {
		t.Helper()
		tb.run(fmt.Sprintf(`document.addEventListener("copy", (event) => {
			event.clipboardData.setData("text/plain", %s);
			event.preventDefault();
		}, { once: true }), document.querySelector(%q).focus()`, text, where))
		tb.do(edit("copy"), edit("paste"))
	}
	paste("#text", `"before "`)
	paste("#text", `"some words ".repeat(100_000)`)
	tb.wait(`document.querySelector("#hint").textContent.startsWith("Not inserted")`)
	paste("#text", `"after"`)
	tb.wait(`document.querySelector("#hint").textContent === ""`)
	if got := get[string](tb, draft); got != "before after" {
		t.Errorf("the draft has %d characters: %.40q", len(got), got)
	}
	tb.click("#show-search")
	paste("#search-words", `"some words ".repeat(10_000)`)
	tb.do(chromedp.KeyEvent("\r"))
	tb.wait(`document.querySelector("#search-status").textContent === "No messages found."`)
}

// TestDraftChangesTwice changes the height of the draft twice in one frame. The page must
// not take that for a scroll of the user.
func TestDraftChangesTwice(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c := s.dial()
	c.lines(0, 40)
	tb := s.open(360, 640)
	tb.waitText("line 39")
	high := quote(strings.Repeat("several lines ", 12))
	set := `((value) => { const text = document.querySelector("#text"); text.value = value; text.dispatchEvent(new Event("input")); return text.offsetHeight; })`
	tb.run(set + `(` + high + `)`)
	tb.do(twoFrames)
	tb.run(set + `(""), ` + set + `(` + high + `)`)
	tb.do(twoFrames)
	// The wire view changes the height too.
	const toggle = `document.querySelector("#show-wire").click(), document.querySelector("#log").offsetHeight;`
	tb.run(toggle)
	tb.do(twoFrames)
	tb.run(toggle + toggle)
	tb.do(twoFrames)
	c.send("msg the newest")
	tb.waitText("the newest")
	tb.do(twoFrames)
	if !get[bool](tb, `document.querySelector("#latest").hidden`) {
		t.Error("the log no longer follows")
	}
}

// TestCompletionStaysInItsConversation presses Tab in a private draft, and again in the public one.
func TestCompletionStaysInItsConversation(t *testing.T) {
	s := serve(t)
	s.user("bob")
	tb := s.open(1280, 800)
	tb.click("#people-list button")
	tb.do(chromedp.KeyEvent("secret b\t"))
	tb.wait(draft + ` === "secret bob "`)
	tb.click("#conversations-list button")
	tb.do(chromedp.KeyEvent("\t"))
	if got := get[string](tb, draft); got != "" {
		t.Errorf("the public draft is %q", got)
	}
}

// A small phone's keyboard leaves little height. Neither the advice of an empty room nor the wire
// view may take the place of the draft.
func TestNothingCoversSend(t *testing.T) {
	tb := serve(t).open(360, 280)
	const covering = `["#send", "#text", "#switcher"].flatMap((css) => {
		const e = document.querySelector(css), box = e.getBoundingClientRect();
		return [box.top + 2, box.bottom - 2].some((y) => !e.contains(document.elementFromPoint(box.x + box.width / 2, y))) ? css : [];
	}).join()`
	tb.wait(`!document.querySelector("#empty").hidden`)
	for _, change := range []string{
		`null`,
		`document.querySelector("#text").focus(), document.execCommand("insertText", false, "several lines ".repeat(8))`,
		`document.querySelector("#show-wire").click()`,
	} {
		tb.run(change)
		tb.do(twoFrames)
		if got := get[string](tb, covering); got != "" {
			t.Errorf("after %s, something covers %s", change, got)
		}
	}
}

// In a low window, the wire view gives way, so that the highest draft leaves room for a message.
func TestDraftAndWireViewLeaveAMessage(t *testing.T) {
	tb := serve(t).open(1300, 500)
	tb.run(`document.querySelector("#show-wire").click()`)
	tb.run(`document.querySelector("#text").focus(), document.execCommand("insertText", false, "several lines ".repeat(80))`)
	tb.do(twoFrames)
	if got := get[int](tb, `document.querySelector("#log").clientHeight`); got <= 26 {
		t.Errorf("the log has %d pixels, so it draws nothing", got)
	}
}

// With large text, the padding of a log without room is as high as a usual message.
func TestLargeTextWithoutRoomIsUnread(t *testing.T) {
	s := serve(t)
	tb := s.open(360, 300)
	tb.run(`document.documentElement.style.fontSize = "24px"`)
	tb.run(`document.querySelector("#text").focus(), document.execCommand("insertText", false, "word ".repeat(12))`)
	tb.do(twoFrames)
	s.user("bob").send("msg hello")
	tb.wait(`document.title.startsWith("(1)")`)
}
