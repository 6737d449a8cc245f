package main

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// size is a flag for a number of bytes: 65536, 64KiB, 1MiB.
type size int

func (s *size) Set(text string) error {
	n, err := humanize.ParseBytes(text)
	if err != nil {
		return err
	}
	if n > 1<<40 {
		return errors.New("too large")
	}
	*s = size(n)
	return nil
}

func (s *size) String() string {
	if n := int(*s); n%(1<<20) == 0 && n > 0 {
		return strconv.Itoa(n>>20) + "MiB"
	}
	return strconv.Itoa(int(*s))
}

func (*size) Type() string { return "size" }

// choice is a flag that accepts one of a few words.
type choice struct {
	value string
	of    []string
}

func (c *choice) Set(text string) error {
	if !slices.Contains(c.of, text) {
		return errors.New("unknown word")
	}
	c.value = text
	return nil
}

func (c *choice) String() string { return c.value }

func (c *choice) Type() string { return strings.Join(c.of, "|") }

// badValue returns the error for a value that a flag cannot parse. from is its source,
// if that is not the command line.
func badValue(f *pflag.Flag, from, value string) error {
	name := "--" + f.Name
	if from != "" {
		name += " (from " + from + ")"
	}
	return usagef("%s: %q is not %s", name, value, looksLike(f.Value.Type()))
}

// looksLike describes the values of a type of flag.
func looksLike(kind string) string {
	switch kind {
	case "file|-":
		return "the name of a file, or - for standard output"
	case "int":
		return "a whole number"
	case "uint64":
		return "a whole number, 0 or more"
	case "float64":
		return "a number"
	case "duration":
		return "a duration such as 500ms, 10s or 1h"
	case "size":
		return "a size such as 65536, 64KiB or 1MiB"
	case "networks":
		return "a list of addresses or networks such as 192.0.2.0/24,2001:db8::/32"
	case "bool":
		return "true or false"
	}
	if strings.Contains(kind, "|") {
		return "one of " + strings.ReplaceAll(kind, "|", ", ")
	}
	return "a " + kind
}

// checkTimeout rejects timeouts that are too short for any server.
func checkTimeout(d time.Duration) error {
	if d < time.Millisecond {
		return usagef("--timeout: must be 1ms or more, not %v", d)
	}
	return nil
}

// flagError rewrites the errors of the flag parser.
func flagError(cmd *cobra.Command, err error) error {
	if bad, ok := errors.AsType[*pflag.InvalidValueError](err); ok {
		if refused, ok := errors.AsType[usageError](err); ok {
			return usagef("--%s: %w", bad.GetFlag().Name, refused)
		}
		return badValue(bad.GetFlag(), "", bad.GetValue())
	}
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	switch {
	case !ok:
		return usageError{err}
	case unknown.GetSpecifiedShortnames() != "":
		return usagef("there is no flag -%s; write -- before arguments that begin with a dash", unknown.GetSpecifiedShortnames())
	}
	name := "--" + unknown.GetSpecifiedName()
	return usagef("there is no flag %s%s", name, didYouMean(name, flagNames(cmd.Flags(), func(flag string) string { return "--" + flag })))
}

// missingValue returns an error if a flag's value is empty, or is the next flag. After an empty variable
// of a shell, a server could otherwise start without TLS or tokens.
func missingValue(flags *pflag.FlagSet, args []string) error {
	find := func(arg string) *pflag.Flag {
		name, _, _ := strings.Cut(arg, "=")
		if name, isLong := strings.CutPrefix(name, "--"); isLong {
			return flags.Lookup(name)
		}
		return nil
	}
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		f := find(args[i])
		if f == nil || f.NoOptDefVal != "" {
			continue
		}
		_, value, joined := strings.Cut(args[i], "=")
		if !joined && i+1 < len(args) {
			i++
			value = args[i]
			if next := find(value); next != nil { // its value may be a password
				return fmt.Errorf("--%s has no value, because --%s follows it; if that is its value, join both with =", f.Name, next.Name)
			}
		}
		if isEmpty(f, value) {
			return fmt.Errorf("--%s has an empty value; give it one, or leave it out", f.Name)
		}
	}
	return nil
}

// isEmpty reports whether a value is blank, or a list without items.
func isEmpty(f *pflag.Flag, value string) bool {
	if takesList(f) {
		value = strings.ReplaceAll(value, ",", "")
	}
	return strings.TrimSpace(value) == ""
}

func takesList(f *pflag.Flag) bool {
	return f.Value.Type() == "networks" || f.Value.Type() == "stringSlice"
}

// flagNames returns the names of all flags, in the form that spell returns.
func flagNames(flags *pflag.FlagSet, spell func(string) string) (names []string) {
	flags.VisitAll(func(f *pflag.Flag) { names = append(names, spell(f.Name)) })
	return names
}
