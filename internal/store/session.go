package store

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// Session represents a process among all that share the store. It is a lease that is kept
// alive until Close or until the process dies. Its ownerships and its objects in leased
// collections end together with it.
type Session struct {
	log   *slog.Logger
	life  *lifecycle
	etcd  *backend
	lease *concurrency.Session
	close sync.Once
}

// OpenSession opens the session of a process. No other running process may use the same
// id: an earlier session with this id is ended at once. After a crash the session ends
// when ttl has passed. 5 seconds is usual; etcd counts in seconds and has its own minimum.
func (s *Store) OpenSession(ctx context.Context, id string, ttl time.Duration) (_ *Session, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	defer func() {
		if err != nil {
			err = s.life.outage(fmt.Errorf("store: open a session: %w", err))
		}
	}()
	grant, err := s.etcd.client.Grant(ctx, max(1, int64(ttl/time.Second)))
	if err != nil {
		return nil, err
	}
	lease, err := concurrency.NewSession(s.etcd.client, concurrency.WithLease(grant.ID), concurrency.WithContext(s.life.ctx))
	if err != nil {
		return nil, err
	}
	x := &Session{log: s.log, life: s.life, etcd: s.etcd, lease: lease}
	defer func() {
		if err != nil {
			_ = x.Close(context.WithoutCancel(ctx)) // if this fails, the lease expires
		}
	}()
	key := s.etcd.prefix + "s/" + id
	for {
		resp, err := s.etcd.client.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(key), "=", 0)).
			Then(clientv3.OpPut(key, "", clientv3.WithLease(grant.ID))).Else(clientv3.OpGet(key)).Commit()
		if err != nil {
			return nil, err
		}
		if resp.Succeeded {
			return x, nil
		}
		before := clientv3.LeaseID(resp.Responses[0].GetResponseRange().Kvs[0].Lease)
		if before == grant.ID { // the answer to an earlier attempt was lost
			return x, nil
		}
		if _, err := s.etcd.client.Revoke(ctx, before); err != nil && !leaseGone(err) {
			return nil, err
		}
	}
}

// Done is closed when the session has ended, or is about to expire because etcd does not
// answer. Stop all work under it; further Fenced updates fail.
func (x *Session) Done() <-chan struct{} { return x.lease.Done() }

// Close ends the session with everything that depends on it.
func (x *Session) Close(ctx context.Context) (err error) {
	x.close.Do(func() {
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		x.lease.Orphan() // stops the keep-alive
		if _, err = x.etcd.client.Revoke(ctx, x.lease.Lease()); leaseGone(err) {
			err = nil
		}
	})
	if err != nil {
		return fmt.Errorf("store: close the session: %w", err)
	}
	return nil
}

// errSessionEnded is returned when the session has ended during a call.
var errSessionEnded = errors.New("store: the session ended")
