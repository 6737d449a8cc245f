package web_test

import (
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"parley/internal/web"
)

// origins is the header for these origins, of which an empty one is none.
func origins(lines string) http.Header {
	if lines == "" {
		return http.Header{}
	}
	return http.Header{"Origin": strings.Split(lines, "\n")}
}

// ask sends a request with this Host and Origin, of which an empty one is none.
func ask(t *testing.T, method, url, host, origin string) answer {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Close = true
	if host != "" {
		req.Host = host
	}
	req.Header = origins(origin)
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	var body strings.Builder
	if err := resp.Write(&body); err != nil {
		t.Fatal(err)
	}
	return answer{resp.StatusCode, resp.Header, body.String()}
}

// interfaceAddress is an address of this machine that is not a loopback one.
func interfaceAddress() string {
	addrs, _ := net.InterfaceAddrs()
	for _, addr := range addrs {
		if p, ok := addr.(*net.IPNet); ok && !p.IP.IsLoopback() && p.IP.To4() != nil {
			return p.IP.String()
		}
	}
	return "127.0.0.1" // there is none
}

// A web page whose host name was pointed at this machine gets neither the page nor a
// WebSocket. The answer and the log name the setting that would allow it.
//
// Rules: P-91
func TestForeignHost(t *testing.T) {
	var told []string
	own, err := web.ParseOrigin("Chat.Example:8443")
	if err != nil {
		t.Fatal(err)
	}
	s := httptest.NewServer(web.New(web.Options{
		Origins: []web.Origin{own},
		Refused: func(header, value, allow string) { told = append(told, header+" "+value+" "+allow) },
	}))
	defer s.Close()
	for _, host := range []string{
		"", "localhost", "LocalHost:99", "localhost.", "chat.localhost:8080", "127.0.0.1", "127.8.8.8:1", "[::1]:8080",
		"chat.example", "CHAT.example.:9", interfaceAddress() + ":8080",
	} {
		if a := ask(t, http.MethodGet, s.URL+"/", host, ""); a.status != http.StatusOK || !strings.Contains(a.body, "<html") {
			t.Errorf("%q: status %d", host, a.status)
		}
	}
	if told != nil {
		t.Errorf("told %q", told)
	}
	for host, allow := range map[string]string{
		"evil.example:8080":         "evil.example:8080",
		"localhost.evil.example":    "localhost.evil.example",
		"127.0.0.1.nip.io":          "127.0.0.1.nip.io",
		"notchat.example":           "notchat.example",
		"203.0.113.9":               "203.0.113.9",
		"$(reboot).evil.example":    "",
		strings.Repeat("x", 300):    "",
		"chat.example.evil.example": "chat.example.evil.example",
	} {
		for _, path := range []string{"/", "/ws", "/assets/app.js"} {
			told = nil
			a := ask(t, http.MethodGet, s.URL+path, host, "http://"+host)
			switch {
			case a.status != http.StatusForbidden, !strings.HasPrefix(a.header.Get("Content-Type"), "text/plain"):
				t.Errorf("%s%s: status %d, %v", host, path, a.status, a.header)
			case strings.Contains(a.body, "--web-origin") != (allow != ""), !strings.Contains(a.body, allow):
				t.Errorf("%s%s: it says %q", host, path, a.body)
			case len(told) != 1 || told[0] != "Host "+host+" "+allow:
				t.Errorf("%s%s: told %q", host, path, told)
			}
		}
	}
}

