package proto

import "strings"

// Lines about who may use a server, each with its LF.
const (
	TokenOK            = "tokenok\n"
	CmdTokenRequired   = "cmderr token required\n"
	CmdWrongToken      = "cmderr wrong token\n"
	CmdTokenNeedsTLS   = "cmderr token needs TLS\n"
	CmdNotAllowed      = "cmderr address not allowed\n" // P-75
	CmdTooManyRequests = "cmderr too many requests\n"   // P-76

	// These two may have details, see [WithDetails] (P-75).
	CmdKicked = "cmderr kicked\n"
	CmdBanned = "cmderr banned\n"
)

// WithDetails adds the end of a ban and the operator's reason to [CmdKicked] or [CmdBanned]
// (P-75). Each is printable ASCII or empty.
func WithDetails(line, until, reason string) string {
	line = strings.TrimSuffix(line, "\n")
	if until != "" {
		line += " until " + until
	}
	if reason != "" {
		line += ": " + reason
	}
	return line + "\n"
}

// WithoutDetails turns a received line, which has no LF, into the form of this package's
// constants. It removes what [WithDetails] adds.
func WithoutDetails(line string) string {
	bare, _, _ := strings.Cut(line, ": ")
	bare, _, _ = strings.Cut(bare, " until ")
	if bare += "\n"; bare == CmdKicked || bare == CmdBanned {
		return bare
	}
	return line + "\n"
}
