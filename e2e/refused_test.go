package e2e

import (
	"mime"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"
)

// TestRefused opens the page through a proxy that changes the Host header, so the server
// refuses its origin. The page asks for the reason, shows the setting that allows the
// origin, and waits before it tries again.
//
// Rules: P-91
func TestRefused(t *testing.T) {
	s := serve(t)
	target := &url.URL{Scheme: "http", Host: s.pages}
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }}
	var requests atomic.Int32
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/ws" {
			requests.Add(1)
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(front.Close)
	origin := front.Listener.Addr().String()
	tb := blank(t, 1280, 800)
	tb.do(chromedp.Navigate(front.URL + "/"))
	tb.waitState("refused")
	tb.wait(`document.querySelector("#status-text").innerText.endsWith(` + quote("--web-origin "+origin) + `)`)
	tb.withAxe()
	tb.inspect("state-refused")
	tb.do(chromedp.EmulateViewport(390, 844))
	tb.wait(`(({ scrollWidth, clientWidth, scrollHeight, clientHeight }) => scrollWidth <= clientWidth && scrollHeight <= clientHeight)
		(document.querySelector("#status p"))`)
	tb.shot("phone-refused")
	if n := requests.Load(); n != 2 {
		t.Errorf("the page sent %d requests, want 2: one for a WebSocket and one for the reason", n)
	}
	s.stop()
	s.flags = []string{"--web-origin", origin}
	s.start()
	tb.click("#retry")
	tb.waitState("anonymous")
}

// A full server refuses some files of the page, for example if a class opens it at once.
func TestRefusedFile(t *testing.T) {
	const noticed = `(({ display, visibility }) => display !== "none" && visibility === "visible")(getComputedStyle(document.querySelector("#incomplete")))`
	s := serve(t)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: s.pages})
	for _, file := range []string{"lists.js", "page.css"} {
		front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/assets/"+file {
				w.Header().Set("Content-Type", mime.TypeByExtension(path.Ext(file))) // or the console has a second error
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
			proxy.ServeHTTP(w, r)
		}))
		t.Cleanup(front.Close)
		tb := blank(t, 390, 844)
		tb.do(chromedp.Navigate(front.URL + "/"))
		tb.wait(noticed)
		tb.shot("without-" + file)
	}
	if get[bool](s.open(390, 844), noticed) {
		t.Error("the notice shows on a complete page")
	}
}
