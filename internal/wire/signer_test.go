package wire_test

import (
	"context"
	"crypto"
	"errors"
	"io"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"parley/internal/wire"
)

// busy is a key that notes how many signatures are made at a time.
type busy struct {
	crypto.Signer
	now, most atomic.Int64
}

func (b *busy) Sign(io.Reader, []byte, crypto.SignerOpts) ([]byte, error) {
	if now := b.now.Add(1); now > b.most.Load() {
		b.most.Store(now)
	}
	runtime.Gosched() // all others come
	b.now.Add(-1)
	return nil, nil
}

// TestSignaturesLeaveProcessors has many handshakes signed at once.
//
// Rules: P-71
func TestSignaturesLeaveProcessors(t *testing.T) {
	key := new(busy)
	handshake, end := context.WithCancel(t.Context())
	s := wire.Signer{Signer: key, Handshake: handshake, HungUp: func() bool { return false }, Places: wire.SignerPlaces()}
	var all sync.WaitGroup
	for range 100 {
		all.Go(func() { _, _ = s.Sign(nil, nil, nil) }) // never fails
	}
	all.Wait()
	if most := int64(cap(s.Places)); key.most.Load() > most {
		t.Errorf("%d signatures at a time, want at most %d", key.most.Load(), most)
	}
	for range cap(s.Places) {
		s.Places <- struct{}{}
	}
	end()
	if _, err := s.Sign(nil, nil, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("the handshake has ended and its signature waits: %v", err)
	}
}
