package cluster

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// silent is a consumer whose batches end after a time, without an entry or an error.
type silent struct {
	jetstream.Consumer
	after time.Duration
}

func (s silent) Fetch(int, ...jetstream.FetchOpt) (jetstream.MessageBatch, error) {
	b := make(batch)
	time.AfterFunc(s.after, func() { close(b) })
	return b, nil
}

type batch chan jetstream.Msg

func (b batch) Messages() <-chan jetstream.Msg { return b }
func (batch) Error() error                     { return nil }

// In a quiet chat, no later entry shows that the library has dropped one.
//
// Rules: P-84
func TestOverduePullMayHaveLostEntries(t *testing.T) {
	for after, want := range map[time.Duration]error{30100 * time.Millisecond: nil, 31 * time.Second: errMissing} {
		synctest.Test(t, func(t *testing.T) {
			if err := pull(silent{after: after}, 1, pullBytes, nil); !errors.Is(err, want) {
				t.Errorf("after %v: got %v, want %v", after, err, want)
			}
		})
	}
}
