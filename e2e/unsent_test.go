package e2e

import (
	"fmt"
	"strings"
	"testing"
)

// TestRefusedElsewhere opens another conversation before the refusal of a message arrives.
func TestRefusedElsewhere(t *testing.T) {
	s := serve(t, "--text-rate", "100")
	s.user("bob")
	tb := s.open(1280, 800)
	tb.logIn("alice")
	tb.click("#people-list button")
	tb.wait(`document.querySelector("#title").textContent === "bob"`)
	const leave = `!dispatchEvent(new Event("beforeunload", { cancelable: true }))`
	if get[bool](tb, leave) {
		t.Error("the page asks before a reload, although nothing would be lost")
	}
	tb.run(`for (let i = 0; i < 2; i++) {
			document.querySelector("#text").value = "x".repeat(800);
			document.querySelector("#compose").requestSubmit();
		}
		document.querySelector("#conversations-list button").click()`)
	if !get[bool](tb, leave) {
		t.Error("a reload would lose a message without asking")
	}
	tb.wait(`document.title === "(1) parley"`)
}

// TestReturnToARefusal returns from the list of chats. The refused message is the only unread one.
func TestReturnToARefusal(t *testing.T) {
	s := serve(t, "--text-rate", "100")
	s.user("bob")
	tb := s.open(360, 340)
	tb.wait(`document.querySelector("#people-list").textContent.includes("bob")`)
	tb.run(`for (let i = 0; i < 2; i++) {
			document.querySelector("#text").value = "word ".repeat(160);
			document.querySelector("#compose").requestSubmit();
		}
		[...document.querySelectorAll("#people-list button")].find((b) => b.textContent.includes("bob")).click()`)
	tb.wait(`document.title === "(1) parley"`)
	tb.click("#switch-conversations")
	tb.do(twoFrames)
	tb.click("#conversations-list button")
	tb.wait(`document.querySelector("#log .refused")`)
	if tb.do(twoFrames); !get[bool](tb, following) {
		t.Error("the log has stopped at a message that was read")
	}
}

// TestOlderLoadBehindARefusal scrolls up to a refused message that is older than all loaded ones.
// If the log stayed at that message, it would load page after page.
func TestOlderLoadBehindARefusal(t *testing.T) {
	s := serve(t)
	tb := s.open(1280, 800)
	tb.waitState("anonymous")
	tb.flood(30)
	tb.wait(`document.querySelector("#log .refused")`)
	s.stop()
	s.flags = []string{"--spam-rate", "0"}
	tb.wait(`!document.querySelector("#retry").hidden`)
	s.start()
	tb.waitState("anonymous")
	s.dial().lines(0, 1100)
	tb.waitText("line 1099")
	const count = `document.querySelectorAll("#log .text").length`
	before := get[int](tb, count)
	tb.run(`document.querySelector("#log").scrollTop = 0`)
	tb.wait(fmt.Sprint(count, " > ", before))
	if tb.do(twoFrames); get[float64](tb, `document.querySelector("#log").scrollTop`) == 0 {
		t.Error("older messages have loaded, and the log is still at its top")
	}
}

// TestDoubleClick closes a conversation. The next one moves under the pointer, and must stay.
func TestDoubleClick(t *testing.T) {
	s := serve(t)
	tb := s.open(1280, 800)
	tb.logIn("alice")
	for _, name := range []string{"bob", "carol"} {
		s.user(name).send("privmsg alice hello")
		tb.wait(`document.querySelector("#conversations-list").textContent.includes(` + quote(name) + `)`)
	}
	for count := 1; count <= 2; count++ {
		tb.run(fmt.Sprintf(`document.querySelector("#conversations .close").dispatchEvent(new MouseEvent("click", { detail: %d }))`, count))
		tb.do(twoFrames)
	}
	if got := get[string](tb, `document.querySelector("#conversations-list").textContent`); strings.Contains(got, "bob") || !strings.Contains(got, "carol") {
		t.Errorf("the conversations are %q", got)
	}
}

// TestLongNameOnAPhone must leave room for the number of unread messages.
func TestLongNameOnAPhone(t *testing.T) {
	s := serve(t)
	partner := s.user("AlexanderMontgomery2026")
	tb := s.open(320, 640)
	tb.wait(`document.querySelector("#people-list").textContent.includes("Alexander")`)
	tb.run(`[...document.querySelectorAll("#people-list button")].find((b) => b.textContent.includes("Alexander")).click()`)
	partner.send("msg hello")
	const chats = `document.querySelector("#switch-conversations")`
	tb.wait(chats + `.textContent === "Chats (1)"`)
	if get[bool](tb, chats+`.scrollWidth > `+chats+`.clientWidth`) {
		t.Error("the number is cut off")
	}
}
