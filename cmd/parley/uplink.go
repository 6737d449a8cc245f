package main

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/spf13/pflag"

	"parley/client"
	"parley/internal/chat/uplink"
	"parley/proto"
)

// uplinkFlags are the flags that chat, send and listen share.
type uplinkFlags struct {
	secure  bool
	ca      string
	token   tokenFile
	timeout time.Duration
}

func (f *uplinkFlags) register(flags *pflag.FlagSet) {
	f.token.register(flags)
	flags.DurationVar(&f.timeout, "timeout", uplink.DefaultTimeout, "time to wait for an answer")
	flags.BoolVar(&f.secure, "tls", false, "connect over TLS")
	flags.StringVar(&f.ca, "tls-ca", "", "trust only this PEM `file` or sha256:FINGERPRINT; implies --tls")
}

func (f *uplinkFlags) options(name, address string) (opts uplink.Options, err error) {
	if name != "" && !proto.ValidName(name) {
		return opts, usagef("%q is not a name; use 1 to %d of A-Z, a-z and 0-9", name, proto.MaxName)
	}
	opts = uplink.Options{Name: name, Address: cmp.Or(address, defaultHost), Timeout: f.timeout}
	if opts.Client.Token, err = f.token.read(); err != nil {
		return opts, err
	}
	opts.Client.TLS, err = clientTLS(f.secure, f.ca)
	return opts, cmp.Or(err, checkTimeout(f.timeout))
}

// withUplink calls use with a running uplink to [NAME@]HOST[:PORT].
func (f *uplinkFlags) withUplink(ctx context.Context, arg string, use func(context.Context, *uplink.Uplink) error) error {
	opts, err := f.options(uplink.SplitName(arg))
	if err != nil {
		return err
	}
	u := uplink.New(opts)
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	running.Go(func() { u.Run(ctx) })
	return failIfRefused(cmp.Or(use(ctx, u), ctx.Err()))
}

// failIfRefused gives a server's refusal its exit code.
func failIfRefused(err error) error {
	if _, ok := errors.AsType[*client.Refused](err); ok {
		return exitError{err, exitFailed}
	}
	return err
}
