package server_test

import (
	"context"
	"errors"
	"os"
	"syscall"
	"testing"
	"time"
)

// The files of a certificate may be on a disk that does not answer.
//
// Rules: P-73
func TestCertificateThatBlocks(t *testing.T) {
	t.Parallel()
	opts := options()
	overTLS(t, &opts)
	srv, _ := start(t, opts)
	if err := errors.Join(os.Remove(opts.TLSKey), syscall.Mkfifo(opts.TLSKey, 0o600)); err != nil {
		t.Fatal(err)
	}
	pipe, err := os.OpenFile(opts.TLSKey, os.O_WRONLY, 0) // returns when the server reads
	if err != nil {
		t.Fatal(err)
	}
	release := func() {
		os.Remove(opts.TLSKey)
		pipe.Close()
	}
	defer release()
	late := time.AfterFunc(patience, release)
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if _, err := srv.Reload(ctx, opts); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("reload: %v", err)
	}
	if srv.Close(); !late.Stop() {
		t.Error("the server has waited for the file")
	}
}
