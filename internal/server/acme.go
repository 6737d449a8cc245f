package server

import (
	"bytes"
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/crypto/acme"
	"golang.org/x/crypto/acme/autocert"

	"parley/internal/blocking"
	"parley/internal/web"
)

// ACME says how the server gets and renews its certificate from an authority (RFC 8555). The
// authority connects to port 443 of Host, which must lead to the page or to the chat over TLS.
type ACME struct {
	Host      string // public name of the server; empty: no ACME
	Cache     string // folder for the account and the certificate, with their keys
	Directory string // URL of the authority; empty: Let's Encrypt
}

// askAgain is the longest time between two requests to autocert. Authorities allow only a few failed
// orders an hour. The second request comes sooner, because the network or the clock may be late at a boot.
const (
	askAgain = 15 * time.Minute
	askSoon  = 2 * time.Minute // autocert repeats an error for a minute
)

func (a ACME) validate() error {
	_, err := web.ParseOrigin(a.Host)
	switch {
	case a == ACME{}:
		return nil
	case a.Host == "":
		return &OptionError{"acme", "is missing; --acme-cache and --acme-directory have no effect without it"}
	case err != nil, strings.Contains(a.Host, ":"), !strings.Contains(a.Host, "."), net.ParseIP(a.Host) != nil:
		return &OptionError{"acme", fmt.Sprintf("%q is not a public host name such as chat.example.org", a.Host)}
	case a.Cache == "":
		return &OptionError{"acme", "needs a folder in --acme-cache, because authorities issue only a few certificates a week"}
	}
	return nil
}

// folder returns the cache of this authority. Otherwise a certificate from a trial with another one
// would stay in use for months.
func (a ACME) folder() string {
	if a.Directory == "" || a.Directory == acme.LetsEncryptURL {
		return a.Cache
	}
	return filepath.Join(a.Cache, fmt.Sprintf("%.8x", sha256.Sum256([]byte(a.Directory))))
}

// cache logs what it cannot store. With an error, autocert would silently discard a renewed certificate.
type cache struct {
	autocert.DirCache
	log *slog.Logger
}

// Get implements [autocert.Cache]. A damaged file counts as missing, so autocert replaces it.
// Otherwise all renewals would fail in silence.
func (c cache) Get(ctx context.Context, name string) ([]byte, error) {
	data, err := c.DirCache.Get(ctx, name)
	if err == nil && isDamaged(data) {
		c.log.Warn("a file in --acme-cache is damaged, and will be replaced", "file", name)
		return nil, autocert.ErrCacheMiss
	}
	return data, err
}

// isDamaged looks at the key that autocert writes at the start of each file.
func isDamaged(file []byte) bool {
	block, _ := pem.Decode(file)
	if block == nil {
		return true
	}
	_, err := x509.ParseECPrivateKey(block.Bytes)
	return err != nil && block.Type == "EC PRIVATE KEY" // an operator may bring an account with another type
}

// Put implements [autocert.Cache].
func (c cache) Put(ctx context.Context, name string, data []byte) error {
	if err := c.DirCache.Put(ctx, name, data); err != nil {
		c.log.Error("could not write to --acme-cache: the next start may have to order another certificate", "error", err)
	}
	return nil
}

// challengeLogger logs why a challenge has failed (RFC 8555, section 8). autocert drops that reason.
type challengeLogger struct{ log *slog.Logger }

// RoundTrip implements [http.RoundTripper].
func (l challengeLogger) RoundTrip(r *http.Request) (*http.Response, error) {
	answer, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(io.LimitReader(answer.Body, 1<<20)) // a chain of certificates has a few KB
	if err != nil {
		return nil, err
	}
	answer.Body = io.NopCloser(bytes.NewReader(body))
	var authorization struct {
		Challenges []struct{ Error struct{ Type, Detail string } }
	}
	_ = json.Unmarshal(body, &authorization) // other answers have no challenges
	for _, c := range authorization.Challenges {
		if c.Error.Type != "" {
			l.log.Warn("the authority could not verify the host", "problem", c.Error.Type, "detail", c.Error.Detail)
		}
	}
	return answer, nil
}

// useACME makes c follow the certificate of an authority, and config answer its challenges
// (RFC 8737). Other handshakes never reach autocert, so clients can neither cause orders nor
// wait for one.
func (c *certificate) useACME(a ACME, config *tls.Config) error {
	if err := writable(a.folder()); err != nil { // each start would order a certificate
		return err
	}
	manager := &autocert.Manager{
		Prompt: autocert.AcceptTOS, HostPolicy: autocert.HostWhitelist(a.Host),
		Cache:  cache{autocert.DirCache(a.folder()), c.log},
		Client: &acme.Client{DirectoryURL: a.Directory, HTTPClient: &http.Client{Transport: challengeLogger{c.log}}},
	}
	challenge := &tls.Config{MinVersion: tls.VersionTLS12, CurvePreferences: curves, NextProtos: []string{acme.ALPNProto}, GetCertificate: manager.GetCertificate}
	check := config.GetConfigForClient
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if _, err := check(hello); err != nil || !slices.Equal(hello.SupportedProtos, challenge.NextProtos) {
			return nil, err // the listener's own settings stay
		}
		return challenge, nil
	}
	c.follow = func(ctx context.Context) {
		for pause := askSoon; c.obtain(ctx, manager, a.Host); pause = askAgain {
			if pair := c.current.Load(); pair != nil { // private authorities issue some for minutes
				pause = min(pause, pair.Leaf.NotAfter.Sub(pair.Leaf.NotBefore)/10)
			}
			select {
			case <-time.After(pause):
			case <-ctx.Done():
				return
			}
		}
	}
	return nil
}

// obtain takes the newest certificate from autocert, which orders and renews it. It returns
// false if ctx ends first. An order cannot be cancelled, but ends within five minutes.
func (c *certificate) obtain(ctx context.Context, manager *autocert.Manager, host string) bool {
	var pair *tls.Certificate
	err := blocking.Call(ctx, func() (err error) {
		ecdsa := []uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256} // else the key would be RSA
		pair, err = manager.GetCertificate(&tls.ClientHelloInfo{ServerName: host, CipherSuites: ecdsa})
		return err
	})
	if ctx.Err() != nil {
		return false
	}
	if err != nil {
		c.log.Error("no certificate from the authority: check that port 443 of the host leads to --web or --tls-listen",
			"host", host, "error", err)
	} else if old := c.current.Swap(pair); old == nil || !old.Leaf.Equal(pair.Leaf) {
		c.log.Info("new certificate", "names", pair.Leaf.DNSNames, "expires", pair.Leaf.NotAfter)
	} else if err := c.failure(time.Now()); err != nil { // autocert hides why, and its timer stops while the machine sleeps
		c.log.Error("the certificate was not renewed: start the server again to order one", "host", host, "error", err)
	}
	return true
}

// writable creates a private folder if it is missing, and tries to create a file in it.
func writable(folder string) error {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}
	probe, err := os.CreateTemp(folder, "")
	if err != nil {
		return err
	}
	return errors.Join(probe.Close(), os.Remove(probe.Name()))
}
