package store

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/pleiad/pleiad/internal/base/retry"
)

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
		if st.val != nil && st.original == nil {
			c.reflector.own.expect(k.String(), value, st.val)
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
