package e2e

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/performance"
	"github.com/chromedp/chromedp"
)

// TestHostileTexts sends HTML, control characters and other tricks. The page shows them as
// text, inside their own message.
func TestHostileTexts(t *testing.T) {
	s := serve(t)
	c := s.user("script")
	texts := []struct{ sent, shown string }{ // shown is "" if it is the same
		{`<script>document.title = "mine"</script>`, ""},
		{`<img src=x onerror="document.title = 'mine'">`, ""},
		{`<svg onload=alert(1)><a href="javascript:x">x</a>`, ""},
		{`javascript:alert(1) data:text/html,<b>x</b>`, ""},
		{"\x1b[2J\x1b]0;mine\x07 bell \u009b31m", "?[2J?]0;mine? bell ?31m"},
		{"run \u202etxt.sh\u202c now", "run ?txt.sh now"}, // with the override, users see hs.txt and copy txt.sh
		{"@1 2026-11-22T16:49:00.123Z msg bob not from bob", ""},
		{"msg bob neither", ""},
		{"a\u2028b\u2029c\u0000", "a?b?c"},
		{strings.Repeat("long", 250), ""},
		{strings.Repeat("e\u0301\u0323\u0300", 200), ""},
		{"tower " + strings.Repeat("\u0301", 10) + " " + strings.Repeat("\u0323", 10), ""},
		{"&lt;b&gt; &amp; </textarea></p></div>", ""},
	}
	tb := s.open(390, 844)
	for _, text := range texts {
		c.send("msg " + text.sent)
		if answer := c.expect("msg"); strings.HasPrefix(answer, "msgerr") {
			t.Fatalf("%q: %s", text.sent, answer)
		}
		tb.waitText(cmp.Or(text.shown, text.sent))
		c = again(s, c)
	}
	if links := get[int](tb, `document.querySelectorAll("#log a, #log img, #log script, #log svg").length`); links != 0 {
		t.Errorf("texts became %d elements", links)
	}
	tb.wait(`document.title === "parley"`)
	tb.wait(`document.documentElement.scrollWidth <= innerWidth && document.querySelector("#log").scrollWidth <= innerWidth`)
	// The direction of a text does not change the names.
	tb.wait(`[...document.querySelectorAll("#log .name")].every((e) => getComputedStyle(e).direction === "ltr")`)
	tb.shot("phone-hostile")
	// Stacked accents do not cover other messages.
	tb.run(`[...document.querySelectorAll("#log .text")].find((e) => e.textContent.startsWith("tower")).scrollIntoView({ block: "center" })`)
	tb.wait(`[...document.querySelectorAll("#log .text")].every((e) => getComputedStyle(e).overflow === "clip")`)
	tb.shot("phone-tower")

	// The page shows the user's own texts as the server delivers them.
	c = again(s, c)
	tb.run(fmt.Sprintf(`document.querySelector("#text").value = %s;
		document.querySelector("#compose").requestSubmit()`, quote("two\nlines \u001b[31m")))
	tb.waitText("two lines ?[31m")
	c.expect("msg Anonymous2 two lines ?[31m")
}

// TestOrderOfLetters reverses texts without an override. Users must see what they copy, and the
// host to which a link leads. Hebrew and Arabic texts need their marks of direction for that.
func TestOrderOfLetters(t *testing.T) {
	s := serve(t)
	c := s.dial()
	tb := s.open(1280, 800)
	for i, text := range []string{
		"run \u2067X\u200fY\u2069",
		"\u200fX\u061cY",
		"\u05d0 http://X.example/\u05f3/https://Y.example",
		"\u05d0 " + strings.Repeat("\u2067", 63) + "http://X.example/\u05f3/https://Y.example",
		"\u05d0 X\u200b\u200fY",
		"\u200fY \u05d0 X",
		"\u0628 \u2066X \u0628 Y\u2069",
	} {
		c.send("msg " + text)
		tb.wait(fmt.Sprintf(`%s.length === %d`, texts, i+1))
		at := get[[]float64](tb, `["X", "Y"].map((letter) => {
			const e = [...document.querySelectorAll("#log .text, #log a")].at(-1), range = new Range();
			const node = [...e.childNodes].find((node) => node.data.includes(letter));
			range.setStart(node, node.data.indexOf(letter));
			range.setEnd(node, range.startOffset + 1);
			return range.getBoundingClientRect().left;
		})`)
		if at[0] >= at[1] {
			t.Errorf("%+q: Y is to the left of X", text)
		}
	}
}