// Pages of other sites may not connect in a visitor's name. A page that asks why gets
// the reason.
//
// Rules: P-91
func TestForeignOrigin(t *testing.T) {
	url := serve(t, "chat.example", "https://safe.example", "port.example:8443")
	own := strings.TrimPrefix(url, "http://")
	for origin, allow := range map[string]string{
		"":                          "*",
		"http://" + own:             "*",
		"https://chat.example":      "*",
		"http://CHAT.example":       "*",
		"https://chat.example:443":  "*",
		"https://chat.example:8080": "https://chat.example:8080",
		"https://safe.example":      "*",
		"http://safe.example":       "safe.example",
		"https://port.example:8443": "*",
		"https://port.example":      "https://port.example",
		"https://evil.example":      "https://evil.example",
		"http://localhost:1":        "localhost:1",
		"null":                      "",

		"http://evil.example@" + own:                 "",
		"http://" + own + "/path":                    "",
		"http://" + own + "\nhttp://evil.example":    "",
		"http://evil.example\nhttp://" + own:         "",
		"https://evil.example@chat.example":          "",
		"https://chat.example, https://evil.example": "",
	} {
		c, resp, err := dial(t, url, origins(origin)) //nolint:bodyclose // there is none that counts
		switch {
		case (err == nil) != (allow == "*"):
			t.Errorf("%q: %v", origin, err)
		case err == nil:
			c.CloseNow()
		case resp.StatusCode != http.StatusForbidden:
			t.Errorf("%q: status %d", origin, resp.StatusCode)
		}
		for _, method := range []string{http.MethodGet, http.MethodPost} {
			a := ask(t, method, url+"/ws", "", origin)
			switch {
			case allow == "*" && a.status != http.StatusUpgradeRequired:
				t.Errorf("%q asks: status %d", origin, a.status)
			case allow != "*" && (a.status != http.StatusForbidden || !strings.HasPrefix(a.header.Get("Content-Type"), "text/plain")):
				t.Errorf("%q asks: status %d, %v", origin, a.status, a.header)
			case allow != "*" && allow != "" && !strings.Contains(a.body, "--web-origin "+allow+"\n"):
				t.Errorf("%q asks: told %q", origin, a.body)
			}
		}
	}
}

// The flag accepts only values that can match something.
//
// Rules: P-91
func TestParseOrigin(t *testing.T) {
	for _, good := range []string{
		"chat.example", "Chat.Example.", "chat.example:8443", "https://chat.example", "http://chat.example:80", "localhost",
		"192.0.2.1", "192.0.2.1:8080", "2001:db8::1", "[2001:db8::1]:8080", "[2001:db8::1]", "a_b.example", "xn--bcher-kva.example",
	} {
		if _, err := web.ParseOrigin(good); err != nil {
			t.Errorf("%q: %v", good, err)
		}
	}
	for bad, why := range map[string]string{
		"":                         "no host",
		"https://":                 "no host",
		"https://chat.example/":    "path",
		"chat.example/chat":        "path",
		"http://u@chat.example":    "path",
		"*":                        "patterns",
		"*.example":                "patterns",
		"ws://chat.example":        "http or https",
		"chat.example:0":           "port",
		"chat.example:":            "port",
		"chat.example:http":        "port",
		"chat.example:99999":       "port",
		"chat.example:080":         "port",
		"chat.example:+80":         "port",
		"127.1":                    "four numbers",
		"256.1.1.1:80":             "four numbers",
		"0x7f000001":               "four numbers",
		"chat example":             "letters",
		"one.example,two.example":  "letters",
		"bücher.example":           "xn--",
		".":                        "letters",
		"a..":                      "letters",
		"a..b":                     "letters",
		"null":                     "null",
		"::1%;reboot":              "letters", // the log would advise this command
		"[fe80::1%eth0]:8080":      "letters",
		"[::1":                     "letters",
		strings.Repeat("a", 300):   "letters",
		"chat.example\nevil":       "letters",
		"https://https://a.exampl": "path",
	} {
		if _, err := web.ParseOrigin(bad); err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("%q: %v, want something about %s", bad, err, why)
		}
	}
}

// Browsers write the last 32 bits of such an address in hex, and Go with dots.
func TestMappedAddressAsOrigin(t *testing.T) {
	for _, text := range []string{"[::ffff:102:304]:8080", "::ffff:1.2.3.4"} {
		if o, err := web.ParseOrigin(text); err != nil || !o.HasName("[::ffff:102:304]:8080") {
			t.Errorf("%q is %+v, %v", text, o, err)
		}
	}
}

