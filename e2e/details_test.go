package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// TestWireView checks the time and the direction of lines. It points at them, and moves the
// focus to them, to see their meanings and rules.
func TestWireView(t *testing.T) {
	s := serve(t)
	c := s.dial()
	tb := s.open(1280, 800)
	tb.click("#show-wire")
	c.send("msg a first line")
	tb.send("hello")
	c.expect("msg Anonymous2 hello")
	tb.wait(`[...document.querySelectorAll("#wire-lines .raw")].some((e) => e.textContent.startsWith("msgok 1 "))`)
	const row = `[...document.querySelectorAll("#wire-lines li")].find((e) => /%s/.test(e.querySelector(".raw").textContent))`
	for _, line := range []struct{ form, direction, means, rules string }{
		{`^stamp$`, "to the server", "number and date every message", "X-3"},
		{`^modeok$`, "from the server", "the mode has changed", "P-41, X-3"},
		{`^@\d+ .* msg Anonymous1 a first line$`, "from the server", "Anonymous1 sent this to everybody", "P-50, X-3"},
		{`^msg hello$`, "to the server", "send this to everybody", "P-50"},
		{`^msgok 1 `, "from the server", "the message went to 1 recipient", "P-50, X-4"},
	} {
		e := fmt.Sprintf(row, line.form)
		tb.wait(e)
		tb.run(`document.querySelector("#wire-means").textContent = ""`)
		tb.do(twoFrames) // that changes the height of the list
		tb.run(e + `.scrollIntoView({ block: "nearest" })`)
		tb.do(twoFrames)
		explained := fmt.Sprintf(`document.querySelector("#wire-means").textContent.includes(%s)
			&& document.querySelector("#wire-means .rules").textContent === %s`, quote(line.means), quote(line.rules))
		at := get[[]float64](tb, fmt.Sprintf(`(() => { const r = %s.getBoundingClientRect(); return [r.x + 150, r.y + r.height / 2]; })()`, e))
		tb.do(chromedp.MouseEvent(chromedp.MouseMoved, 5, 5), chromedp.MouseEvent(chromedp.MouseMoved, at[0], at[1]))
		tb.wait(explained)
		tb.do(chromedp.MouseEvent(chromedp.MouseMoved, 5, 5))
		tb.run(fmt.Sprintf(`document.querySelector("#wire-means").textContent = ""; %s.focus()`, e))
		tb.wait(explained)
		if got := get[string](tb, e+`.querySelector(".sign").ariaLabel`); got != line.direction {
			t.Errorf("%s: direction %q, want %q", line.form, got, line.direction)
		}
		tb.wait(`/^\d\d?:\d\d:\d\d/.test(` + e + `.querySelector("time").textContent)`)
	}
	// Tab reaches only the row that had the focus last; the arrow keys reach the others.
	tb.do(chromedp.KeyEvent(kb.ArrowUp), chromedp.KeyEvent(kb.Home))
	tb.wait(`document.activeElement === document.querySelector("#wire-lines li") && document.activeElement.tabIndex === 0
		&& document.querySelectorAll('#wire-lines [tabindex="0"]').length === 1`)

	// A row shows the whole of a long line only while it has the focus.
	text := strings.Repeat("\u05d0a", 5000)
	c.request("msg "+text, "msgok")
	tb.wait(fmt.Sprintf(row, "\u05d0a"))
	tb.run(fmt.Sprintf(`window.long = `+row, "\u05d0a"))
	for _, focused := range []bool{false, true, false} {
		tb.run(fmt.Sprintf(`%t ? long.focus() : long.blur()`, focused))
		if whole := get[bool](tb, fmt.Sprintf(`long.querySelector(".raw").textContent.endsWith(%s)`, quote(text))); whole != focused {
			t.Errorf("whole line visible: %t; row has the focus: %t", whole, focused)
		}
	}
}

