package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/pflag"
)

// form is a format of a command's result R, with the flag that asks for it.
type form[R any] struct {
	flag, usage string
	encode      func(R, io.Writer) error
	kind        kind
	to          destination
	private     bool                           // it has the messages of a chat
	wrap        func(file io.Writer) io.Writer // optional
}

// forms are all formats of a result.
type forms[R any] []*form[R]

func (all forms[R]) register(flags *pflag.FlagSet) {
	for _, f := range all {
		flags.Var(outputFlag{&f.to, f.kind}, f.flag, f.usage)
	}
}

// salvage finds the destinations in a command line that may have a mistake. Parsing may have
// stopped there, or a flag without a value may have taken the next flag for one.
func (all forms[R]) salvage(args []string) {
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		name, value, joined := strings.Cut(args[i], "=")
		if !joined && i+1 < len(args) {
			value = args[i+1]
		}
		for _, f := range all {
			if name == "--"+f.flag {
				_ = outputFlag{&f.to, f.kind}.Set(value) // the command reports mistakes
			}
		}
	}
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
	file := &lateFile{to: f.to, private: f.private, wrap: f.wrap}
	err := f.encode(result, file)
	if err == nil {
		_, err = file.Write(nil) // an empty result replaces the file too
	}
	if err := errors.Join(err, file.Close()); err != nil {
		return fmt.Errorf("--%s: %w", f.flag, err)
	}
	return nil
}
