package access

import (
	"bytes"
	"fmt"
	"os"
	"regexp"
	"strings"
)

// tokenForm is long enough that nobody guesses a random token, however often they connect.
var tokenForm = regexp.MustCompile(`^[!-~]{16,256}$`)

// ReadTokens returns the access tokens in a file, at least one. Each has a line. Empty
// lines and lines that begin with # do not count. Errors do not quote the file.
func ReadTokens(file string) (tokens []string, err error) {
	const advice = "make one with: openssl rand -hex 16"
	text, err := ReadText(file)
	if err != nil {
		return nil, err
	}
	for i, line := range strings.Split(string(text), "\n") {
		switch line = strings.TrimSpace(line); {
		case line == "" || line[0] == '#':
		case tokenForm.MatchString(line):
			tokens = append(tokens, line)
		default:
			return nil, fmt.Errorf("%s line %d: a token has 16 to 256 ASCII characters and no spaces; %s", file, i+1, advice)
		}
	}
	if len(tokens) == 0 {
		return nil, fmt.Errorf("%s contains no token; %s", file, advice)
	}
	return tokens, nil
}

// ReadText reads a file without the byte order mark that Notepad may add.
func ReadText(file string) ([]byte, error) {
	text, err := os.ReadFile(file)
	return bytes.TrimPrefix(text, []byte("\ufeff")), err
}
