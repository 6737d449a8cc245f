package server_test

import (
	"bytes"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"regexp"
	"strings"
	"testing"
	"time"
)

// expand is HKDF-Expand-Label of RFC 8446.
func expand(secret []byte, label string, size byte) []byte {
	key, _ := hkdf.Expand(sha256.New, secret, string([]byte{0, size, byte(6 + len(label))})+"tls13 "+label+"\x00", int(size))
	return key
}

// withKeyUpdates returns records of TLS 1.3 with a text. Each byte is followed by a request for new keys.
func withKeyUpdates(secret []byte, text string) (records []byte) {
	for _, b := range []byte(text) {
		block, _ := aes.NewCipher(expand(secret, "key", 16))
		gcm, _ := cipher.NewGCM(block)
		for i, plain := range [][]byte{{b, 23}, {24, 0, 0, 1, 1, 22}} {
			nonce, head := expand(secret, "iv", 12), []byte{23, 3, 3, 0, byte(len(plain) + gcm.Overhead())}
			nonce[11] ^= byte(i)
			records = gcm.Seal(append(records, head...), nonce, plain, head)
		}
		secret = expand(secret, "traffic upd", 32)
	}
	return records
}

// TLS answers a request for new keys within a read. If the browser takes nothing, closing TLS waits
// for that read. A stop must not.
//
// Rules: P-73
func TestStopWhileHTTPSUpdatesKeys(t *testing.T) {
	opts := options()
	overTLS(t, &opts)
	opts.Web = "127.0.0.1:0"
	srv, addrs := start(t, opts)
	const browsers = 4
	for range browsers {
		raw, keys := dial(t, addrs["web"]), new(bytes.Buffer)
		secure := tls.Client(raw, &tls.Config{InsecureSkipVerify: true, KeyLogWriter: keys})
		if err := secure.HandshakeContext(t.Context()); err != nil {
			t.Fatal(err)
		}
		if secure.ConnectionState().CipherSuite != tls.TLS_AES_128_GCM_SHA256 {
			t.Skip("NOT RUN: it needs a processor with AES")
		}
		secret, _ := hex.DecodeString(regexp.MustCompile(`CLIENT_TRAFFIC_SECRET_0 \w+ (\w+)`).FindStringSubmatch(keys.String())[1])
		records := withKeyUpdates(secret, strings.Repeat("GET /x HTTP/1.1\r\nHost: localhost\r\nX: "+strings.Repeat("x", 250)+"\r\n\r\n", 70))
		_ = raw.SetReadBuffer(4096)
		_ = raw.SetWriteBuffer(4096)
		for err := error(nil); err == nil && len(records) > 0; { // until the server reads no more
			_ = raw.SetWriteDeadline(time.Now().Add(time.Second / 4))
			var n int
			n, err = raw.Write(records[:min(len(records), 4096)])
			records = records[n:]
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	if _ = srv.Shutdown(ctx); ctx.Err() != nil {
		t.Error("the stop has waited for the browsers")
	}
}
