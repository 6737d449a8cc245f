package wire

import (
	"context"
	"crypto"
	"io"
	"runtime"
)

// Signer is the private key of a TLS handshake. A signature takes up to some milliseconds, and
// a client need not do anything for it. So that hundreds at once do not keep the processors from
// the loop, and everybody in the chat waiting, each needs a place.
type Signer struct {
	crypto.Signer
	Handshake context.Context //nolint:containedctx // it is the life of the signer
	HungUp    func() bool     // reports that the client can no longer finish it
	Places    chan struct{}
}

// SignerPlaces returns places on half of the processors.
func SignerPlaces() chan struct{} { return make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2)) }

// Sign waits for a place, as long as the handshake lasts. It signs nothing for a client that has
// left meanwhile, because others wait behind it.
func (s Signer) Sign(rand io.Reader, digest []byte, opts crypto.SignerOpts) ([]byte, error) {
	select {
	case s.Places <- struct{}{}:
		defer func() { <-s.Places }()
		if s.HungUp() {
			return nil, io.ErrUnexpectedEOF
		}
		return s.Signer.Sign(rand, digest, opts)
	case <-s.Handshake.Done():
		return nil, context.Cause(s.Handshake)
	}
}
