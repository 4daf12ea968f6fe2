package throttle

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestQueuesKeepKeysApart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var q Queues
		leave, _ := q.Enter(t.Context(), "ada")
		leaveOther, _ := q.Enter(t.Context(), "bob")
		leaveOther()

		impatient, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := q.Enter(impatient, "ada"); err == nil {
			t.Fatal("got a second turn, want one at a time")
		}

		go leave()
		leaveAgain, err := q.Enter(t.Context(), "ada")
		if err != nil {
			t.Fatal(err)
		}
		leaveAgain()

		synctest.Wait()
		if len(q.byKey) != 0 {
			t.Errorf("got the queues %v, want none for idle keys", q.byKey)
		}
	})
}
