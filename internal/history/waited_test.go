package history_test

import (
	"os"
	"testing"
	"testing/synctest"

	"parley/internal/history"
)

// The file is deleted while a message waits for another program's lock. Its commit still succeeds.
//
// Rules: X-4
func TestDeletedWhileAMessageWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := newFile(t)
		m := open(t, history.Options{File: file})
		unlock := lockFile(t, file)
		receipt := m.say("late")
		synctest.Wait()
		must(t, os.Remove(file))
		unlock()
		if receipt.Stored() {
			t.Error("the message counts as stored")
		}
	})
}