// TestFocusStays presses buttons that then disappear. Another element must get the focus.
func TestFocusStays(t *testing.T) {
	s := serve(t, "--spam-block", "1s")
	c := s.dial()
	tb := s.open(1280, 800)
	tb.logIn("alice")
	focused := func(after string) {
		t.Helper()
		tb.do(twoFrames)
		if get[bool](tb, `document.activeElement === document.body`) {
			t.Errorf("the focus is lost after %s", after)
		}
	}
	press := func(element string) {
		t.Helper()
		tb.wait(element)
		tb.wait(`(` + element + `.focus(), document.activeElement === ` + element + `)`) // it may be disabled or hidden for a moment
		tb.do(chromedp.KeyEvent(kb.Enter))
		focused(element)
	}
	tb.flood(12)
	tb.wait(`document.querySelectorAll(".refused").length === 2`)
	press(`document.querySelector(".why button")`)
	c.expect("msg alice thing 1")
	press(`document.querySelector(".why button:last-child")`)
	tb.wait(`!document.querySelector(".refused")`)
	c.send("privmsg alice psst")
	c.request("login bob", "loginok")
	c.send("privmsg alice psst")
	press(`document.querySelector("#conversations .close")`)
	tb.wait(`document.querySelectorAll("#conversations li").length === 1`)
	press(`document.querySelector("#show-wire")`)
	press(`document.querySelector("#hide-wire")`)
	s.stop()
	press(`document.querySelector("#retry")`)
	tb.wait(`document.querySelector("#status").contains(document.activeElement)`) // in the draft, one more Enter would send it
	tb.wait(`(document.querySelector("#retry").focus(), document.activeElement.id === "retry")`)
	tb.wait(`dispatchEvent(new Event("online")) && document.activeElement.id !== "retry"`)
	tb.wait(`document.activeElement.id === "status"`)
}

// TestCopying copies the log. The copy has names and texts, but no buttons or hidden parts.
func TestCopying(t *testing.T) {
	s := serve(t)
	c := s.dial()
	for _, text := range []string{"one", "two", strings.Repeat("long ", 300)} {
		c.request("msg "+text, "msgok")
	}
	tb := s.open(1280, 800)
	tb.wait(`document.querySelectorAll("#log .text").length === 3`)
	got := get[string](tb, `getSelection().selectAllChildren(document.querySelector("#log")), getSelection().toString().replace(/\s+/g, " ")`)
	if !regexp.MustCompile(`^Today Anonymous1 [0-9:]+( [AP]M)? one Anonymous1: two Anonymous1: (long )+$`).MatchString(got) {
		t.Errorf("copied %q", got)
	}
}

// TestComposing presses Tab and Enter in an input method. The page must ignore them.
func TestComposing(t *testing.T) {
	s := serve(t)
	c := s.user("tina")
	tb := s.open(1280, 800)
	tb.wait(`document.querySelector("#people-list").textContent.includes("tina")`)
	tb.do(chromedp.Focus(chromedp.CSS("#text")), chromedp.KeyEvent("ti"))
	tb.run(`for (const key of ["Tab", "Enter"]) document.querySelector("#text").dispatchEvent(
		new KeyboardEvent("keydown", { key, isComposing: true, bubbles: true, cancelable: true }))`)
	if got := get[string](tb, `document.querySelector("#text").value`); got != "ti" {
		t.Errorf("the text is %q", got)
	}
	tb.do(chromedp.KeyEvent(kb.Tab + "hi" + kb.Enter))
	c.expect("msg Anonymous2 tina: hi")
}

// window defines a function that puts the window in front, behind another one, away, or behind a
// screen lock. Many systems report a window behind another one as visible, and a locked one as focused.
const window = `window.put = (where) => {
	document.hasFocus = () => where === "in front" || where === "locked";
	Object.defineProperty(document, "hidden", { value: where === "away" || where === "locked", configurable: true });
	window.dispatchEvent(new Event(document.hasFocus() ? "focus" : "blur"));
	document.dispatchEvent(new Event("visibilitychange"));
};`

