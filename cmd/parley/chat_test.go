package main

import (
	"strings"
	"testing"

	"parley/proto"
)

func TestScriptGivesUp(t *testing.T) {
	t.Parallel()
	gone := false
	address := misbehave(t, func(line string) string {
		if gone = gone || strings.HasPrefix(line, "msg"); gone {
			return ""
		}
		return proto.CmdUnsupported
	})
	runs(t.Context(), t, "one\ntwo\n", exitFailed, "not all lines were sent: .*--timeout", "chat", address, "--timeout", "2s")
}

// Rules: P-61
func TestScriptDoesNotWaitForHours(t *testing.T) {
	t.Parallel()
	address := misbehave(t, func(line string) string {
		if strings.HasPrefix(line, "msg") {
			return "msgerr spam, blocked for 65535 s\n"
		}
		return proto.CmdUnsupported
	})
	for _, command := range []string{"send", "chat"} {
		runs(t.Context(), t, "hi\n", exitFailed, "blocked for 65535 s", command, address)
	}
}
