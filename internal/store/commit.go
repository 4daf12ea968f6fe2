package store

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/pleiad/pleiad/internal/retry"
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
		if len(batch.writes) > 0 {
			// The commit is valid even if this replica does not see it in time.
			ctx, cancel := context.WithTimeout(c.life.ctx, requestTimeout)
			if err := c.reflector.waitFor(ctx, rev); err != nil && c.life.ctx.Err() == nil {
				c.log.Warn("the store's watch did not report a commit in time", "error", err)
			}
			cancel()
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

// conflictError means that something the transaction read had changed by revision rev.
type conflictError struct{ rev Revision }

func (*conflictError) Error() string { return "store: conflict" }

// send commits a layer in one transaction. If etcd does not answer, send repeats the same
// transaction until the deadline or until all callers have given up. That is safe because
// the transaction requires everything it changes to be unchanged, so it can succeed only
// once. The cache was at revision since before the jobs ran.
func (c *committer) send(l *layer, since int64, jobs []*job, deadline time.Time) (Revision, error) {
	fences := fencesOf(jobs)
	conditions, writes, mark, err := c.operations(l, since, len(fences))
	if err != nil {
		return 0, err
	}
	if len(writes) > 0 && c.etcd.readOnly.Load() {
		return 0, rpctypes.ErrNoSpace
	}
	if len(writes) > 0 && c.etcd.dataDir != "" {
		floor := c.etcd.minFree
		if l.frees || len(fences) > 0 {
			floor /= 4
		}
		if err := checkSpace(c.etcd.dataDir, floor); err != nil {
			return 0, err
		}
	}
	then := writes
	if len(then) == 0 {
		// etcd treats a transaction with conditions only as serializable
		// (txn.IsTxnSerializable), so a member that lags behind would check outdated data.
		// With a read in it, the transaction goes through the whole cluster.
		then = []clientv3.Op{clientv3.OpGet(c.etcd.prefix, clientv3.WithCountOnly())}
	}
	// On a conflict, read the keys that explain it: the key of each ownership shows whether it
	// was lost, and the landmark shows whether an earlier attempt was committed after all.
	var reads []clientv3.Op
	if mark != nil {
		reads = append(reads, clientv3.OpGet(mark.key))
	}
	for _, fence := range fences {
		conditions = append(conditions, fence.condition())
		reads = append(reads, clientv3.OpGet(fence.key))
	}
	untilDeadline, cancel := context.WithDeadline(c.life.ctx, deadline)
	defer cancel()
	for attempt := 0; ; attempt++ {
		ctx, cancel := context.WithTimeout(untilDeadline, sendTimeout)
		resp, err := c.etcd.client.Txn(ctx).If(conditions...).Then(then...).Else(reads...).Commit()
		cancel()
		switch {
		case err == nil && resp.Succeeded:
			return Revision(resp.Header.Revision), nil
		case err == nil:
			if mark != nil && attempt > 0 {
				rev, err := c.landed(untilDeadline, mark, resp.Responses[0].GetResponseRange().Kvs)
				if rev != 0 || err != nil {
					return rev, err
				}
			}
			var lost []*Ownership
			for i, answer := range resp.Responses[len(reads)-len(fences):] {
				if kvs := answer.GetResponseRange().Kvs; len(kvs) == 0 || kvs[0].CreateRevision != fences[i].rev {
					lost = append(lost, fences[i])
				}
			}
			if len(lost) > 0 {
				return 0, &fencedError{lost}
			}
			return 0, &conflictError{Revision(resp.Header.Revision)}
		case exceedsLimit(err):
			return 0, fmt.Errorf("%w: etcd accepts %d operations and %d bytes, and the largest object is %s: %w",
				ErrTooLarge, c.etcd.maxOps, c.etcd.requestBytes, l.largest(), err)
		case errors.Is(err, rpctypes.ErrNoSpace) && mark != nil:
			return c.landedWhenFull(untilDeadline, mark)
		case leaseGone(err):
			return 0, fmt.Errorf("store: write a leased object: %w", errSessionEnded)
		case refused(err) && !errors.Is(err, rpctypes.ErrTooManyRequests):
			return 0, fmt.Errorf("store: etcd refused the transaction: %w", err)
		case (untilDeadline.Err() != nil || abandoned(jobs)) && len(writes) == 0:
			return 0, fmt.Errorf("store: etcd does not answer: %w", err)
		case untilDeadline.Err() != nil || abandoned(jobs):
			return 0, fmt.Errorf("%w: %w", ErrUnknownOutcome, errors.Join(context.Cause(c.life.ctx), err))
		}
		c.log.Warn("etcd did not answer a transaction; retrying", "error", err)
		retry.Pause(untilDeadline, retry.Delay(attempt, 20*time.Millisecond, time.Second))
	}
}

// landmark is a write that proves that its transaction was committed, because no other
// transaction writes the same value to that key.
type landmark struct {
	key     string
	value   []byte
	since   int64 // a revision before the transaction was first sent
	lasting bool  // the key is never deleted
}

// landed searches the history of the landmark's key, from its current value (kvs) back to
// the time before the transaction was sent. It returns the revision of the commit, or 0 if
// the transaction was not committed.
func (c *committer) landed(ctx context.Context, m *landmark, kvs []*mvccpb.KeyValue) (Revision, error) {
	for len(kvs) > 0 && kvs[0].ModRevision > m.since {
		if bytes.Equal(kvs[0].Value, m.value) {
			return Revision(kvs[0].ModRevision), nil
		}
		resp, err := c.etcd.client.Get(ctx, m.key, clientv3.WithRev(kvs[0].ModRevision-1))
		if err != nil {
			return 0, fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
		}
		kvs = resp.Kvs
	}
	if len(kvs) == 0 && !m.lasting {
		return 0, fmt.Errorf("%w: the objects it may have written were deleted since", ErrUnknownOutcome)
	}
	return 0, nil
}

// landedWhenFull returns the result of a transaction that etcd has answered with ErrNoSpace. etcd
// does that also after it has committed the transaction that reaches the quota.
func (c *committer) landedWhenFull(ctx context.Context, m *landmark) (Revision, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	resp, err := c.etcd.client.Get(ctx, m.key)
	if err != nil {
		return 0, fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
	}
	if len(resp.Kvs) > 0 {
		if rev, err := c.landed(ctx, m, resp.Kvs); rev != 0 || err != nil {
			return rev, err
		}
	}
	return 0, rpctypes.ErrNoSpace
}

// operations converts a layer to the conditions and writes of an etcd transaction. It leaves room
// for the conditions of a number of fences.
func (c *committer) operations(l *layer, since int64, fences int) (conditions []clientv3.Cmp, writes []clientv3.Op, mark *landmark, err error) {
	room, nested := c.etcd.maxOps, len(l.moved)+len(l.claims)+len(l.writes) > c.etcd.maxOps
	if nested {
		room /= 2
	}
	conditions = conditionsOf(l, c.etcd.prefix, since, room-ownConditions-fences)
	nonce := rand.Text()
	for key := range l.moved {
		writes = append(writes, clientv3.OpPut(c.etcd.prefix+key, nonce))
		mark = &landmark{c.etcd.prefix + key, []byte(nonce), since, true}
	}
	for key, id := range l.claims {
		if id == "" {
			writes = append(writes, clientv3.OpDelete(c.etcd.prefix+key))
		} else {
			writes = append(writes, clientv3.OpPut(c.etcd.prefix+key, id))
		}
	}
	seals := c.cache.sealing()
	sealer := sealerOf{c.sealer, seals.id}
	if len(l.writes) > 0 {
		conditions = append(conditions, seals.condition(c.etcd.prefix))
	}
	for k, st := range l.writes {
		key := c.etcd.prefix + k.String()
		if st == nil {
			writes = append(writes, clientv3.OpDelete(key))
			continue
		}
		var leased []clientv3.OpOption
		if st.lease != 0 {
			leased = append(leased, clientv3.WithLease(st.lease))
		}
		raw, err := st.original.merge(st.raw)
		if err != nil {
			return nil, nil, nil, fmt.Errorf("store: %s: %w", k, err)
		}
		value, err := seal(sealer, k.String(), k.sch.version, raw)
		if err != nil {
			return nil, nil, nil, err
		}
		writes = append(writes, clientv3.OpPut(key, string(value), leased...))
		if mark == nil {
			mark = &landmark{key, value, since, false}
		}
	}
	if nested {
		writes = nest(writes, c.etcd.maxOps)
	}
	return conditions, writes, mark, nil
}
