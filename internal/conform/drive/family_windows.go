package drive

import (
	"os/exec"
	"unsafe"

	"golang.org/x/sys/windows"
)

// family is a program and all its descendants. They belong to one job, which ends them
// together. We never close the job: when we end in any way, Windows closes it and ends
// what is left.
type family struct {
	cmd *exec.Cmd
	job windows.Handle
}

// newFamily returns the family of a command that has not been started.
func newFamily(cmd *exec.Cmd, _ bool) *family { return &family{cmd: cmd} }

func (f *family) start() (err error) {
	if f.job, err = windows.CreateJobObject(nil, nil); err != nil {
		return err
	}
	var limits windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	limits.BasicLimitInformation.LimitFlags = windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE
	_, err = windows.SetInformationJobObject(f.job, windows.JobObjectExtendedLimitInformation, uintptr(unsafe.Pointer(&limits)), uint32(unsafe.Sizeof(limits)))
	if err == nil {
		err = f.cmd.Start()
	}
	if err != nil {
		_ = windows.CloseHandle(f.job)
		return err
	}
	return f.cmd.Process.WithHandle(func(process uintptr) {
		_ = windows.AssignProcessToJobObject(f.job, windows.Handle(process)) // if it fails, only the program itself ends
	})
}

// sweep kills the rest of the family after the program has ended. It does not find out whether
// the program has left a process.
func (f *family) sweep() (left bool) {
	f.kill()
	return false
}

func (f *family) hangUp() { f.kill() }

func (f *family) kill() {
	_ = windows.TerminateJobObject(f.job, 1)
	_ = f.cmd.Process.Kill()
}