// TestTitleOfAHiddenWindow checks the number of unread messages in the title while the
// browser draws no frames. One window was put away, and the other is a new background tab.
func TestTitleOfAHiddenWindow(t *testing.T) {
	s := serve(t)
	away, behind := s.open(1280, 800), blank(t, 1280, 800)
	away.run(window + `window.requestAnimationFrame = () => {};
		document.querySelector("#text").dispatchEvent(new Event("input"));
		put("away")`)
	behind.onLoad(window + `window.requestAnimationFrame = () => {}; window.ResizeObserver = class { observe() {} }; put("away")`)
	behind.visit(s)
	behind.waitState("anonymous")
	s.dial().send("msg are you there?")
	away.wait(`document.title === "(1) parley"`)
	behind.wait(`document.title === "(1) parley"`)
}

// TestNotifications turns notifications on. They must report private messages, and messages
// with the user's name, while the window has no focus.
func TestNotifications(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c := s.user("tina")
	tb := s.open(1280, 800)
	tb.logIn("alice")
	// A headless browser shows no notifications and asks for no permission.
	tb.run(`window.notified = []; window.shown = new Map(); window.asked = 0; let permission = "default";
		window.Notification = class {
			static get permission() { return permission; }
			static async requestPermission() { asked++; return permission = "granted"; }
			constructor(title, { body, tag, renotify }) {
				notified.push(title + ": " + body);
				if (tag) shown.set(tag, body);
				if (!tag || !renotify) throw new Error("this notification would be silent");
			}
			close() {}
		};` + window)
	unread := 0
	publish := func(window string, lines ...string) {
		t.Helper()
		tb.run(fmt.Sprintf(`put(%q)`, window))
		for _, line := range lines {
			unread++
			c.request(line, "msgok")
		}
		tb.wait(fmt.Sprintf(`document.title === "(%d) parley"`, unread))
	}
	publish("away", "msg alice: before notifications are on")
	tb.run(`put("in front")`)
	tb.wait(`document.title === "parley"`)
	unread = 0
	tb.click("#notify")
	tb.wait(`asked === 1 && document.querySelector("#notify").ariaPressed === "true"`)
	publish("locked", "msg nothing about you", "msg hello alice!")
	publish("behind", "msg malice", "privmsg alice <b>psst</b>", "privmsg alice \u202egnp.exe\u2066", "msg alice?")
	// A notification replaces only an older one of the same conversation.
	tb.wait(`[...shown.values()].join("\n") === "alice?\n?gnp.exe"`)
	if notified := get[string](tb, `notified.join("\n")`); !strings.HasPrefix(notified, "tina: hello alice!\n") || strings.Contains(notified, "malice") {
		t.Errorf("notifications: %q", notified)
	}
	tb.run(`put("in front")`)
	tb.wait(`document.title === "(2) parley"`) // private messages are in another conversation
	tb.wait(`document.querySelector(".message.mention .text").textContent === "alice: before notifications are on"`)

	// Another user takes the name before the page reconnects. Messages with it still count.
	s.stop()
	tb.run(`put("behind")`)
	s.start()
	s.user("alice")
	c = s.dial()
	c.request("msg alice, are you back?", "msgok")
	tb.waitState("claiming")
	tb.waitText("alice, are you back?")
	tb.wait(`notified.at(-1).endsWith("alice, are you back?")`)

	// Many messages cause only a few notifications.
	tb.run(`notified.length = 0`)
	me := get[string](tb, `document.querySelector("#status-text").textContent.match(/you are (\w+)/)[1]`)
	for i := range 100 {
		c.request(fmt.Sprintf("login eve%d\nmsg alice!\nprivmsg %s psst", i, me), "msgok")
		c.expect("msgok")
	}
	tb.wait(`notified.at(-1) === "eve99: psst"`)
	if n := get[int](tb, `notified.length`); n > 50 { // four in each round, after ever longer pauses
		t.Errorf("200 messages caused %d notifications", n)
	}
	tb.click("#notify")
	tb.wait(`document.querySelector("#notify").ariaPressed === "false"`)
}

