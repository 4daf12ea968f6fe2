package node

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// minObservationTimeout lets frequent observations succeed on a busy node.
const minObservationTimeout = 20 * time.Second

// observer runs the observations in the node's plan, each in its own goroutine, and stores
// their last results.
type observer struct {
	executor *executor
	// changed is called when a result has changed. It must not block.
	changed func()

	mu      sync.Mutex // guards running and its results
	running map[string]*observing
	wg      sync.WaitGroup
}

type observing struct {
	plan.Observation
	stop context.CancelFunc
	seen plan.Observed // the last result
	done bool          // whether there is a result
}

func newObserver(x *executor, changed func()) *observer {
	return &observer{executor: x, changed: changed, running: map[string]*observing{}}
}

// follow runs the wanted observations until ctx ends, and stops all others. Unchanged ones keep running.
func (o *observer) follow(ctx context.Context, wanted []plan.Observation) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for id, r := range o.running {
		if !slices.ContainsFunc(wanted, func(w plan.Observation) bool {
			return w.ID == id && w.IntervalSeconds == r.IntervalSeconds && slices.Equal(w.Argv, r.Argv)
		}) {
			r.stop()
			delete(o.running, id)
		}
	}
	for _, w := range wanted {
		if o.running[w.ID] != nil {
			continue
		}
		ctx, stop := context.WithCancel(ctx)
		r := &observing{Observation: w, stop: stop}
		o.running[w.ID] = r
		o.wg.Go(func() { o.observe(ctx, r) })
	}
}

// wait waits until all observations have ended. The context passed to follow must have ended.
func (o *observer) wait() { o.wg.Wait() }

func (o *observer) observe(ctx context.Context, r *observing) {
	interval := time.Duration(r.IntervalSeconds) * time.Second
	for {
		began := time.Now()
		out, err := o.executor.run(ctx, max(interval, minObservationTimeout), Cmd{Argv: r.Argv, MaxStdout: plan.MaxObserved})
		if ctx.Err() != nil {
			return
		}
		result := plan.Observed{ID: r.ID, Output: out.Stdout}
		o.mu.Lock()
		if err != nil {
			// Messages contain times and ports, and each new one would be a write to the controller's store.
			result.Output, result.Error = r.seen.Output, cmp.Or(r.seen.Error, failed(err, out).message())
		}
		changed := !r.done || result != r.seen
		r.seen, r.done = result, true
		o.mu.Unlock()
		if changed {
			o.changed()
		}
		// A slow observation rests as long as it ran, to spare a node that is overloaded.
		if took := time.Since(began); !retry.Pause(ctx, max(interval-took, took)) {
			return
		}
	}
}

// report returns the last results, sorted by id.
func (o *observer) report() []plan.Observed {
	o.mu.Lock()
	defer o.mu.Unlock()
	var out []plan.Observed
	for _, id := range slices.Sorted(maps.Keys(o.running)) {
		if r := o.running[id]; r.done {
			out = append(out, r.seen)
		}
	}
	return out
}
