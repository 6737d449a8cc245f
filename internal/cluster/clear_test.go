package cluster_test

import (
	"fmt"
	"sync/atomic"
	"testing"

	"parley/internal/cluster"
)

// A round of a busy loop takes long. The next link must not wait for one for each name of a dead node.
func TestClearingEndsWithTheLink(t *testing.T) {
	const names = 1000
	var rounds atomic.Int32
	loop := newLoop()
	one := open(t, startNATS(t, t.TempDir(), 0), cluster.Options{Node: "one", Do: func(f func()) {
		rounds.Add(1)
		loop(f)
	}})
	for i := range uint64(names) {
		one.Write(cluster.Entry{Key: fmt.Sprint("u", i), Value: cluster.HolderOf(there, i, 0).Encode()})
	}
	one.Write(cluster.Entry{Key: there.Lease(), Deleted: true})
	one.Interrupt()
	rounds.Store(0)
	one.Close()
	if n := rounds.Load(); n > names/10 {
		t.Errorf("%d rounds after the end of the link", n)
	}
}
