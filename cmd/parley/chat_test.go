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
