package main

import (
	"github.com/spf13/pflag"

	"parley/internal/access"
)

// tokenFile is the flag with which clients get an access token. The token itself is never an
// argument, because other users of a machine can read arguments.
type tokenFile string

func (f *tokenFile) register(flags *pflag.FlagSet) {
	flags.StringVar((*string)(f), "token-file", "", "`file` with the server's access token")
}

// read returns the first token of the file, or nothing without the flag.
func (f *tokenFile) read() (string, error) {
	if *f == "" {
		return "", nil
	}
	tokens, err := access.ReadTokens(string(*f))
	if err != nil {
		return "", usagef("--token-file: %w", err)
	}
	return tokens[0], nil
}
