package main

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"parley/internal/wire"
)

const (
	usualAdminPort = 9130
	healthTimeout  = 5 * time.Second
)

func newHealth(w world) *cobra.Command {
	return &cobra.Command{
		Use:   "health [HOST:PORT]",
		Short: "Ask a server whether it is ready, for the health check of a container",
		Long: `health requests /readyz from the --admin address of a server (127.0.0.1:9130 by default).
Its exit code is 0 if the server is ready, and 1 if it is not or does not answer.`,
		Example: "  parley health",
		Args:    takes(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			address := wire.WithPort(append(args, "127.0.0.1")[0], usualAdminPort)
			if err := askReady(cmd.Context(), address); err != nil {
				return exitError{err, exitFailed} // Docker reserves the code 2
			}
			_, err := fmt.Fprintln(w.out, "ready")
			return err
		},
	}
}

func askReady(ctx context.Context, address string) error {
	if address[0] == ':' {
		address = "127.0.0.1" + address // as for --admin
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/readyz", nil)
	if err != nil {
		return err
	}
	answer, err := (&http.Client{Timeout: healthTimeout}).Do(request)
	if err != nil {
		return fmt.Errorf("%w; check that a server runs with --admin %s", err, address)
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("%s answers %s: the server is stopping, or this is not its --admin address", address, answer.Status)
	}
	return nil
}
