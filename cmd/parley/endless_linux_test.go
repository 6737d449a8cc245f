package main

import "testing"

// The check ends. Its cause varies, because a busy machine can make the program pause.
func TestClientThatPrintsWithoutEnd(t *testing.T) {
	t.Parallel()
	runs(t.Context(), t, "", exitFailed, "FAILED",
		"check", "client", "--only", "client-nobody-listens", "--timeout", "100ms", "--", "sh", "-c", "while sleep 0.01; do echo {port}; done")
}

// The assignment does not say how long a warm-up client has to wait.
func TestSumClientWithATimeout(t *testing.T) {
	t.Parallel()
	const client = `exec 3<>/dev/tcp/127.0.0.1/{port}; echo 1+2 >&3; read -r -t "$0" <&3 || printf "$1" >&3`
	for args, code := range map[[2]string]int{{"0.5", ""}: exitFailed, {"4.5", ""}: exitOK, {"4.5", "game over\n"}: exitOK} {
		runs(t.Context(), t, "", code, "sumclient-waits", "check", "sum-client", "-v", "--only", "sumclient-waits", "--", "bash", "-c", client, args[0], args[1])
	}
}
