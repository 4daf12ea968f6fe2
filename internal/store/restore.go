package store

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/pleiad/pleiad/internal/base/atomicfile"
	"github.com/pleiad/pleiad/internal/base/retry"
)

// Restore creates a store from the pairs that the each callback writes. The destination must
// be empty; otherwise the error wraps ErrNotEmpty. Pairs are written unchanged, so validate
// them first with Pair.Check.
//
// A restore is all or nothing. With an embedded etcd, the store is built in a temporary
// directory, which is renamed at the end. In an external etcd, a marker key exists until the
// last transaction; meanwhile Open returns ErrRestoring. To resume an interrupted restore, run
// it again: it starts from the beginning.
func Restore(ctx context.Context, o Options, each func(write func(Pair) error) error) error {
	if err := o.complete(); err != nil {
		return err
	}
	if len(o.Endpoints) > 0 {
		return restoreExternal(ctx, o, each)
	}
	return restoreEmbedded(ctx, o, each)
}

func restoreEmbedded(ctx context.Context, o Options, each func(func(Pair) error) error) (err error) {
	if o.DataDir == "" {
		return errors.New("store: neither a data directory nor etcd endpoints given")
	}
	// Keep the lock to the end, so that a second restore does not delete the files of this one.
	lock, err := lockParent(o.DataDir)
	if err != nil {
		return err
	}
	defer lock.Close()
	entries, err := os.ReadDir(o.DataDir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("store: data directory: %w", err)
	}
	if len(entries) > 0 {
		return fmt.Errorf("%w: directory %s", ErrNotEmpty, o.DataDir)
	}
	tmp := o.DataDir + ".restoring"
	if err := os.RemoveAll(tmp); err != nil { // left by an interrupted restore
		return fmt.Errorf("store: data directory: %w", err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(tmp))
		}
	}()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var ready atomic.Bool
	engine, err := startEngine(ctx, tmp, o, &ready, func(err error) { cancel(err) })
	if err != nil {
		return restoreFailed(ctx, err)
	}
	client := engine.client()
	w := &restoreWriter{client: client, prefix: o.Prefix, maxOps: embeddedTxnOps, maxBytes: embeddedTxnBytes, dataDir: tmp, minFree: o.MinFree}
	err = w.all(ctx, each)
	err = errors.Join(restoreFailed(ctx, err), ignoreCanceled(client.Close()), engine.stop())
	if err != nil {
		return err
	}
	if err := os.Remove(o.DataDir); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("store: data directory: %w", err)
	}
	if err := errors.Join(atomicfile.Sync(tmp), os.Rename(tmp, o.DataDir), atomicfile.Sync(filepath.Dir(o.DataDir))); err != nil {
		return fmt.Errorf("store: data directory: %w", err)
	}
	return nil
}

// restoreFailed returns the error for a failed restore. If etcd died, it reports the root
// cause instead of the errors that followed.
func restoreFailed(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	if full := storageFull(err); full != nil {
		return full
	}
	return err
}

// lockParent creates and locks the parent of dir, to keep other restores away.
func lockParent(dir string) (*os.File, error) {
	parent := filepath.Dir(dir)
	if err := os.MkdirAll(parent, 0o700); err != nil {
		return nil, fmt.Errorf("store: data directory: %w", err)
	}
	f, err := os.Open(parent)
	if err != nil {
		return nil, fmt.Errorf("store: data directory: %w", err)
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		f.Close()
		return nil, fmt.Errorf("store: another restore is running in %s: %w", parent, err)
	}
	return f, nil
}

func restoreExternal(ctx context.Context, o Options, each func(func(Pair) error) error) error {
	var ready atomic.Bool
	ready.Store(true)
	client, err := dial(o.Endpoints, o, &ready)
	if err != nil {
		return err
	}
	defer client.Close() // an error here does not matter: etcd has confirmed all writes
	w := &restoreWriter{client: client, prefix: o.Prefix, token: rand.Text()}
	if err := w.begin(ctx); err != nil {
		return err
	}
	limits := &backend{client: client, prefix: o.Prefix, maxOps: o.MaxTxnOps}
	reqCtx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	if err := limits.measureLimits(reqCtx); err != nil {
		return err
	}
	w.maxOps, w.maxBytes = limits.maxOps, limits.maxBytes
	if err := w.all(ctx, each); err != nil {
		return restoreFailed(ctx, err)
	}
	return w.finish(ctx)
}

