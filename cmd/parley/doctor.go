package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"parley/internal/doctor"
	"parley/internal/wire"
	"parley/proto"
)

func newDoctor(w world) *cobra.Command {
	opts := doctor.Options{Timeout: 3 * time.Second}
	input := false
	all := forms[[]doctor.Finding]{{
		flag: "json", usage: "write the findings as JSON", kind: `\[\s*\{\s*"problem":`,
		encode: func(findings []doctor.Finding, out io.Writer) error {
			e := json.NewEncoder(out)
			e.SetIndent("", "  ")
			return e.Encode(findings)
		},
	}}
	cmd := &cobra.Command{
		Use:   "doctor [NAME@][HOST[:PORT]]",
		Short: "Find out why a client cannot talk to a server",
		Long: `doctor examines, step by step, whether a client can reach a chat server, by default on
this machine. It looks at the host's name, its addresses, the port and the program that
answers, and whether the server accepts NAME.

With --input it examines what a program or a shell writes: line ends, characters and
commands. The exit code is 1 if there is a problem.`,
		Example: `  parley doctor 192.168.1.20
  parley doctor alice@localhost:1300
  echo help | parley doctor --input`,
		Args: takes(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			var findings []doctor.Finding
			var err error
			if input {
				findings, err = doctor.ExamineInput(w.in)
			} else {
				opts.Name, opts.Host, opts.Port = splitTarget(append(args, "")[0])
				findings = doctor.Examine(cmd.Context(), opts)
			}
			if err := cmp.Or(err, cmd.Context().Err()); err != nil { // an interrupted step looks like a problem
				return err
			}
			if !all.onStdout() {
				printFindings(w.out, findings)
			}
			if err := all.write(findings, w.out); err != nil {
				return err
			}
			if slices.ContainsFunc(findings, func(f doctor.Finding) bool { return f.Problem }) {
				return exitError{nil, exitFailed}
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&input, "input", false, "examine standard input instead of a server")
	cmd.Flags().DurationVar(&opts.Timeout, "timeout", opts.Timeout, "time to wait in each step")
	all.register(cmd.Flags())
	return abandonable(cmd)
}

// splitTarget splits [NAME@][HOST[:PORT]].
func splitTarget(target string) (name, host, port string) {
	if before, after, ok := strings.CutLast(target, "@"); ok {
		name, target = before, after
	}
	host, port, _ = net.SplitHostPort(wire.WithPort(target, proto.DefaultPort)) // an error shows as an unknown host
	return name, cmp.Or(host, "localhost"), port
}

func printFindings(out io.Writer, findings []doctor.Finding) {
	for _, f := range findings {
		if !f.Problem {
			fmt.Fprintf(out, "ok       %s\n", f.Text)
			continue
		}
		fmt.Fprintf(out, "PROBLEM  %s\n         %s\n", f.Text, f.Advice)
	}
}
