package e2e

import "testing"

// TestHeightOfAHiddenLog makes the log higher and lower again without a frame, as a status line
// does during a reconnect in the background. Nobody has scrolled.
func TestHeightOfAHiddenLog(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	s.dial().lines(0, 40)
	tb := s.open(360, 640)
	tb.waitText("line 39")
	tb.do(twoFrames)
	tb.run(window + `put("away");
		for (const hidden of [true, false]) {
			document.querySelector("#status").hidden = hidden;
			document.querySelector("#log").scrollTop;
		}
		put("in front")`)
	if tb.do(twoFrames); !get[bool](tb, following) {
		t.Error("the log no longer follows")
	}
}
