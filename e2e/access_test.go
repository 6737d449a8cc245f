package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
)

// TestTokenAndBan joins a private chat at the second try, and is banned from it.
//
// Rules: X-12, P-75
func TestTokenAndBan(t *testing.T) {
	const secret = "open-sesame-0123"
	tokens, socket := filepath.Join(t.TempDir(), "tokens"), filepath.Join(t.TempDir(), "s")
	if err := os.WriteFile(tokens, []byte(secret), 0o600); err != nil {
		t.Fatal(err)
	}
	s := serve(t, "--access-token", tokens, "--control", socket)
	admin := func(args ...string) {
		if out, err := exec.Command(program, append(append([]string{"admin"}, args...), "--control", socket)...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	tb := blank(t, 1280, 800)
	enter := func(token string) {
		tb.wait(`document.querySelector("#token").open`)
		tb.run(`document.querySelector("#token-secret").value = ` + quote(token))
		tb.click("#token-form button")
	}
	tb.do(chromedp.Navigate("http://" + s.pages + "/"))
	enter("a guess")
	tb.wait(`document.querySelector("#token-error").innerText.includes("does not accept")`)
	tb.withAxe()
	tb.inspect("token")
	enter(secret)
	tb.waitState("anonymous")
	tb.visit(s) // the tab remembers the token
	tb.click("#show-wire")
	tb.wait(`document.querySelector("#wire-lines").textContent.includes("token ********")`)

	admin("ban", "127.0.0.1", "--reason", "<b>too loud</b>")
	tb.wait(`document.querySelector("#status-text").innerText === "You were banned: <b>too loud</b>"`)
	tb.shot("banned")
	admin("unban", "127.0.0.1")
	tb.click("#retry")
	tb.waitState("anonymous")
}
