package e2e

import "testing"

// TestBellOfAnotherTab changes the setting as another tab does. The button must show that.
func TestBellOfAnotherTab(t *testing.T) {
	tb := serve(t).open(1280, 800)
	tb.run(`window.Notification = { permission: "granted" }; localStorage.setItem("parley notify", "yes");
		dispatchEvent(new StorageEvent("storage"))`)
	if get[string](tb, `document.querySelector("#notify").ariaPressed`) != "true" {
		t.Error("the button shows the old setting")
	}
}

// On such a button, the first space of the next message would undo the click.
func TestTypingAfterAToggle(t *testing.T) {
	tb := serve(t).open(1280, 800)
	for _, button := range []string{"#notify", "#theme", "#show-wire", "#hide-wire"} {
		tb.click(button)
		if got := get[string](tb, `document.activeElement.id`); got != "text" {
			t.Errorf("after %s, the focus is on %q", button, got)
		}
	}
}
