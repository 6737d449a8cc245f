package drive_test

import (
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/drive"
)

// A build tool prints something long before the program reads its first key.
func TestSlowStart(t *testing.T) {
	const script = "echo building; sleep 1; read; exec 3<>/dev/tcp/{host}/{port}; echo menu; read"
	programs, err := drive.New(drive.Options{Command: []string{"bash", "-c", script}})
	if err != nil {
		t.Fatal(err)
	}
	var checks []*conform.Check
	for id, wait := range map[string]func(*conform.ClientT){
		"connects": func(t *conform.ClientT) { t.Accept("server") },
		"returns":  func(t *conform.ClientT) { t.Returns(0, "menu\n") },
	} {
		checks = append(checks, &conform.Check{ID: id, Target: conform.Client, TestClient: func(t *conform.ClientT) {
			for range 2 {
				t.StartProgram()
				t.Choose("connect")
				wait(t)
			}
		}})
	}
	report, err := conform.Run(t.Context(), conform.Client, checks, conform.Options{Programs: programs, Timeout: 200 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range report.Results {
		if r.Status != conform.Passed {
			t.Errorf("%s: %s", r.Check.ID, r.Message)
		}
	}
}
