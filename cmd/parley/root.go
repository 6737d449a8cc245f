package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"parley/internal/grade"
	"parley/proto"
)

// Exit codes, the same for all commands.
const (
	exitOK          = 0
	exitFailed      = 1 // what the command examined or ran is wrong or has failed
	exitNoVerdict   = 2 // wrong usage, or the command could not begin
	exitInterrupted = 130
)

// world is what a command may touch besides the network and files.
type world struct {
	in       io.Reader
	out, err io.Writer
	environ  []string
	args     []string // as given, for commands that parse them again

	// wrap, if not nil, changes the command of a program under test, so that it runs in a
	// sandbox.
	wrap func(command []string) []string
}

func (w world) wrapped(command []string) []string {
	if w.wrap == nil {
		return command
	}
	return w.wrap(command)
}

// usageError is a mistake in the command line. Its message refers to the help.
type usageError struct{ error }

func (e usageError) Unwrap() error { return e.error }

func usagef(format string, args ...any) error {
	return usageError{fmt.Errorf(format, args...)}
}

// exitError ends the program with a code that is not exitNoVerdict. Without an
// error in it, nothing is printed: the command has reported everything.
type exitError struct {
	error
	code int
}

func (e exitError) Unwrap() error { return e.error }

// errorPrefix begins the line that reports an error.
const errorPrefix = "parley: "

// run runs the command that args name and returns the exit code. It prints an
// error as one line on standard error.
func run(ctx context.Context, args []string, w world) int {
	w.args = args
	root := newRoot(w)
	root.SetArgs(args)
	root.SetIn(w.in)
	root.SetOut(w.out)
	root.SetErr(w.err)
	var cmd *cobra.Command
	err := interruptible(ctx, func(ctx context.Context) (err error) {
		cmd, err = root.ExecuteContextC(ctx)
		return err
	})
	own, isOwn := errors.AsType[exitError](err)
	switch {
	case err == nil:
		return exitOK
	case ctx.Err() != nil:
		return exitInterrupted // the user knows why
	case isOwn && own.error == nil:
		return own.code
	}
	message := proto.Visible(strings.TrimSpace(strings.ReplaceAll(err.Error(), "\n", " "))) // parts may come from other programs
	if _, ok := errors.AsType[usageError](err); ok {
		message += " (see " + cmd.CommandPath() + " --help)"
	}
	fmt.Fprintf(w.err, "%s%s\n", errorPrefix, message)
	return cmp.Or(own.code, exitNoVerdict)
}

func newRoot(w world) *cobra.Command {
	root := family(&cobra.Command{
		Use:   "parley",
		Short: "A chat server that works with nc, its clients and its tools",
		Long: `parley is a chat server with a line protocol that you can type into nc. The same
program has clients, tools, and a checker for other people's programs.`,
		Example: `  parley serve          start a server on this machine
  parley chat           chat on the whole terminal
  parley menu           chat with a numbered menu
  nc 127.0.0.1 1300     chat without a client; type: msg hello`,
		Version:       buildVersion(),
		SilenceErrors: true,
		SilenceUsage:  true,
		PersistentPreRunE: func(cmd *cobra.Command, _ []string) error {
			if err := missingValue(cmd.Flags(), w.args); err != nil {
				return cmd.FlagErrorFunc()(cmd, err)
			}
			return nil
		},
	})
	for _, group := range []struct {
		title    string
		commands []*cobra.Command
	}{
		{"Chat:", []*cobra.Command{newServe(w), newChat(w), newMenu(w), newSend(w), newListen(w)}},
		{"Check:", []*cobra.Command{newCheck(w), newGrade(w), newTap(w), newReplay(w), newDoctor(w), newZoo(w)}},
		{"Course:", []*cobra.Command{newCourse(w), newSum(w)}},
		{"Operate:", []*cobra.Command{newAdmin(w), newLoad(w), newHistory(w), newCluster(w), newConfig(w), newHealth(w)}},
	} {
		root.AddGroup(&cobra.Group{ID: group.title, Title: group.title})
		for _, cmd := range group.commands {
			cmd.GroupID = group.title
		}
		root.AddCommand(group.commands...)
	}
	root.AddCommand(newVersion(w))
	root.SetVersionTemplate("{{.Version}}\n")
	root.SetUsageTemplate(usageTemplate())
	root.Flags().Bool("version", false, "print the version")
	root.SetFlagErrorFunc(w.refuseFlags)
	completeDefaults(root)
	return root
}

// refuseFlags reports wrong flags. They may have kept check or grade from running, whose files
// must not retain the grade of another program.
func (w world) refuseFlags(cmd *cobra.Command, wrong error) error {
	if !cmd.HasParent() { // an unknown flag takes the command's name for its value
		for _, word := range w.args {
			if meant, _, _ := cmd.Find([]string{word}); meant != cmd {
				_ = meant.FlagErrorFunc()(meant, wrong) // its advice would be about its own flags
				break
			}
		}
	}
	grades := forms[*grade.Class]{{flag: "gradescope", kind: gradescopeKind, encode: (*grade.Class).WriteGradescope}}
	grades.salvage(w.args)
	return errors.Join(flagError(cmd, wrong), grades.begin(new(grade.Class)))
}

// completeDefaults makes the commands that cobra adds fail like ours.
func completeDefaults(root *cobra.Command) {
	root.InitDefaultCompletionCmd()
	root.InitDefaultHelpCmd()
	for _, cmd := range root.Commands() {
		switch cmd.Name() {
		case "completion":
			cmd.Example = "  parley completion bash >/etc/bash_completion.d/parley"
			family(cmd)
		case "help":
			cmd.Example = "  parley help check server"
			cmd.Args = func(_ *cobra.Command, args []string) error {
				found, rest, err := root.Find(args)
				if err != nil || len(rest) > 0 {
					return knownCommand(found, rest)
				}
				return nil
			}
		}
	}
}

// family makes cmd a command that only has subcommands.
func family(cmd *cobra.Command, subcommands ...*cobra.Command) *cobra.Command {
	cmd.Args = knownCommand
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	cmd.AddCommand(subcommands...)
	return cmd
}

// knownCommand rejects words that are not a subcommand. Without it, cobra shows
// the help and reports success.
func knownCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	var names []string
	for _, sub := range cmd.Commands() {
		names = append(names, sub.Name())
	}
	return usagef("there is no command %q%s", args[0], didYouMean(args[0], names))
}

// didYouMean suggests the names that are closest to word, for the end of an error.
func didYouMean(word string, names []string) string {
	all := cobra.Command{SuggestionsMinimumDistance: 2}
	for _, name := range names {
		all.AddCommand(&cobra.Command{Use: name, Run: func(*cobra.Command, []string) {}})
	}
	near := all.SuggestionsFor(word)
	if len(near) == 0 {
		return ""
	}
	return "; did you mean " + strings.Join(near[:min(len(near), 3)], " or ") + "?"
}

// takes is for commands with at most this many arguments, of which some are required.
func takes(most int, required ...string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		switch {
		case len(args) < len(required):
			return usagef("%s is missing", required[len(args)])
		case len(args) > most:
			return usagef("%q is one argument too many", args[most])
		}
		return nil
	}
}
