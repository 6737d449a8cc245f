package server

import (
	"slices"
	"testing"

	"parley/internal/web"
)

// Anybody on the way can forge the page at http://HOST.
//
// Rules: P-91
func TestACMEAdmitsOnlyHTTPS(t *testing.T) {
	want, err := web.ParseOrigin("https://chat.example")
	if got := origins(Options{ACME: ACME{Host: "chat.example"}}); err != nil || !slices.Equal(got, []web.Origin{want}) {
		t.Errorf("got %v, %v", got, err)
	}
	if got := origins(Options{}); got != nil {
		t.Errorf("without ACME: %v", got)
	}
}
