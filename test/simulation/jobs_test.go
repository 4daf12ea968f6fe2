package simulation

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing/synctest"
	"time"

	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
)

// backoff is how long a job that has failed is not begun again.
const backoff = 4 * time.Second

// blocking are the reconcilers whose passes wait for other ones, for nodes or for restic.
var blocking = []string{"data backup", "data restore", "repository"}

// job is a call that takes several moves. It has a goroutine, which runs only while the simulation's own waits for it.
type job struct {
	turn   chan struct{}
	cancel context.CancelFunc
	ended  bool
	// isDue reports whether a job that has ended may begin again.
	isDue func() bool
	// panicked is passed on to the simulation's goroutine.
	panicked *violation
}

type jobKey struct{}

// jobs are those of the present server.
type jobs struct {
	running map[string]*job
	// unwatch is nil until a pass needs the watches that interrupt it.
	unwatch func()
}

// advance lets a job work until it has to wait. If the job is not running, it begins with run.
func advance(w *world, name string, run func(context.Context, *job)) {
	<-time.After(time.Until(w.now)) // deadlines follow the bubble's clock
	synctest.Wait()

	j := w.running[name]
	switch {
	case j != nil && !j.ended:
		select {
		case j.turn <- struct{}{}:
		default: // it waits for a repository that another job has
		}
	case j != nil && !j.isDue():
		return
	default:
		j = begin(w, name, run)
	}

	awaitJob(j)
}

func begin(w *world, name string, run func(context.Context, *job)) *job {
	j := &job{turn: make(chan struct{})}
	w.running[name] = j

	ctx := tasks.WithYield(context.WithValue(context.Background(), jobKey{}, j), func() { <-j.turn })
	ctx, j.cancel = context.WithCancel(ctx)

	go func() {
		defer j.cancel()
		defer func() { j.ended, j.panicked = true, asViolation(recover()) }()

		run(ctx, j)
	}()

	return j
}

func awaitJob(j *job) {
	synctest.Wait()
	if j.panicked != nil {
		panic(j.panicked)
	}
}

func isRunning(w *world, name string) bool { return w.running[name] != nil && !w.running[name].ended }

// pause lets other moves happen before a job calls something outside the server, and for as long as that is held.
func pause(ctx context.Context, w *world, point string) error {
	j, isJob := ctx.Value(jobKey{}).(*job)
	if !isJob {
		return nil
	}

	for waits := true; waits && ctx.Err() == nil; waits = w.held[point] {
		<-j.turn
	}
	w.events++

	return context.Cause(ctx)
}

// passesOf returns the next move of each pass of a blocking reconciler. Unlike the others, it runs only when the real
// queue would run it. A pass can outlive its object.
func passesOf(w *world, noun reconcile.Noun, ids []string) (moves []func()) {
	server, prefix := w.Controller, noun.Name()+"/"
	for name := range w.running {
		if id, ok := strings.CutPrefix(name, prefix); ok && isRunning(w, name) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)

	for _, id := range slices.Compact(ids) {
		moves = append(moves, func() { continuePass(w, server, noun, id) })
	}

	return moves
}

func continuePass(w *world, server *control.Controller, noun reconcile.Noun, id string) {
	if server != w.Controller { // it has been killed in this round
		return
	}
	watch(w)

	before := w.store.Revision()
	advance(w, noun.Name()+"/"+id, func(ctx context.Context, j *job) {
		woken := w.manual.Begin(noun.Name(), id, j.cancel)
		again, err := noun.Reconcile(ctx, w.manual.Writer(), id)
		if err != nil {
			again = backoff
		}

		due := w.now.Add(again)
		j.isDue = func() bool { return woken() || again > 0 && !w.now.Before(due) }
	})

	w.afterPass(before)
}

func watch(w *world) {
	if w.unwatch != nil {
		return
	}

	isQuick := func(n reconcile.Noun) bool { return !slices.Contains(blocking, n.Name()) }
	ctx, cancel := context.WithCancel(context.Background())
	stop := w.manual.Watch(ctx, slices.DeleteFunc(slices.Clone(w.manual.Nouns()), isQuick)...)

	w.unwatch = func() {
		cancel()
		stop()
	}
}

// endJobs interrupts all jobs, as the end of their server does.
func endJobs(w *world) {
	for _, name := range slices.Sorted(maps.Keys(w.running)) {
		j := w.running[name]
		j.cancel()

		for synctest.Wait(); !j.ended; synctest.Wait() {
			j.turn <- struct{}{}
		}
	}

	if w.unwatch != nil {
		w.unwatch()
	}
	w.jobs = jobs{running: map[string]*job{}}
}
