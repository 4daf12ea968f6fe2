package throttle

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		turns, finish := NewTurns(2, time.Second), make(chan struct{})
		var started atomic.Int64
		var all sync.WaitGroup
		for range 10 {
			all.Go(func() { turns.Do(func() { started.Add(1); <-finish }) })
		}
		wantStarted := func(when string, want int64) {
			t.Helper()
			if synctest.Wait(); started.Load() != want {
				t.Errorf("%s: got %d started, want %d", when, started.Load(), want)
			}
		}
		wantStarted("at first", 2)
		finish <- struct{}{}
		wantStarted("after one has finished", 3)
		<-time.After(time.Second)
		wantStarted("after two have used up their turns", 5)
		close(finish)
		all.Wait()
		if held := len(turns.slots); held != 0 {
			t.Errorf("got %d turns held at the end, want 0", held)
		}
	})
}
