package main

import (
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"
)

// The build of a release sets these.
var (
	version      = "0.1.0-dev"
	commit, date string // the date is that of the commit, so that builds are reproducible
)

func newVersion(w world) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version, the commit and the platform",
		Example: "  parley version",
		Args:    takes(0),
		RunE: func(*cobra.Command, []string) error {
			_, err := fmt.Fprintln(w.out, buildVersion())
			return err
		},
	}
}

func buildVersion() string {
	return fmt.Sprintf("parley %s%s %s %s/%s", version, revision(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
}

// revision is the commit of this build and its date, if the build knows them.
func revision() string {
	known := map[string]string{"vcs.revision": commit, "vcs.time": date}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			known[s.Key] = s.Value
		}
	}
	if known["vcs.revision"] == "" {
		return ""
	}
	return fmt.Sprintf(" (%.12s, %.10s)", known["vcs.revision"], known["vcs.time"])
}
