package main

import (
	"errors"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"parley/internal/warmup"
)

func newSum(w world) *cobra.Command {
	opts := warmup.Defaults()
	demo := false
	cmd := &cobra.Command{
		Use:   "sum [HOST:PORT] [SUM...]",
		Short: "Send sums to the server of the warm-up exercise",
		Long: `sum sends each SUM to a server, by default on this machine, and prints the answers.
Without a SUM it reads them from standard input, one per line.`,
		Example: `  parley sum 2+3 40+2
  parley sum 127.0.0.1:1301 2+3
  seq 1 10 | sed 's/$/+1/' | parley sum
  parley sum --demo          run the assignment's conversation step by step`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkTimeout(opts.Timeout); err != nil {
				return err
			}
			if len(args) > 0 && !strings.Contains(args[0], "+") { // every sum has one
				if _, err := strconv.Atoi(args[0]); err == nil {
					return usagef("%q is neither a server nor a sum; write a sum without spaces, such as 2+3", args[0])
				}
				opts.Server, args = args[0], args[1:]
			}
			opts.Exprs = args
			switch {
			case !demo:
				err := warmup.Run(cmd.Context(), w.in, w.out, opts)
				if len(args) == 0 { // an error or game over may have left a part of a paste
					leaveNoPaste(cmd.Context(), w.in)
				}
				return sumError(err)
			case len(args) > 0:
				return usagef("--demo chooses its own sums; leave out %s", args[0])
			}
			return sumError(warmup.Demo(cmd.Context(), w.out, opts))
		},
	}
	cmd.Flags().DurationVar(&opts.Timeout, "timeout", opts.Timeout, "time to wait for an answer")
	cmd.Flags().DurationVar(&opts.Pause, "pause", opts.Pause, "pause in the middle of --demo")
	cmd.Flags().BoolVar(&demo, "demo", false, "run the assignment's conversation and explain each step")
	return abandonable(cmd)
}

// sumError distinguishes mistakes of the user and of the server. If there is no
// connection, neither is known.
func sumError(err error) error {
	if _, ok := errors.AsType[*warmup.InputError](err); ok {
		return usageError{err}
	}
	if err == nil || errors.Is(err, warmup.ErrNoConnection) {
		return err
	}
	return exitError{err, exitFailed}
}
