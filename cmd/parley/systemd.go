package main

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"time"

	"github.com/coreos/go-systemd/v22/activation"
	"github.com/coreos/go-systemd/v22/daemon"

	"parley/internal/server"
)

// listen opens a server, with the sockets that systemd has passed, if there are any.
func listen(opts server.Options) (*server.Server, error) {
	listeners, err := activation.Listeners()
	if err != nil {
		return nil, err
	}
	for _, ln := range listeners {
		tcp, ok := ln.(*net.TCPListener)
		if !ok {
			return nil, errors.New("systemd has passed a socket that is not for TCP; use only ListenStream=[HOST:]PORT")
		}
		opts.Inherited = append(opts.Inherited, tcp)
	}
	return server.Listen(opts)
}

// supervised waits until ctx ends, and reports the server's state if systemd has started it.
// Each report to the watchdog waits for ping, so systemd replaces a server that is stuck.
func supervised(ctx context.Context, ping func(), log *slog.Logger) {
	notify := func(state string) {
		if _, err := daemon.SdNotify(false, state); err != nil {
			log.Warn("cannot notify systemd", "state", state, "error", err)
		}
	}
	notify(daemon.SdNotifyReady)
	defer notify(daemon.SdNotifyStopping)
	limit, _ := daemon.SdWatchdogEnabled(false) // without a watchdog it is 0, which never ticks
	for due := time.Tick(limit / 3); ; {
		select {
		case <-ctx.Done():
			return
		case <-due:
			ping()
			notify(daemon.SdNotifyWatchdog)
		}
	}
}
