package retry

import (
	"context"
	"math"
	"testing"
	"testing/synctest"
	"time"
)

func TestDelay(t *testing.T) {
	for attempt, most := range map[int]time.Duration{0: time.Second, 1: 2 * time.Second, 4: 16 * time.Second, 5: 30 * time.Second, math.MaxInt: 30 * time.Second} {
		for range 100 {
			if got := Delay(attempt, time.Second, 30*time.Second); got < most/2 || got > most {
				t.Fatalf("attempt %d: got %v, want %v to %v", attempt, got, most/2, most)
			}
		}
	}
}

func TestPauseEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		start := time.Now()
		if whole := Pause(ctx, time.Second); !whole || time.Since(start) != time.Second {
			t.Errorf("got %t after %v, want true after 1s", whole, time.Since(start))
		}
		if whole := Pause(ctx, time.Hour); whole || time.Since(start) != time.Minute {
			t.Errorf("got %t after %v, want false after 1m", whole, time.Since(start))
		}
	})
}
