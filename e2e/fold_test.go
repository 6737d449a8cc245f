package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// TestSlowTexts fills the log, the wire view and the search with texts that are slow to lay out.
// Each view must show only their beginnings, and all of an ordinary text among them.
func TestSlowTexts(t *testing.T) {
	const count, ordinary = 20, "found: an ordinary message, which is not folded"
	for name, slow := range map[string]string{
		"selectors":    "\U0001da37" + strings.Repeat("\u1dde\ufe03\u0685", 330),
		"rare scripts": strings.Repeat("\u1a5e\u1954", 495),
		"marks":        strings.Repeat("\ua9c0\ufe00\ua9c0", 330),
	} {
		t.Run(name, func(t *testing.T) {
			s := serve(t, "--spam-rate", "0")
			c := s.user("eve")
			c.request("stamp", "modeok") // answers wait for the disk
			for range count {
				c.request("msg found "+slow, "msgok")
			}
			c.request("msg "+ordinary, "msgok")
			tb := s.open(1280, 800)
			folds := func(view string) {
				t.Helper()
				shown := fmt.Sprintf(`[...document.querySelectorAll(%q)].map((e) => e.textContent).filter((s) => s.includes("found"))`, view)
				tb.wait(fmt.Sprintf(`%s.some((s) => s.endsWith(%q))`, shown, ordinary))
				if got := get[int](tb, `Math.max(...`+shown+`.map((s) => s.length))`); got > 100+len("Show all") {
					t.Errorf("%s has %d characters, want at most 100 and a button", view, got)
				}
			}
			folds("#log .text")
			tb.click("#show-wire")
			folds("#wire-lines .raw")
			tb.click("#show-search")
			tb.do(chromedp.SendKeys(chromedp.CSS("#search-words"), "found\r"))
			folds("#search-list .text")
		})
	}
}

// TestOrdinaryTextsOnSlowDevice gives the page a clock by which everything takes long.
func TestOrdinaryTextsOnSlowDevice(t *testing.T) {
	s := serve(t)
	c := s.dial()
	tb := s.open(390, 844)
	tb.run(`const now = performance.now.bind(performance);
		let late = 0;
		performance.now = () => now() + (late += 5)`)
	for _, words := range []string{"plain words ", "你好，世界。", "नमस्ते दुनिया ", "مَرْحَبًا ", "ကျွန်တော် ", "👍🏽❤️🇧🇷"} {
		text := string([]rune(strings.Repeat(words, 200))[:199]) + "!"
		c.request("msg "+text, "msgok")
		tb.waitText(text)
	}
}

// TestSlowRowOfWire checks that a row with the focus has codes instead of a slow text.
func TestSlowRowOfWire(t *testing.T) {
	s := serve(t)
	tb := s.open(1280, 800)
	tb.click("#show-wire")
	s.dial().request("msg "+strings.Repeat("\ua9c0\ufe00", 100)+" end", "msgok")
	const row = `[...document.querySelectorAll("#wire-lines li")].find((e) => e.dataset.line.endsWith(" end"))`
	tb.wait(row)
	tb.run(row + `.focus()`)
	if got := get[string](tb, row+`.textContent`); !strings.HasSuffix(got, `\ua9c0\ufe00 end`) {
		t.Errorf("the row is %+q, want codes at its end", got)
	}
}

// TestFocusedRowLeaves pushes the row with the focus out of the wire view. The list gets
// the focus, all rows stay folded, and the view still follows the end.
func TestFocusedRowLeaves(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c := s.dial()
	tb := s.open(1280, 800)
	tb.click("#show-wire")
	tb.wait(`document.querySelector("#wire-lines li")`)
	tb.do(twoFrames)
	tb.run(`window.list = document.querySelector("#wire-lines"); list.lastElementChild.focus()`)
	for range 600 {
		c.request("msg "+strings.Repeat("long ", 250)+"tail", "msgok")
	}
	c.request("msg last", "msgok")
	tb.waitText("last")
	tb.do(twoFrames)
	for fault, is := range map[string]string{
		"the list lacks the focus":   `document.activeElement !== list`,
		"a row is unfolded":          `list.textContent.includes("tail")`,
		"the view is not at its end": `list.scrollHeight - list.scrollTop - list.clientHeight > 4`,
	} {
		if get[bool](tb, is) {
			t.Error(fault)
		}
	}
}

// TestShowMore unfolds a text in a rare script, which takes two clicks.
func TestShowMore(t *testing.T) {
	s := serve(t)
	letters := func(n int) string { return strings.Repeat("\u13a0", n) }
	s.dial().request("msg "+letters(1500), "msgok")
	tb := s.open(1280, 800)
	for _, folded := range []string{letters(20) + "Show all", letters(1020) + "Show more"} {
		tb.waitText(folded)
		tb.click("#log .text button")
	}
	tb.waitText(letters(1500))
}
