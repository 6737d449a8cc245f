package server

import (
	"context"
	"crypto/x509"

	"parley/internal/wire"
)

// validateTLS checks that the certificate has at most one source.
func (o *Options) validateTLS() error {
	const onlyOne = "a server has one certificate; use only one of --tls-cert, --tls-self and --acme"
	switch {
	case (o.TLSCert == "") != (o.TLSKey == ""):
		return &OptionError{"tls-cert", "a certificate needs its key; set both --tls-cert and --tls-key"}
	case o.TLSSelf && o.TLSCert != "":
		return &OptionError{"tls-self", onlyOne}
	case o.ACME.Host != "" && (o.TLSSelf || o.TLSCert != ""):
		return &OptionError{"acme", onlyOne}
	}
	return o.ACME.validate()
}

// openTLS sets up the certificate, if the options have a source for one.
func (s *Server) openTLS(opts Options) (err error) {
	c := &certificate{log: s.log, signing: wire.SignerPlaces(), follow: func(context.Context) {}}
	config := c.config()
	var option string
	switch {
	case opts.TLSCert != "":
		option, err = "tls-cert", c.useFiles(opts.TLSCert, opts.TLSKey)
	case opts.TLSSelf:
		option, err = "tls-self", c.selfSign()
	case opts.ACME.Host != "":
		option, err = "acme-cache", c.useACME(opts.ACME, config)
	default:
		return nil
	}
	if err != nil {
		return &OptionError{option, err.Error()}
	}
	s.certificate, s.secure = c, config
	return nil
}

// Certificate returns the certificate that new connections get. It is nil without TLS, and
// until an authority has issued the first one.
func (s *Server) Certificate() *x509.Certificate {
	if s.certificate == nil || s.certificate.current.Load() == nil {
		return nil
	}
	return s.certificate.current.Load().Leaf
}

// expiry returns when the certificate expires, in seconds since 1970. A missing one counts as long
// expired, so that the same alert covers it.
func (s *Server) expiry() int {
	switch {
	case s.certificate == nil:
		return 0
	case s.Certificate() == nil:
		return 1
	}
	return int(validUntil(s.certificate.current.Load()).Unix())
}
