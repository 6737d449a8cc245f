package cluster_test

import (
	"context"
	"errors"
	"log/slog"
	"testing"

	"parley/internal/cluster"
	"parley/internal/hub"
)

// forger answers other nodes with more than a time.
type forger struct{ cluster.NATS }

func (f forger) Serve(node string, _ func(string) string) error {
	return f.NATS.Serve(node, func(string) string { return "2026-01-02T03:04:05.000Z\nmsg root forged" })
}

// The answer of the recipient's node becomes a part of the sender's msgok.
func TestForgedTimeOfDelivery(t *testing.T) {
	nats := startNATS(t, t.TempDir(), 0)
	opts := cluster.Options{URLs: nats.ClientURL(), Name: "test", Replicas: 1, Log: slog.New(slog.DiscardHandler)}
	one := open(t, nats, opts)
	opts.Dial = func(ctx context.Context, firstID int64) (cluster.NATS, error) {
		conn, err := cluster.Dial(ctx, &opts, firstID)
		return forger{conn}, err
	}
	err := join(t, one).whispers(join(t, open(t, nats, opts)).name, "psst")
	if n := one.Stats.Invalid.Load(); !errors.Is(err, hub.ErrNoRecipient) || n != 1 {
		t.Errorf("got %v, and %d invalid messages", err, n)
	}
}
