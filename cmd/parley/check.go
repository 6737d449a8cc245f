package main

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"parley/internal/conform"
	"parley/internal/conform/catalog"
	"parley/internal/conform/report"
	"parley/internal/rules"
	"parley/proto"
)

// checkFlags are the flags of the commands that check a program.
type checkFlags struct {
	opts        conform.Options
	dialect     choice
	detail      choice
	allowRemote bool // servers
	token       tokenFile
	keys        string // chat clients
	byHand      bool   // a person starts the client
	view        view
	text        textFlags
	forms       forms[*report.Report]
}

func newCheck(w world) *cobra.Command {
	cmd := family(&cobra.Command{
		Use:   "check",
		Short: "Check whether a server or a client follows the protocol",
		Long: `check tests a program in any language through its connection alone. For each broken
rule it reports what was sent, what came back and what was expected. It also explains
the rule and the usual mistake.

The exit code is 0 if the program passes and 1 if a check fails. It is 2 if there is no
verdict, because not all checks could run.`,
		Example: `  parley check server 127.0.0.1:1300          a chat server
  parley check server -- python3 server.py    a chat server that the checker starts
  parley check client -- python3 client.py    a chat client with the course's menu
  parley check sum-server 127.0.0.1:1301      a server of the warm-up exercise
  parley check sum-client -- ./client         a client of the warm-up exercise`,
	},
		newCheckServer(w, conform.Server, proto.DefaultPort), newCheckServer(w, conform.SumServer, proto.DefaultSumPort),
		newCheckClient(w, conform.Client, proto.DefaultPort), newCheckClient(w, conform.SumClient, proto.DefaultSumPort),
		newCheckList(w), newCheckExplain(w), newCheckKeys(w),
	)
	cmd.SetFlagErrorFunc(func(cmd *cobra.Command, wrong error) error {
		if !cmd.HasSubCommands() {
			return w.refuseFlags(cmd, wrong)
		}
		if w.args[0] == cmd.Name() { // else the wrong flag stands before it
			wrong = errors.New("name the kind of program before any flag: server, client, sum-server or sum-client")
			if didYouMean(w.args[1], kindsOfProgram()) != "" {
				wrong = knownCommand(cmd, w.args[1:])
			}
		}
		f := newCheckFlags()
		f.register(pflag.NewFlagSet("", pflag.ContinueOnError), 0) // for the defaults
		return f.refuse(w, conform.Server)(cmd, wrong)
	})
	return cmd
}

func kindsOfProgram() (names []string) {
	for _, kind := range catalog.Targets() {
		names = append(names, string(kind))
	}
	return names
}

func newCheckFlags() *checkFlags {
	return &checkFlags{
		forms: forms[*report.Report]{
			{flag: "html", usage: "write the report as a page with diagrams", kind: `(?s)<!DOCTYPE.*<title>parley check`, encode: (*report.Report).WriteHTML},
			{flag: "json", usage: "write the report as JSON", kind: `\{\s*"target":.*\s*"address":`, encode: (*report.Report).WriteJSON},
			{flag: "junit", usage: "write the report as JUnit XML", kind: `(?s)<.*<testsuite name="parley check`, encode: (*report.Report).WriteJUnit},
			{flag: "gradescope", usage: "write the report as Gradescope's results.json", kind: gradescopeKind, encode: (*report.Report).WriteGradescope},
		},
		dialect: choice{string(conform.DialectCourse), []string{string(conform.DialectCourse), string(conform.DialectParley)}},
		detail:  choice{string(report.Full), report.Details()},
	}
}

// serverLimit is the default time limit for checking a server. A correct one takes less
// than half a minute. With any other, the report comes within two minutes (decision 47).
const serverLimit = 110 * time.Second

