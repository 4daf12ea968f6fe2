package store

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/internal/base/retry"
)

// reflector keeps a cache up to date: it loads all objects from etcd and then watches them.
type reflector struct {
	log     *slog.Logger
	life    *lifecycle
	etcd    *backend
	sealer  Sealer
	cache   *cache
	shared  interner
	own     echoes
	release string

	ticking sync.Mutex
	ticked  Revision // the last tick that catchUp wrote; guarded by ticking
}

// watched returns the range of keys that the cache follows: all objects, and the check value.
func (r *reflector) watched() (from, to string) {
	return r.etcd.prefix + "o/", r.etcd.prefix + sealKey + "\x00"
}

// decoded is a decoded key-value pair. Both fields are zero for the mark, and for an object of an
// unknown collection, which a newer version of Pleiad may have written.
type decoded struct {
	change change // change.sch is nil if the key is not an object's
	seals  inUse  // seals.rev is 0 if the key is not the check value's
}

func (r *reflector) decode(kv *mvccpb.KeyValue, deleted bool) (d decoded, err error) {
	key := strings.TrimPrefix(string(kv.Key), r.etcd.prefix)
	if key == sealKey {
		if deleted {
			return d, fmt.Errorf("%w: %s was deleted", ErrCorrupt, kv.Key)
		}
		if err := checkSealed(r.sealer, kv.Value); err != nil {
			return d, fmt.Errorf("store: %s: %w", key, err)
		}
		d.seals.rev = kv.ModRevision
		d.seals.id, err = sealedWith(kv.Value)
		return d, err
	}
	if strings.HasPrefix(key, markKeys) {
		return d, checkMark(key, r.release)
	}
	rest, ok := strings.CutPrefix(key, "o/")
	if !ok {
		return d, nil
	}
	name, id, _ := strings.Cut(rest, "/")
	sch := registry[name]
	if sch == nil {
		r.log.Warn("ignoring an object of an unknown collection", "key", key)
		return d, nil
	}
	d.change = change{sch: sch, id: id, mod: kv.ModRevision}
	if deleted {
		return d, nil
	}
	if d.change.val = r.own.recognize(key, kv.Value); d.change.val == nil {
		d.change.val, d.change.stored, err = sch.openWhole(r.sealer, key, kv.Value)
	} else { // verify the seal, so that the cache has nothing that a restart could not read
		_, _, err = decrypt(r.sealer, key, kv.Value)
	}
	if err != nil {
		return d, fmt.Errorf("store: %s: %w", key, err)
	}
	return d, nil
}

// decodeAll decodes stored values on all cores.
func (r *reflector) decodeAll(kvs []*mvccpb.KeyValue) ([]decoded, error) {
	all := make([]decoded, len(kvs))
	var g errgroup.Group
	workers := runtime.GOMAXPROCS(0)
	for first := range workers {
		g.Go(func() (err error) {
			for i := first; i < len(kvs) && err == nil; i += workers {
				all[i], err = r.decode(kvs[i], false)
			}
			return err
		})
	}
	return all, g.Wait()
}

// bounds divides the watched keys at each collection. For each page, etcd counts the rest of the
// range, so one long range would take quadratic time.
func (r *reflector) bounds() []string {
	from, to := r.watched()
	bounds := []string{from, to}
	for name := range registry {
		bounds = append(bounds, from+name+"/")
	}
	slices.Sort(bounds)
	return bounds
}

// load reads all objects at one revision.
func (r *reflector) load(ctx context.Context) (l loaded, err error) {
	l.tables = newTables()
	add := func(kvs []*mvccpb.KeyValue) error {
		page, err := r.decodeAll(kvs)
		if err != nil {
			return &undecodable{err}
		}
		for _, d := range page {
			if d.change.sch != nil {
				r.shared.compact(reflect.ValueOf(d.change.val))
				l.tables[d.change.sch].apply(d.change)
			}
			if d.seals.rev != 0 {
				l.seals = d.seals
			}
		}
		return nil
	}
	bounds := r.bounds()
	for i := 1; i < len(bounds) && err == nil; i++ {
		l.rev, err = r.etcd.scanPages(ctx, l.rev, bounds[i-1], bounds[i], add)
	}
	if err == nil && l.seals.rev == 0 {
		err = &undecodable{fmt.Errorf("%w: %s is missing", ErrCorrupt, r.etcd.prefix+sealKey)}
	}
	return l, err
}

// undecodable marks an error that a retry cannot fix.
type undecodable struct{ error }

func (u *undecodable) Unwrap() error { return u.error }

