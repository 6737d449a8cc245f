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
