package main

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"
	"github.com/spf13/pflag"
)

const (
	envPrefix  = "PARLEY_"
	configFlag = "config"
)

// serviceLink matches the variables that Kubernetes sets in each container for a service called
// parley or parley-chat, such as PARLEY_SERVICE_HOST=10.0.0.1 and PARLEY_PORT=tcp://10.0.0.1:1300.
var serviceLink = regexp.MustCompile(
	`^\w+_(SERVICE_(HOST|PORT(_\w+)?)=|PORT(_\d+_[A-Z]+)?=[a-z]+://|PORT_\d+_[A-Z]+_(PROTO|PORT|ADDR)=)`)

// settings sets the flags that are not on the command line from the environment, or
// else from the file of --config. Errors name the source of a value.
type settings struct {
	flags  *pflag.FlagSet
	config string            // the file
	from   map[string]string // flag name → source of its value
}

// apply reads both sources. An unknown setting is a usage error, because a misspelt
// one must not silently have its default.
func (s *settings) apply(environ []string) error {
	s.from = make(map[string]string)
	if err := s.applyEnv(environ); err != nil {
		return err
	}
	if s.config == "" {
		return nil
	}
	return s.applyFile(s.config)
}

// rereadable returns an error if the file is a pipe. That is usually empty after the first read, so all
// its settings would have their defaults again.
func (s *settings) rereadable() error {
	if info, err := os.Stat(s.config); err == nil && info.Mode()&os.ModeNamedPipe != 0 {
		return fmt.Errorf("--config: %s is a pipe, which may be empty at a reload; name a regular file", s.config)
	}
	return nil
}

// variable returns the environment variable for a flag: PARLEY_SPAM_RATE for spam-rate.
func variable(flag string) string {
	return envPrefix + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

// applyEnv sets the flags that are not set yet.
func (s *settings) applyEnv(environ []string) error {
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		rest, ours := strings.CutPrefix(name, envPrefix)
		if !ours {
			continue
		}
		f := s.lookup(strings.ToLower(strings.ReplaceAll(rest, "_", "-")))
		if f == nil && serviceLink.MatchString(entry) {
			continue
		}
		if f == nil {
			return usagef("there is no setting for the environment variable %s%s", name, didYouMean(name, flagNames(s.flags, variable)))
		}
		if !f.Changed && isEmpty(f, value) { // it would override the file, and could turn tokens or TLS off
			return usagef("the environment variable %s is empty; give it a value, or unset it", name)
		}
		if err := s.set(f, value, name); err != nil {
			return err
		}
	}
	return nil
}

// applyFile sets the flags that are not set yet. The keys of the TOML file are the names
// of flags.
func (s *settings) applyFile(path string) error {
	values, err := readSettings(path)
	if err != nil {
		return err
	}
	return s.applyValues(path, values)
}

func readSettings(path string) (values map[string]any, err error) {
	if _, err := toml.DecodeFile(path, &values); err != nil {
		if syntax, ok := errors.AsType[toml.ParseError](err); ok {
			return nil, usagef("--config: %s line %d: %s", path, syntax.Position.Line, syntax.Message)
		}
		return nil, usagef("--config: %w", err)
	}
	return values, nil
}

// applyValues sets the flags that are not set yet to the values from the file at path.
func (s *settings) applyValues(path string, values map[string]any) error {
	for _, key := range slices.Sorted(maps.Keys(values)) {
		f := s.lookup(key)
		if f == nil || key == configFlag {
			return usagef("--config: %s: there is no setting %q%s", path, key, didYouMean(key, flagNames(s.flags, strings.Clone)))
		}
		if list, _ := values[key].([]any); slices.ContainsFunc(list, func(item any) bool { return isEmpty(f, fmt.Sprint(item)) }) {
			return usagef("--config: %s: %s has an empty item; fill it in, or remove it", path, key)
		}
		value := joined(f, values[key])
		switch value.(type) {
		case string, int64, bool, float64:
		default:
			return usagef("--config: %s: %s needs one value, not a list or a table", path, key)
		}
		if err := s.set(f, fmt.Sprint(value), path); err != nil {
			return err
		}
	}
	return nil
}

// joined turns a list into the form that its flag has on the command line, if that takes lists.
func joined(f *pflag.Flag, value any) any {
	list, ok := value.([]any)
	if !ok || !takesList(f) {
		return value
	}
	texts := make([]string, len(list))
	for i, item := range list {
		texts[i] = fmt.Sprint(item)
	}
	return strings.Join(texts, ",")
}

// lookup returns the flag of a setting. There is none for help.
func (s *settings) lookup(name string) *pflag.Flag {
	if name == "help" {
		return nil
	}
	return s.flags.Lookup(name)
}

func (s *settings) set(f *pflag.Flag, value, from string) error {
	if f.Changed {
		return nil
	}
	if s.flags.Set(f.Name, value) != nil {
		return badValue(f, from, value)
	}
	s.from[f.Name] = from
	return nil
}

// wrong returns the error for a value that is out of range.
func (s *settings) wrong(option, problem string) error {
	if from := s.from[option]; from != "" {
		return usagef("--%s (from %s): %s", option, from, problem)
	}
	return usagef("--%s: %s", option, problem)
}
