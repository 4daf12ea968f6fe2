package reconcile

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// startQueue starts a queue whose n workers run do until the test ends.
func startQueue(t *testing.T, n int, do func(ctx context.Context, k key) (time.Duration, error)) *queue {
	t.Helper()
	q := newQueue(do, "vm", "cluster")
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { q.serve(ctx, n); close(done) }()
	t.Cleanup(func() { cancel(); <-done })
	return q
}

// A key that is added while it is running runs once more, afterwards.
func TestQueueSerializesKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := key{"cluster", "a"}
		runs, inside := 0, 0
		gate := make(chan struct{})
		q := startQueue(t, 4, func(context.Context, key) (time.Duration, error) {
			runs++
			if inside++; inside > 1 {
				t.Error("the same key is running twice concurrently")
			}
			<-gate
			inside--
			return 0, nil
		})
		q.add(k)
		synctest.Wait()
		for range 5 {
			q.add(k)
		}
		gate <- struct{}{}
		synctest.Wait()
		gate <- struct{}{}
		synctest.Wait()
		if runs != 2 {
			t.Errorf("got %d runs, want 2", runs)
		}
		if len(q.state) != 0 {
			t.Errorf("got queue state %v, want none", q.state)
		}
	})
}

func TestQueueRunsKeysConcurrently(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		gate := make(chan struct{})
		inside := make(chan key, 10)
		q := startQueue(t, 3, func(_ context.Context, k key) (time.Duration, error) {
			inside <- k
			<-gate
			return 0, nil
		})
		for _, id := range []string{"a", "b", "c", "d"} {
			q.add(key{"vm", id})
		}
		synctest.Wait()
		if len(inside) != 3 {
			t.Errorf("got %d concurrent runs, want 3 (one per worker)", len(inside))
		}
		close(gate)
		synctest.Wait()
		if len(inside) != 4 {
			t.Errorf("got %d runs, want 4", len(inside))
		}
	})
}

// A failing key is retried with capped exponential backoff until it succeeds. Adding it again retries
// it immediately.
func TestQueueBacksOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var at []time.Time
		fail := true
		q := startQueue(t, 1, func(context.Context, key) (time.Duration, error) {
			at = append(at, time.Now())
			if fail {
				return 0, errors.New("the host does not answer")
			}
			return 0, nil
		})
		k := key{"vm", "a"}
		q.add(k)
		elapse(10 * time.Minute)
		for i := 1; i < len(at); i++ {
			least, most := min(minBackoff<<(min(i, 9)-1), maxBackoff)/2, min(minBackoff<<(min(i, 9)-1), maxBackoff)
			if pause := at[i].Sub(at[i-1]); pause < least || pause > most {
				t.Errorf("pause %d: got %s, want %s to %s", i, pause, least, most)
			}
		}
		if len(at) < 20 {
			t.Fatalf("got %d attempts in ten minutes, want at least 20", len(at))
		}
		tries := len(at)
		fail = false
		q.add(k)
		synctest.Wait()
		if len(at) != tries+1 {
			t.Error("adding the key did not interrupt the backoff")
		}
		elapse(time.Hour)
		if len(at) != tries+1 {
			t.Error("the key was retried after it succeeded")
		}
	})
}

// A key is requeued after the delay it returns, until the queue stops.
func TestQueueRequeues(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var at []time.Duration
		began := time.Now()
		q := newQueue(func(context.Context, key) (time.Duration, error) {
			at = append(at, time.Since(began))
			return time.Minute, nil
		}, "host")
		ctx, cancel := context.WithCancel(context.Background())
		done := make(chan struct{})
		go func() { q.serve(ctx, 1); close(done) }()
		q.add(key{"host", "a"})
		elapse(150 * time.Second)
		cancel()
		<-done
		q.add(key{"host", "b"})
		elapse(time.Hour)
		if want := []time.Duration{0, time.Minute, 2 * time.Minute}; !slices.Equal(at, want) {
			t.Errorf("got runs at %v, want %v", at, want)
		}
	})
}

// A blocked key does not delay other nouns, and restart cancels it and runs it again.
func TestQueueRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var ran []string
		wanted := false
		q := startQueue(t, 1, func(ctx context.Context, k key) (time.Duration, error) {
			if k.Noun == "vm" && !wanted {
				<-ctx.Done()
				return 0, ctx.Err()
			}
			ran = append(ran, k.Noun)
			return 0, nil
		})
		q.add(key{"vm", "a"})
		synctest.Wait()
		q.add(key{"cluster", "a"})
		synctest.Wait()
		if !slices.Equal(ran, []string{"cluster"}) {
			t.Errorf("while the VM is blocked: got runs %v, want [cluster]", ran)
		}
		wanted = true
		q.restart(key{"vm", "a"})
		synctest.Wait()
		if !slices.Equal(ran, []string{"cluster", "vm"}) {
			t.Errorf("after the restart: got runs %v, want [cluster vm]", ran)
		}
	})
}

// elapse advances the synctest clock by d and waits for the work that became due.
func elapse(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// The keys of a hung host occupy only a share of the workers, so other hosts' keys still run.
func TestQueueSharesWorkersBetweenHosts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		hang, ran := make(chan struct{}), []string{}
		var hung atomic.Int32
		q := startQueue(t, 2*placeShare, func(_ context.Context, k key) (time.Duration, error) {
			if k.ID[0] == 'h' {
				hung.Add(1)
				<-hang
				return 0, nil
			}
			ran = append(ran, k.ID)
			return 0, nil
		})
		q.place = func(k key) string { return k.ID[:1] }
		for range 3 * placeShare {
			q.add(key{"vm", "h" + string(rune('a'+len(q.state)))})
		}
		synctest.Wait()
		if n := hung.Load(); n != 2 {
			t.Errorf("got %d concurrent runs for one host, want 2", n)
		}
		q.add(key{"vm", "x1"})
		synctest.Wait()
		q.add(key{"vm", "x2"})
		synctest.Wait()
		if !slices.Equal(ran, []string{"x1", "x2"}) {
			t.Errorf("got runs %v for the other host, want [x1 x2]", ran)
		}
		close(hang)
		synctest.Wait()
		if n := hung.Load(); n != 3*placeShare || len(q.state) != 0 || len(q.lanes["vm"].busy) != 0 {
			t.Errorf("got %d runs, state %v, busy %v; want %d runs and an empty queue", n, q.state, q.lanes["vm"].busy, 3*placeShare)
		}
	})
}
