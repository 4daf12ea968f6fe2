package store

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
)

// committer runs updates against the cache and commits them to etcd, in batches by group.
type committer struct {
	log       *slog.Logger
	life      *lifecycle
	etcd      *backend
	sealer    Sealer
	cache     *cache
	reflector *reflector

	groups map[string]*group // guarded by life.mu
}

// group is a queue of updates that commit together. It exists, with one goroutine that
// serves it, only while it has updates.
type group struct{ queue []*job }

// job is one call of Update.
type job struct {
	ctx   context.Context
	fence *Ownership // must still be held at commit; nil if the update is not fenced
	fn    func(*Tx) error
	taken atomic.Bool // claims the job, either for the goroutine that commits it or for a caller that gives up
	done  chan struct{}
	// The result, set before done is closed.
	rev   Revision
	err   error
	panic any
}

// update implements Store.Update and, if fence is not nil, Fenced.Update.
func (c *committer) update(ctx context.Context, name string, fence *Ownership, fn func(*Tx) error) (Revision, error) {
	ctx, cancel := context.WithTimeout(ctx, updateTimeout)
	defer cancel()
	j := &job{ctx: ctx, fence: fence, fn: fn, done: make(chan struct{})}
	c.life.mu.Lock()
	if c.life.closed {
		c.life.mu.Unlock()
		return 0, ErrClosed
	}
	c.life.calls.Add(1)
	defer c.life.calls.Done()
	if name == "" {
		c.life.mu.Unlock()
		j.taken.Store(true)
		c.commit([]*job{j})
	} else {
		g := c.groups[name]
		if g == nil {
			g = &group{}
			c.groups[name] = g
			c.life.calls.Go(func() { c.work(name, g) })
		}
		g.queue = append(g.queue, j)
		c.life.mu.Unlock()
	}
	select {
	case <-j.done:
	case <-ctx.Done():
		if j.taken.CompareAndSwap(false, true) {
			return 0, fmt.Errorf("store: update still queued: %w", ctx.Err())
		}
		<-j.done // it is being committed: wait for the result
	}
	if j.panic != nil {
		panic(j.panic)
	}
	return j.rev, j.err
}

// work commits the updates of a group until its queue is empty.
func (c *committer) work(name string, g *group) {
	var jobs []*job
	for {
		c.life.mu.Lock()
		fresh := g.queue
		g.queue = nil
		if len(jobs)+len(fresh) == 0 {
			delete(c.groups, name)
			c.life.mu.Unlock()
			return
		}
		c.life.mu.Unlock()
		for _, j := range fresh {
			if j.taken.CompareAndSwap(false, true) {
				jobs = append(jobs, j)
			}
		}
		jobs = c.commit(jobs)
	}
}

func (j *job) answer(rev Revision, err error) {
	j.rev, j.err = rev, err
	close(j.done)
}

func answerAll(jobs []*job, err error) {
	for _, j := range jobs {
		j.answer(0, err)
	}
}

// commit runs as many jobs as fit in one transaction, commits them, answers them, and
// returns the remaining ones.
func (c *committer) commit(jobs []*job) (rest []*job) {
	for attempt := 0; ; attempt++ {
		if c.life.ctx.Err() != nil {
			answerAll(jobs, context.Cause(c.life.ctx))
			return rest
		}
		var deadline time.Time // the latest deadline of any job
		jobs = slices.DeleteFunc(jobs, func(j *job) bool {
			if err := j.ctx.Err(); err != nil {
				j.answer(0, fmt.Errorf("store: update not committed after %d conflicts: %w", attempt, err))
				return true
			}
			if d, _ := j.ctx.Deadline(); d.After(deadline) {
				deadline = d
			}
			return false
		})
		if len(jobs) == 0 {
			return rest
		}
		since := int64(c.cache.revision())
		batch, errs := c.runJobs(jobs)
		rest = append(slices.Clone(jobs[len(errs):]), rest...)
		jobs = jobs[:len(errs)]

		rev, err := c.send(batch, since, jobs, deadline)
		if err == nil {
			c.awaitWatch(batch, rev)
		}
		c.reflector.own.forget(batch)
		if lost, ok := errors.AsType[*fencedError](err); ok {
			// Fail the jobs that lost their ownership, and run the others again without them.
			jobs = slices.DeleteFunc(jobs, func(j *job) bool {
				if slices.Contains(lost.fences, j.fence) {
					j.answer(0, ErrFenced)
					return true
				}
				return false
			})
			continue
		}
		if conflict, ok := errors.AsType[*conflictError](err); ok {
			// Back off before rereading, or concurrent writers of one object would conflict again.
			select {
			case <-c.life.closing:
				answerAll(jobs, ErrClosed)
				return rest
			default:
			}
			ctx, cancel := context.WithTimeout(c.life.ctx, requestTimeout)
			retry.Pause(ctx, retry.Delay(attempt, 2*time.Millisecond, 250*time.Millisecond))
			c.reflector.waitFor(ctx, conflict.rev) // if this fails, the next attempt fails too and says why
			cancel()
			continue
		}
		if err != nil {
			if !errors.Is(err, ErrUnknownOutcome) {
				err = c.life.outage(err)
			}
			answerAll(jobs, err)
			return rest
		}
		for i, j := range jobs {
			if errs[i] != nil {
				j.answer(0, errs[i])
			} else {
				j.answer(rev, nil)
			}
		}
		return rest
	}
}

