//go:build !unix

package terminal

import "os"

// NotifySuspend does nothing, because this system has no job control.
func NotifySuspend(chan<- os.Signal) {}

// Suspend does nothing, because this system has no job control.
func Suspend(bool) {}

// InBackground reports false, because this system has no job control.
func InBackground(*os.File) bool { return false }

// HasInput reports false, because only Unix is asked.
func HasInput(*os.File) bool { return false }

// HasHungUp reports false, like HasInput.
func HasHungUp(*os.File) bool { return false }
