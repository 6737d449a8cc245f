package main

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

var update = flag.Bool("update", false, "write the pages of docs/reference that describe the command line")

// TestReference compares the pages about the command line with the commands. If it fails,
// run make docs.
func TestReference(t *testing.T) {
	for name, text := range map[string]string{"commands.md": commandsPage(t), "configuration.md": configurationPage()} {
		path := filepath.Join("..", "..", "docs", "reference", name)
		if *update {
			if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
				t.Error(err)
			}
		} else if got, err := os.ReadFile(path); err != nil || string(got) != text {
			t.Errorf("%s is not up to date (%v): run make docs", path, err)
		}
	}
}

const commandsIntro = `# Commands

<!-- make docs writes this page. -->

This page lists all commands with their flags, as ` + "`--help`" + ` prints them.

All commands follow the same conventions:

- An address is an argument: ` + "`HOST:PORT`" + `. You can leave out a default port. Only ` + "`parley serve`" + `
  has several addresses, and takes them as flags.
- A program to start stands behind ` + "`--`" + `.
- A flag with the value ` + "`file|-`" + ` takes the name of a file, or ` + "`-`" + ` for standard output.
- Output has colours only on a terminal, and only if ` + "`NO_COLOR`" + ` is not set.

| exit code | meaning |
|---|---|
| 0 | everything is right |
| 1 | the examined program, server or cluster is wrong or has failed |
| 2 | there is no result: wrong usage, or no server is listening |
| 130 | you interrupted the command |
`

func commandsPage(t *testing.T) string {
	var page strings.Builder
	page.WriteString(commandsIntro)
	for _, cmd := range allCommands() {
		fmt.Fprintf(&page, "\n## %s\n\n```\n$ %[1]s --help\n%s```\n", cmd.CommandPath(), helpOf(t, cmd))
	}
	return page.String()
}

func configurationPage() string {
	var page strings.Builder
	page.WriteString(`# Configuration

<!-- make docs writes this page. -->

` + "`parley serve`" + ` has the settings below. It looks for each setting in this order:

1. the flag on the command line: ` + "`--spam-rate 20`" + `
2. the environment variable: ` + "`PARLEY_SPAM_RATE=20`" + `
3. the TOML file that ` + "`--config`" + ` or ` + "`PARLEY_CONFIG`" + ` names: ` + "`spam-rate = 20`" + `
4. the default

An unknown setting is an error in all of them, and so is an empty flag or variable.
Durations are written like ` + "`500ms`, `10s` or `1h`" + `,
and sizes like ` + "`65536`, `64KiB` or `1MiB`" + `. In the file, write units in quotes: ` + "`max-line = \"64KiB\"`" + `.

The environment variable ` + "`GOMEMLIMIT`" + ` limits the memory of the Go runtime. If it is set, it is also
the default of ` + "`--memory-limit`" + `.
`)
	for _, group := range new(serveFlags).groups() {
		fmt.Fprintf(&page, "\n## %s\n\n| flag | variable | default | meaning |\n|---|---|---|---|\n", group.Name())
		group.VisitAll(func(f *pflag.Flag) {
			_, usage := pflag.UnquoteUsage(f)
			value := "`" + f.DefValue + "`"
			if f.DefValue == "" || f.DefValue == "[]" || strings.Contains(usage, "(default ") {
				value = ""
			}
			fmt.Fprintf(&page, "| `--%s` | `%s` | %s | %s |\n", f.Name, variable(f.Name), value, usage)
		})
	}
	return page.String()
}

// allCommands returns all commands in the order of the help.
func allCommands() (all []*cobra.Command) {
	root := newRoot(world{})
	var walk func(*cobra.Command)
	walk = func(cmd *cobra.Command) {
		all = append(all, cmd)
		for _, sub := range cmd.Commands() {
			walk(sub)
		}
	}
	walk(root)
	return all
}

func helpOf(t *testing.T, cmd *cobra.Command) string {
	t.Helper()
	var out bytes.Buffer
	if code := run(t.Context(), append(strings.Fields(cmd.CommandPath())[1:], "--help"), world{out: &out, err: &out}); code != exitOK {
		t.Fatalf("%s --help: exit code %d, %s", cmd.CommandPath(), code, &out)
	}
	return strings.TrimSpace(out.String()) + "\n"
}

// TestHelp checks the form of all help texts. Each has examples that can be parsed, and lines
// of at most 100 characters. The description of a flag has at most 12 words.
func TestHelp(t *testing.T) {
	for _, cmd := range allCommands() {
		path := cmd.CommandPath()
		if strings.HasPrefix(path, "parley completion ") {
			continue // these texts come from cobra
		}
		for line := range strings.Lines(helpOf(t, cmd)) {
			if len([]rune(line)) > 101 {
				t.Errorf("%s --help: this line is longer than 100 characters: %s", path, line)
			}
		}
		if !cmd.HasExample() {
			t.Errorf("%s has no example", path)
		}
		for line := range strings.Lines(cmd.Example) {
			command, _, _ := strings.Cut(strings.TrimSpace(line), "  ") // a remark can follow
			command, _, _ = strings.Cut(command, " >")
			if words := strings.Fields(command); words[0] == "parley" {
				checkExample(t, path, words[1:])
			}
		}
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			usage, _, _ := strings.Cut(f.Usage, " (default ")
			if n := len(strings.Fields(usage)); n > 12 {
				t.Errorf("%s --%s: the description has %d words: %s", path, f.Name, n, usage)
			}
		})
	}
}

// checkExample checks the command, the flags and the number of arguments.
func checkExample(t *testing.T, path string, words []string) {
	t.Helper()
	cmd, rest, err := newRoot(world{}).Find(words)
	if err == nil {
		err = cmd.ParseFlags(rest)
	}
	if err == nil {
		err = cmd.ValidateArgs(cmd.Flags().Args())
	}
	if err != nil || cmd.HasSubCommands() && cmd.HasParent() {
		t.Errorf("%s: the example %q does not work: %v", path, words, err)
	}
}
