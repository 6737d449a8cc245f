package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/spf13/pflag"
)

// destination is a flag that says where to write something.
type destination string

const standardOutput = "-"

func (d *destination) Set(text string) error {
	if text == "" {
		return errors.New("empty")
	}
	*d = destination(text)
	return nil
}

func (d *destination) String() string { return string(*d) }

func (*destination) Type() string { return "file|-" }

// create creates or empties the file. Only its owner can read a new private file.
func (d destination) create(private bool) (*os.File, error) {
	if private {
		return os.OpenFile(string(d), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	}
	return os.Create(string(d))
}

// form is a format of a command's result R, with the flag that asks for it.
type form[R any] struct {
	flag, usage string
	encode      func(R, io.Writer) error
	to          destination
	private     bool // it has the messages of a chat
}

// forms are all formats of a result.
type forms[R any] []*form[R]

func (all forms[R]) register(flags *pflag.FlagSet) {
	for _, f := range all {
		flags.Var(&f.to, f.flag, f.usage)
	}
}

// salvage finds the destinations in a command line that may have a mistake. Parsing may have
// stopped there, or a flag without a value may have taken the next flag for one.
func (all forms[R]) salvage(args []string) {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.ParseErrorsAllowlist.UnknownFlags = true
	all.register(flags)
	_ = flags.Parse(args) // the command reports mistakes
}

// onStdout reports whether a form takes standard output, so that nothing else may
// be written there.
func (all forms[R]) onStdout() bool {
	return slices.ContainsFunc(all, func(f *form[R]) bool { return f.to == standardOutput })
}

// begin writes a preliminary result to the files. So nothing of an earlier run stays
// in them, and a file that cannot be written is an error before the work begins.
func (all forms[R]) begin(preliminary R) error {
	var failures []error
	stdout := ""
	for _, f := range all {
		switch {
		case f.to == standardOutput && stdout != "":
			failures = append(failures, usagef("--%s and --%s cannot both write to standard output; name a file for one", stdout, f.flag))
		case f.to == standardOutput:
			stdout = f.flag
		case f.to != "" && canReplace(string(f.to)):
			failures = append(failures, f.save(preliminary))
		}
	}
	return errors.Join(failures...)
}

// canReplace is false for pipes and devices: what they have been sent stays sent.
func canReplace(path string) bool {
	info, err := os.Stat(path)
	return err != nil || info.Mode().IsRegular() || info.IsDir() // opening it shows what is wrong
}

// write writes the result in all forms.
func (all forms[R]) write(result R, stdout io.Writer) error {
	var failures []error
	for _, f := range all {
		switch f.to {
		case "":
		case standardOutput:
			failures = append(failures, f.encode(result, stdout))
		default:
			failures = append(failures, f.save(result))
		}
	}
	return errors.Join(failures...)
}

func (f *form[R]) save(result R) error {
	file, err := f.to.create(f.private)
	if err == nil {
		err = errors.Join(f.encode(result, file), file.Close())
	}
	if err != nil {
		return fmt.Errorf("--%s: %w", f.flag, err)
	}
	return nil
}

// is reports whether d is this existing file, under any name.
func (d destination) is(file string) bool {
	ours, err := os.Stat(string(d))
	other, _ := os.Stat(file) // a missing file is the same as none
	return err == nil && os.SameFile(ours, other)
}
