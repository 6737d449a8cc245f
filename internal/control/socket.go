package control

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/net/netutil"
)

const (
	timeout    = 30 * time.Second // of a connection
	maxConns   = 16               // at once; the server reserves only a few descriptors
	maxRequest = 4 << 10          // bytes
	pause      = time.Second / 10 // after a failed accept
)

// Serve creates a socket that only this user can open, and answers requests with handle, each
// in its own goroutine. It replaces a socket that a dead server has left, but no other file.
// stop removes the socket and waits for the goroutines.
func Serve(path string, handle func(Request) Reply) (stop func(), err error) {
	ctx, cancel := context.WithCancel(context.Background())
	ln, err := listen(ctx, path)
	if err != nil {
		cancel()
		return nil, err
	}
	var running sync.WaitGroup
	running.Go(func() {
		for {
			switch conn, err := ln.Accept(); {
			case err == nil:
				running.Go(func() { answer(ctx, conn, handle) })
			case errors.Is(err, net.ErrClosed):
				return
			default:
				time.Sleep(pause)
			}
		}
	})
	return func() {
		_ = os.Remove(path) // first, or it might be the next server's
		_ = ln.Close()
		cancel()
		running.Wait()
	}, nil
}

func listen(ctx context.Context, path string) (net.Listener, error) {
	if info, err := os.Lstat(path); err == nil && info.Mode()&fs.ModeSocket == 0 {
		return nil, fmt.Errorf("%s exists and is not a socket; choose another path", path)
	}
	if conn, err := new(net.Dialer).DialContext(ctx, "unix", path); err == nil {
		_ = conn.Close()
		return nil, fmt.Errorf("another server listens at %s; stop it or choose another path", path)
	}
	// In a private folder, nobody can connect before the socket has its mode.
	private, err := os.MkdirTemp(filepath.Dir(path), "")
	if err != nil {
		return nil, fmt.Errorf("%w; choose a folder in which the server may write", err)
	}
	defer os.RemoveAll(private)
	hidden := filepath.Join(private, "s")
	ln, err := new(net.ListenConfig).Listen(ctx, "unix", hidden)
	if err != nil {
		return nil, fmt.Errorf("%w; choose a short path on a local disk", err)
	}
	if err := errors.Join(os.Chmod(hidden, 0o600), os.Rename(hidden, path)); err != nil {
		return nil, errors.Join(err, ln.Close())
	}
	return netutil.LimitListener(ln, maxConns), nil
}

// limit closes conn when ctx ends, after the timeout, or when done is called.
func limit(ctx context.Context, conn net.Conn) (done func()) {
	ctx, done = context.WithTimeout(ctx, timeout)
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	return done
}

func answer(ctx context.Context, conn net.Conn, handle func(Request) Reply) {
	defer limit(ctx, conn)()
	var request Request
	var reply Reply
	if err := json.NewDecoder(io.LimitReader(conn, maxRequest)).Decode(&request); err != nil {
		reply.Error = err.Error()
	} else {
		reply = handle(request)
	}
	_ = json.NewEncoder(conn).Encode(reply) // an operator who has left needs no reply
}

// Ask sends a request to the server at a socket. An error means that no reply has come.
func Ask(ctx context.Context, path string, request Request) (reply Reply, err error) {
	conn, err := new(net.Dialer).DialContext(ctx, "unix", path)
	if errors.Is(err, fs.ErrPermission) {
		return reply, fmt.Errorf("%w; run this command as the server's user, or with sudo", err)
	}
	if err != nil {
		return reply, fmt.Errorf("%w; start the server with --control FILE, and give this command the same flag", err)
	}
	defer limit(ctx, conn)()
	if err = json.NewEncoder(conn).Encode(request); err == nil {
		err = json.NewDecoder(conn).Decode(&reply)
	}
	if err != nil {
		return reply, fmt.Errorf("no reply from the server: %w; its log shows whether the command has taken effect", err)
	}
	return reply, nil
}
