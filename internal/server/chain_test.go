package server

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

var chainKey = ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))

// issued returns a certificate in PEM that expires after life.
func issued(t *testing.T, name, issuer string, life time.Duration) string {
	t.Helper()
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().Add(life)}
	der, err := x509.CreateCertificate(rand.Reader, template, &x509.Certificate{Subject: pkix.Name{CommonName: issuer}}, chainKey.Public(), chainKey)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
}

// useChain loads one file with the key and a chain.
func useChain(t *testing.T, private crypto.Signer, chain string) (*certificate, error) {
	t.Helper()
	key, _ := x509.MarshalPKCS8PrivateKey(private)
	file := filepath.Join(t.TempDir(), "both.pem")
	if err := os.WriteFile(file, append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}), chain...), 0o600); err != nil {
		t.Fatal(err)
	}
	c := new(certificate)
	return c, c.useFiles(file, file)
}

// A chain that clients refuse must not replace one that works.
func TestChains(t *testing.T) {
	good, old := issued(t, "issuer", "root", time.Hour), issued(t, "issuer", "root", -time.Hour)
	for name, c := range map[string]struct{ rest, want string }{
		"whole":          {good, "<nil>"},
		"cut":            {good[:100], "damaged"},
		"lost line":      {strings.Join(slices.Delete(strings.Split(good, "\n"), 2, 3), "\n"), "damaged"},
		"mark":           {"\ufeff" + good, "damaged"},
		"commented out":  {"#" + strings.ReplaceAll(old, "\n", "\n#"), "<nil>"},
		"unknown to Go":  {good + "-----BEGIN CERTIFICATE-----\nMAA=\n-----END CERTIFICATE-----\n", "<nil>"},
		"expired":        {old, "issuer has expired"},
		"renewed":        {old + good + old, "<nil>"},
		"old root":       {issued(t, "issuer", "issuer", -time.Hour), "<nil>"},
		"old cross-sign": {good + issued(t, "root", "older root", -time.Hour), "<nil>"},
	} {
		if _, err := useChain(t, chainKey, issued(t, "chat", "issuer", time.Hour)+c.rest); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %s", name, err, c.want)
		}
	}
}

// Health and the metric report it. A reload still works, or nobody could withdraw a token.
func TestChainExpiresInUse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, err := useChain(t, chainKey, issued(t, "chat", "issuer", 3*time.Hour)+issued(t, "issuer", "root", time.Hour))
		if left := int64((&Server{certificate: c}).expiry()) - time.Now().Unix(); err != nil || left != 3600 {
			t.Errorf("%d s are left: %v", left, err)
		}
		for _, want := range []string{"issuer has expired", "certificate has expired"} {
			<-time.After(2 * time.Hour)
			if err := c.failure(time.Now()); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("health: got %v, want %s", err, want)
			}
			if err := c.load(); err != nil {
				t.Error("reload:", err)
			}
		}
	})
}

// The library loads these keys, but no handshake works with them.
func TestShortKeys(t *testing.T) {
	t.Setenv("GODEBUG", "rsa1024min=0")
	rsa512, _ := rsa.GenerateKey(rand.Reader, 512)
	p224, _ := ecdsa.GenerateKey(elliptic.P224(), rand.Reader)
	for _, key := range []crypto.Signer{rsa512, p224} {
		template := &x509.Certificate{NotAfter: time.Now().Add(time.Hour)}
		der, _ := x509.CreateCertificate(rand.Reader, template, template, key.Public(), chainKey)
		_, err := useChain(t, key, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})))
		if !strings.Contains(fmt.Sprint(err), "too short") {
			t.Errorf("%T: got %v", key, err)
		}
	}
}