// register adds the flags. limit is the default for the whole run; 0 is none.
func (f *checkFlags) register(flags *pflag.FlagSet, limit time.Duration) {
	flags.SortFlags = false
	o := &f.opts
	flags.IntVar(&o.Step, "step", 0, "last `step` of the assignment that the program has; 0 means all")
	flags.StringSliceVar(&o.Only, "only", nil, "run only these checks or rules, by `ID`, and what they need")
	flags.Uint64Var(&o.Seed, "seed", rand.Uint64N(1e9), "random seed; the same seed sends the same lines")
	flags.Lookup("seed").DefValue = "random" // for the help only
	flags.DurationVar(&o.Timeout, "timeout", conform.DefaultTimeout, "time to wait for an answer")
	flags.DurationVar(&o.Limit, "limit", limit, "time limit for the whole run; 0 means none")
	flags.Var(&f.dialect, "dialect", "course accepts what the assignment leaves open")
	flags.Var(&f.detail, "detail", "failure details; own shows only what the program did")
	f.view.register(flags)
	f.text.register(flags)
	f.forms.register(flags)
}

func (f *checkFlags) validate() error {
	if err := checkTimeout(f.opts.Timeout); err != nil {
		return err
	}
	f.opts.Dialect = conform.Dialect(f.dialect.value)
	if err := f.opts.Validate(); err != nil {
		return usageError{err}
	}
	return nil
}

// again returns a function that builds the command for the same checks: with the
// flags as given, except those for output.
func again(cmd *cobra.Command, args, tail []string) func(string) string {
	words := append(strings.Fields(cmd.CommandPath()), args...)
	cmd.Flags().Visit(func(flag *pflag.Flag) {
		switch flag.Name {
		case "seed", "only", "limit", "detail", "json", "junit", "gradescope", "html", "pcapng", "all", "verbose":
		case "allow-remote":
			words = append(words, "--allow-remote")
		default:
			words = append(words, "--"+flag.Name, flag.Value.String())
		}
	})
	begin, end := shellWords(words), ""
	if len(tail) > 0 {
		end = " -- " + shellWords(tail)
	}
	return func(flags string) string { return begin + " " + flags + end }
}

// shellWords quotes words for a shell if they need it.
func shellWords(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = word
		if word == "" || strings.ContainsFunc(word, func(r rune) bool {
			return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_=./:,+@%[]", r)
		}) {
			quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}

// selectChecks returns the checks that the flags ask for.
func (f *checkFlags) selectChecks(kind conform.Target) ([]*conform.Check, error) {
	if !kind.HasStep(f.opts.Step) {
		return nil, usagef("--step: a client has no step %d; the assignment has steps 1 to %d for clients", f.opts.Step, conform.ClientSteps)
	}
	for i, name := range f.opts.Only {
		if f.opts.Only[i] = ruleOrCheck(name); f.view.hides() {
			f.opts.Only[i] = rules.Reveal(name)
		}
		if f.view.book(f.opts.Step, kind).Handout && !f.view.hides() && rules.IsSecret(name) { // the usual error would say that it exists
			return nil, usagef("--only: no check or rule is called %q; see parley check list", name)
		}
	}
	token, err := f.token.read()
	if err != nil {
		return nil, err
	}
	f.opts.Token = token
	checks, err := conform.Select(catalog.For(kind), &f.opts)
	switch {
	case err != nil:
		near := ""
		for _, name := range f.opts.Only {
			near = cmp.Or(near, f.view.near(name, f.opts, kind), ofOtherKind(name, kind))
		}
		return nil, usagef("--only: %w%s", err, near)
	case len(checks) == 0:
		return nil, usageError{errors.New("--step: there is nothing to check at this step")}
	}
	return checks, nil
}

// ofOtherKind says to which other kind of program a check belongs.
func ofOtherKind(id string, kind conform.Target) string {
	for _, other := range catalog.Targets() {
		if other != kind && slices.ContainsFunc(catalog.For(other), func(c *conform.Check) bool { return c.ID == id }) {
			return "; it belongs to parley check " + string(other)
		}
	}
	return ""
}

var ruleID = regexp.MustCompile(`^([PSX])-?([0-9]+)$`)

// ruleOrCheck returns the ID of a rule as the pages write it: P-6 for p6. It returns other
// names as they are.
func ruleOrCheck(name string) string {
	if parts := ruleID.FindStringSubmatch(strings.ToUpper(name)); parts != nil {
		return parts[1] + "-" + parts[2]
	}
	return name
}
