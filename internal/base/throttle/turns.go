package throttle

import (
	"sync"
	"time"
)

// Turns limits how many goroutines compute at once. Go's scheduler has no priorities, so a request
// waits behind every goroutine that is ready to run, each time it has waited for the network.
type Turns struct {
	slots  chan struct{}
	length time.Duration
}

// NewTurns lets n goroutines have a turn at once. A turn ends after length at the latest, so that a
// few long computations cannot hold up all others.
func NewTurns(n int, length time.Duration) *Turns {
	return &Turns{slots: make(chan struct{}, n), length: length}
}

// Do waits for a turn, and calls compute.
func (t *Turns) Do(compute func()) {
	t.slots <- struct{}{}
	end := sync.OnceFunc(func() { <-t.slots })
	defer end()
	defer time.AfterFunc(t.length, end).Stop()
	compute()
}
