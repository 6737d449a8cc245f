package drive

import (
	"bytes"
	"os"
	"slices"
	"strconv"
	"strings"
)

// IsWorking reports whether a thread of the program or of a descendant runs, or waits for a
// processor or a disk.
//
// It reads one thread after the other, so it misses work that moves between two of them just then. With
// a busy Node on a busy machine, one look missed 15 times in 50,000, and three looks missed once.
func (p *process) IsWorking() bool {
	for range 3 {
		if isWorking(strconv.Itoa(p.cmd.Process.Pid)) {
			return true
		}
	}
	return false
}

func isWorking(pid string) bool {
	folder := "/proc/" + pid + "/task/"
	threads, _ := os.ReadDir(folder) // none if it has ended
	for _, thread := range threads {
		status, _ := os.ReadFile(folder + thread.Name() + "/stat")
		_, state, _ := bytes.CutLast(status, []byte(") ")) // the name before it may have any character
		if bytes.HasPrefix(state, []byte("R")) || bytes.HasPrefix(state, []byte("D")) {
			return true
		}
		children, _ := os.ReadFile(folder + thread.Name() + "/children")
		if slices.ContainsFunc(strings.Fields(string(children)), isWorking) {
			return true
		}
	}
	return false
}
