package main

import (
	"github.com/spf13/cobra"
)

func newCourse(w world) *cobra.Command {
	return family(&cobra.Command{
		Use:   "course",
		Short: "Write your own chat client and server, step by step",
		Long: `course has everything for the assignment behind the protocol: its text, programs to begin
with, and checks that tell you how far you are. "course new" writes the folder in which
the other commands run.`,
		Example: `  parley course new chat --lang python    begin here`,
	},
		newCourseNew(w),
		newCourseCheck(w),
		newCourseWatch(w),
		newCourseHint(w),
		newCourseCapture(w),
		newCourseSteps(w),
		newCourseLint(w),
	)
}
