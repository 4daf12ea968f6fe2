package ledger

import (
	"context"
	"testing"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
)

// A request that finds no capacity waits for pending claims, which may still release theirs. The last
// request to withdraw reports the shortage.
func TestClaims(t *testing.T) {
	c := claims{ended: make(chan struct{})}
	isClosed := func(ch <-chan struct{}) bool {
		select {
		case <-ch:
			return true
		default:
			return false
		}
	}
	c.begin() // this claim holds capacity
	c.begin()
	waits := c.withdraw()
	if waits == nil || isClosed(waits) {
		t.Fatal("withdraw does not wait while another claim holds capacity")
	}
	c.end()
	if !isClosed(waits) {
		t.Error("the waiter was not woken when the other claim ended")
	}

	c.begin()
	c.begin()
	if waits = c.withdraw(); waits == nil {
		t.Fatal("withdraw does not wait while another claim is pending")
	}
	if last := c.withdraw(); last != nil {
		t.Error("got a channel from the last withdraw, want nil")
	}
	if !isClosed(waits) {
		t.Error("the waiter was not woken when the other claim withdrew")
	}
}

// A placement that loses the race on every attempt fails with ConcurrentTask.
func TestPlaceLosesEveryRace(t *testing.T) {
	l := New(tasks.Base{}, nil)
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	for range 2 { // first with a live context, then with a canceled one
		err := l.Place(ctx, placement.Request{}, func([]placement.Placement) error { return errHostFull })
		if e := model.AsError(err); e.Code != model.CodeConcurrentTask || e.Action == "" {
			t.Errorf("got %+v, want ConcurrentTask with an action", e)
		}
		cancel()
	}
}
