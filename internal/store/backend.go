package store

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"sync/atomic"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// backend is the connection to an embedded or external etcd, with the limits of that etcd.
type backend struct {
	life    *lifecycle
	client  *clientv3.Client
	engine  *engine     // nil with an external etcd
	ready   atomic.Bool // Open has succeeded
	prefix  string
	dataDir string // empty with an external etcd
	minFree uint64

	endpoints   []string // empty with the embedded etcd
	tls         *tls.Config
	maintenance Maintenance

	maxOps       int // etcd's --max-txn-ops
	requestBytes int // etcd's --max-request-bytes
	maxBytes     int // see batchBytes

	// faultyProgress is set unless all members are known to report a watch's progress correctly.
	faultyProgress atomic.Bool
	// readOnly is set from opening a full store until this server has joined the others.
	readOnly atomic.Bool
}

// connect dials the external etcd or starts the embedded one.
func (b *backend) connect(ctx context.Context, o Options) error {
	if len(o.Endpoints) > 0 {
		b.endpoints, b.tls, b.maintenance = o.Endpoints, o.TLS, o.Maintenance
		var err error
		b.client, err = dial(o.Endpoints, o, &b.ready)
		return err
	}
	if o.DataDir == "" {
		return errors.New("store: neither a data directory nor etcd endpoints given")
	}
	b.dataDir, b.maxBytes, b.requestBytes = o.DataDir, embeddedTxnBytes, embeddedRequestBytes
	if b.maxOps == 0 {
		b.maxOps = embeddedTxnOps
	}
	// Stop waiting for etcd if it dies while starting.
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	died := func(err error) {
		b.life.fail(err)
		cancel(context.Cause(b.life.ctx))
	}
	var err error
	if b.engine, err = startEngine(ctx, o.DataDir, o, &b.ready, died); err != nil {
		return b.life.outage(err)
	}
	b.client = b.engine.client()
	b.life.background.Go(func() {
		select {
		case <-b.engine.etcd.Server.StopNotify():
			b.life.fail(errors.New("store: etcd stopped"))
		case <-b.life.ctx.Done():
		}
	})
	return nil
}

// close disconnects, and stops the embedded etcd.
func (b *backend) close() error {
	err := ignoreCanceled(b.client.Close())
	if b.engine != nil {
		err = errors.Join(err, b.engine.stop())
	}
	return err
}

// ignoreCanceled drops the error that a client returns when it is closed.
func ignoreCanceled(err error) error {
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

// shared reports whether other processes may use this etcd.
func (b *backend) shared() bool { return b.engine == nil }

// deleteLeased deletes all keys that belong to a session.
func (b *backend) deleteLeased(ctx context.Context) error {
	leased := []string{"l/", "s/"}
	for _, sch := range registry {
		if sch.leased {
			leased = append(leased, "o/"+sch.name+"/")
		}
	}
	for _, prefix := range leased {
		if _, err := b.client.Delete(ctx, b.prefix+prefix, clientv3.WithPrefix()); err != nil {
			return fmt.Errorf("store: %w", err)
		}
	}
	return nil
}

// scan calls fn with all keys of a range at one revision, reading page by page. Revision 0
// means the current one: the first read is linearizable.
func (b *backend) scan(ctx context.Context, rev int64, key, end string, fn func(*mvccpb.KeyValue) error) (int64, error) {
	return b.scanPages(ctx, rev, key, end, func(kvs []*mvccpb.KeyValue) error {
		for _, kv := range kvs {
			if err := fn(kv); err != nil {
				return err
			}
		}
		return nil
	})
}

// scanPages is like scan, but calls fn with a page at a time.
func (b *backend) scanPages(ctx context.Context, rev int64, key, end string, fn func([]*mvccpb.KeyValue) error) (int64, error) {
	const page = 500
	for {
		reqCtx, cancel := context.WithTimeout(ctx, 6*requestTimeout)
		resp, err := b.client.Get(reqCtx, key, clientv3.WithRange(end), clientv3.WithLimit(page), clientv3.WithRev(rev))
		cancel()
		switch {
		case errors.Is(err, rpctypes.ErrCompacted):
			return rev, fmt.Errorf("store: etcd compacted the revision before all of it was read: %w", err)
		case err != nil:
			return rev, b.life.outage(fmt.Errorf("store: etcd does not answer: %w", err))
		}
		if rev == 0 {
			rev = resp.Header.Revision
		}
		if err := fn(resp.Kvs); err != nil || !resp.More {
			return rev, err
		}
		key = string(resp.Kvs[len(resp.Kvs)-1].Key) + "\x00"
	}
}

// readBoth reads two keys at one revision. It uses no transaction, because older versions of etcd
// refuse even those that only read while they are full.
func (b *backend) readBoth(ctx context.Context, key1, key2 string, o ...clientv3.OpOption) (first, second []*mvccpb.KeyValue, rev int64, err error) {
	one, err := b.client.Get(ctx, key1, o...)
	if err != nil {
		return nil, nil, 0, err
	}
	two, err := b.client.Get(ctx, key2, append(o, clientv3.WithRev(one.Header.Revision))...)
	if errors.Is(err, rpctypes.ErrCompacted) {
		return b.readBoth(ctx, key1, key2, o...)
	} else if err != nil {
		return nil, nil, 0, err
	}
	return one.Kvs, two.Kvs, one.Header.Revision, nil
}

// despiteCompaction repeats a read of the current revision that a compaction has interrupted.
func despiteCompaction[T any](read func() (T, error)) (v T, err error) {
	const attempts = 5
	for range attempts {
		if v, err = read(); !errors.Is(err, rpctypes.ErrCompacted) {
			break
		}
	}
	return v, err
}

// notReached reports whether etcd has not reached revision r yet.
func (b *backend) notReached(ctx context.Context, r Revision) bool {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	resp, err := b.client.Get(ctx, b.prefix+sealKey, clientv3.WithCountOnly())
	return err == nil && resp.Header.Revision < int64(r)
}

// waitDeleted waits until key is deleted at revision from or later.
func (b *backend) waitDeleted(ctx context.Context, key string, from int64, ended <-chan struct{}) error {
	ctx, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
	defer cancel()
	events := b.client.Watch(ctx, key, clientv3.WithRev(from), clientv3.WithFilterPut())
	for {
		select {
		case resp, ok := <-events:
			if !ok {
				return errors.New("watch closed")
			}
			if err := resp.Err(); err != nil {
				return err
			}
			if len(resp.Events) > 0 {
				return nil
			}
		case <-ended:
			return errSessionEnded
		case <-b.life.ctx.Done():
			return context.Cause(b.life.ctx)
		}
	}
}
