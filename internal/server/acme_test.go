package server_test

import (
	"os"
	"strings"
	"testing"

	"parley/internal/server"
)

// The module e2e has the tests with an authority.
func TestWrongSourcesOfCertificates(t *testing.T) {
	for says, set := range map[string]func(*server.Options){
		"tls-self: a server has one": func(o *server.Options) { o.TLSSelf, o.TLSCert, o.TLSKey = true, "a", "b" },
		"acme: a server has one":     func(o *server.Options) { o.TLSSelf, o.ACME.Host = true, "chat.example" },
		"acme: is missing":           func(o *server.Options) { o.ACME.Cache = "cache" },
		"acme: needs a folder":       func(o *server.Options) { o.ACME.Host = "chat.example" },
		`"10.0.0.1" is not`:          func(o *server.Options) { o.ACME.Host = "10.0.0.1" },
		`"a.example:443" is not`:     func(o *server.Options) { o.ACME.Host = "a.example:443" },
		"acme-cache: ":               func(o *server.Options) { o.ACME = server.ACME{Host: "chat.example", Cache: os.Args[0]} },
	} {
		opts := options()
		set(&opts)
		if _, err := server.Listen(opts); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%v, want %s", err, says)
		}
	}
}