// restoreWriter writes pairs in transactions of a size that etcd accepts. In an external etcd,
// each transaction requires that the marker is still ours.
type restoreWriter struct {
	client           *clientv3.Client
	prefix, token    string // token is our marker's value; empty with an embedded etcd
	maxOps, maxBytes int
	dataDir          string // empty with an external etcd
	minFree          uint64

	batch []clientv3.Op
	size  int
}

func (w *restoreWriter) marker() string { return w.prefix + markerKey }

// owned returns the conditions that check that this restore still owns the marker.
func (w *restoreWriter) owned() []clientv3.Cmp {
	if w.token == "" {
		return nil
	}
	return []clientv3.Cmp{clientv3.Compare(clientv3.Value(w.marker()), "=", w.token)}
}

// begin writes the marker into an empty store. It deletes what an interrupted restore has
// left; if that restore is still running, its next transaction fails.
func (w *restoreWriter) begin(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	put := clientv3.OpPut(w.marker(), w.token)
	resp, err := w.client.Txn(ctx).If(clientv3.Compare(clientv3.CreateRevision(w.prefix).WithPrefix(), "=", 0)).
		Then(put).Else(clientv3.OpGet(w.marker())).Commit()
	if err != nil {
		return fmt.Errorf("store: etcd does not answer: %w", err)
	}
	if resp.Succeeded {
		return nil
	}
	marks := resp.Responses[0].GetResponseRange().Kvs
	if len(marks) == 0 {
		return fmt.Errorf("%w: there are keys under %s", ErrNotEmpty, w.prefix)
	}
	resp, err = w.client.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(w.marker()), "=", marks[0].ModRevision)).
		Then(put, clientv3.OpDelete(w.prefix, clientv3.WithRange(w.marker())),
			clientv3.OpDelete(w.marker()+"\x00", clientv3.WithRange(clientv3.GetPrefixRangeEnd(w.prefix)))).Commit()
	if err != nil {
		return fmt.Errorf("store: etcd does not answer: %w", err)
	}
	if !resp.Succeeded {
		return errOtherRestore
	}
	return nil
}

var errOtherRestore = errors.New("store: another restore is running on the same etcd")

func (w *restoreWriter) all(ctx context.Context, each func(func(Pair) error) error) error {
	if err := each(func(p Pair) error { return w.add(ctx, p) }); err != nil {
		return err
	}
	return w.flush(ctx)
}

func (w *restoreWriter) add(ctx context.Context, p Pair) error {
	const perKey = 100 // etcd's overhead per key
	size := len(w.prefix) + len(p.Key) + len(p.Value) + perKey
	if len(w.batch) >= w.maxOps || len(w.batch) > 0 && w.size+size > w.maxBytes {
		if err := w.flush(ctx); err != nil {
			return err
		}
	}
	w.batch = append(w.batch, clientv3.OpPut(w.prefix+p.Key, string(p.Value)))
	w.size += size
	return nil
}

func (w *restoreWriter) flush(ctx context.Context) error {
	if len(w.batch) == 0 {
		return ctx.Err()
	}
	if w.dataDir != "" {
		if err := checkSpace(w.dataDir, w.minFree); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, 6*requestTimeout)
	defer cancel()
	resp, err := w.client.Txn(ctx).If(w.owned()...).Then(w.batch...).Commit()
	switch {
	case exceedsLimit(err):
		return fmt.Errorf("%w: a value of %d bytes exceeds etcd's limit: restart etcd with a larger --max-request-bytes", ErrTooLarge, w.size)
	case err != nil:
		return fmt.Errorf("store: etcd does not answer: %w", err)
	case !resp.Succeeded:
		return errOtherRestore
	}
	w.batch, w.size = nil, 0
	return nil
}

// finish deletes the marker, which completes the restore. If etcd does not answer, the marker
// may be gone or not, so finish tries again.
func (w *restoreWriter) finish(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()
	for attempt := 0; ; attempt++ {
		reqCtx, cancel := context.WithTimeout(ctx, requestTimeout)
		resp, err := w.client.Txn(reqCtx).If(w.owned()...).Then(clientv3.OpDelete(w.marker())).Else(clientv3.OpGet(w.marker())).Commit()
		cancel()
		switch {
		case err == nil && resp.Succeeded:
			return nil
		case err == nil && attempt > 0 && len(resp.Responses[0].GetResponseRange().Kvs) == 0:
			return nil // an earlier attempt was successful
		case err == nil:
			return errOtherRestore
		case ctx.Err() != nil:
			return fmt.Errorf("%w: if a server can open the store, the restore is complete; otherwise run it again: %w", ErrUnknownOutcome, err)
		}
		retry.Pause(ctx, retry.Delay(attempt, 50*time.Millisecond, time.Second))
	}
}
