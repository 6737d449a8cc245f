package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"parley/internal/control"
	"parley/proto"
)

// Without --control, parley admin looks for these sockets.
const (
	localSocket   = "parley.sock"
	serviceSocket = "/run/parley/parley.sock"
)

// adminFlags are shared by all commands of parley admin.
type adminFlags struct {
	w              world
	socket, reason string
	request        control.Request
	forms          forms[control.Reply]
}

func newAdmin(w world) *cobra.Command {
	f := &adminFlags{w: w, forms: forms[control.Reply]{{
		flag: "json", usage: "write the result as JSON",
		kind:   `\{(\}|"(error|warning|sessions|bans|level|applied|unchanged|needs_restart)":)`,
		encode: func(r control.Reply, to io.Writer) error { return json.NewEncoder(to).Encode(r) },
	}}}
	kick := f.command("kick TARGET", "Disconnect a name, an address or a network", " mallory --reason spam", printExpelled)
	ban := f.command("ban TARGET", "Disconnect a name, an address or a network, and refuse it from now on", " 192.0.2.7 --for 2h", printExpelled)
	for _, cmd := range []*cobra.Command{kick, ban} {
		cmd.Flags().StringVar(&f.reason, "reason", "", "`text` that the client gets")
		cmd.Flags().BoolVar(&f.request.Yes, "yes", false, "proceed even if this ends more than five connections")
	}
	ban.Flags().DurationVar(&f.request.For, "for", 0, "duration of the ban (default until unban)")
	return family(&cobra.Command{
		Use:   "admin",
		Short: "List, kick and ban the users of a running server, or reload it",
		Long: `admin talks to a server on this machine that was started with --control FILE. It finds
that socket by --control, by PARLEY_CONTROL, as ` + localSocket + ` in this folder, or as
` + serviceSocket + `.

A TARGET is a name, an address, or a network such as 192.0.2.0/24. An IPv6 address stands
for its /64. In a cluster, each command acts on one node.`,
		Example: `  parley serve --control parley.sock --bans bans.json
  parley admin who
  parley admin ban 192.0.2.7 --for 2h --reason spam`,
	}, kick, ban,
		f.command("who", "List the connections with their names and addresses", "", printSessions),
		f.command("why TARGET", "Show how the last connection of a name or an address ended", " alice", printEnd),
		f.command("bans", "List the bans", "", printBans),
		f.command("unban TARGET", "Lift a ban, and list the others", " 192.0.2.7", printBans),
		f.command("reload", "Read the settings and their files again, as SIGHUP does", "", printReloaded),
		f.command("log-level [LEVEL]", "Show the lowest level to log, or change it until a restart", " debug",
			func(to io.Writer, r control.Reply) { fmt.Fprintln(to, r.Level) }),
	)
}

// command returns a subcommand. show prints its reply, with tabs between columns.
func (f *adminFlags) command(use, short, example string, show func(io.Writer, control.Reply)) *cobra.Command {
	name, argument, _ := strings.Cut(use, " ")
	cmd := &cobra.Command{
		Use: use, Short: short, Example: "  parley admin " + name + example,
		Args: map[string]cobra.PositionalArgs{"": takes(0), "TARGET": takes(1, "TARGET"), "[LEVEL]": takes(1)}[argument],
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := f.read(name, args); err != nil {
				return usageError{err}
			}
			return f.ask(cmd.Context(), show)
		},
	}
	cmd.Flags().StringVar(&f.socket, "control", "", "socket `file` of the server")
	f.forms.register(cmd.Flags())
	return cmd
}

// read completes the request.
func (f *adminFlags) read(command string, args []string) error {
	r := &f.request
	r.Command = command
	switch {
	case len(args) == 0:
		return nil
	case command != "log-level":
		return cmp.Or(r.Target.UnmarshalText([]byte(args[0])), r.Reason.UnmarshalText([]byte(f.reason)))
	}
	r.Level = args[0]
	if levels := logLevels(); levels.Set(r.Level) != nil {
		return fmt.Errorf("%q is not %s", r.Level, looksLike(levels.Type()))
	}
	return nil
}

func (f *adminFlags) ask(ctx context.Context, show func(io.Writer, control.Reply)) error {
	usual := serviceSocket
	if _, err := os.Stat(localSocket); err == nil {
		usual = localSocket
	}
	reply, err := control.Ask(ctx, cmp.Or(f.socket, f.w.getenv(variable("control")), usual), f.request)
	if err != nil {
		return err
	}
	if reply.Warning != "" {
		fmt.Fprintln(f.w.err, errorPrefix+proto.Visible(reply.Warning))
	}
	switch err := f.forms.write(reply, f.w.out); {
	case reply.Error != "":
		return exitError{errors.New(reply.Error), exitFailed}
	case err != nil || f.forms.onStdout():
		return err
	}
	table := tabwriter.NewWriter(f.w.out, 0, 0, 2, ' ', 0)
	show(table, reply)
	return table.Flush()
}

func nameOf(s control.Session) string { return cmp.Or(proto.Visible(s.Name), "(no name)") }

func printSessions(to io.Writer, r control.Reply) {
	fmt.Fprintln(to, "NAME\tADDRESS\tSERVICE\tLINES\tCONNECTED")
	for _, s := range r.Sessions {
		fmt.Fprintf(to, "%s\t%s\t%s\t%d\t%v\n", nameOf(s), s.Address, s.Service, s.Lines, time.Since(s.Began).Round(time.Second))
	}
}

func printEnd(to io.Writer, r control.Reply) {
	fmt.Fprintln(to, "NAME\tADDRESS\tREASON\tENDED\tAFTER")
	for _, s := range r.Sessions {
		fmt.Fprintf(to, "%s\t%s\t%s\t%s\t%v\n", nameOf(s), s.Address, s.Reason,
			s.Ended.Format(time.RFC3339), s.Ended.Sub(s.Began).Round(time.Second))
	}
}

func printExpelled(to io.Writer, r control.Reply) {
	for _, b := range r.Bans {
		fmt.Fprintf(to, "banned %s until %s\n", b.Target, cmp.Or(b.End(), "unban"))
	}
	for _, s := range r.Sessions {
		fmt.Fprintf(to, "disconnected %s at %s\n", nameOf(s), s.Address)
	}
}

func printBans(to io.Writer, r control.Reply) {
	if len(r.Bans) == 0 {
		fmt.Fprintln(to, "nobody is banned")
		return
	}
	fmt.Fprintln(to, "BANNED\tUNTIL\tREASON")
	for _, b := range r.Bans {
		fmt.Fprintf(to, "%s\t%s\t%s\n", b.Target, cmp.Or(b.End(), "unban"), cmp.Or(b.Reason, "-"))
	}
}

func printReloaded(to io.Writer, r control.Reply) {
	list := func(names []string) string { return cmp.Or(strings.Join(names, ", "), "nothing") }
	fmt.Fprintf(to, "applied: %s\nneeds a restart: %s\nunchanged: %d settings\n", list(r.Applied), list(r.NeedsRestart), len(r.Unchanged))
}
