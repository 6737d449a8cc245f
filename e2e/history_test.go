package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

// TestLongHistory scrolls up to the first of 3,000 messages. The visible messages do not
// move when older or new ones arrive.
func TestLongHistory(t *testing.T) {
	const total, drawn = 3000, 1000
	s := serve(t, "--spam-rate", "0")
	c := s.dial()
	c.request(strings.Join(count("msg line", total), "\n")+"\nhelp", "supported")
	tb := s.open(1280, 800)
	tb.waitText(fmt.Sprintf("line %d", total-1))
	start := time.Now()
	// The first message must be at the same position before and after older ones load.
	const loadOlder = `(async () => {
		const log = document.querySelector("#log");
		const all = () => [...log.querySelectorAll(".text")];
		log.scrollTop = 1;
		const seen = all()[0].textContent, was = all()[0].getBoundingClientRect().top;
		while (all()[0].textContent === seen) await new Promise(requestAnimationFrame);
		const first = seen.split(" ")[1] - 100;
		if (all().some((e, i) => e.textContent !== "line " + (first + i))) return "wrong messages around " + seen;
		const is = all().find((e) => e.textContent === seen).getBoundingClientRect().top;
		return Math.abs(is - was) > 2 ? seen + " moved from " + was + " to " + is : "";
	})()`
	for get[string](tb, `document.querySelector("#log .text").textContent`) != "line 0" {
		if wrong := get[string](tb, loadOlder); wrong != "" {
			t.Fatal(wrong)
		}
	}
	t.Logf("scrolled through %d messages in %v", total, time.Since(start).Round(time.Millisecond))
	if got := tb.numbered("line"); !slices.Equal(got, count("line", drawn)) {
		t.Errorf("the log has %d messages, or not in order", len(got))
	}

	where := get[float64](tb, `document.querySelector("#log").scrollTop`)
	start = time.Now()
	for i := range 7 {
		c.send(fmt.Sprintf("msg new %d", i))
	}
	tb.wait(`document.querySelector("#latest").textContent === "7 new ↓"`)
	t.Logf("7 more were drawn within %v", time.Since(start).Round(time.Millisecond))
	if now := get[float64](tb, `document.querySelector("#log").scrollTop`); now != where {
		t.Errorf("the log scrolled from %v to %v", where, now)
	}
	tb.click("#latest")
	tb.wait(`document.querySelector("#latest").hidden && document.title === "parley"`)
}

// TestNewSinceYouLeft leaves the page and comes back. The first new message is marked, and
// the search finds it.
func TestNewSinceYouLeft(t *testing.T) {
	s := serve(t)
	c := s.dial()
	c.request("msg the first thing", "msgok")
	tb := s.open(1280, 800)
	tb.waitText("the first thing")
	tb.do(chromedp.Navigate("about:blank"))
	c.request("msg the second thing", "msgok")
	tb.visit(s)
	tb.wait(`document.querySelector(".message.new .text")?.textContent === "the second thing"`)

	tb.click("#show-search")
	tb.do(chromedp.SendKeys(chromedp.CSS("#search-words"), "SECOND\r"))
	tb.wait(`document.querySelector("#search-list .text")?.textContent === "the second thing"`)
	tb.withAxe()
	tb.inspect("search")
}

// TestManyMissed misses messages twice: more than the window shows, then more than one block of
// history has. The log stops at the first of them, and later messages do not take its mark.
func TestManyMissed(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c, n := s.dial(), s.proxy()
	c.lines(0, 1)
	tb := s.open(1280, 800)
	tb.waitText("line 0")
	for _, missed := range []int{60, 2500} {
		n.block(true)
		n.disconnect()
		tb.wait(`document.body.dataset.state !== "anonymous"`)
		c.request(strings.Join(count(fmt.Sprint("msg ", missed), missed), "\n")+"\nhelp", "supported")
		n.block(false)
		tb.run(`dispatchEvent(new Event("online"))`)
		tb.waitState("anonymous")
		c.send("msg one more")
		tb.wait(fmt.Sprintf(`document.querySelector("#latest").textContent === "%d new ↓"`, missed+1))
		tb.wait(fmt.Sprintf(`document.querySelector(".message.new .text")?.textContent === "%d 0"`, missed))
		tb.click("#latest")
		tb.wait(`document.title === "parley"`)
	}
}

// TestRefusedBeforeALongOutage misses more messages than the page asks for. Refused ones then stand
// before all history. If the log held on to them, it would load older messages without end.
func TestRefusedBeforeALongOutage(t *testing.T) {
	s := serve(t, "--spam-rate", "0", "--history", filepath.Join(t.TempDir(), "said.db"))
	c, n := s.dial(), s.proxy()
	c.lines(0, 30)
	tb := s.open(1280, 640)
	tb.waitText("line 29")
	tb.run(`{ const { send } = WebSocket.prototype
		WebSocket.prototype.send = function (line) { send.call(this, line.startsWith("msg ") ? "refuse" : line) } }`)
	for i := range 2 {
		tb.send("in vain")
		tb.wait(fmt.Sprintf(`document.querySelectorAll("#log button").length === %d`, 2*(i+1)))
	}
	n.block(true)
	n.disconnect()
	tb.wait(`document.body.dataset.state !== "anonymous"`)
	c.request(strings.Join(count("msg missed", 5300), "\n")+"\nhelp", "supported")
	n.block(false)
	tb.run(`dispatchEvent(new Event("online"))`)
	tb.waitText("missed 5299")
	tb.wait(`document.querySelector("#log").scrollTop > 600`)
}
