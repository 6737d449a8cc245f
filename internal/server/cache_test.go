package server

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"golang.org/x/crypto/acme/autocert"
)

// A power failure can leave a file empty or cut.
func TestDamagedCacheOfACME(t *testing.T) {
	const name, whole = "acme_account+key", "-----BEGIN EC PRIVATE KEY-----\nMAA=\n-----END EC PRIVATE KEY-----\n"
	for text, want := range map[string]error{whole: nil, "": autocert.ErrCacheMiss, whole[:40]: autocert.ErrCacheMiss} {
		var log strings.Builder
		c := cache{autocert.DirCache(t.TempDir()), slog.New(slog.NewTextHandler(&log, nil))}
		c.Put(t.Context(), name, []byte(text))
		if _, err := c.Get(t.Context(), name); !errors.Is(err, want) || strings.Contains(log.String(), name) != (want != nil) {
			t.Errorf("%q: got %v, and the log %q", text, err, &log)
		}
	}
}
