package throttle

import (
	"strconv"
	"testing"
	"time"
)

func TestRate(t *testing.T) {
	r, start := Rate{Burst: 3, Interval: time.Second}, time.Unix(0, 0)
	for i, c := range []struct {
		key      string
		n        int64
		at, wait time.Duration // seconds
	}{{"a", 2, 0, 0}, {"a", 3, 0, 2}, {"a", 1, 0, 0}, {"a", 1, 0, 1}, {"b", 3, 0, 0}, {"a", 1, 1, 0}, {"a", 4, 99, 1}} {
		if got := r.Take(c.key, c.n, start.Add(c.at*time.Second)); got != c.wait*time.Second {
			t.Errorf("step %d: got a wait of %s, want %s", i, got, c.wait*time.Second)
		}
	}
	for i := range 1000 {
		r.Take(strconv.Itoa(i), 1, start.Add(time.Duration(i)*time.Second))
	}
	if len(r.full) > 100 {
		t.Errorf("got %d buckets, want the idle ones dropped", len(r.full))
	}
}

func TestSlots(t *testing.T) {
	s := Slots{Max: 1}
	got := [4]bool{s.Acquire("a"), s.Acquire("a"), s.Acquire("b")}
	s.Release("a")
	got[3] = s.Acquire("a")
	if want := [4]bool{true, false, true, true}; got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}
