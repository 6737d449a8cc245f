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
