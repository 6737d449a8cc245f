package history_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"parley/internal/history"
	"parley/proto"
)

// brittle is an archive that fails on demand.
type brittle struct{ fail func() error }

func (b *brittle) Before(context.Context, int64, int, int) ([]history.Message, error) {
	return nil, b.fail()
}

func (b *brittle) After(context.Context, int64, int, int) ([]history.Message, error) {
	return nil, b.fail()
}
func (b *brittle) Lost(context.Context) int64 { return 0 }

// slow is an archive that cannot tell in time what it has lost.
type slow struct{ brittle }

func (*slow) Lost(ctx context.Context) int64 {
	<-ctx.Done()
	return proto.MaxID
}

// Rules: X-7
func TestTimeoutIsNoGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := history.New(&slow{brittle{func() error { return nil }}}, 10, 0, slog.New(slog.DiscardHandler))
		h.Skip(100)
		if got, err := h.Page(t.Context(), proto.MaxBlock, proto.Page{Range: proto.Since, ID: 1, N: 1}, h.Newest()); err == nil {
			t.Errorf("got %q", got)
		}
	})
}

// The archive is back when it is asked what it has lost, but the page lacks its messages.
//
// Rules: X-7
func TestUnreachableArchiveIsAGap(t *testing.T) {
	h := history.New(&brittle{func() error { return history.ErrUnreachable }}, 10, 0, slog.New(slog.DiscardHandler))
	h.Skip(100)
	if got, err := h.Page(t.Context(), proto.MaxBlock, proto.Page{Range: proto.Since, ID: 1, N: 1}, h.Newest()); string(got) != "history 0 gap\n" {
		t.Errorf("got %q, %v", got, err)
	}
}

// The log says once a minute that the history cannot be read, also if other queries succeed
// in between. A query that its client has canceled says nothing.
func TestFailureIsLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		archive, broken := new(brittle), errors.New("no connection")
		h := history.New(archive, 10, 0, slog.New(slog.NewTextHandler(&log, nil)))
		gone, cancel := context.WithCancel(t.Context())
		defer cancel()
		for i, step := range []struct {
			ctx  context.Context
			err  error
			says string
		}{
			{gone, broken, ""},
			{t.Context(), broken, "level=ERROR"},
			{t.Context(), nil, ""},
			{t.Context(), broken, ""},
			{t.Context(), broken, "level=ERROR"},
			{t.Context(), nil, ""},
		} {
			<-time.After(25 * time.Second)
			log.Reset()
			archive.fail = func() error { cancel(); return step.err }
			if _, err := h.Page(step.ctx, proto.MaxBlock, proto.Page{N: 1}, h.Newest()); !errors.Is(err, step.err) {
				t.Errorf("step %d: %v, want %v", i, err, step.err)
			}
			if got := log.String(); !strings.Contains(got, step.says) || (got == "") != (step.says == "") {
				t.Errorf("step %d: the log has %q, want %q", i, got, step.says)
			}
		}
	})
}

// Nothing ends a read from a stalled disk, so the log must not wait for its error.
func TestStallIsLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		stall := func() error { <-time.After(time.Hour); return nil }
		h := history.New(&brittle{stall}, 10, 0, slog.New(slog.NewTextHandler(&log, nil)))
		_, _ = h.Page(t.Context(), proto.MaxBlock, proto.Page{N: 1}, h.Newest())
		synctest.Wait()
		if got := log.String(); !strings.Contains(got, "does not end") {
			t.Errorf("the log has %q", got)
		}
	})
}

// Rules: X-6
func TestFullBlockNeedsNoArchive(t *testing.T) {
	h := history.New(&brittle{func() error { return errors.New("it was asked") }}, 1000, 0, slog.New(slog.DiscardHandler))
	h.Start(100)
	h.Record(proto.Stamp{ID: 100}, bytes.Repeat([]byte("msg a "+strings.Repeat("x", 16000)+"\n"), 100), 100)
	if _, err := h.Page(t.Context(), proto.MaxBlock, proto.Page{N: 1000}, h.Newest()); err != nil {
		t.Error(err)
	}
}
