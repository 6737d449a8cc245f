package doctor_test

import (
	"strings"
	"testing"
	"time"

	"parley/internal/conform/zoo"
	"parley/internal/doctor"
)

// Faults that leave a client waiting are found, although the server answers.
func TestServers(t *testing.T) {
	for name, want := range map[string]string{
		"forgets-the-newline": "its answer has no newline at its end",
		"writes-crlf":         `its answer ends with \r\n`,
		"token-endless-tries": "a chat server does not admit you",
		"greets":              "something else answers",
		"joins-late":          "", // a fault that no client waits for
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			mistake, err := zoo.Find(name)
			if err != nil {
				t.Fatal(err)
			}
			server, err := mistake.Start(t.Context(), "127.0.0.1:0", zoo.Options{})
			if err != nil {
				t.Fatal(err)
			}
			host, port, _ := strings.Cut(server.Address, ":")
			var problems []string
			for _, f := range doctor.Examine(t.Context(), doctor.Options{Host: host, Port: port, Timeout: 3 * time.Second}) {
				if f.Problem {
					problems = append(problems, f.Text)
				}
			}
			if got := strings.Join(problems, "\n"); !strings.HasPrefix(got, want) || want == "" && got != "" || len(problems) > 1 {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}
