package main

import (
	"context"
	"strings"
	"testing"

	"parley/proto"
)

// Messages of others may come before the answer (P-40), and a port has several spellings.
func TestDoctorInBusyChat(t *testing.T) {
	address := misbehave(t, func(string) string { return "msg bob " + strings.Repeat("hi", 1000) + "\n" + proto.HelpAnswer })
	runs(t.Context(), t, "", exitOK, "a chat server answers", "doctor", address)
	runs(t.Context(), t, "", exitOK, "a chat server answers", "doctor", strings.Replace(address, ":", ":+", 1))
}

func TestInterruptedDoctorBlamesNobody(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	address := misbehave(t, func(string) string { interrupt(); return "s" })
	runs(ctx, t, "", exitInterrupted, "^$", "doctor", address, "--timeout", "1h")
}