// TestHostileNames uses the widest names, and names of JavaScript properties.
func TestHostileNames(t *testing.T) {
	s := serve(t)
	names := []string{strings.Repeat("W", 32), "constructor", "toString", "hasOwnProperty", "valueOf", "0"}
	tb := s.open(390, 844, chromedp.EmulateMobile)
	tb.logIn(strings.Repeat("M", 32))
	for _, name := range names {
		c := s.user(name)
		c.request("msg I am "+name, "msgok")
		c.request("privmsg "+strings.Repeat("M", 32)+" for you "+name, "msgok")
		tb.waitText("I am " + name)
	}
	fits := `document.documentElement.scrollWidth <= innerWidth && [...document.querySelectorAll("#log, #conversations, #people, #status")]
		.every((e) => e.scrollWidth <= e.clientWidth)`
	tb.wait(fits)
	tb.shot("phone-names-log")
	tb.click("#switch-people")
	tb.wait(fits)
	tb.shot("phone-names-people")
	tb.click("#switch-conversations")
	tb.wait(fits)
	tb.shot("phone-names-conversations")
	for _, name := range names {
		tb.click("#switch-conversations")
		tb.do(chromedp.Click(chromedp.Search(`//section[@id="conversations"]//bdi[text()="` + name + `"]`)))
		tb.waitText("for you " + name)
	}
	for _, bad := range []string{`<b>x</b>`, "a b", "\u202eeve", strings.Repeat("ø", 5)} {
		tb.click("#show-login")
		tb.run(fmt.Sprintf(`document.querySelector("#login-name").value = %s; document.querySelector("#login-form").requestSubmit()`, quote(bad)))
		tb.wait(`document.querySelector("#login-error").textContent.startsWith("A name has")`)
		tb.click("#login-cancel")
	}
}

// TestSimilarNames has a user whose name differs from another one only in a letter that many
// fonts draw in the same way.
func TestSimilarNames(t *testing.T) {
	s := serve(t)
	tb := s.open(1280, 800)
	c := s.user("AIice")
	tb.logIn("Alice")
	c.request("msg I am Alice", "msgok")
	c.request("privmsg Alice really", "msgok")
	tb.waitText("I am Alice")
	tb.wait(`document.querySelectorAll("#people-list bdi").length === 2 && document.querySelectorAll("#conversations-list bdi").length === 2`)
	tb.click("#conversations-list li:last-child button")
	tb.waitText("really")
	// similar has the elements whose font draws I and l almost in the same way.
	similar := get[[]string](tb, `(() => {
		const c = new OffscreenCanvas(80, 80).getContext("2d");
		const draw = (font, letter) => {
			c.clearRect(0, 0, 80, 80);
			c.font = font;
			c.fillText(letter, 10, 60);
			return c.getImageData(0, 0, 80, 80).data;
		};
		const different = (e) => {
			const font = "48px " + getComputedStyle(e).fontFamily;
			const [a, b] = [draw(font, "I"), draw(font, "l")];
			return a.reduce((sum, v, i) => sum + Math.abs(v - b[i]), 0) / a.reduce((sum, v, i) => sum + Math.max(v, b[i]), 0);
		};
		const names = ["#log .name", "#people-list li:last-child bdi", "#conversations-list li:last-child bdi", "#title"];
		return names.filter((css) => different(document.querySelector(css)) < 0.3);
	})()`)
	if len(similar) > 0 {
		t.Errorf("the same font for I and l: %q", similar)
	}
	tb.shot("wide-similar-names")
}