// long returns texts of the maximum length (P-8). A careless function would need a long time
// for each of them.
func long() []string {
	const most = 16384 - len("msg ")
	fill := func(beginning, part, end string) string {
		return beginning + strings.Repeat(part, (most-len(beginning)-len(end))/len(part)) + end
	}
	return []string{
		fill("http://a", ")", ""),
		fill("http://a", "(", ""),
		fill("http://a", ".", "b"),
		fill("", "http://a ", ""),
		fill("http://", "\u4e00\u4e8c", ""),
		fill("http://", "a.", ""),
		fill("", "alice", ""),
		fill("", "alice ", ""),
		fill("a", "\u0301", ""),
		fill("", "\u202e\u2066", "x"),
		fill("", "\u05d0a", ""),
		fill("", "\U0001f468\u200d", "x"),
		fill("x", "\t", "x"),
		fill("x", " ", "x"),
		fill("", "AV", ""), // each pair is kerned
		fill("http://a/", "AV", ""),
		fill("", "\u0628", ""), // each letter is joined to the next
	}
}

// TestLongTexts checks that the page draws long texts quickly. If the page fails to find the
// links in a text, it shows the text without links.
func TestLongTexts(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c := s.dial()
	for _, text := range long() {
		c.request("msg "+text, "msgok")
	}
	tb := s.open(1280, 800)
	tb.wait(fmt.Sprintf(`%s[0].startsWith("http://a))")`, texts))
	tb.run(`const { matchAll } = String.prototype;
		String.prototype.matchAll = function (form) {
			if (this.includes("trouble") && form.source.startsWith("http")) throw new Error("no links for this text");
			return matchAll.call(this, form);
		}`)
	c.send("msg trouble at http://a.example")
	c.send("msg and none at http://b.example")
	tb.waitText("trouble at http://a.example")
	tb.wait(`document.querySelector("#log .message:last-child a")?.href === "http://b.example/"`)
	tb.shot("wide-long")
	// cost returns the time in which the browser lays out 50 elements at eight widths. They are
	// outside the log, which removes foreign elements whenever it draws.
	cost := func(element string) time.Duration {
		t.Helper()
		tb.run(fmt.Sprintf(`import("/assets/log.js").then(({ messageTexts }) => {
			window.box = document.body.appendChild(document.createElement("div"));
			box.style.position = "fixed";
			box.append(...Array.from({ length: 50 }, () => %s));
			box.offsetHeight;
		})`, element))
		defer tb.run(`box.remove()`)
		return tb.layoutTime(`for (let width = 700; width > 300; width -= 50) { box.style.width = width + "px"; box.offsetHeight; }`)
	}
	// Even processor time varies by a factor of two, so a text fails only if it is always too slow.
	check := func(text string, most float64) {
		t.Helper()
		var ratios []float64
		for range 3 {
			words := cost(`Object.assign(document.createElement("p"), { className: "text", textContent: "some words ".repeat(90) })`)
			ratio := cost(fmt.Sprintf(`[...messageTexts([{ text: %s }]).values()][0]`, quote(text))).Seconds() / words.Seconds()
			if ratio <= most {
				return
			}
			ratios = append(ratios, ratio)
		}
		t.Errorf("%.20q takes %.0f times as long as words", text, ratios)
	}
	for _, text := range long() {
		check(text, 50)
	}
	check(strings.Repeat("AV", 500), 5) // with kerning it is 15
}

// TestShowAll expands a long message. It stays in its position when others arrive, and when
// its classes change. The browser must not lay it out again, because each reconnect changes them.
func TestShowAll(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c := s.dial()
	for range 20 {
		c.send("msg something short")
	}
	text := strings.Repeat("all of this for alice ", 700)
	c.send("msg " + text)
	tb := s.open(390, 844)
	const last = `[...document.querySelectorAll("#log .text")].at(-1)`
	tb.wait(last + `.textContent.endsWith("Show all") && document.querySelector("#latest").hidden`)
	tb.shot("phone-long")
	tb.click("#log .text button")
	tb.wait(fmt.Sprintf(`%s.textContent === %s && document.activeElement === %[1]s`, last, quote(strings.TrimSpace(text))))
	const top = `Math.round([...document.querySelectorAll("#log .text")][20].getBoundingClientRect().top)`
	was := get[int](tb, top)
	for _, line := range []string{"msg one more", "msg and another"} {
		c.send(line)
		tb.waitText(line[len("msg "):])
		tb.do(twoFrames)
	}
	tb.run(`window.expanded = document.querySelectorAll("#log .text")[20].parentElement`)
	tb.logIn("alice")
	tb.wait(`document.querySelector("#log .mention") === expanded`)
	tb.do(twoFrames)
	if is := get[int](tb, top); is != was || get[bool](tb, `document.querySelector("#latest").hidden`) {
		t.Errorf("the message moved from %[2]d to %[1]d", is, was)
	}
}

