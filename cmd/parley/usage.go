package main

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func init() { cobra.AddTemplateFunc("flagUsages", flagUsages) }

// usageTemplate is cobra's, but lists the flags with [flagUsages].
func usageTemplate() string {
	return strings.ReplaceAll(new(cobra.Command).UsageTemplate(), "Flags.FlagUsages", "Flags | flagUsages")
}

// flagUsages lists flags for the help. pflag would add "[=true|false]" to each switch, which nobody
// needs to type, and which pushes the descriptions beyond the width of a terminal.
func flagUsages(flags *pflag.FlagSet) string {
	listed := pflag.FlagSet{SortFlags: flags.SortFlags}
	flags.VisitAll(func(flag *pflag.Flag) {
		plain := *flag
		if flag.Value.Type() == "bool" {
			plain.Value = struct{ pflag.Value }{flag.Value} // without the method IsBoolFlag
		}
		listed.AddFlag(&plain)
	})
	return listed.FlagUsages()
}
