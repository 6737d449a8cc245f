package web_test

import (
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"parley/internal/web"
)

var ourProxies = netip.MustParsePrefix("10.0.0.0/8").Contains

func TestClientOf(t *testing.T) {
	const x, scheme, f = "\nX-Forwarded-For: ", "\nX-Forwarded-Proto: ", "\nForwarded: "
	for _, test := range []struct{ headers, want string }{
		{x + "192.0.2.1", "192.0.2.1 false"},
		{x + "192.0.2.1:4711" + scheme + "https", "192.0.2.1 true"},
		{x + "::ffff:192.0.2.1" + scheme + "https" + scheme + "http", "192.0.2.1 false"},
		{x + "junk, 192.0.2.9" + x + "2001:db8::1, 10.0.0.2", "2001:db8::1 false"},
		{x + "10.0.0.3, 10.0.0.2", "10.0.0.3 false"},
		{x + "192.0.2.9, unknown", "no IP address"},
		{x, "no IP address"},
		{f + `For="[2001:db8::1]:4711";proto=https, for=10.0.0.2;proto=http`, "2001:db8::1 true"},
		{f + `for=192.0.2.9;proto=https` + f + `for=192.0.2.1`, "192.0.2.1 false"},
		{f + `for=192.0.2.1;host="a,for=192.0.2.9;for=192.0.2.9;"`, "192.0.2.1 false"},
		{f + `for=192.0.2.9;a=", for="[2001:db8::1]"`, "no IP address"},
		{f + `for=_hidden`, "no IP address"},
		{f + "for=192.0.2.1" + x + "192.0.2.1", "192.0.2.1 false"},
		{f + "for=192.0.2.1" + x + "192.0.2.9", "different clients"},
		{f + `", for=192.0.2.1` + x + "192.0.2.9", "different clients"},
	} {
		h := http.Header{}
		for line := range strings.SplitSeq(test.headers[1:], "\n") {
			name, value, _ := strings.Cut(line, ": ")
			h.Add(name, value)
		}
		if got := fmt.Sprint(web.ClientOf(h, ourProxies)); !strings.Contains(got, test.want) {
			t.Errorf("%q: got %s, want %s", test.headers, got, test.want)
		}
	}
}

// Nothing that a client sends replaces the address that the proxy appends.
func FuzzClientOf(f *testing.F) {
	f.Add("192.0.2.9", "for=192.0.2.9")
	f.Add("10.0.0.2,", `for=192.0.2.9;a="`)
	f.Fuzz(func(t *testing.T, old, standard string) {
		for _, h := range []http.Header{
			{"X-Forwarded-For": {old, "2001:db8::1"}, "Forwarded": {standard}},
			{"X-Forwarded-For": {old}, "Forwarded": {standard, `for="[2001:db8::1]"`}},
			{"Forwarded": {standard, `for="[2001:db8::1]"`}},
		} {
			if client, err := web.ClientOf(h, ourProxies); err == nil && client.Addr.String() != "2001:db8::1" {
				t.Errorf("%q: the client is %v", h, client.Addr)
			}
		}
	})
}
