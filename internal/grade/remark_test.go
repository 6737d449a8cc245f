package grade_test

import (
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
