//go:build !linux

package wire

import (
	"context"
	"time"
)

// Tail is the unsent output of a closed connection. On this system, it is left to the kernel.
type Tail struct{}

// TailOf returns nil.
func TailOf(uintptr) *Tail { return nil }

// WholeTailOf returns nil.
func WholeTailOf(uintptr) *Tail { return nil }

// Abandon does nothing.
func Abandon(uintptr, time.Duration) {}

// Wait does nothing.
func (*Tail) Wait(context.Context, time.Duration, func() bool) {}

// Flush does nothing.
func (*Tail) Flush(context.Context) error { return nil }

// Drop does nothing.
func (*Tail) Drop() {}

// Close does nothing.
func (*Tail) Close() {}
