package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"parley/internal/load"
)

const scenarioFlag = "scenario"

// loadFlags are the flags of load.
type loadFlags struct {
	opts  load.Options
	forms forms[*load.Report]
}

func newLoadFlags(scenario string) *loadFlags {
	return &loadFlags{load.Defaults(scenario), forms[*load.Report]{
		{flag: "html", usage: "write the report as a page with plots", kind: `(?s)<!DOCTYPE.*<title>parley load`, encode: (*load.Report).WriteHTML},
		{flag: "json", usage: "write the report as JSON", kind: `\{\s*"scenario":`, encode: (*load.Report).WriteJSON},
	}}
}

func newLoad(w world) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "load [HOST[:PORT]]",
		Short: "Measure how many clients a server can handle",
		Long: `load connects many clients to a chat server, by default on this machine. It reports
lost and late messages, and how much CPU time load itself has used.

These are the scenarios:

  class     clients arrive within a minute, then chat slowly and poll users
  fanout    4 clients send as fast as all others receive
  latency   4 clients send 5 lines per second each, to measure the delay
  requests  all clients send requests, with 16 in flight each
  connect   8 clients at a time connect, log in and leave
  idle      all clients log in and stay silent

The exit code is 1 if messages were lost, duplicated or reordered. It is also 1 if the
server has rejected or disconnected a client.`,
		Example: `  parley load --clients 300                        can the server handle 300 students?
  parley load --scenario fanout --html page.html   needs parley serve --spam-rate 1000000
  parley load 192.168.1.20 --scenario latency --rate 2 --json -`,
		Args: takes(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			f := completeLoad(cmd.Flags())
			f.opts.Address = "127.0.0.1"
			if len(args) > 0 {
				f.opts.Address = args[0]
			}
			return f.run(cmd, w)
		},
	}
	cmd.Flags().SortFlags = false
	newLoadFlags(load.Class).register(cmd.Flags())
	for _, name := range []string{"senders", "rate", "window", "ramp", "duration", "poll"} {
		cmd.Flags().Lookup(name).DefValue = "by scenario" // for the help only
	}
	return cmd
}

func (f *loadFlags) register(flags *pflag.FlagSet) {
	o := &f.opts
	flags.Var(&choice{o.Scenario, load.Scenarios()}, scenarioFlag, "`name` of the scenario, as listed above")
	flags.IntVar(&o.Clients, "clients", o.Clients, "number of clients")
	flags.IntVar(&o.Senders, "senders", o.Senders, "clients that send at a time; 0 means all")
	flags.IntVar(&o.Size, "size", o.Size, "bytes per message")
	flags.Float64Var(&o.Rate, "rate", o.Rate, "lines per second and sender; 0 means no pause")
	flags.IntVar(&o.Window, "window", o.Window, "lines in flight per sender if --rate is 0")
	flags.DurationVar(&o.Ramp, "ramp", o.Ramp, "time in which all clients connect")
	flags.DurationVar(&o.Duration, "duration", o.Duration, "time to measure after that")
	flags.DurationVar(&o.Timeout, "timeout", o.Timeout, "time to wait for an answer")
	flags.DurationVar(&o.Poll, "poll", o.Poll, "time between requests for users; 0 means never")
	flags.IntVar(&o.Drop, "drop", o.Drop, "class: `percent` of clients that vanish without closing")
	flags.IntVar(&o.Deaf, "deaf", o.Deaf, "class: `percent` of clients that never read")
	flags.IntVar(&o.PID, "pid", 0, "process ID of the server, to measure its CPU and memory (Linux)")
	flags.BoolVar(&o.AllowRemote, "allow-remote", false, "allow public addresses; only load servers that are yours")
	f.forms.register(flags)
}

// completeLoad applies the given flags to the defaults of their scenario.
func completeLoad(given *pflag.FlagSet) *loadFlags {
	f := newLoadFlags(given.Lookup(scenarioFlag).Value.String())
	own := pflag.NewFlagSet("", pflag.ContinueOnError)
	f.register(own)
	given.Visit(func(flag *pflag.Flag) { _ = own.Set(flag.Name, flag.Value.String()) }) // the value has been parsed before
	return f
}

// run runs the load and reports.
func (f *loadFlags) run(cmd *cobra.Command, w world) error {
	if err := f.opts.Validate(); err != nil {
		return loadError(err)
	}
	for _, warning := range f.opts.Warnings() {
		fmt.Fprintf(w.err, "parley: note: %s\n", warning)
	}
	f.opts.Progress, f.opts.Plain = w.err, w.terminal(w.err) == nil
	if err := f.forms.begin(&load.Report{Findings: []string{"There is no result: parley load has not finished."}}); err != nil {
		return err
	}
	rep, err := load.Run(cmd.Context(), f.opts)
	if errors.Is(err, load.ErrInterrupted) { // run prints no error after a signal
		fmt.Fprintf(w.err, "%s%v\n", errorPrefix, err)
	}
	if err != nil {
		return loadError(err)
	}
	err = f.forms.write(rep, w.out)
	if !f.forms.onStdout() {
		err = errors.Join(err, rep.WriteText(w.out))
	}
	if err == nil && !rep.OK {
		err = exitError{errors.New("the server has lost messages or clients; see the report"), exitFailed}
	}
	return err
}

// loadError names the flag that is wrong.
func loadError(err error) error {
	bad, ok := errors.AsType[*load.OptionError](err)
	switch {
	case !ok:
		return err
	case bad.Option == load.Address:
		return usagef("%s", bad.Problem)
	}
	return usagef("--%s: %s", bad.Option, bad.Problem)
}