// run keeps the cache up to date until the store ends.
func (r *reflector) run() {
	for attempt := 0; r.life.ctx.Err() == nil; attempt++ {
		rev := r.cache.revision()
		err := r.watch(int64(rev) + 1)
		if errors.Is(err, rpctypes.ErrCompacted) {
			// The changes since rev are no longer available, so load everything again.
			var l loaded
			if l, err = r.load(r.life.ctx); err == nil {
				r.cache.replace(l)
				continue
			}
		}
		if _, ok := errors.AsType[*undecodable](err); ok {
			r.life.fail(err)
			return
		}
		if r.life.ctx.Err() != nil {
			return
		}
		if r.cache.revision() > rev {
			attempt = 0
		}
		r.log.Warn("the store's watch ended; restarting it", "error", err)
		retry.Pause(r.life.ctx, retry.Delay(attempt, 50*time.Millisecond, 2*time.Second))
	}
}

// watch applies changes, starting at the given revision, until the watch ends.
func (r *reflector) watch(from int64) error {
	ctx, cancel := context.WithCancel(r.watchContext())
	defer cancel()
	first, end := r.watched()
	events := r.etcd.client.Watch(ctx, first, clientv3.WithRange(end), clientv3.WithRev(from), clientv3.WithProgressNotify())
	for {
		var resp clientv3.WatchResponse
		var ok bool
		select {
		case resp, ok = <-events:
			if !ok {
				return errors.New("watch closed")
			}
		case <-ctx.Done(): // an embedded etcd that died of a disk error does not close events
			return ctx.Err()
		}
		if err := resp.Err(); err != nil {
			return err
		}
		// The header's revision may be ahead of the events, except in a progress notification.
		rev := resp.Header.Revision
		if !resp.IsProgressNotify() {
			rev = from - 1
		}
		changes := make([]change, 0, len(resp.Events))
		var seals inUse
		for _, e := range resp.Events {
			d, err := r.decode(e.Kv, e.Type == clientv3.EventTypeDelete)
			if err != nil {
				return &undecodable{err}
			}
			rev = max(rev, e.Kv.ModRevision)
			if d.change.sch != nil {
				r.shared.compact(reflect.ValueOf(d.change.val))
				changes = append(changes, d.change)
			}
			if d.seals.rev != 0 {
				seals = d.seals
			}
		}
		r.cache.advance(changes, seals, rev)
	}
}

// watchContext makes an external etcd end the watch if the member it runs on loses contact
// with its cluster; otherwise the watch would stay silent. Progress requests need the same
// context, because the client finds the watch's stream by its metadata.
func (r *reflector) watchContext() context.Context { return clientv3.WithRequireLeader(r.life.ctx) }

// catchUp makes the watch report revision rev, even if none of its keys has changed by then.
func (r *reflector) catchUp(ctx context.Context, rev Revision) {
	if !r.etcd.faultyProgress.Load() {
		r.requestProgress()
		return
	}
	// An event cannot overtake other events, so cause one.
	if !r.ticking.TryLock() {
		return
	}
	defer r.ticking.Unlock()
	if r.ticked >= rev {
		return
	}
	var err error
	if r.ticked, err = r.etcd.tick(ctx); isFull(err) {
		r.requestProgress() // a full etcd commits no updates that the answer could overtake
	}
}

func (r *reflector) requestProgress() {
	ctx, cancel := context.WithTimeout(r.watchContext(), requestTimeout)
	defer cancel()
	if err := r.etcd.client.RequestProgress(ctx); err != nil && r.life.ctx.Err() == nil {
		r.log.Debug("cannot request the watch's progress", "error", err)
	}
}

// waitFor implements Store.WaitFor.
func (r *reflector) waitFor(ctx context.Context, rev Revision) error {
	reached := r.cache.reached(int64(rev))
	defer r.cache.forget(reached)
	// Our watch does not see writes of other users of the same etcd. If waiting takes
	// long, ask etcd for the watch's progress.
	ask := time.NewTimer(20 * time.Millisecond)
	defer ask.Stop()
	for asked := false; ; asked = true {
		select {
		case <-reached:
			return nil
		case <-ask.C:
			if !asked && r.etcd.notReached(ctx, rev) {
				return nil
			}
			r.catchUp(ctx, rev)
			ask.Reset(200 * time.Millisecond)
		case <-ctx.Done():
			return fmt.Errorf("store: waiting for revision %d: %w", rev, ctx.Err())
		case <-r.life.ctx.Done():
			return context.Cause(r.life.ctx)
		}
	}
}
