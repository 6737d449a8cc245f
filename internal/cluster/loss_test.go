package cluster_test

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"

	"parley/internal/cluster"
)

// dialAfterOne returns a connection that has read the only message of its log.
func dialAfterOne(t *testing.T) cluster.NATS {
	t.Helper()
	opts := &cluster.Options{URLs: startNATS(t, t.TempDir(), 0).ClientURL(), Name: "test", Replicas: 1, Log: slog.New(slog.DiscardHandler)}
	conn, err := cluster.Dial(t.Context(), opts, 1000)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	if _, err := conn.Append(t.Context(), cluster.Messages, cluster.Entry{ID: "one"}); err != nil {
		t.Fatal(err)
	}
	cluster.HaveRead(conn, 1)
	return conn
}

// The server that has the log may restart while the node stays connected to another one. But a
// leader that is only behind its replicas has lost nothing.
//
// Rules: X-2
func TestLogIsVerifiedAfterAFailedWrite(t *testing.T) {
	for replicas, want := range map[int]error{1: cluster.ErrLost, 3: nil} {
		conn := dialAfterOne(t)
		cluster.Shorten(conn, replicas, 1)
		over, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := conn.Append(over, cluster.Messages, cluster.Entry{}); err == nil {
			t.Fatal("the write has not failed")
		}
		if _, err := conn.Append(t.Context(), cluster.Messages, cluster.Entry{}); !errors.Is(err, want) {
			t.Errorf("with %d replicas: %v", replicas, err)
		}
	}
}

// If nothing has failed, only the acknowledgement shows a loss.
//
// Rules: X-2
func TestSequenceThatComesTwice(t *testing.T) {
	conn := dialAfterOne(t)
	if _, err := conn.Append(t.Context(), cluster.Messages, cluster.Entry{ID: "one"}); err != nil {
		t.Errorf("a repeat: %v", err)
	}
	cluster.HaveRead(conn, 2)
	if _, err := conn.Append(t.Context(), cluster.Messages, cluster.Entry{ID: "two"}); !errors.Is(err, cluster.ErrLost) {
		t.Errorf("a second message 2: %v", err)
	}
}

// A leader that has paused answers late, and is behind at that moment. Its time to catch up begins only then.
func TestPausedLeaderMayCatchUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if err := cluster.VerifyPausedLeader(t.Context()); err != nil {
			t.Error(err)
		}
	})
}

// On a slow link, a check leaves too little of the attempt for the write. If that led to another check,
// no write would ever succeed.
func TestCheckIsNoReasonForTheNextOne(t *testing.T) {
	conn := dialAfterOne(t)
	over, cancel := context.WithCancel(t.Context())
	cancel()
	_, _ = conn.Append(over, cluster.Messages, cluster.Entry{})
	cluster.FailNextWrite(conn, func() { cluster.Shorten(conn, 1, 1) }) // a second check would see a loss
	if _, err := conn.Append(t.Context(), cluster.Messages, cluster.Entry{}); !errors.Is(err, context.DeadlineExceeded) {
		t.Fatal(err)
	}
	if _, err := conn.Append(t.Context(), cluster.Messages, cluster.Entry{}); err != nil {
		t.Error(err)
	}
}
