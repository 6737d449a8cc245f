//go:build !linux

package history

import "context"

// discardGently only calls remove. This system does not tell whether somebody still reads the file.
func discardGently(_ context.Context, _ string, remove func() error) error { return remove() }
