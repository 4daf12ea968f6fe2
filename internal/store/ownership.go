package store

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/pleiad/pleiad/internal/base/retry"
)

// Ownership is the exclusive claim of a session to a name, such as a shard. It
// lasts until Resign or until the session ends.
type Ownership struct {
	etcd *backend
	key  string
	rev  int64 // revision at which key was created; fenced commits require it
	done context.Context
	end  context.CancelFunc
}

// Campaign waits until the session owns the name, or until ctx or the session ends. A session
// must not campaign twice for a name at the same time. id is stored in etcd so that operators
// can identify the owner.
func (x *Session) Campaign(ctx context.Context, name, id string) (*Ownership, error) {
	for attempt := 0; ; attempt++ {
		o, err := x.acquire(ctx, x.etcd.prefix+"l/"+name+"/", id)
		if err == nil {
			return o, nil
		}
		if x.life.ctx.Err() != nil {
			return nil, context.Cause(x.life.ctx)
		}
		if ctx.Err() != nil {
			return nil, fmt.Errorf("store: wait for ownership of %s: %w", name, ctx.Err())
		}
		select {
		case <-x.Done():
			return nil, fmt.Errorf("store: wait for ownership of %s: %w", name, errSessionEnded)
		default:
		}
		x.log.Warn("cannot take ownership; retrying", "name", name, "error", err)
		retry.Pause(ctx, retry.Delay(attempt, 50*time.Millisecond, 2*time.Second))
	}
}

// acquire joins the queue of candidates and waits until all earlier ones have left it.
func (x *Session) acquire(ctx context.Context, queue, id string) (_ *Ownership, err error) {
	lease := x.lease.Lease()
	o := &Ownership{etcd: x.etcd, key: queue + strconv.FormatInt(int64(lease), 16)}
	defer func() {
		if err != nil {
			_ = o.withdraw(context.WithoutCancel(ctx)) // if this fails, the key ends with the session
		}
	}()

	// A cancelled Put can still arrive after the withdrawal, and would then block the queue for the whole session.
	putCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	_, err = x.etcd.client.Put(putCtx, o.key, id, clientv3.WithLease(lease))
	cancel()
	if err != nil {
		return nil, err
	}
	for {
		getCtx, cancel := context.WithTimeout(ctx, requestTimeout)
		resp, err := x.etcd.client.Get(getCtx, queue, clientv3.WithPrefix(), clientv3.WithKeysOnly(),
			clientv3.WithSort(clientv3.SortByCreateRevision, clientv3.SortAscend))
		cancel()
		if err != nil {
			return nil, err
		}
		place := slices.IndexFunc(resp.Kvs, func(kv *mvccpb.KeyValue) bool { return string(kv.Key) == o.key })
		switch place {
		case -1:
			return nil, errSessionEnded
		case 0:
			o.rev = resp.Kvs[0].CreateRevision
			o.done, o.end = context.WithCancel(x.lease.Ctx())
			return o, nil
		}
		before := string(resp.Kvs[place-1].Key)
		if err := x.etcd.waitDeleted(ctx, before, resp.Header.Revision+1, x.Done()); err != nil {
			return nil, err
		}
	}
}

// Done is closed when the ownership is resigned, or when the session's Done is closed.
func (o *Ownership) Done() <-chan struct{} { return o.done.Done() }

// Resign gives up the ownership, so that the next candidate gets it at once. Stop all work
// under it first. If Resign fails, the ownership lasts until the session ends.
func (o *Ownership) Resign(ctx context.Context) error {
	o.end()
	if err := o.withdraw(ctx); err != nil {
		return fmt.Errorf("store: resign ownership: %w", err)
	}
	return nil
}

func (o *Ownership) withdraw(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	_, err := o.etcd.client.Delete(ctx, o.key)
	return err
}

// condition returns an etcd condition that is true while the ownership is held.
func (o *Ownership) condition() clientv3.Cmp {
	return clientv3.Compare(clientv3.CreateRevision(o.key), "=", o.rev)
}

// Fenced writes to the store only while an ownership lasts.
type Fenced struct {
	committer *committer
	keys      *keyManager
	ownership *Ownership
	fork      *fork
}

// Fenced returns a writer whose commits succeed only while o lasts. This protects the
// store only; anything done elsewhere must be safe to repeat. A fork has no other owners, and ignores o.
func (s *Store) Fenced(o *Ownership) *Fenced {
	return &Fenced{committer: s.committer, keys: s.keys, ownership: o, fork: s.fork}
}

// Update is like Store.Update, but returns ErrFenced if the ownership is lost. Updates in
// one group may have different owners; a lost ownership fails only its own updates.
func (f *Fenced) Update(ctx context.Context, group string, fn func(*Tx) error) (Revision, error) {
	if f.fork != nil {
		return f.fork.update(ctx, fn)
	}
	return f.committer.update(ctx, group, f.ownership, fn)
}
