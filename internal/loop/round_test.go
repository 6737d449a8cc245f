package loop

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// Messages from elsewhere wait only for those that fill the same outboxes. The test plays the rounds.
func TestEachRecipientHasItsTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, err := New(time.Minute)
		if err != nil {
			t.Fatal(err)
		}
		defer l.end()
		var got []string
		for _, to := range []string{"amy", "amy", "bob"} {
			go l.DoInTurn(to, func() int { got = append(got, to); return sweepSize })
			synctest.Wait()
		}
		for _, want := range [][]string{{"amy", "bob"}, {"amy", "bob", "amy"}} {
			if l.takeMail(); !slices.Equal(got, want) {
				t.Errorf("got %v, want %v", got, want)
			}
			synctest.Wait()
			l.write(sweepStep)
		}
	})
}
