package e2e

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

func TestSelfSigned(t *testing.T) {
	address := "127.0.0.1:" + freePort(t)
	s := serve(t, "--tls-self", "--tls-listen", address)
	var printed string
	for found := false; !found; {
		line, err := s.out.ReadString('\n')
		must(t, err)
		printed, found = strings.CutPrefix(strings.TrimSpace(line), "--tls-ca ")
	}
	for fingerprint, want := range map[string]string{
		printed:                             "loginok",
		printed[:21]:                        "64 hexadecimal digits",
		"sha256:" + strings.Repeat("0", 64): "another fingerprint",
	} {
		if screen := menuLogin("alice", "--tls-ca", fingerprint, address); !strings.Contains(screen, want) {
			t.Errorf("with %s, the menu does not say %q:\n%s", fingerprint, want, screen)
		}
	}
	tb := blank(t, 1280, 800)
	tb.do(chromedp.Navigate("https://" + s.pages + "/"))
	tb.waitState("anonymous")
}

// Notepad and PowerShell may begin a file with that mark.
func TestCertificateWithByteOrderMark(t *testing.T) {
	dir, address := withCertificate(t), "127.0.0.1:"+freePort(t)
	marked := func(name string) string {
		text, err := os.ReadFile(filepath.Join(dir, name))
		must(t, err)
		return write(t, dir, name, "\ufeff"+string(text))
	}
	certificate := marked("chat.pem")
	serve(t, "--tls-cert", certificate, "--tls-key", marked("chat.pem.key"), "--tls-listen", address)
	if screen := menuLogin("alice", "--tls-ca", certificate, address); !strings.Contains(screen, "loginok") {
		t.Error(screen)
	}
}

