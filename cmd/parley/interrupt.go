package main

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"parley/internal/blocking"
)

// grace is how long work may take to notice an interrupt.
const grace = 500 * time.Millisecond

// watched is a context that knows whether anybody has asked for its end.
type watched struct {
	context.Context //nolint:containedctx // it is one
	asked           atomic.Bool
}

func (w *watched) Done() <-chan struct{} { w.asked.Store(true); return w.Context.Done() }
func (w *watched) Err() error            { w.asked.Store(true); return w.Context.Err() }

// interruptible runs work. Once that has used its context, it ends by itself and cleans up. Until
// then it cannot notice an interrupt, and is abandoned: the files that it reads may be pipes.
func interruptible(ctx context.Context, work func(context.Context) error) error {
	given := &watched{Context: ctx}
	waiting, abandon := context.WithCancel(context.WithoutCancel(ctx))
	defer abandon()
	defer context.AfterFunc(ctx, func() {
		time.AfterFunc(grace, func() {
			if !given.asked.Load() {
				abandon()
			}
		})
	})()
	return blocking.Call(waiting, func() error { return work(given) })
}

// orAbandon runs work, but gives it up soon after ctx ends, even if it uses ctx. No context
// interrupts a wait for standard input or for a full pipe. The work must have nothing to clean
// up, such as a terminal.
func orAbandon(ctx context.Context, work func() error) error {
	return interruptible(ctx, func(context.Context) error { return work() })
}

// abandonable makes a whole command the work of [orAbandon].
func abandonable(cmd *cobra.Command) *cobra.Command {
	work := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return orAbandon(cmd.Context(), func() error { return work(cmd, args) })
	}
	return cmd
}
