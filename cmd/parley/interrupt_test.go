package main

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"parley/proto"
)

// stuck is a pipe whose other end does nothing. The user presses Ctrl-C when a command waits for it.
type stuck struct {
	interrupt func()
	over      <-chan struct{}
}

func (s stuck) Write(b []byte) (int, error) { return s.Read(b) }

func (s stuck) Read([]byte) (int, error) {
	s.interrupt()
	<-s.over
	return 0, io.ErrClosedPipe
}

func TestOneInterruptIsEnough(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"doctor --input", "listen HOST", "send HOST", "chat HOST", "menu HOST", "sum HOST"} {
		ctx, interrupt := context.WithCancel(t.Context())
		limit, end := context.WithTimeout(t.Context(), 20*time.Second)
		address := misbehave(t, func(string) string { return "msg bob hi\n" + proto.CmdUnsupported })
		pipe := stuck{interrupt, limit.Done()}
		code := run(ctx, strings.Fields(strings.Replace(line, "HOST", address, 1)), world{in: pipe, out: pipe, err: io.Discard})
		if code != exitInterrupted || limit.Err() != nil {
			t.Errorf("%s: exit code %d, %v", line, code, limit.Err())
		}
		end()
	}
}

func TestCleanupIsNotAbandoned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, interrupt := context.WithCancel(t.Context())
		interrupt()
		err := interruptible(ctx, func(ctx context.Context) error {
			<-ctx.Done()
			<-time.After(time.Hour)
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	})
}
