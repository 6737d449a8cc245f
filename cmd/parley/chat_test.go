package main

import (
	"strings"
	"sync/atomic"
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

func TestScriptKeepsItsName(t *testing.T) {
	t.Parallel()
	var gone atomic.Bool
	address := misbehave(t, func(line string) string {
		switch verb, _, _ := strings.Cut(line, " "); {
		case verb == "login" && gone.Load():
			return "loginerr username already in use\n"
		case verb == "login":
			return "loginok\n"
		case verb == "msg" && gone.Swap(true):
			t.Errorf("%q has left without a name", line)
		case verb == "msg":
			return ""
		}
		return proto.CmdUnsupported
	})
	runs(t.Context(), t, "one\ntwo\nthree\n", exitFailed, "not all lines were sent", "chat", "ci@"+address, "--timeout", "2s")
}

func TestScriptEndsAtARefusedLogin(t *testing.T) {
	t.Parallel()
	address := misbehave(t, func(line string) string {
		if strings.HasPrefix(line, "msg") {
			t.Errorf("%q has left without a name", line)
		}
		return proto.CmdUnsupported
	})
	runs(t.Context(), t, "/login ci\none\n", exitFailed, "not all lines were sent", "chat", address)
}

// Rules: P-24
func TestScriptGoesOnUnderTheNameThatItWants(t *testing.T) {
	t.Parallel()
	var named atomic.Bool
	address := misbehave(t, func(line string) string {
		switch verb, _, _ := strings.Cut(line, " "); {
		case verb == "login" && named.Swap(true):
			return "loginerr username already in use\n"
		case verb == "login":
			return "loginok\n"
		case verb == "msg":
			return "msg bob heard\nmsgok 1\n"
		}
		return proto.CmdUnsupported
	})
	runs(t.Context(), t, "/login ci\none\n", exitFailed, "heard", "chat", "ci@"+address)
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