// awaitWatch waits until the cache shows a commit, which is valid even if that takes too long.
func (c *committer) awaitWatch(l *layer, rev Revision) {
	if len(l.writes) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(c.life.ctx, requestTimeout)
	defer cancel()
	if err := c.reflector.waitFor(ctx, rev); err != nil && c.life.ctx.Err() == nil {
		c.log.Warn("the store's watch did not report a commit in time", "error", err)
	}
}

// ownConditions is the number of conditions that the store adds to every transaction. The only one
// checks that the sealing key is unchanged.
const ownConditions = 1

// runJobs runs jobs in order, each on top of the previous ones, until the transaction is
// full. It returns one error, possibly nil, for each job that ran. A job that is larger than a
// batch runs alone.
func (c *committer) runJobs(jobs []*job) (*layer, []error) {
	batch := newLayer()
	var errs []error
	ops, size := ownConditions, 0
	for i, j := range jobs {
		tx := &Tx{cache: c.cache, batch: batch, own: newLayer()}
		err := j.run(tx)
		moreOps, moreSize := tx.own.size()
		if j.fence != nil && !slices.Contains(fencesOf(jobs[:i]), j.fence) {
			moreOps++ // each distinct fence adds one condition
		}
		if ops+moreOps > c.etcd.maxOps || size+moreSize > c.etcd.maxBytes {
			if i > 0 {
				break
			}
			if moreOps >= embeddedTxnOps || moreSize > embeddedTxnBytes {
				return batch, []error{fmt.Errorf("%w: %d operations of %d, about %d bytes of %d",
					ErrTooLarge, moreOps, embeddedTxnOps-ownConditions, moreSize, embeddedTxnBytes)}
			}
			batch.absorb(tx.own, err == nil)
			return batch, []error{err}
		}
		batch.absorb(tx.own, err == nil)
		if err == nil {
			ops += moreOps
			size += moreSize
		} else {
			ops += 1 + len(tx.own.reads) + len(tx.own.free) + len(tx.own.lists)
		}
		errs = append(errs, err)
	}
	return batch, errs
}

// fencesOf returns the ownerships that jobs require, without duplicates.
func fencesOf(jobs []*job) (fences []*Ownership) {
	for _, j := range jobs {
		if j.fence != nil && !slices.Contains(fences, j.fence) {
			fences = append(fences, j.fence)
		}
	}
	return fences
}

// abandoned reports whether the callers of all jobs have given up.
func abandoned(jobs []*job) bool {
	return !slices.ContainsFunc(jobs, func(j *job) bool { return j.ctx.Err() == nil })
}

// fencedError lists the ownerships that were lost.
type fencedError struct{ fences []*Ownership }

func (*fencedError) Error() string { return ErrFenced.Error() }

var errPanicked = errors.New("store: the function panicked")

// run calls the job's function. A panic is passed on to the caller of Update, so that other
// jobs of the group are not affected.
func (j *job) run(tx *Tx) (err error) {
	defer func() {
		if p := recover(); p != nil {
			j.panic = fmt.Sprintf("%v\n\nin a function given to store.Update:\n%s", p, debug.Stack())
			err = errPanicked
		}
	}()
	j.panic = nil
	return j.fn(tx)
}
