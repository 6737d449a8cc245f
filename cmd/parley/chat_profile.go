package main

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"strings"

	"github.com/spf13/pflag"

	"parley/internal/chat/uplink"
)

// applyProfile reads chat.toml, sets the flags that are not set yet, and returns where to
// chat. The argument counts before its profile, and that before the top of the file.
func applyProfile(w world, flags *pflag.FlagSet, config, arg string) (name, address string, err error) {
	name, address = uplink.SplitName(arg)
	path := cmp.Or(config, chatConfig(w))
	values, err := readSettings(path)
	if config == "" && errors.Is(err, fs.ErrNotExist) {
		return name, address, nil
	}
	if err != nil {
		return "", "", err
	}
	if profiles, ok := values["profiles"].(map[string]any); ok {
		delete(values, "profiles")
		if profile, ok := profiles[address].(map[string]any); ok {
			maps.Copy(values, profile)
			address = ""
		}
	}
	expandHome(values, cmp.Or(w.getenv("HOME"), w.getenv("USERPROFILE")))
	s := settings{flags: pflag.NewFlagSet("", pflag.ContinueOnError), from: make(map[string]string)}
	s.flags.AddFlagSet(flags)
	storedName, storedAddress := s.flags.String("name", "", ""), s.flags.String("address", "", "")
	err = s.applyValues(path, values)
	return cmp.Or(name, *storedName), cmp.Or(address, *storedAddress), err
}

// expandHome replaces ~/ at the start of values, as a shell does for flags.
func expandHome(values map[string]any, home string) {
	for key, value := range values {
		text, _ := value.(string)
		if rest, ok := strings.CutPrefix(text, "~/"); ok && home != "" {
			values[key] = filepath.Join(home, rest)
		}
	}
}

// chatConfig returns the path of chat.toml, or nothing for a user without a home.
func chatConfig(w world) string {
	if folder := cmp.Or(w.getenv("XDG_CONFIG_HOME"), w.getenv("APPDATA")); folder != "" {
		return filepath.Join(folder, "parley", "chat.toml")
	}
	if home := w.getenv("HOME"); home != "" {
		return filepath.Join(home, ".config", "parley", "chat.toml")
	}
	return ""
}