// TestManyLongTexts opens a conversation that a stranger has filled. The browser lays out all
// of its text in one frame.
func TestManyLongTexts(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	tb := s.open(1280, 800)
	tb.logIn("alice")
	c, link := s.user("eve"), "http://a/"+strings.Repeat("x", 1500)
	for range 400 {
		c.whisper("alice", link)
	}
	tb.wait(`document.querySelector("#conversations-list li:last-child .count").textContent === "400"`)
	tb.click("#conversations-list li:last-child .row")
	tb.wait(texts + `.length === 400`)
	if got := get[string](tb, texts+`[0]`); got != link[:500]+"Show all" {
		t.Fatalf("a message has %d characters, want 500 and a button", len(got))
	}
	tb.run(`document.querySelector("#log .text button").click()`)
	tb.wait(fmt.Sprintf(`%s[0] === %s && document.querySelector("#log a").href === %[2]s`, texts, quote(link)))
	// A message that comes alone gets no more, or a new width would take seconds.
	c.whisper("alice", link)
	tb.wait(fmt.Sprintf(`%s[400] === %s`, texts, quote(link[:498]+"Show all")))
}

// TestManyMessages reads a long conversation in both directions. The page draws only a part of
// it, and the visible messages do not move when that part changes.
func TestManyMessages(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	tb := s.open(1280, 800)
	tb.logIn("alice")
	c := s.user("eve")
	for i := range 1600 {
		c.request(fmt.Sprint("privmsg alice ", i), "msgok")
	}
	tb.wait(`document.title === "(1600) parley"`)
	tb.click("#conversations-list li:last-child .row")
	tb.waitText("0") // the first new message
	// "Show all" leaves the focus on a text.
	tb.run(`Object.assign(document.querySelector("#log .text"), { tabIndex: -1 }).focus()`)
	for _, text := range []string{"900", "1350", "1500", "600", "100", "0"} {
		if n := get[int](tb, texts+`.length`); n != 1000 {
			t.Fatalf("%d messages are drawn, want 1000", n)
		}
		was := get[string](tb, fmt.Sprintf(`document.querySelectorAll("#log .text")[%s.indexOf(%q)].parentElement.scrollIntoView(), %s`, texts, text, firstVisible))
		tb.do(twoFrames)
		if is := get[string](tb, firstVisible); is[:len(text)] != was[:len(text)] {
			t.Errorf("the first visible message is %q, and was %q", is, was)
		}
	}
	if !get[bool](tb, `document.activeElement.id === "log"`) {
		t.Error("the focus has left the log with its message")
	}
	if !get[bool](tb, `document.querySelector("#latest").click(), `+texts+`.at(-1) === "1599" && `+following) {
		t.Error("the log does not show its end at once")
	}
	tb.run(`document.querySelector("#log").dispatchEvent(new KeyboardEvent("keydown", { key: "Home" }))`)
	if is := get[string](tb, firstVisible); is[0] != '0' {
		t.Errorf("after Home, the first visible message is %q", is)
	}
}

// TestManyConversations starts 1,500 private conversations, as a stranger could. The browser
// must not lay all of them out again for each typed letter.
func TestManyConversations(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	tb := s.open(1280, 800)
	tb.logIn("alice")
	c := s.dial()
	for i := range 1500 {
		c.request(fmt.Sprintf("login eve%d\nprivmsg alice hi", i), "msgok")
		if n := i + 1; n%100 == 0 { // on a very busy machine, the page needs over 30 s for all
			tb.wait(fmt.Sprintf(`document.querySelectorAll("#conversations-list li").length === %d`, n+1))
		}
	}
	tb.do(twoFrames)
	// lay returns the time for 200 layouts of the draft.
	lay := func(display string) time.Duration {
		t.Helper()
		tb.run(fmt.Sprintf(`document.querySelector("#conversations-list").style.display = %q; document.body.offsetHeight`, display))
		return tb.layoutTime(`for (let i = 0; i < 200; i++) {
			document.querySelector("#draft").dataset.draft = "some words ".repeat(i % 2 ? 1 : 50);
			document.querySelector("#log").offsetHeight;
		}`)
	}
	if with, without := lay(""), lay("none"); with > 5*without { // 15 times if the list is laid out
		t.Errorf("the draft takes %v with the list of conversations, %v without it", with, without)
	}
}

// layoutTime runs a script, and returns the processor time of its layouts. On a busy machine, a
// clock would make long layouts look longer, because the system interrupts only these.
func (tb *tab) layoutTime(script string) time.Duration {
	tb.t.Helper()
	soFar := func() (seconds float64) {
		tb.do(chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
			_, enabled := cdp.Call(ctx, t, performance.Enable, performance.EnableParams{TimeDomain: performance.EnableTimeDomainThreadTicks})
			got, err := cdp.Call(ctx, t, performance.GetMetrics, cdp.Empty{})
			for _, m := range got.Metrics {
				if m.Name == "LayoutDuration" || m.Name == "RecalcStyleDuration" {
					seconds += m.Value
				}
			}
			return errors.Join(enabled, err)
		}))
		return seconds
	}
	before := soFar()
	tb.run(script)
	took := soFar() - before
	if took <= 0 {
		tb.t.Fatal("the browser has measured no layout")
	}
	return time.Duration(took * float64(time.Second))
}

// again replaces a connection by a new one, which has no spam block.
func again(s *server, c *client) *client {
	c.conn.Close()
	c = s.dial()
	c.request("history 1", "history 1")
	return c
}
