package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
)

// patience is the time limit for each step. No step comes near it.
const patience = 30 * time.Second

// interval is the time between two checks of a condition. Hidden pages draw no frames to wait for.
const interval = 20 * time.Millisecond

// tab is a browser tab. It shares no storage with others, except with its siblings.
type tab struct {
	t   *testing.T
	ctx context.Context
}

// open opens the page in a new tab of this size, and waits until it is connected.
func (s *server) open(width, height int64, options ...chromedp.EmulateViewportOption) *tab {
	s.t.Helper()
	tb := blank(s.t, width, height, options...)
	tb.visit(s)
	tb.wait(`["anonymous", "authorized"].includes(document.body.dataset.state)`)
	return tb
}

// blank opens a new tab without a page.
func blank(t *testing.T, width, height int64, options ...chromedp.EmulateViewportOption) *tab {
	t.Helper()
	ctx, cancel := chromedp.NewContext(browser, chromedp.WithNewBrowserContext())
	t.Cleanup(cancel)
	tb := &tab{t, ctx}
	if err := chromedp.Do(ctx); err != nil { // the tab lives as long as this context
		t.Fatal(err)
	}
	tb.do(chromedp.EmulateViewport(width, height, options...))
	tb.watch()
	return tb
}

// watch fails the test for each error on the page's console, such as a violation of its
// content policy.
func (tb *tab) watch() {
	done := make(chan struct{})
	messages := chromedp.Console(tb.ctx)
	go func() {
		defer close(done)
		for m, err := range messages {
			if err != nil {
				return
			}
			lost := strings.Contains(m.Text, "WebSocket connection to") || strings.Contains(m.Text, "net::ERR_CONNECTION_REFUSED") ||
				m.Source == "network" && strings.HasSuffix(m.URL, "/ws") || // the answer with the reason of a refusal
				m.Source == "network" && strings.Contains(m.Text, "status of 503") || // of a full server
				m.Source == "network" && strings.HasSuffix(m.URL, "/state.json") // of a board before a restart
			if (m.Type == chromedp.ConsoleError || m.Type == chromedp.ConsoleException) && !lost {
				tb.t.Errorf("error on the console: %s", m.Text)
			}
		}
	}()
	tb.t.Cleanup(func() {
		chromedp.Cancel(tb.ctx)
		<-done
	})
}

func (tb *tab) do(steps ...chromedp.Action[chromedp.Void]) {
	tb.t.Helper()
	ctx, cancel := context.WithTimeout(tb.ctx, patience)
	defer cancel()
	if err := chromedp.Do(ctx, steps...); err != nil {
		tb.t.Fatal(err)
	}
}

// visit loads the page.
func (tb *tab) visit(s *server) {
	tb.t.Helper()
	tb.do(chromedp.Navigate("http://" + s.pages + "/"))
}

// onLoad runs a script at the beginning of each later page.
func (tb *tab) onLoad(script string) {
	tb.t.Helper()
	tb.do(chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
		_, err := cdp.Call(ctx, t, page.AddScriptToEvaluateOnNewDocument, page.AddScriptToEvaluateOnNewDocumentParams{Source: script})
		return err
	}))
}

// run runs a script in the page. If its value is a promise, run waits for it.
func (tb *tab) run(script string) {
	tb.t.Helper()
	tb.do(chromedp.Evaluate[chromedp.Void](script, chromedp.EvalAwaitPromise))
}

// get returns the value of an expression in the page. If that is a promise, get waits for it.
func get[T any](tb *tab, expression string) T {
	tb.t.Helper()
	ctx, cancel := context.WithTimeout(tb.ctx, patience)
	defer cancel()
	value, err := chromedp.Run(ctx, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
	if err != nil {
		tb.t.Fatalf("%s: %v", expression, err)
	}
	return value
}

// wait waits until a condition is true in the page.
func (tb *tab) wait(condition string) {
	tb.t.Helper()
	ctx, cancel := context.WithTimeout(tb.ctx, patience)
	defer cancel()
	if _, err := chromedp.Run(ctx, chromedp.Poll[bool]("Boolean("+condition+")", chromedp.WithPollingInterval(interval))); err != nil {
		tb.t.Fatalf("never true: %s: %v; the text of the page is: %s", condition, err, get[string](tb, "document.body.innerText"))
	}
}

// quote returns s as a JavaScript string.
func quote(s string) string {
	text, _ := json.Marshal(s)
	return string(text)
}

// texts is an expression for all messages in the log.
const texts = `[...document.querySelectorAll("#log .text")].map((e) => e.textContent)`

func (tb *tab) waitText(text string) {
	tb.t.Helper()
	tb.wait(fmt.Sprintf(`%s.includes(%s)`, texts, quote(text)))
}

func (tb *tab) waitState(state string) {
	tb.t.Helper()
	tb.wait(fmt.Sprintf(`document.body.dataset.state === %s`, quote(state)))
}

func (tb *tab) click(css string) { tb.t.Helper(); tb.do(chromedp.Click(chromedp.CSS(css))) }

func (tb *tab) send(text string) {
	tb.t.Helper()
	tb.do(chromedp.SendKeys(chromedp.CSS("#text"), text+"\r"))
	tb.wait(`document.querySelector("#text").value === ""`)
}

// flood sends n messages at once. The server accepts ten. They go in one frame, because a busy
// browser may need more than a second to draw them, and then they would not be spam.
func (tb *tab) flood(n int) {
	tb.t.Helper()
	tb.run(fmt.Sprintf(`{
		const n = %d, send = WebSocket.prototype.send, lines = [];
		WebSocket.prototype.send = function (line) {
			lines.push(line);
			if (line !== "msg thing " + (n - 1)) return;
			WebSocket.prototype.send = send;
			this.send(lines.join("\n"));
		};
		for (let i = 0; i < n; i++) {
			document.querySelector("#text").value = "thing " + i;
			document.querySelector("#compose").requestSubmit();
		}
	}`, n))
}

func (tb *tab) logIn(name string) {
	tb.t.Helper()
	tb.click("#show-login")
	tb.do(chromedp.SendKeys(chromedp.CSS("#login-name"), name+"\r"))
	tb.wait(fmt.Sprintf(`document.querySelector("#status-text").textContent === %s`, quote("logged in as "+name)))
	tb.wait(`!document.querySelector("#login").open`)
}

// shot takes a screenshot if the flag -shots is set.
func (tb *tab) shot(name string) {
	tb.t.Helper()
	if *shots == "" {
		return
	}
	ctx, cancel := context.WithTimeout(tb.ctx, patience)
	defer cancel()
	png, err := chromedp.Run(ctx, chromedp.CaptureScreenshot())
	if err != nil {
		tb.t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(*shots, name+".png"), png, 0o644); err != nil {
		tb.t.Fatal(err)
	}
}
