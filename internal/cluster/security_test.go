package cluster_test

import (
	"encoding/pem"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/nats-io/jwt/v2"
	natsserver "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nkeys"

	"parley/internal/cluster"
)

func TestCA(t *testing.T) {
	site := httptest.NewTLSServer(nil) // for its certificate
	site.Close()
	secure := runNATS(t, &natsserver.Options{Port: natsserver.RANDOM_PORT, StoreDir: t.TempDir(), TLSConfig: site.TLS})
	certificate := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: site.Certificate().Raw}))
	for _, c := range []struct{ name, text, url, failure string }{
		{"usual", certificate, secure.ClientURL(), ""},
		{"from Notepad", "\ufeff" + certificate, secure.ClientURL(), ""},
		{"no certificate", "hello", secure.ClientURL(), "contains no PEM certificate"},
		{"no TLS", certificate, startNATS(t, t.TempDir(), 0).ClientURL(), "secure connection not available"},
	} {
		t.Run(c.name, func(t *testing.T) { tryToJoin(t, cluster.Options{URLs: c.url, CA: fileWith(t, c.text)}, c.failure) })
	}
}

func TestCredentials(t *testing.T) {
	operator, accounts := must(nkeys.CreateOperator()), new(natsserver.MemAccResolver)
	newAccount := func(storage int64) nkeys.KeyPair {
		key := must(nkeys.CreateAccount())
		claims := jwt.NewAccountClaims(must(key.PublicKey()))
		claims.Limits.DiskStorage = storage
		_ = accounts.Store(claims.Subject, must(claims.Encode(operator))) // memory cannot fail
		return key
	}
	userOf := func(account nkeys.KeyPair) string {
		key := must(nkeys.CreateUser())
		return string(must(jwt.FormatUserConfig(must(jwt.NewUserClaims(must(key.PublicKey())).Encode(account)), must(key.Seed()))))
	}
	valid := userOf(newAccount(jwt.NoLimit))
	nats := runNATS(t, &natsserver.Options{
		Port: natsserver.RANDOM_PORT, StoreDir: t.TempDir(),
		TrustedKeys: []string{must(operator.PublicKey())}, AccountResolver: accounts, SystemAccount: must(newAccount(0).PublicKey()),
	})
	for _, c := range []struct{ name, text, failure string }{
		{"usual", valid, ""},
		{"from Notepad", "\ufeff" + strings.ReplaceAll(valid, "\n", "\r\n"), ""},
		{"unknown account", userOf(must(nkeys.CreateAccount())), "Authorization Violation"},
		{"account without storage", userOf(newAccount(0)), "not enabled for account"},
	} {
		t.Run(c.name, func(t *testing.T) {
			tryToJoin(t, cluster.Options{URLs: nats.ClientURL(), Credentials: fileWith(t, c.text)}, c.failure)
		})
	}
}

// tryToJoin expects an error that contains failure, or success if that is empty.
func tryToJoin(t *testing.T, opts cluster.Options, failure string) {
	t.Helper()
	opts.Name, opts.Do = "test", newLoop()
	r, err := cluster.Open(t.Context(), opts)
	if err == nil {
		r.Close()
	}
	if (err == nil) != (failure == "") || err != nil && !strings.Contains(err.Error(), failure) {
		t.Errorf("got %v, want %q", err, failure)
	}
}

func fileWith(t *testing.T, text string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// must is for calls that depend only on their arguments.
func must[T any](result T, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}
