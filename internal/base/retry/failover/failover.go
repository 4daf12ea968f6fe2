// Package failover sends a request to one of a server's replicas. The Go client, the agent and the
// storage driver share it. Each brings its own credentials, and decides which requests it may repeat.
package failover

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
)

// Outcome says what an attempt means for the remaining replicas.
type Outcome int

// Values of Outcome.
const (
	Answered  Outcome = iota // the others would give the same answer, even if it is a refusal
	Failed                   // another replica may do better
	Abandoned                // there is no answer, and the request must not be repeated
)

// Order remembers which replica to ask first. The list of replicas may change between calls. The zero
// value starts with the first of the list, and is safe for concurrent use.
type Order[R comparable] struct{ first atomic.Pointer[R] }

// Prefer makes a replica the first to ask.
func (o *Order[R]) Prefer(replica R) { o.first.Store(&replica) }

// Avoid makes a replica the last to ask.
func (o *Order[R]) Avoid(replicas []R, replica R) {
	o.Prefer(replicas[(slices.Index(replicas, replica)+1)%len(replicas)])
}

// Of returns the replicas in the order in which to ask them.
func (o *Order[R]) Of(replicas []R) []R {
	i := 0
	if first := o.first.Load(); first != nil {
		i = max(0, slices.Index(replicas, *first))
	}
	return slices.Concat(replicas[i:], replicas[:i])
}

// Try asks each replica once, until one answers or ctx ends. It returns the error of that answer, or
// else all failures.
func (o *Order[R]) Try(ctx context.Context, replicas []R, attempt func(R) (Outcome, error)) error {
	if len(replicas) == 0 {
		return errors.New("no server is known")
	}
	var failures []error
	replicas = o.Of(replicas)
	for _, replica := range replicas {
		outcome, err := attempt(replica)
		switch outcome {
		case Answered:
			o.Prefer(replica)
			return err
		case Failed: // a replica that hangs must not use up the time of the next call too
			o.Avoid(replicas, replica)
		}
		failures = append(failures, err)
		if outcome == Abandoned || ctx.Err() != nil {
			break
		}
	}
	return errors.Join(failures...)
}
