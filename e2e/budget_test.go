package e2e

import (
	"context"
	"math"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	devtools "github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"
)

// forget clears the cache, so that the next visit loads all files.
var forget = chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
	_, err := cdp.Call(ctx, t, devtools.ClearBrowserCache, cdp.Empty{})
	return err
})

// TestBudget limits the size of the page, and the time until its first message is visible.
func TestBudget(t *testing.T) {
	const maxBytes, maxMillis = 60_000, 300
	// A slow machine gets five times that. On a busy one, an empty page sets the limit: ours takes 9 to 12 times as long.
	const tries, patient, emptyPages = 7, 5, 25
	s := serve(t)
	talkOf(s)
	tb := blank(t, 1280, 800)
	nothing := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer nothing.Close()
	took, empty, bytes := math.Inf(1), math.Inf(1), 0
	for range tries { // the best one counts, because other programs take time too
		tb.do(chromedp.Navigate("about:blank"), chromedp.Navigate(nothing.URL))
		empty = min(empty, get[float64](tb, `new Promise((resolve) => requestAnimationFrame(() => resolve(performance.now())))`))
		tb.do(chromedp.Navigate("about:blank"), forget)
		tb.visit(s)
		took = min(took, get[float64](tb, `new Promise((resolve) => {
			const check = () => document.querySelector("#log .text")
				? resolve(performance.now()) : requestAnimationFrame(check);
			check();
		})`))
		bytes = max(bytes, get[int](tb, `[...performance.getEntriesByType("navigation"), ...performance.getEntriesByType("resource")]
			.reduce((sum, entry) => sum + entry.transferSize, 0)`))
	}
	t.Logf("%d bytes transferred, first message after %.0f ms, an empty page after %.0f ms", bytes, took, empty)
	if bytes == 0 || bytes > maxBytes {
		t.Errorf("%d bytes transferred, want at most %d", bytes, maxBytes)
	}
	if took > max(maxMillis*patient, empty*emptyPages) {
		t.Errorf("first message after %.0f ms, want about %d", took, maxMillis)
	}
}
