package cluster

// How a node notices that NATS has lost the end of a log, as in a power failure.

import (
	"context"
	"errors"
	"sync/atomic"

	"github.com/nats-io/nats.go/jetstream"
	"golang.org/x/sync/singleflight"
)

// highWater is how far a log has been read.
type highWater struct {
	next      atomic.Uint64 // the sequence after the newest entry that any Follow has seen
	verified  atomic.Uint64 // the library's number of reconnects at the last [remote.verifyOnce]
	verifying singleflight.Group
}

func (w *highWater) raise(next uint64) {
	for was := w.next.Load(); was < next && !w.next.CompareAndSwap(was, next); {
		was = w.next.Load()
	}
}

// verify returns [ErrLost] if a log has been replaced, or would give its next entry a sequence below next.
func (n *remote) verify(ctx context.Context, log Log, next uint64) error {
	info, err := n.streams[log].Info(ctx)
	if errors.Is(err, jetstream.ErrStreamNotFound) && n.conn.ConnectedClusterName() == "" { // else another server may have it
		return errNoStream
	}
	if err != nil {
		return err
	}
	if base := n.bases[log]; info.State.LastSeq+1 < next || base != "" && base != info.Config.Metadata[baseField] {
		return ErrLost
	}
	return nil
}

// verifyOnce verifies a log once after each reconnect. Otherwise new entries could take the sequences
// of lost ones before Follow sees the gap, and it would skip them (P-11, X-2).
func (n *remote) verifyOnce(ctx context.Context, log Log) error {
	mark := &n.marks[log]
	if n.conn.Stats().Reconnects == mark.verified.Load() {
		return nil
	}
	shared := mark.verifying.DoChan("", func() (any, error) {
		reconnects := n.conn.Stats().Reconnects
		err := n.verify(context.WithoutCancel(ctx), log, mark.next.Load()) // it has the library's timeout
		if err == nil {
			mark.verified.Store(reconnects)
		}
		return nil, err
	})
	select {
	case result := <-shared:
		return result.Err
	case <-ctx.Done():
		return ctx.Err()
	}
}
