package cluster

// How a node notices that NATS has lost the end of a log, as in a power failure.

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"golang.org/x/sync/singleflight"
)

// highWater is how far a log has been read.
type highWater struct {
	next      atomic.Uint64 // the sequence after the newest entry that any Follow has seen
	failures  atomic.Uint64 // of Append
	verified  atomic.Uint64 // [remote.doubts] at the last [remote.verifyOnce]
	verifying singleflight.Group
}

func (w *highWater) raise(next uint64) {
	for was := w.next.Load(); was < next && !w.next.CompareAndSwap(was, next); {
		was = w.next.Load()
	}
}

// A leader may lack an entry that a replica has delivered, for this many looks. They are counted, because
// the wait for a paused leader's first answer would use up a deadline.
const lagLooks, lookPause = 20, 50 * time.Millisecond

// verify returns [ErrLost] if a log has been replaced, or would give its next entry a sequence below next.
func (n *remote) verify(ctx context.Context, log Log, next uint64) error {
	for looks := 1; ; looks++ {
		info, err := n.streams[log].Info(ctx)
		switch base := n.bases[log]; {
		case errors.Is(err, jetstream.ErrStreamNotFound) && n.conn.ConnectedClusterName() == "": // else another server may have it
			return errNoStream
		case err != nil:
			return err
		case base != "" && base != info.Config.Metadata[baseField]:
			return ErrLost
		case info.State.LastSeq+1 >= next:
			return nil
		case info.Config.Replicas <= 1 || looks > lagLooks:
			return ErrLost
		}
		<-time.After(lookPause)
	}
}

// doubts counts the signs that the server with a log may have restarted. It need not be the one that we are
// connected to.
func (n *remote) doubts(log Log) uint64 {
	return n.conn.Stats().Reconnects + n.marks[log].failures.Load()
}

// verifyOnce verifies a log if there are new doubts. Otherwise new entries could take the sequences
// of lost ones before Follow sees the gap, and it would skip them (P-11, X-2). It reports whether it had to ask.
func (n *remote) verifyOnce(ctx context.Context, log Log) (asked bool, err error) {
	mark := &n.marks[log]
	if n.doubts(log) == mark.verified.Load() {
		return false, nil
	}
	shared := mark.verifying.DoChan("", func() (any, error) {
		doubts := n.doubts(log)
		err := n.verify(context.WithoutCancel(ctx), log, mark.next.Load()) // it has the library's timeout
		if err == nil {
			mark.verified.Store(doubts)
		}
		return nil, err
	})
	select {
	case result := <-shared:
		return true, result.Err
	case <-ctx.Done():
		return true, ctx.Err()
	}
}
