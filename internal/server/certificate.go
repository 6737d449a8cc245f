package server

import (
	"bytes"
	"cmp"
	"context"
	"crypto"
	"crypto/ecdsa"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/asn1"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"regexp"
	"slices"
	"sync/atomic"
	"time"

	"parley/internal/access"
	"parley/internal/blocking"
	"parley/internal/wire"
)

// lookAgain is the time between two checks of a certificate's files.
const lookAgain = 2 * time.Second

var errNotIssued = errors.New("the authority has not issued a certificate yet")

// certificate is a certificate with its key. Its files or its authority may replace it while
// the server runs. New connections use the new one; existing connections are not
// affected.
type certificate struct {
	certFile, keyFile string                // empty if it has another source
	follow            func(context.Context) // replaces current whenever the source has a new one
	log               *slog.Logger
	current           atomic.Pointer[tls.Certificate]
	signing           chan struct{} // the places of handshakes that are signed now

	// Owned by look.
	seen [2]string // the contents of the files, because modification times may be unreliable
}

// useFiles makes c follow two files.
func (c *certificate) useFiles(certFile, keyFile string) error {
	c.certFile, c.keyFile, c.seen, c.follow = certFile, keyFile, contents(certFile, keyFile), c.watch
	return c.load()
}

// maxHello is the maximum size of a client's hello, and of the rest of its handshake. Browsers send
// about 2 KiB. Long lists in a hello take 13 times their size in memory until the handshake ends (P-74).
const maxHello = 4 << 10

// curves are the key exchanges that are cheap. Any client can demand one, and P-521 takes 3 ms.
var curves = []tls.CurveID{tls.X25519MLKEM768, tls.X25519, tls.CurveP256}

// clientOf returns the connection on which a hello has arrived.
func clientOf(hello *tls.ClientHelloInfo) *wire.Patient {
	if v, ok := hello.Conn.(*visitor); ok {
		return v.Patient
	}
	return hello.Conn.(*wire.Patient)
}

// config returns the TLS settings for listeners.
func (c *certificate) config() *tls.Config {
	return &tls.Config{
		MinVersion:       tls.VersionTLS12,
		CurvePreferences: curves,
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			client := clientOf(hello)
			if err := client.Restrict(maxHello); err != nil {
				return nil, err
			}
			if !client.Share.WaitForHandshake() {
				return nil, net.ErrClosed
			}
			return nil, nil //nolint:nilnil // these settings stay
		},
		GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
			if c.current.Load() == nil {
				return nil, errNotIssued
			}
			pair := *c.current.Load()
			key := pair.PrivateKey.(crypto.Signer) // no source has others
			pair.PrivateKey = wire.Signer{Signer: key, Handshake: hello.Context(), HungUp: clientOf(hello).HungUp, Places: c.signing}
			return &pair, nil
		},
	}
}

func (c *certificate) load() error {
	chain, chainErr := access.ReadText(c.certFile)
	key, keyErr := access.ReadText(c.keyFile)
	pair, err := tls.X509KeyPair(chain, key)
	if err := cmp.Or(chainErr, keyErr, err); err != nil {
		return fmt.Errorf("%s and %s: %w", c.certFile, c.keyFile, err)
	}
	err = cmp.Or(checkChain(&pair, chain), checkKey(pair.Leaf.PublicKey))
	// The expiry of the one in use must not prevent a reload of other settings.
	if old := c.current.Load(); old == nil || !slices.EqualFunc(old.Certificate, pair.Certificate, bytes.Equal) {
		err = cmp.Or(err, checkExpiry(&pair, time.Now()))
	}
	if err != nil {
		return fmt.Errorf("%s: %w", c.certFile, err)
	}
	c.current.Store(&pair)
	return nil
}

// failure says why clients cannot use TLS. c is nil in a server without TLS.
func (c *certificate) failure(now time.Time) error {
	switch {
	case c == nil:
		return nil
	case c.current.Load() == nil:
		return errNotIssued
	}
	pair := c.current.Load()
	if from := pair.Leaf.NotBefore; from.Sub(now) > time.Hour { // our clock may be late, so load accepts it
		return fmt.Errorf("the certificate is only valid from %s, or the clock is wrong", from.Format(time.RFC3339))
	}
	return checkExpiry(pair, now)
}

func checkExpiry(pair *tls.Certificate, now time.Time) error {
	if now.After(pair.Leaf.NotAfter) {
		return fmt.Errorf("the certificate has expired on %s", pair.Leaf.NotAfter.Format(time.DateOnly))
	}
	if end := validUntil(pair); now.After(end) {
		return fmt.Errorf("the certificate of its issuer has expired on %s: get the current chain from the authority", end.Format(time.DateOnly))
	}
	return nil
}

// validUntil returns when a certificate expires, or the last intermediate one of its issuer.
// Those above do not count, because clients may have their own way to a root.
func validUntil(pair *tls.Certificate) time.Time {
	var end time.Time
	for _, der := range pair.Certificate {
		c, err := x509.ParseCertificate(der)
		if err == nil && bytes.Equal(c.RawSubject, pair.Leaf.RawIssuer) && !bytes.Equal(c.RawSubject, c.RawIssuer) && c.NotAfter.After(end) {
			end = c.NotAfter
		}
	}
	if end.IsZero() || end.After(pair.Leaf.NotAfter) {
		return pair.Leaf.NotAfter
	}
	return end
}

var beginsCertificate = regexp.MustCompile(`(?m)^[^#\n]*-BEGIN CERTIFICATE-`)

// checkChain finds damage in the text of a chain. The library parses only the first certificate,
// and skips those that it cannot decode.
func checkChain(pair *tls.Certificate, text []byte) error {
	whole, all := 0, len(beginsCertificate.FindAll(text, -1))
	for _, der := range pair.Certificate { // x509 would refuse some that clients accept, such as old roots
		if rest, err := asn1.Unmarshal(der, new(asn1.RawValue)); err == nil && len(rest) == 0 {
			whole++
		}
	}
	if whole < all {
		return fmt.Errorf("the chain is damaged: only %d of its %d certificates are whole; look for lost lines and byte order marks", whole, all)
	}
	return nil
}

// checkKey finds a key that the library loads, but refuses in each handshake.
func checkKey(public crypto.PublicKey) error {
	var short bool
	switch key := public.(type) {
	case *rsa.PublicKey:
		short = key.N.BitLen() < 1024
	case *ecdsa.PublicKey:
		short = key.Params().BitSize < 256
	}
	if short {
		return errors.New("the key is too short: use P-256, or RSA with 2,048 bits")
	}
	return nil
}

// watch reloads changed files until ctx ends. If the new pair does not work, the
// old one stays in use.
func (c *certificate) watch(ctx context.Context) {
	ticker := time.NewTicker(lookAgain)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			if blocking.Call(ctx, func() error { c.look(); return nil }) != nil {
				return
			}
		}
	}
}

func (c *certificate) look() {
	now := contents(c.certFile, c.keyFile)
	if now == c.seen {
		return
	}
	c.seen = now
	if err := c.load(); err != nil {
		c.log.Error("the new certificate does not work, the old one stays", "file", c.certFile, "error", err)
		return
	}
	leaf := c.current.Load().Leaf
	c.log.Info("new certificate", "file", c.certFile, "names", leaf.DNSNames, "addresses", leaf.IPAddresses, "expires", leaf.NotAfter)
}

// contents returns the contents of files, or an empty string for an unreadable one.
func contents(files ...string) (texts [2]string) {
	for i, file := range files {
		text, err := os.ReadFile(file)
		if err == nil {
			texts[i] = string(text)
		}
	}
	return texts
}
