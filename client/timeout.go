package client

import (
	"context"
	"errors"
	"time"
)

const (
	// More than busyRate bytes a second show that a slow link may be delaying the answer.
	busyRate = 800
	// maxDelay is enough for a block of 1 MiB at 9 KiB/s.
	maxDelay = 2 * time.Minute
)

// WithTimeout is [context.WithTimeout] for a call over a link that may be slow. Other users
// decide how many bytes come before the end of an answer. So the timeout begins again if more than
// 800 bytes a second have arrived during it. That adds at most 2 minutes. Call cancel afterwards.
//
// Deadline reports the latest possible end. At an earlier timeout, a context that derives from
// this one reports [context.Canceled]; its [context.Cause] is [context.DeadlineExceeded].
func (c *Client) WithTimeout(ctx context.Context, timeout time.Duration) (_ context.Context, cancel context.CancelFunc) {
	ctx, stop := context.WithTimeout(ctx, timeout+maxDelay)
	ctx, expire := context.WithCancelCause(ctx)
	go func(before int64) {
		for ctx.Err() == nil {
			select {
			case <-ctx.Done():
			case <-time.After(timeout):
				now := c.received.Load()
				if float64(now-before) <= busyRate*timeout.Seconds() {
					expire(context.DeadlineExceeded)
				}
				before = now
			}
		}
	}(c.received.Load())
	return expiring{ctx}, stop
}

// expiring is a context that reports a timeout as its error, although it was cancelled for that.
type expiring struct{ context.Context } //nolint:containedctx // it is a context

func (e expiring) Err() error {
	err := e.Context.Err()
	if err != nil && errors.Is(context.Cause(e.Context), context.DeadlineExceeded) {
		return context.DeadlineExceeded
	}
	return err
}
