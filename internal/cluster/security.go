package cluster

import (
	"bytes"
	"context"
	"crypto/x509"
	"fmt"
	"os"

	"github.com/nats-io/nats.go"
	"golang.org/x/sync/semaphore"

	"parley/internal/blocking"
)

// security returns the library's options for Credentials and CA. It reads these files for each
// connection, and holds its lock meanwhile; see [dialer].
func (o *Options) security(ctx context.Context) (opts []nats.Option) {
	if o.Credentials != "" {
		opts = append(opts, func(to *nats.Options) error {
			plain, err := fromDisk(ctx, func() (*nats.Options, error) {
				plain := new(nats.Options)
				return plain, nats.UserCredentials(o.Credentials)(plain)
			})
			to.UserJWT = func() (string, error) { return fromDisk(ctx, plain.UserJWT) }
			to.SignatureCB = func(nonce []byte) ([]byte, error) {
				return fromDisk(ctx, func() ([]byte, error) { return plain.SignatureCB(nonce) })
			}
			return err
		})
	}
	if o.CA != "" {
		opts = append(opts, nats.ClientTLSConfig(nil, func() (*x509.CertPool, error) { return fromDisk(ctx, o.trusted) }))
	}
	return opts
}

// diskReads bounds the threads that a hanging disk can hold, however often a node tries to join.
var diskReads = semaphore.NewWeighted(4)

// fromDisk returns the result of read, or abandons it when ctx ends.
func fromDisk[T any](ctx context.Context, read func() (T, error)) (T, error) {
	var result, none T
	if err := blocking.Call(ctx, func() (err error) {
		if err = diskReads.Acquire(ctx, 1); err == nil {
			defer diskReads.Release(1)
			result, err = read()
		}
		return err
	}); err != nil {
		return none, fmt.Errorf("reading a file: %w", err)
	}
	return result, nil
}

// trusted reads the certificates of CA, for each connection. The library's own reader refuses the byte
// order mark that Notepad may add.
func (o *Options) trusted() (*x509.CertPool, error) {
	text, err := os.ReadFile(o.CA)
	if err != nil {
		return nil, fmt.Errorf("--cluster-ca: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(bytes.TrimPrefix(text, []byte("\ufeff"))) {
		return nil, fmt.Errorf("--cluster-ca: %s contains no PEM certificate", o.CA)
	}
	return pool, nil
}
