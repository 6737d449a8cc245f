package grade_test

import (
	"strings"
	"testing"

	"parley/internal/conform"
	"parley/internal/grade"
)

// An earlier failure that no skipped check needs has not blocked them.
func TestRemarkNamesWhatOthersNeed(t *testing.T) {
	opts, _ := options(t)
	opts.Course.Parts = []conform.Target{conform.Server}
	submit(t, opts.Folder+"/alice", "project.toml", "[server]\nrun = 'report.json'", "report.json", `{"results": [
		{"id": "speaks-without-login", "status": "failed", "message": "nothing"}, {"id": "msg-reaches-others", "status": "failed", "message": "no sender"},
		{"id": "crlf", "status": "skipped"}, {"id": "half-close", "status": "skipped"}, {"id": "garbage", "status": "skipped"}]}`)
	class, err := grade.Run(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := class.Students[0].Grades[0].Remark(), "no sender; check: msg-reaches-others"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// Gradescope is all that a student sees.
func TestGradescopeNamesTheMistake(t *testing.T) {
	const warned = `{"results": [{"id": "client-connect", "step": 1, "status": "remark", "remarks": ["harmless", "warning: the mistake"]}]}`
	for _, build := range []string{"true", "echo the mistake; seq 100; false", "echo the mistake; seq 100000; false", "seq 100000; echo the mistake; false"} {
		opts, _ := options(t)
		submit(t, opts.Folder+"/alice", "project.toml", runs+"build = '"+build+"'", "report.json", warned)
		class, err := grade.Run(t.Context(), opts)
		if err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		err = class.WriteGradescope(&out)
		if got := out.String(); err != nil || !strings.Contains(got, "the mistake") || strings.Contains(got, "harmless") || len(got) > 4000 {
			t.Errorf("after %s: %.300s, %v", build, got, err)
		}
	}
}

// dotnet run starts in time, but takes seconds in each check. Gradescope must show the whole advice.
func TestClientRunsOutOfTime(t *testing.T) {
	opts, _ := options(t)
	submit(t, opts.Folder+"/alice", "project.toml", runs, "report.json", `{"verdict": "none", "broken": "`+conform.OutOfTime+` 5m0s"}`)
	class, err := grade.Run(t.Context(), opts)
	if err != nil {
		t.Fatal(err)
	}
	if !class.Students[0].Grades[0].Late {
		t.Error("it is not late, so it would not be judged alone")
	}
	var out strings.Builder
	if err := class.WriteGradescope(&out); err != nil || !strings.Contains(out.String(), "it may start too slowly") {
		t.Errorf("%s, %v", &out, err)
	}
}
