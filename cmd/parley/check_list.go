package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"parley/internal/conform"
	"parley/internal/conform/catalog"
	"parley/proto"
)

// listFlags select checks.
type listFlags struct {
	view
	kind    conform.Target // empty is all
	dialect choice
	step    int
}

func newListFlags() *listFlags {
	return &listFlags{dialect: newCheckFlags().dialect}
}

// setKind sets the kind of program from the command line.
func (f *listFlags) setKind(name string) error {
	if !slices.Contains(kindsOfProgram(), name) {
		return usagef("%q is not a kind of program%s", name, cmp.Or(didYouMean(name, kindsOfProgram()), "; choose "+strings.Join(kindsOfProgram(), ", ")))
	}
	f.kind = conform.Target(name)
	return nil
}

func (f *listFlags) register(flags *pflag.FlagSet) {
	flags.SortFlags = false
	flags.IntVar(&f.step, "step", 0, "last `step` of the assignment that the program has; 0 means all")
	flags.Var(&f.dialect, "dialect", "course omits what the assignment leaves open")
	f.view.register(flags)
}

// options returns the options of a run with the same flags.
func (f *listFlags) options() (conform.Options, error) {
	opts := conform.Options{Step: f.step, Dialect: conform.Dialect(f.dialect.value)}
	if err := opts.Validate(); err != nil {
		return opts, usageError{err}
	}
	return opts, f.load()
}

// kinds returns the selected kinds of program that have the step.
func (f *listFlags) kinds() []conform.Target {
	if f.kind != "" {
		return []conform.Target{f.kind}
	}
	return slices.DeleteFunc(catalog.Targets(), func(kind conform.Target) bool { return !kind.HasStep(f.step) })
}

func newCheckList(w world) *cobra.Command {
	f := newListFlags()
	formats := forms[[]listing]{{flag: "json", usage: "write the list as JSON", kind: `\[\s*(\]|\{\s*"id":.*\s*"target":)`, encode: encodeListings}}
	cmd := &cobra.Command{
		Use:   "list [server|client|sum-server|sum-client]",
		Short: "List all checks with their rules, steps and points",
		Example: `  parley check list server
  parley check list client --step 6`,
		Args:      takes(1),
		ValidArgs: kindsOfProgram(),
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) > 0 {
				if err := f.setKind(args[0]); err != nil {
					return err
				}
			}
			opts, err := f.options()
			if err != nil {
				return err
			}
			var all []listing
			for _, kind := range f.kinds() {
				checks, err := f.checks(kind, opts)
				if err != nil {
					return err
				}
				all = append(all, listing{kind, checks})
			}
			if err := formats.write(all, w.out); err != nil || formats.onStdout() {
				return err
			}
			return writeListings(w.out, all)
		},
	}
	f.register(cmd.Flags())
	formats.register(cmd.Flags())
	return cmd
}

// listing has the checks of one kind of program.
type listing struct {
	kind   conform.Target
	checks []*conform.Check
}

func writeListings(out io.Writer, all []listing) error {
	for i, l := range all {
		if i > 0 {
			fmt.Fprintln(out)
		}
		points := 0
		table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
		fmt.Fprintf(table, "%s\tRULE\tSTEP\tPOINTS\t\n", l.kind)
		for _, c := range l.checks {
			points += c.Points
			fmt.Fprintf(table, "%s\t%s\t%s\t%d\t%s\n", c.ID, c.Rule, steps(c), c.Points, c.Title)
		}
		if err := table.Flush(); err != nil {
			return err
		}
		if _, err := fmt.Fprintf(out, "%s, %s\n", count(len(l.checks), "check"), count(points, "point")); err != nil {
			return err
		}
	}
	return nil
}

func encodeListings(all []listing, out io.Writer) error {
	type check struct {
		ID       string         `json:"id"`
		Target   conform.Target `json:"target"`
		Rule     proto.Rule     `json:"rule"`
		Also     []proto.Rule   `json:"also"`
		Step     int            `json:"step"`
		LastStep int            `json:"last_step,omitempty"`
		Points   int            `json:"points"`
		Title    string         `json:"title"`
		Needs    []string       `json:"needs"`
	}
	list := []check{}
	for _, l := range all {
		for _, c := range l.checks {
			list = append(list, check{
				c.ID, l.kind, c.Rule, append([]proto.Rule{}, c.Also...), c.Step, c.Until, c.Points, c.Title, append([]string{}, c.Needs...),
			})
		}
	}
	encoder := json.NewEncoder(out)
	encoder.SetIndent("", "  ")
	encoder.SetEscapeHTML(false)
	return encoder.Encode(list)
}

// count returns a number with its noun.
func count(n int, thing string) string {
	if n != 1 {
		thing += "s"
	}
	return fmt.Sprintf("%d %s", n, thing)
}

// steps returns the steps of the assignment at which a check applies.
func steps(c *conform.Check) string {
	text := strconv.Itoa(c.Step)
	switch {
	case c.Step == conform.ExtraStep:
		return "extra"
	case c.Until == c.Step:
		return text + " only"
	case c.Until != 0:
		return text + " to " + strconv.Itoa(c.Until)
	}
	return text
}
