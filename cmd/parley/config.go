package main

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func newConfig(w world) *cobra.Command {
	return &cobra.Command{
		Use:     "config",
		Short:   "Print a file for serve --config that explains every setting",
		Example: "  parley config >parley.toml",
		Args:    takes(0),
		RunE: func(*cobra.Command, []string) error {
			_, err := io.WriteString(w.out, configFile())
			return err
		},
	}
}

// configFile returns TOML in which each setting is a comment.
func configFile() string {
	var file strings.Builder
	file.WriteString("# Settings of parley serve. To change one, remove the # before its name and edit its value.\n")
	for _, group := range new(serveFlags).groups() {
		fmt.Fprintf(&file, "\n### %s\n", group.Name())
		group.VisitAll(func(f *pflag.Flag) {
			if _, usage := pflag.UnquoteUsage(f); f.Name != configFlag {
				fmt.Fprintf(&file, "\n# %s\n#%s = %s\n", strings.ReplaceAll(usage, " --", " "), f.Name, defaultInTOML(f))
			}
		})
	}
	return file.String()
}

func defaultInTOML(f *pflag.Flag) string {
	switch kind := f.Value.Type(); {
	case takesList(f):
		return "[]"
	case kind == "int", kind == "bool":
		return f.DefValue
	}
	return strconv.Quote(f.DefValue)
}
