package main

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The warm-up has another standard address than the chat. An invalid one shows its use without a port.
func TestKeysKeepTheStandardAddress(t *testing.T) {
	for keys, want := range map[string]bool{`connect = ["1"]`: true, `connect = ["{port}"]`: false} {
		f := checkFlags{keys: filepath.Join(t.TempDir(), "keys.toml")}
		if err := os.WriteFile(f.keys, []byte(keys), 0o600); err != nil {
			t.Fatal(err)
		}
		err := f.programs(world{err: io.Discard}, []string{"client"}, "", "standard")
		if used := err != nil && strings.Contains(err.Error(), "standard"); used != want {
			t.Errorf("%s: %v", keys, err)
		}
	}
}