// Anybody on the way can forge a page at http://, and its requests have the right Host.
//
// Rules: P-91
func TestConfiguredSchemeHoldsForTheOwnHost(t *testing.T) {
	url := serve(t, "https://safe.example", "https://both.example", "http://both.example", "https://port.example:8443")
	for origin, refused := range map[string]bool{
		"http://safe.example": true, "https://safe.example": false, "http://safe.example:8080": false, "http://both.example": false,
		"http://port.example": true, "http://port.example:8443": true, "http://port.example:8080": false, // a proxy may drop the port of Host
	} {
		_, host, _ := strings.Cut(origin, "://")
		if a := ask(t, http.MethodGet, url+"/ws", host, origin); (a.status == http.StatusForbidden) != refused {
			t.Errorf("%s: status %d", origin, a.status)
		}
	}
}

// On port 443, the Host has no port, so it is also that of the page on port 80.
//
// Rules: P-91
func TestPlainPageIsForeignOverTLS(t *testing.T) {
	for origin, refused := range map[string]bool{"http://127.0.0.1": true, "https://127.0.0.1": false} {
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, "https://127.0.0.1/ws", nil)
		r.Header = origins(origin)
		if web.New(web.Options{}).ServeHTTP(w, r); (w.Code == http.StatusForbidden) != refused {
			t.Errorf("%s: status %d", origin, w.Code)
		}
	}
}

// Rules: P-91
func TestPlainPageIsForeignBehindAProxyWithTLS(t *testing.T) {
	for header, refused := range map[string]bool{
		"X-Forwarded-Proto: https": true, "Forwarded: for=192.0.2.1;proto=https": true, "X-Forwarded-Proto: wss": true,
		"X-Forwarded-Proto: http": false, "Forwarded: for=192.0.2.1;proto=http": false, "X-Forwarded-Proto: http, https": false,
		`Forwarded: Proto="HTTPS";for=192.0.2.1, for=10.0.0.1;proto=http`: true,
	} {
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://127.0.0.1:8443/ws", nil)
		r.Header = origins("http://127.0.0.1:8443")
		name, value, _ := strings.Cut(header, ": ")
		r.Header.Set(name, value)
		if web.New(web.Options{}).ServeHTTP(w, r); (w.Code == http.StatusForbidden) != refused {
			t.Errorf("%s: status %d", header, w.Code)
		}
	}
}

// Without the scheme, the advised value would also admit a forged page at http://.
//
// Rules: P-91
func TestAdviceKeepsHTTPS(t *testing.T) {
	proxied, foreign := httptest.NewRequest(http.MethodGet, "http://chat.example/", nil), httptest.NewRequest(http.MethodGet, "http://localhost/ws", nil)
	proxied.Header.Set("X-Forwarded-Proto", "https")
	foreign.Header.Set("Origin", "https://chat.example")
	for _, r := range []*http.Request{httptest.NewRequest(http.MethodGet, "https://chat.example/", nil), proxied, foreign} {
		w := httptest.NewRecorder()
		if web.New(web.Options{}).ServeHTTP(w, r); !strings.Contains(w.Body.String(), "--web-origin https://chat.example\n") {
			t.Errorf("%s: %s", r.URL, w.Body)
		}
	}
}

// Anybody can send such requests, and a machine can have thousands of addresses.
func TestForeignAddressCostsNoMoreThanAName(t *testing.T) {
	h := web.New(web.Options{})
	cost := func(host string) float64 {
		r := httptest.NewRequest(http.MethodGet, "http://"+host+"/", nil)
		return testing.AllocsPerRun(200, func() { h.ServeHTTP(httptest.NewRecorder(), r) })
	}
	if address, name := cost("203.0.113.77"), cost("evil.example"); address > name+5 {
		t.Errorf("%v allocations for an address, and %v for a name", address, name)
	}
}
