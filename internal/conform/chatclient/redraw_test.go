package chatclient_test

import (
	"slices"
	"testing"

	"parley/internal/conform"
)

// redrawing has its own words for refusals, and shows old ones again above each menu.
const redrawing = `
import socket, sys
style, log, parts = sys.argv[1], [], []
words = {"in use": "Taken.", "format": "Invalid.", "recipient": "Not here.", " s": "Slow down.", "ok": "Done.", "ok 1": "Sent.", "ok 3": "Sent."}
def ask(command):
    conn.sendall(command.encode() + b"\n")
    line = conn.recv(99)
    while style != "reads once" and line[-1:] != b"\n":
        parts.append(line)
        line += conn.recv(1)
    said = next((said for end, said in words.items() if line.decode().strip().endswith(end)), "Unexpected.")
    if style == "guesses after a split" and parts:
        said = "Taken."
    if command == "sync":
        return
    if style == "ignores answers":
        said = "Done."
    if style == "gives no reason" and said in ("Taken.", "Invalid."):
        said = "Refused."
    if style == "never recovers" and said == "Done." and log:
        said = log[-1]
    if style == "shows the last error" and said in ("Done.", "Sent."):
        return print(said)
    log.append(said)
while choice := input("> "):
    if choice == "1":
        try:
            conn = socket.create_connection((sys.argv[2], sys.argv[3]))
            ask("sync")
        except OSError:
            log.append("No server." * (style != "hides a missing server"))
        if style == "hides a missing server":
            log.append("Connected.")
    elif choice == "3":
        ask("login " + input("Name: "))
    elif choice == "4":
        ask("msg " + input("Text: "))
    elif choice == "5":
        ask("privmsg " + input("To: ") + " " + input("Text: "))
    print(*log[-1 if style == "shows the last error" else 0:], sep="\n")
`

func TestOldRefusalsMayStayOnTheScreen(t *testing.T) {
	for style, want := range map[string]string{ // the check that fails
		"redraws its log":      "",
		"shows the last error": "",
		"ignores answers":      "client-login-refused",
		"never recovers":       "client-login-refused",
		"reads once":           "client-segments",

		"hides a missing server": "client-nobody-listens",
		"guesses after a split":  "client-segments",
	} {
		t.Run(style, func(t *testing.T) {
			t.Parallel()
			opts := conform.Options{Programs: started(t, "python3", "-c", redrawing, style, "{host}", "{port}"), Step: 9, Seed: 1, Only: []string{want}}
			if want == "" {
				opts.Only = []string{"client-nobody-listens", "client-segments", "client-public-refused", "client-private-refused"}
			}
			for _, r := range run(t, opts).Results {
				if slices.Contains(opts.Only, r.Check.ID) && (r.Status == conform.Skipped || (r.Status == conform.Failed) != (want != "")) {
					t.Error(describe(r))
				}
			}
		})
	}
}

func TestMissingReasonInALogFailsOneCheck(t *testing.T) {
	t.Parallel()
	opts := conform.Options{Programs: started(t, "python3", "-c", redrawing, "gives no reason", "{host}", "{port}"), Step: 9, Seed: 1, Only: []string{"client-segments"}}
	for _, r := range run(t, opts).Results {
		if r.Status == conform.Skipped || (r.Status == conform.Failed) != (r.Check.ID == "client-login-refused") {
			t.Error(describe(r))
		}
	}
}
