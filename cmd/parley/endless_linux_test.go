package main

import "testing"

// The check ends. Its cause varies, because a busy machine can make the program pause.
func TestClientThatPrintsWithoutEnd(t *testing.T) {
	t.Parallel()
	runs(t.Context(), t, "", exitFailed, "FAILED",
		"check", "client", "--only", "client-nobody-listens", "--timeout", "100ms", "--", "sh", "-c", "while sleep 0.01; do echo {port}; done")
}
