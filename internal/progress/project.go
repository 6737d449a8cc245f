package progress

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"parley/internal/conform"
	"parley/internal/course"
)

// Project is a student's folder, and the screen on which its checks appear.
type Project struct {
	Folder string
	Course *course.Course
	Screen
}

// open reads project.toml each time, because the student may change it during a watch.
func (p *Project) open(part conform.Target) (*Program, error) {
	program, err := Open(p.Folder, part, p.Course)
	if err == nil {
		program.status = p.status
	}
	return program, err
}

// Assess is [Program.Assess] for a part, with a status line.
func (p *Project) Assess(ctx context.Context, part conform.Target, step int) (*Standing, error) {
	defer p.status("")
	program, err := p.open(part)
	if err != nil {
		return nil, err
	}
	if step != 0 && !slices.Contains(program.Steps(), step) {
		return nil, fmt.Errorf("the %s has no step %s; %s lists its steps", part, course.StepName(step), course.Page(part))
	}
	return program.Assess(ctx, step)
}

// Check shows how far each of the parts is, and reports whether all pass. It describes one
// failure: that of the [Project.Current] part, or else the first. Without a verdict, it shows what is known.
func (p *Project) Check(ctx context.Context, parts []conform.Target, step int) (passed bool, err error) {
	shown, err := p.overview(ctx, parts, step)
	if err == nil {
		return shown.Passes(), nil
	}
	p.showKnown(ctx, err, shown)
	return false, err
}

// showKnown shows what was known at an error. It describes the failure of the unfinished part, or that
// of earlier, which may be nil. It returns the standing that it has described, or nil.
func (p *Project) showKnown(ctx context.Context, err error, earlier *Standing) *Standing {
	shown := earlier
	if stop, ok := errors.AsType[unfinishedError](err); ok {
		shown = prefer(shown, stop.known, p.Current())
		if ctx.Err() != nil || len(stop.known.passed) > 0 || !stop.known.Passes() {
			p.unfinished(stop.known)
		}
	}
	if shown == nil || shown.Passes() {
		return nil
	}
	p.details(shown)
	return shown
}

// overview is [Project.Check], and returns the standing that it has described. After an error,
// that is the one it would have described of the parts before, or nil.
func (p *Project) overview(ctx context.Context, parts []conform.Target, step int) (shown *Standing, err error) {
	current := p.Current()
	for _, part := range parts {
		s, err := p.Assess(ctx, part, step)
		if err != nil {
			return shown, err
		}
		p.bar(s)
		shown = prefer(shown, s, current)
	}
	p.details(shown)
	return shown, nil
}

// prefer returns which of two standings to describe. The earlier one may be nil.
func prefer(earlier, later *Standing, current conform.Target) *Standing {
	if earlier == nil || earlier.Passes() || later.Program.Part == current && !later.Passes() && !later.unconfirmed {
		return later
	}
	return earlier
}

// Hints returns the hints for a step in the project's language.
func (p *Project) Hints(part conform.Target, step int) ([]string, error) {
	project, err := course.LoadProject(p.Folder)
	if err != nil {
		return nil, err
	}
	return course.Hints(part, step, project.Language)
}
