package e2e

import (
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// TestTalk lets two browsers and a TCP client exchange public and private messages.
func TestTalk(t *testing.T) {
	s := serve(t)
	terminal := s.user("tina")
	alice, bob := s.open(1280, 800), s.open(390, 844)

	alice.send("hello without a name")
	terminal.expect("msg Anonymous2 hello without a name")
	bob.waitText("hello without a name")
	bob.logIn("bob")
	alice.logIn("alice")
	terminal.send("msg hello from a terminal")
	alice.waitText("hello from a terminal")
	bob.waitText("hello from a terminal")

	alice.wait(`document.querySelector("#people-list").textContent.includes("bob")`)
	alice.do(chromedp.Click(chromedp.Search(`//section[@id="people"]//bdi[text()="bob"]`)))
	alice.send("only for you")
	alice.waitText("only for you")
	bob.wait(`document.querySelector("#switch-conversations").textContent === "Chats (1)" && document.title === "(1) parley"`)
	bob.click("#switch-conversations")
	bob.do(chromedp.Click(chromedp.Search(`//section[@id="conversations"]//bdi[text()="alice"]`)))
	bob.waitText("only for you")
	bob.send("and only for you")
	alice.waitText("and only for you")
	bob.wait(`document.title === "parley"`)

	terminal.request("privmsg bob psst", "msgok 1")
	terminal.request("history", "history 2") // the server stores no private messages
}

// TestKeyboard uses the page without a mouse.
func TestKeyboard(t *testing.T) {
	s := serve(t)
	c := talkOf(s)
	tb := s.open(1280, 800)
	tb.wait(`document.querySelector("#people-list").textContent.includes("jonas")`)
	// Tab reaches each part of the page, and the focus is always visible.
	tb.run(`document.activeElement.blur()`)
	seen := map[string]bool{}
	for range 40 {
		tb.do(chromedp.KeyEvent(kb.Tab))
		at := get[struct {
			Place string
			Shown bool
		}](tb, `(() => { const e = document.activeElement;
			return { Place: e.id || e.textContent, Shown: e === document.body || getComputedStyle(e).outlineStyle === "solid" }; })()`)
		if !at.Shown {
			t.Errorf("the focus is not visible at %q", at.Place)
		}
		seen[at.Place] = true
	}
	for _, place := range []string{"show-login", "show-search", "theme", "show-wire", "#Everybody", "log", "text", "send", "Jjonas"} {
		if !seen[place] {
			t.Errorf("Tab does not reach %q, only %v", place, seen)
		}
	}

	// Tab completes a name. Without a matching name it moves the focus.
	tb.do(chromedp.Focus(chromedp.CSS("#text")), chromedp.KeyEvent("jo"+kb.Tab))
	tb.wait(`document.querySelector("#text").value === "jonas: "`)
	tb.do(chromedp.KeyEvent("is right" + kb.Enter))
	c.expect("msg Anonymous5 jonas: is right")

	// Enter on a person opens a private conversation, which needs a login.
	tb.run(`[...document.querySelectorAll("#people-list button")].find((e) => e.textContent.includes("omar")).focus()`)
	tb.do(chromedp.KeyEvent(kb.Enter))
	tb.wait(`document.querySelector("#title").textContent === "omar" && document.querySelector("#hint").textContent.includes("Log in")`)
	tb.wait(`document.querySelector("#switch-log").textContent === "@omar"`) // a user may be called Everybody
	tb.do(chromedp.Focus(chromedp.CSS("#show-login")), chromedp.KeyEvent(kb.Enter))
	tb.wait(`document.activeElement.id === "login-name"`)
	tb.do(chromedp.KeyEvent("omar" + kb.Enter))
	tb.wait(`document.querySelector("#login-error").textContent === "This name is already in use."`)
	tb.do(chromedp.KeyEvent("alice" + kb.Enter))
	tb.wait(`document.activeElement.id === "text"`)
	tb.do(chromedp.KeyEvent("psst" + kb.Enter))
	c.expect("privmsg alice psst")
}
