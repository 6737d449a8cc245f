package progress

import (
	"cmp"
	"context"
	"sync"
	"time"

	"parley/internal/conform"
	"parley/internal/conform/report"
	"parley/internal/course"
	"parley/proto"
)

// watch is the state of [Project.Watch]. While a job runs, the job owns the screen and all
// fields except stop.
type watch struct {
	Project
	stop func() // cancels the job, and waits for it

	part    conform.Target                     // that is shown
	reached map[conform.Target]int             // all steps before this one have passed at some time
	failed  map[conform.Target]*conform.Report // the latest failure
	latest  *Standing                          // of the part; nil until it is known
	hinted  int                                // number of hints since then
}

// Watch checks a part, and then the part of each file that the student saves. A save cancels the
// checks that still run. Watch returns at the key q, or when ctx ends.
func (p *Project) Watch(ctx context.Context, part conform.Target, keys <-chan byte) {
	var poller sync.WaitGroup
	defer poller.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	saves, known := make(chan string), scan(p.Folder)
	poller.Go(func() { poll(ctx, p.Folder, known, saves) })

	w := &watch{Project: *p, stop: func() {}, part: part, reached: map[conform.Target]int{}, failed: map[conform.Target]*conform.Report{}}
	w.Text.Brief = true
	defer func() { w.stop() }()
	w.start(ctx, w.check)
	for {
		select {
		case <-ctx.Done():
			return
		case file := <-saves:
			w.stop()
			w.part = cmp.Or(p.partOf(file), w.part)
			w.start(ctx, w.check)
		case key := <-keys:
			switch key {
			case '\r', '\n':
				w.start(ctx, w.check)
			case 'a':
				w.start(ctx, w.checkAll)
			case 'h':
				w.start(ctx, w.hint)
			case 'd':
				w.start(ctx, w.explain)
			case 'q', 'C' - '@', 'D' - '@': // a raw terminal sends Ctrl-C as a key
				return
			}
		}
	}
}

// start replaces the job.
func (w *watch) start(ctx context.Context, job func(context.Context) error) {
	w.stop()
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	w.stop = func() { cancel(); running.Wait(); w.status("") }
	running.Go(func() {
		err := job(ctx)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			w.printf("%s\n", proto.Visible(err.Error()))
		}
		w.printf("\nSave a file, or press: Enter again · h hint · d details · a all steps · q quit\n")
	})
}

// begin starts a new page.
func (w *watch) begin(what string) {
	if w.Terminal {
		w.printf("\x1b[H\x1b[2J")
	}
	w.printf("%s Checking %s.\n", time.Now().Format(time.TimeOnly), what)
}

func (w *watch) checkAll(ctx context.Context) error {
	w.begin("all parts")
	shown, err := w.overview(ctx, w.Course.Parts, 0)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		shown = w.showKnown(ctx, err, shown)
	}
	if shown != nil {
		w.part, w.hinted = shown.Program.Part, 0
		w.remember(shown)
	}
	return err
}

func (w *watch) check(ctx context.Context) error {
	w.begin("the " + string(w.part))
	w.latest, w.hinted = nil, 0
	program, err := w.open(w.part)
	if err != nil {
		return err
	}
	var shown *conform.Report
	s, err := program.assess(ctx, func(s *Standing) error {
		if err := w.firstLook(ctx, program); err != nil {
			return err
		}
		return s.find(ctx, w.reached[w.part], func() {
			if shown = s.Failure; shown != nil && ctx.Err() == nil {
				w.remember(s)
				w.details(s)
			}
		})
	})
	if err != nil {
		if shown == nil && ctx.Err() == nil {
			if known := w.showKnown(ctx, err, nil); known != nil {
				w.remember(known)
			}
		}
		return err
	}
	w.remember(s)
	if shown != nil && shown != s.Failure {
		w.begin("the earlier steps of the " + string(w.part))
	}
	if shown == nil || shown != s.Failure {
		w.details(s)
	}
	w.printf("\n")
	w.bar(s)
	w.reached[w.part] = max(w.reached[w.part], s.Step)
	if s.Passes() {
		w.reached[w.part] = s.Step + 1
	}
	return nil
}

// firstLook repeats the check that has failed, so that a save has a quick answer.
func (w *watch) firstLook(ctx context.Context, program *Program) error {
	before := w.failed[w.part]
	if before == nil {
		return nil
	}
	check := before.Results[0].Check
	run, err := program.run(ctx, []*conform.Check{check}, glance(before.Step))
	if err != nil || run.Broken != "" {
		return err
	}
	verdict := "still does not pass"
	if isRight(run) {
		verdict = "passes now"
	}
	w.printf("At first sight, the failed check of step %s %s.\n", course.StepName(check.Step), verdict)
	return nil
}

// remember prepares the hints and the next first look.
func (w *watch) remember(s *Standing) {
	s.Worked = s.Step < w.reached[w.part]
	w.latest = s
	if s.Passes() || s.Failure != nil && len(s.Failure.Results) > 0 {
		w.failed[w.part] = s.Failure
	}
}

// catchUp repeats a check that a key has cancelled before its verdict.
func (w *watch) catchUp(ctx context.Context) error {
	if w.latest != nil {
		return nil
	}
	return w.check(ctx)
}

// explain shows the latest failure with its rule and its events.
func (w *watch) explain(ctx context.Context) error {
	if err := w.catchUp(ctx); err != nil {
		return err
	}
	full := w.Screen
	full.Text.Brief = false
	full.details(w.latest)
	return nil
}

// hint shows the next hint for the step in work.
func (w *watch) hint(ctx context.Context) error {
	if err := w.catchUp(ctx); err != nil {
		return err
	}
	if w.latest.isDown() {
		w.printf("\nCorrect the error above first.\n")
		return nil
	}
	hints, err := w.Hints(w.part, w.latest.Next())
	text := "There is no further hint."
	if w.hinted < len(hints) {
		text = hints[w.hinted]
	}
	w.hinted++
	w.printf("\n%s\n", report.Paragraph(text, w.Text))
	return err
}
