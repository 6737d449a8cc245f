package main

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"strings"
)

// fingerprintPrefix distinguishes a fingerprint from the name of a file.
const fingerprintPrefix = "sha256:"

// fingerprint returns the hash by which browsers and openssl identify a certificate.
func fingerprint(cert *x509.Certificate) string {
	return fmt.Sprintf("%s%x", fingerprintPrefix, sha256.Sum256(cert.Raw))
}

// selfSignedAdvice says how users trust the certificate of --tls-self.
func selfSignedAdvice(cert *x509.Certificate) string {
	return "The certificate is self-signed, and new at each start. Browsers warn about it.\n" +
		"Clients of parley connect to the TLS port, and trust it by its fingerprint:\n  --tls-ca " + fingerprint(cert) + "\n"
}

// pinnedTLS returns settings that trust only the certificate with this hash, under any name.
func pinnedTLS(digits string) (*tls.Config, error) {
	want, err := hex.DecodeString(strings.ReplaceAll(digits, ":", ""))
	if err != nil || len(want) != sha256.Size {
		return nil, usagef("--tls-ca: a fingerprint has 64 hexadecimal digits; copy all of it from the server's output")
	}
	return &tls.Config{
		MinVersion:         tls.VersionTLS12,
		InsecureSkipVerify: true, // the fingerprint replaces authority and name
		VerifyConnection: func(state tls.ConnectionState) error {
			if cert := state.PeerCertificates[0]; sha256.Sum256(cert.Raw) != [sha256.Size]byte(want) {
				return fmt.Errorf("the certificate has another fingerprint, %s; ask the operator whether the server has restarted", fingerprint(cert))
			}
			return nil
		},
	}, nil
}
