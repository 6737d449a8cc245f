package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// numbered returns the messages in the log that have this beginning.
func (tb *tab) numbered(beginning string) []string {
	tb.t.Helper()
	all := get[[]string](tb, texts)
	return slices.DeleteFunc(all, func(text string) bool { return !strings.HasPrefix(text, beginning) })
}

// count returns n numbered messages.
func count(beginning string, n int) []string {
	var all []string
	for i := range n {
		all = append(all, fmt.Sprintf("%s %d", beginning, i))
	}
	return all
}

// TestRestart restarts the server during a conversation. No message is missing or shown
// twice, the page gets its name back, and the draft stays.
//
// Rules: X-8, P-73
func TestRestart(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	alice := s.open(1280, 800)
	alice.logIn("alice")
	s.dial().lines(0, 20)
	alice.waitText("line 19")
	alice.do(chromedp.SendKeys(chromedp.CSS("#text"), "half a thought"))

	s.stop()
	alice.wait(`["waiting", "gone"].includes(document.body.dataset.state)`)
	alice.wait(`document.querySelector("#send").disabled`)
	alice.shot("wide-gone")
	s.start()
	thief := s.user("alice")
	s.dial().lines(20, 40)
	if hidden := get[bool](alice, `document.querySelector("#retry").hidden`); !hidden {
		alice.run(`document.querySelector("#retry").click()`)
	}
	alice.waitState("claiming")
	alice.withAxe()
	alice.inspect("state-claiming")
	alice.waitText("line 39")
	s.dial().lines(40, 60)
	alice.waitText("line 59")
	if got, want := alice.numbered("line"), count("line", 60); !slices.Equal(got, want) {
		t.Errorf("the log has %q", got)
	}
	thief.conn.Close()
	alice.wait(`document.querySelector("#status-text").textContent === "logged in as alice"`)
	if draft := get[string](alice, `document.querySelector("#text").value`); draft != "half a thought" {
		t.Errorf("the draft is %q", draft)
	}
	alice.do(chromedp.Reload())
	alice.waitState("authorized")
	if draft := get[string](alice, `document.querySelector("#text").value`); draft != "half a thought" {
		t.Errorf("after a reload the draft is %q", draft)
	}
}

// TestSpam sends too many messages. The page shows the block, and can send the refused one again.
//
// Rules: P-60, P-61
func TestSpam(t *testing.T) {
	s := serve(t, "--spam-block", "3s")
	tb := s.open(1280, 800)
	other := s.dial()
	other.request("users", "users")
	tb.flood(11)
	tb.waitState("blocked")
	tb.wait(`document.querySelector(".refused .why button").disabled && document.querySelector("#send").disabled`)
	tb.shot("wide-blocked")
	tb.wait(`!document.querySelector(".refused .why button").disabled`)
	tb.click(".refused .why button")
	other.expect("msg Anonymous1 thing 10")
	tb.wait(`!document.querySelector(".refused")`)
	if got, want := tb.numbered("thing"), count("thing", 11); !slices.Equal(got, want) {
		t.Errorf("the log has %q", got)
	}
}

// TestGapInAQuietRoom gets no answer to its request for missed messages, and no later message that
// could have the mark. A reload brings the messages.
//
// Rules
func TestGapInAQuietRoom(t *testing.T) {
	const markAtEnd = `getComputedStyle(document.querySelector("#log"), "::after").content.includes("missing")`
	s := serve(t, "--spam-rate", "0")
	c, n := s.dial(), s.proxy()
	c.lines(0, 40)
	tb := s.open(390, 844)
	tb.waitText("line 39")
	tb.run(`const { send } = WebSocket.prototype;
		WebSocket.prototype.send = function (line) { send.call(this, line.replace("history since", "refuse")); }`)
	n.block(true)
	n.disconnect()
	tb.wait(`document.body.dataset.state !== "anonymous"`)
	c.lines(40, 45)
	n.block(false)
	tb.wait(markAtEnd)
	tb.shot("narrow-gap")
	if tb.do(twoFrames); !get[bool](tb, following) {
		t.Error("the mark has stopped the log")
	}
	c.lines(45, 46)
	tb.wait(`document.querySelector("#log .message:last-child .gap") !== null && !` + markAtEnd)
	tb.do(chromedp.Reload())
	tb.waitText("line 42")
	tb.wait(`document.querySelector("#log .gap") === null && !` + markAtEnd)
}
