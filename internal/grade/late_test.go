package grade_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"testing"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/catalog"
	reports "parley/internal/conform/report"
	"parley/internal/grade"
)

// A command like go run may need longer for its first start than a check waits. The grade must not
// depend on how much the report tells.
func TestClientCompilesAtItsStart(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("it needs a shell")
	}
	const repeated, final = `[false true] {"late":true}`, "[false] {}"
	for _, test := range []struct {
		part          conform.Target
		step          int
		kind          conform.Kind
		took          time.Duration
		message, want string
	}{
		{conform.Client, 1, conform.Timeout, conform.StartTime, "", repeated},
		{conform.Client, 1, conform.Timeout, 3 * time.Second, "", final},
		{conform.Client, 5, conform.Timeout, conform.StartTime, "", final},
		{conform.Client, 5, conform.Timeout, 0, conform.LateStart, repeated},
		{conform.SumClient, 1, conform.Timeout, conform.StartTime, "", final},
		{conform.SumClient, 1, conform.NotConnected, conform.StartTime, "", repeated},
	} {
		check := *catalog.For(test.part)[0]
		check.Step = test.step
		run := &conform.Report{Target: test.part, Results: []conform.Result{
			{Check: &check, Status: conform.Failed, Kind: test.kind, Took: test.took, Message: test.message},
		}}
		for _, detail := range reports.Details() {
			if got := judgeSlowClient(t, test.part, reports.New(run, reports.Options{Detail: reports.Detail(detail)})); got != test.want+"\n" {
				t.Errorf("%+v with detail %s: got %s", test, detail, got)
			}
		}
	}
}

// judgeSlowClient returns whether the client was compiled at each check, and the outcome.
func judgeSlowClient(t *testing.T, part conform.Target, rep *reports.Report) string {
	t.Helper()
	t.Chdir(t.TempDir()) // the judge changes it
	job := grade.Job{Submission: t.TempDir(), Work: t.TempDir(), Part: part, Port: 1300}
	job.Program.Run, job.Limits.Build = "echo compiling; sleep 0.2; touch built{port}", time.Hour
	text, _ := json.Marshal(job)
	rest, end := io.Pipe()
	defer end.Close()
	var built []bool
	var outcome, written bytes.Buffer
	err := errors.Join(rep.WriteJSON(&written),
		grade.Judge(t.Context(), io.MultiReader(bytes.NewReader(text), rest), &outcome, func(_ context.Context, args []string, _ func([]string) []string) (string, error) {
			_, missing := os.Stat("built1300")
			built = append(built, missing == nil)
			return "", os.WriteFile(args[slices.Index(args, "--json")+1], written.Bytes(), 0o600)
		}))
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(built, &outcome)
}
