package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"
)

// grace is how long [orAbandon] lets its work end in order.
const grace = 500 * time.Millisecond

// orAbandon runs work, but gives it up soon after ctx ends. No context interrupts a wait for
// standard input or for a full pipe. The work must have nothing to clean up, such as a terminal.
func orAbandon(ctx context.Context, work func() error) error {
	done := make(chan error, 1)
	go func() { done <- work() }()
	defer context.AfterFunc(ctx, func() {
		time.AfterFunc(grace, func() { done <- ctx.Err() })
	})()
	return <-done
}

// abandonable makes a whole command the work of [orAbandon].
func abandonable(cmd *cobra.Command) *cobra.Command {
	work := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return orAbandon(cmd.Context(), func() error { return work(cmd, args) })
	}
	return cmd
}
