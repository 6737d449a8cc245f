// Package blocking waits for calls that cannot be cancelled, such as a read from a pipe or from a
// network disk.
package blocking

import "context"

// Call returns the error of work, or the cause of ctx if that ends first. Then work is abandoned
// and goes on, so the caller must not touch what it writes.
func Call(ctx context.Context, work func() error) error {
	done := make(chan error, 1)
	go func() { done <- work() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
