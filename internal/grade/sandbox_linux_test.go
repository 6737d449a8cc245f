package grade

import (
	"os"
	"testing"
	"testing/fstest"

	"parley/internal/course"
)

// Beyond the teacher's limit, correct programs could not start their threads.
func TestJobsShareTheLimitOfProcesses(t *testing.T) {
	root := fstest.MapFS{
		"proc/self/cgroup":                    {Data: []byte("0::/user/session\n")},
		"sys/fs/cgroup/user/pids.max":         {Data: []byte("70\n")},
		"sys/fs/cgroup/user/session/pids.max": {Data: []byte("max\n")},
	}
	if got := processLimit(root); got != 70 {
		t.Errorf("the limit is %d", got)
	}
	root["proc/self/cgroup"].Data = []byte("9:cpu:/other\n8:pids:/old\n0::/user\n")
	root["sys/fs/cgroup/pids/old/pids.max"] = &fstest.MapFile{Data: []byte("60\n")}
	if got := processLimit(root); got != 60 {
		t.Errorf("with cgroups v1, the limit is %d", got)
	}
	sixth := int(processLimit(os.DirFS("/")) / 6)
	if got := capacity(course.Limits{Memory: 1, Processes: sixth}); got != 3 {
		t.Errorf("%d programs may each take a sixth of the processes; half must be left", got)
	}
}
