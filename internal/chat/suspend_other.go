//go:build !unix

package chat

import "os"

// NotifySuspend does nothing, because this system has no job control.
func NotifySuspend(chan<- os.Signal) {}

// Suspend does nothing, because this system has no job control.
func Suspend(bool) {}
