package e2e

import (
	"strings"
	"testing"
)

// TestLogInSightFollows has a first new message that is higher than the log. The user has not left.
func TestLogInSightFollows(t *testing.T) {
	s := serve(t, "--spam-rate", "0")
	c, n := s.dial(), s.proxy()
	c.lines(0, 40)
	tb := s.open(360, 340)
	tb.waitText("line 39")
	n.block(true)
	n.disconnect()
	tb.wait(`document.body.dataset.state !== "anonymous"`)
	missed := strings.Repeat("missed ", 60) + "once"
	c.request("msg "+missed, "msgok")
	n.block(false)
	tb.waitText(missed)
	if tb.do(twoFrames); !get[bool](tb, following) {
		t.Error("one missed message has stopped the log")
	}
	tb.run(window + `document.querySelector("#latest").click(); put("behind")`)
	c.request(strings.Join(count("msg burst", 25), "\n")+"\nhelp", "supported")
	tb.waitText("burst 24")
	if tb.do(twoFrames); !get[bool](tb, following) {
		t.Error("a burst has stopped the log on a projector")
	}
}
