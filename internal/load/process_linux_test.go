package load

import (
	"bufio"
	"context"
	"io"
	"os"
	"os/exec"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestReadProcess reads the CPU time of a child that waits, and compares it with the
// child's total. This test uses hardly any, so reading its own would fail.
func TestReadProcess(t *testing.T) {
	child := exec.Command("sh", "-c", "i=0; while [ $i -lt 300000 ]; do i=$((i+1)); done; echo done; read _")
	in, err := child.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := child.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(out).ReadString('\n'); line != "done\n" {
		t.Errorf("read %q, %v", line, err)
	}
	got, err := readProcess(child.Process.Pid)
	io.WriteString(in, "\n")
	child.Wait()
	end := child.ProcessState
	all := end.UserTime() + end.SystemTime()
	if err != nil || got.cpu < all*8/10 || got.cpu > all+10*time.Millisecond || all < 20*time.Millisecond {
		t.Errorf("read %v, %v; the total was %v", got.cpu, err, all)
	}
	if got, err := readProcess(child.Process.Pid); err == nil || !strings.Contains(err.Error(), "there is no process") {
		t.Errorf("a process that has ended: %+v, %v", got, err)
	}
}

func TestReadMemory(t *testing.T) {
	debug.FreeOSMemory() // or Go may return the memory of earlier tests between the readings
	before, err := readProcess(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	const size = 64 << 20
	for flags, size := range map[int]int{unix.MAP_POPULATE: size, unix.MAP_NORESERVE: 10 * size} { // the second one is never touched
		block, err := unix.Mmap(-1, 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_ANON|unix.MAP_PRIVATE|flags)
		if err != nil {
			t.Fatal(err)
		}
		defer unix.Munmap(block)
	}
	after, err := readProcess(os.Getpid())
	if grown := after.resident - before.resident; err != nil || grown < size*9/10 || grown > size*11/10 {
		t.Errorf("%d bytes more, %v, after an allocation of %d", grown, err, size)
	}
}

// TestServerUse runs server and generator in one process. The server's CPU time is that
// of the steady load. So it is at most that of the whole run. It is at least that minus
// the capacity of all processors in the rest of the run.
func TestServerUse(t *testing.T) {
	address := start(t, nil)
	for scenario, unit := range map[string]string{Fanout: "delivery", Latency: "delivery", Requests: "request", Connect: "connection", Class: "delivery"} {
		t.Run(scenario, func(t *testing.T) {
			o := small(scenario, address)
			o.PID, o.Duration = os.Getpid(), 600*time.Millisecond
			if scenario == Class {
				o.Ramp = 200 * time.Millisecond
			}
			rep := mustRun(t, o)
			if s := rep.Server.Seconds; s < 0.1 || s > rep.Seconds-0.06 {
				t.Errorf("it measured %v s of %v s, which is not the steady load", s, rep.Seconds)
			}
			const exact = 0.05 // a kernel counts in hundredths, and the report is rounded
			s, all, rest := rep.Server, rep.Generator.CPUCores*rep.Seconds, (rep.Seconds-rep.Server.Seconds)*float64(runtime.NumCPU())
			if s.PID != o.PID || s.CPUS > all+exact || s.CPUS < all-rest-exact {
				t.Errorf("%+v; the whole run used %v s, and at most %v s in the rest of it", s, all, rest)
			}
			units := map[string]int64{"delivery": rep.Lines.Delivered, "request": rep.Times["answer"].Count, "connection": rep.Clients.Entered}[unit]
			if s.Unit != unit || s.Units > units || s.Units == 0 {
				t.Errorf("%+v of %d", s, units)
			}
			if each := s.CPUS * 1e6 / float64(s.Units); s.CPUMicros < each*0.99-0.01 || s.CPUMicros > each*1.01+0.01 {
				t.Errorf("%+v, want %v µs for each", s, each)
			}
		})
	}
}

// TestServerUseWhenIdle has no work, and so no CPU time per unit.
func TestServerUseWhenIdle(t *testing.T) {
	o := small(Idle, start(t, nil))
	o.Clients, o.PID = 300, os.Getpid()
	s := mustRun(t, o).Server
	if s.Unit != "" || s.CPUMicros != 0 || s.MemoryMiB < 1 || s.ClientKiB == 0 {
		t.Errorf("%+v", s)
	}
}

// TestNoSuchProcess fails before the first connection.
func TestNoSuchProcess(t *testing.T) {
	o := small(Idle, "192.0.2.1")
	o.PID, o.AllowRemote = maxPID, true
	if _, err := Run(t.Context(), o); err == nil || !strings.Contains(err.Error(), "pid: there is no process 4194304 on this machine") {
		t.Errorf("got %v", err)
	}
}

// TestProcessThatEnds ends the process during the run: there is still a report.
func TestProcessThatEnds(t *testing.T) {
	child := exec.Command("cat")
	in, err := child.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := child.Start(); err != nil {
		t.Fatal(err)
	}
	o := small(Latency, start(t, nil))
	o.PID = child.Process.Pid
	o.Duration = time.Minute
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o.Progress = &watcher{text: "12 of 12 logged in", seen: func() {
		in.Close()
		child.Wait()
		cancel()
	}}
	rep, err := Run(ctx, o)
	if err != nil {
		t.Fatal(err)
	}
	if rep.Server != nil || !rep.OK || !strings.Contains(strings.Join(rep.Notes, "\n"), "The CPU time of the server is unknown: there is no process") {
		t.Errorf("%+v, notes %q", rep.Server, rep.Notes)
	}
}