// authority starts Pebble, the test server of Let's Encrypt. It sends its challenges to port
// instead of 443. authority returns parley's environment and flags, and the root of the certificates.
func authority(t *testing.T, port string, lifetime time.Duration) (env, flags []string, roots *x509.CertPool) {
	t.Helper()
	dir, dns, control, api, management := withCertificate(t), freePort(t), freePort(t), freePort(t), freePort(t)
	daemon(t, dir, dns, "pebble-challtestsrv", "-dns01=127.0.0.1:"+dns, "-management=127.0.0.1:"+control,
		"-defaultIPv6=", "-http01=", "-https01=", "-tlsalpn01=")
	config := write(t, dir, "pebble.json", fmt.Sprintf(`{"pebble": {"listenAddress": "127.0.0.1:%s", "managementListenAddress": "127.0.0.1:%s",
		"certificate": "chat.pem", "privateKey": "chat.pem.key", "tlsPort": %s, "certificateValidityPeriod": %.0f}}`,
		api, management, port, lifetime.Seconds()))
	daemon(t, dir, api, "env", "PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "pebble", "-config", config, "-dnsserver", "127.0.0.1:"+dns)
	roots = x509.NewCertPool()
	client := http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	eventually(t, func() error {
		answer, err := client.Get("https://127.0.0.1:" + management + "/roots/0")
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		root, err := io.ReadAll(answer.Body)
		roots.AppendCertsFromPEM(root)
		return err
	})
	return []string{"SSL_CERT_FILE=" + filepath.Join(dir, "chat.pem")}, []string{
		"--acme", publicName, "--acme-cache", filepath.Join(dir, "cache"), "--acme-directory", "https://127.0.0.1:" + api + "/dir",
		"--tls-listen", "127.0.0.1:0",
	}, roots
}

// nextCertificate waits until a port has a valid certificate other than old.
func nextCertificate(t *testing.T, port string, roots *x509.CertPool, old *x509.Certificate) (next *x509.Certificate) {
	t.Helper()
	eventually(t, func() error {
		conn, err := tls.Dial("tcp", "127.0.0.1:"+port, &tls.Config{
			ServerName: publicName, RootCAs: roots,
			// Most clients ask for a session ticket. Before TLS 1.3, that is a part of the handshake.
			ClientSessionCache: tls.NewLRUClientSessionCache(1), MaxVersion: tls.VersionTLS12,
		})
		if err != nil {
			return err
		}
		defer conn.Close()
		if next = conn.ConnectionState().PeerCertificates[0]; next.Equal(old) {
			return errors.New("the certificate is still the old one")
		}
		return nil
	})
	return next
}

func awaitReport(t *testing.T, address, want string) {
	t.Helper()
	eventually(t, func() error {
		answer, err := http.Get("http://" + address)
		if err != nil {
			return err
		}
		defer answer.Body.Close()
		if body, _ := io.ReadAll(answer.Body); !strings.Contains(string(body), want) {
			return fmt.Errorf("%s lacks %q", address, want)
		}
		return nil
	})
}

func TestACME(t *testing.T) {
	port := freePort(t)
	env, flags, roots := authority(t, port, 24*time.Hour)
	admin := "127.0.0.1:" + freePort(t)
	s := serveWith(t, env, append(flags, "--admin", admin)...)
	s.log.await(t, "urn:ietf:params:acme:error:")
	s.log.await(t, "check that port 443 of the host leads to")
	awaitReport(t, admin+"/healthz", "has not issued")
	awaitReport(t, admin+"/metrics", "expiry_timestamp_seconds 1\n")
	s.user("alice") // the plain port does not depend on it
	s.stop()

	s.pages = "127.0.0.1:" + port
	s.start()
	first := nextCertificate(t, port, roots, nil)
	for line := ""; !strings.Contains(line, "https://"+publicName+":"+port+"/"); {
		var err error
		if line, err = s.out.ReadString('\n'); err != nil || strings.Contains(line, "https://127.") {
			t.Fatalf("the greeting has %q, %v", line, err)
		}
	}
	s.stop()
	s.start()
	if !nextCertificate(t, port, roots, nil).Equal(first) {
		t.Error("the restart has ordered another certificate")
	}
	tb := blank(t, 1280, 800)
	tb.do(chromedp.Navigate("https://" + publicName + ":" + port + "/"))
	tb.waitState("anonymous")
}

// Here the port of the chat answers the challenge.
func TestACMERenewal(t *testing.T) {
	t.Parallel() // it waits for the certificate to age
	port := freePort(t)
	env, flags, roots := authority(t, port, 15*time.Second)
	serveWith(t, env, append(flags, "--tls-listen", "127.0.0.1:"+port)...)
	nextCertificate(t, port, roots, nextCertificate(t, port, roots, nil))
}

// An operator first tries an authority's test service.
func TestACMEChangesAuthority(t *testing.T) {
	port, cache := freePort(t), t.TempDir()
	for range 2 {
		env, flags, roots := authority(t, port, 24*time.Hour)
		s := serveWith(t, env, append(flags, "--tls-listen", "127.0.0.1:"+port, "--acme-cache", cache)...)
		nextCertificate(t, port, roots, nil)
		s.stop()
	}
}

func TestACMERenewalWithoutCache(t *testing.T) {
	t.Parallel() // it waits for the certificate to age
	port, dir := freePort(t), t.TempDir()
	cache := filepath.Join(dir, "cache")
	env, flags, roots := authority(t, port, 15*time.Second)
	s := serveWith(t, env, append(flags, "--tls-listen", "127.0.0.1:"+port, "--acme-cache", cache)...)
	first := nextCertificate(t, port, roots, nil)
	must(t, os.Rename(cache, cache+".old"))
	write(t, dir, "cache", "no folder")
	nextCertificate(t, port, roots, first)
	s.log.await(t, "could not write to --acme-cache")
}

func TestACMEExpiry(t *testing.T) {
	t.Parallel() // it waits for the certificate to age
	port, admin, cache := freePort(t), "127.0.0.1:"+freePort(t), t.TempDir()
	var s *server
	t.Run("the authority ends with this part", func(part *testing.T) {
		env, flags, roots := authority(part, port, 15*time.Second)
		s = serveWith(t, env, append(flags, "--tls-listen", "127.0.0.1:"+port, "--acme-cache", cache, "--admin", admin)...)
		nextCertificate(part, port, roots, nil)
	})
	awaitReport(t, admin+"/healthz", "has expired")
	s.log.await(t, "the certificate was not renewed")
}
