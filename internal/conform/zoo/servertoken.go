package zoo

import (
	"slices"
	"strings"
)

// Token is the access token of the servers whose mistake concerns tokens.
const Token = "the-token-of-the-zoo"

const tokenTries = 3

// needsToken reports whether a server with these flaws requires [Token].
func (f flaws) needsToken() bool { return f.has("token-after-joining") || f.has("token-endless-tries") }

// unlock answers a line of a client that still owes the token. The caller holds the server's
// lock.
func (c *chat) unlock(m *member, line string) string {
	secret, isToken := strings.CutPrefix(trim(line), "token ")
	switch {
	case !isToken:
		return "cmderr token required"
	case secret != Token:
		m.guesses++
		return "cmderr wrong token"
	}
	if m.locked = false; !slices.Contains(c.members, m) {
		c.members = append(c.members, m)
	}
	return "tokenok"
}
