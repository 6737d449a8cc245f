package server

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"golang.org/x/crypto/acme/autocert"
)

// A power failure can leave a file empty or cut, and a copy by hand can lose a line.
func TestDamagedCacheOfACME(t *testing.T) {
	const name = "acme_account+key"
	key, _ := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	der, _ := x509.MarshalECPrivateKey(key)
	file := func(der []byte) string {
		return string(pem.EncodeToMemory(&pem.Block{Type: "EC PRIVATE KEY", Bytes: der}))
	}
	whole, miss := file(der), autocert.ErrCacheMiss
	for text, want := range map[string]error{whole: nil, "": miss, whole[:40]: miss, file(der[:48]): miss} {
		var log strings.Builder
		c := cache{autocert.DirCache(t.TempDir()), slog.New(slog.NewTextHandler(&log, nil))}
		c.Put(t.Context(), name, []byte(text))
		if _, err := c.Get(t.Context(), name); !errors.Is(err, want) || strings.Contains(log.String(), name) != (want != nil) {
			t.Errorf("%q: got %v, and the log %q", text, err, &log)
		}
	}
}
