package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"parley/internal/conform"
)

// The parts of Gradescope's results.json that we write. testdata/gradescope.schema.json
// describes the format.
type (
	gradescope struct {
		Score            *int              `json:"score,omitempty"`
		ExecutionTime    float64           `json:"execution_time"`
		Output           string            `json:"output"`
		OutputFormat     string            `json:"output_format"`
		TestOutputFormat string            `json:"test_output_format"`
		TestNameFormat   string            `json:"test_name_format"`
		Visibility       string            `json:"visibility"`
		StdoutVisibility string            `json:"stdout_visibility"`
		ExtraData        map[string]any    `json:"extra_data"`
		Tests            []gradescopeCheck `json:"tests,omitempty"`
	}
	gradescopeCheck struct {
		Name       string   `json:"name"`
		Number     string   `json:"number"`
		Score      int      `json:"score"`
		MaxScore   int      `json:"max_score"`
		Status     string   `json:"status"`
		Output     string   `json:"output"`
		Visibility string   `json:"visibility"`
		Tags       []string `json:"tags"`
	}
)

// WriteGradescope writes the report as results.json for a Gradescope autograder. Without
// a verdict, it has neither a score nor tests. Gradescope then gives no grade and says
// that the autograder has failed.
func (r *Report) WriteGradescope(w io.Writer) error {
	reached, total := r.run.Points()
	results := gradescope{
		ExecutionTime: r.run.Took.Seconds(),
		Output:        printable(strings.Join(slices.Concat([]string{r.sentence(), r.summary() + " · " + r.setting()}, r.likelyTexts(), r.troubles(), r.early()), "\n")),
		OutputFormat:  "text", TestOutputFormat: "text", TestNameFormat: "text",
		Visibility: "visible", StdoutVisibility: "hidden",
		ExtraData: map[string]any{
			"target": r.run.Target, "seed": r.run.Seed, "dialect": r.run.Dialect, "step": r.run.Step, "points": total, "version": r.version,
			"verdict": r.Verdict().word(),
		},
	}
	if r.Verdict() != NoVerdict {
		results.Score = &reached
		for i := range r.entries {
			results.Tests = append(results.Tests, r.gradescopeCheck(i+1, &r.entries[i]))
		}
	}
	return WriteObject(w, results)
}

func (r *Report) gradescopeCheck(number int, e *entry) gradescopeCheck {
	score, most := e.Points()
	c := gradescopeCheck{
		Name: e.name(), Number: fmt.Sprint(number), Score: score, MaxScore: most, Status: "failed", Visibility: "visible",
		Output: string(e.Status), Tags: []string{fmt.Sprintf("step %d", e.Check.Step)},
	}
	if e.Excused || e.Status == conform.Passed || e.Status == conform.Remark {
		c.Status = "passed"
	}
	switch {
	case r.detail == Verdicts:
	case e.Status == conform.Failed:
		c.Output = fmt.Sprintf("FAILED: %s\n\n%s", e.Kind, e.block())
	case e.Status == conform.Remark && len(e.Remarks) > 0:
		c.Output = "passed, with a remark: " + printable(strings.Join(e.Remarks, "; "))
	case e.Excused:
		c.Output = "not required, so it costs no points: " + printable(e.Message)
	case e.Status == conform.Skipped:
		c.Output = "not checked, so no points: " + printable(e.Message)
	}
	return c
}
