//go:build unix

package cluster_test

import (
	"context"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"parley/internal/cluster"
)

// A pipe stands for a network disk that does not answer.
//
// Rules: P-11, P-73
func TestFileForNATSHangs(t *testing.T) {
	ca, credentials := filepath.Join(t.TempDir(), "ca"), filepath.Join(t.TempDir(), "creds")
	for file, opts := range map[string]*cluster.Options{ca: {CA: ca}, credentials: {Credentials: credentials}} {
		if err := syscall.Mkfifo(file, 0o600); err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			_, _ = cluster.Dial(ctx, opts, 1)
		}()
		pipe, err := os.OpenFile(file, os.O_WRONLY, 0) // waits for the reader
		if stop(); err != nil {
			t.Fatal(err)
		}
		select {
		case <-ended:
		case <-time.After(10 * time.Second):
			t.Errorf("it still waits for %s", file)
		}
		pipe.Close()
	}
}
