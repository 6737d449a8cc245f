package e2e

import "testing"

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
