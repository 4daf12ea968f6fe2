// Package backupfiles keeps the encrypted files of the backups of clusters, in a bucket or on every replica.
package backupfiles

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/buckets"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/blob"
)

// The copy of a backup from another replica may take fetchTimeout, and a second for each slowestFetch bytes.
const (
	fetchTimeout = 30 * time.Minute
	slowestFetch = 1 << 20
)

const (
	parallelFetches = 2
	// maxVerified is the size up to which a request for a restore reads a whole file.
	// A larger one would outlast the request, and nodes notice damage as they download it.
	maxVerified = 256 << 20
)

// Peers downloads backups from other replicas.
type Peers interface {
	// BackupFile streams a backup from the replica at one of these URLs. The caller closes it.
	BackupFile(ctx context.Context, endpoints []string, id string) (io.ReadCloser, error)
}

// KeyLookup returns the key of a backup.
type KeyLookup func(r store.Reader, id string) ([]byte, error)

// Files keeps the encrypted files of backups, in their buckets or on this replica. Each has a folder of
// its own, so that deleting it also deletes the leftovers of a crash.
type Files struct {
	tasks.Base
	// Replica is the id of this server.
	Replica string

	buckets *buckets.Registry
	dir     blob.Dir
	keyOf   KeyLookup
	peers   Peers
	queue   *reconcile.Queue
	writing sync.Map // has the names of the files that are being written
	damaged sync.Map // has the times at which Export has run into damage, by id
}

// New returns the Files of a replica. It creates dir when it is needed. peers may be nil.
func New(registry *buckets.Registry, dir, replica string, peers Peers, keyOf KeyLookup) *Files {
	return &Files{
		Base: registry.Base, Replica: replica,
		buckets: registry, dir: blob.Dir(dir), keyOf: keyOf, peers: peers, queue: reconcile.NewQueue(),
	}
}

// Folder returns where a backup has its files.
func Folder(b *model.ClusterBackup) string {
	if b.BucketID == "" {
		return b.ID
	}
	return "clusters/" + b.ID
}

func (f *Files) file(b *model.ClusterBackup, part int) (blob.Encrypted, error) {
	key, err := f.keyOf(f.Store, b.ID)
	if err != nil {
		return blob.Encrypted{}, err
	}

	file := blob.Encrypted{In: f.dir}
	if file.Name, file.Key, err = partFile(b, part, key); err != nil {
		return blob.Encrypted{}, err
	}

	if b.BucketID != "" {
		file.In, err = f.buckets.Open(b.BucketID)
	}
	return file, err
}

// Write stores r up to its end, which comes after at most so many bytes.
func (f *Files) Write(ctx context.Context, b *model.ClusterBackup, part int, most int64, r io.Reader) error {
	file, err := f.file(b, part)
	if err != nil {
		return err
	}
	if bucket, ok := file.In.(*blob.Bucket); ok {
		file.In = bucket.ForFilesOf(most)
	}

	if _, busy := f.writing.LoadOrStore(file.Name, true); busy {
		return model.Errorf(model.CodeConcurrentTask, "the server is already receiving backup %s", b.ID)
	}
	defer f.writing.Delete(file.Name)
	return file.Put(ctx, r)
}

// read decrypts all parts of a backup. It fails if a file was changed or truncated.
func (f *Files) read(ctx context.Context, b *model.ClusterBackup, w io.Writer) error {
	for part := range b.AllParts() {
		if err := f.readPart(ctx, b, part, w); err != nil {
			return err
		}
	}
	return nil
}

func (f *Files) readPart(ctx context.Context, b *model.ClusterBackup, part int, w io.Writer) error {
	file, err := f.file(b, part)
	if err != nil {
		return err
	}

	size, err := file.Copy(ctx, w)
	if want := b.AllParts()[part].Size; err == nil && size != want {
		return fmt.Errorf("the file of backup %s has %d of %d bytes", b.ID, size, want)
	}
	return explainMissing(b, err)
}

// find returns nil if all of a backup's files exist.
func (f *Files) find(ctx context.Context, b *model.ClusterBackup) error {
	for part := range b.AllParts() {
		file, err := f.file(b, part)
		if err != nil {
			return err
		}
		if err := file.Check(ctx); err != nil {
			return explainMissing(b, err)
		}
	}
	return nil
}

func explainMissing(b *model.ClusterBackup, err error) error {
	switch {
	case !errors.Is(err, fs.ErrNotExist):
		return err
	case b.BucketID == "":
		return model.Errorf(model.CodeBackupNotFound, "this server does not have the file of backup %s", b.Name)
	}
	return model.Errorf(model.CodeBackupNotFound, "the bucket no longer has the file of backup %s", b.Name).WithAction("choose another backup")
}

// Verify makes sure that a node can download a backup.
func (f *Files) Verify(ctx context.Context, b *model.ClusterBackup) error {
	isSmall, isInBucket := b.Size <= maxVerified, b.BucketID != ""
	isElsewhere := slices.ContainsFunc(b.Replicas, func(id string) bool { return id != f.Replica })

	switch {
	case isSmall && isInBucket:
		return f.buckets.Conceal(f.read(ctx, b, io.Discard))
	case isSmall:
		return f.obtain(ctx, b)
	case isElsewhere: // nodes try all servers
		return nil
	}
	return f.buckets.Conceal(f.find(ctx, b))
}

// obtain makes sure that this replica has an intact copy, if necessary from another replica.
func (f *Files) obtain(ctx context.Context, b *model.ClusterBackup) error {
	err := f.read(ctx, b, io.Discard)
	if err == nil {
		return nil
	}
	failures := []error{err}
	for _, id := range b.Replicas {
		if id == f.Replica || f.peers == nil {
			continue
		}
		if err = f.fetch(ctx, b, id); err == nil {
			return nil
		}
		failures = append(failures, fmt.Errorf("from replica %s: %w", id, err))
	}
	f.Log.Warn("cannot get the file of a backup", "backup", b.ID, "error", errors.Join(failures...))
	return model.Errorf(model.CodeBackupNotFound, "no running server has an intact file of backup %s", b.Name).
		WithAction("ask an operator to start the servers that have it, or choose another backup")
}

func (f *Files) fetch(ctx context.Context, b *model.ClusterBackup, replica string) error {
	return f.download(ctx, replica, b.ID, b.Size, func(ctx context.Context, body io.Reader) error {
		for part, p := range b.AllParts() {
			if err := f.Write(ctx, b, part, p.Size, Exactly(p.Size, body)); err != nil {
				return err
			}
		}
		return nil
	})
}

// download passes a backup, or a part of it, from another replica to a function that stores it.
func (f *Files) download(ctx context.Context, replica, id string, size int64, keep func(context.Context, io.Reader) error) error {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout+time.Duration(size/slowestFetch)*time.Second)
	defer cancel()

	from, err := store.Replicas.Get(f.Store, replica)
	if err != nil {
		return err
	}
	body, err := f.peers.BackupFile(ctx, from.Endpoints, id)
	if err != nil {
		return err
	}

	err = keep(ctx, body)
	return errors.Join(err, body.Close())
}

// Run fetches missing files and deletes those of deleted backups until ctx ends. Every replica
// records its own files, so w is not fenced.
func (f *Files) Run(ctx context.Context, w tasks.Writer) {
	var wg sync.WaitGroup
	defer wg.Wait()
	changes := store.ClusterBackups.Watch(ctx, f.Store, store.WatchOptions{Present: true})
	wg.Go(func() {
		for e := range changes {
			f.queue.Add(e.ID)
		}
	})
	if err := f.addPresent(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.Log.Error("cannot list the files of backups", "error", err)
	}
	f.queue.Serve(ctx, parallelFetches, func(ctx context.Context, id string) error { return f.sync(ctx, w, id) })
}

// Review makes Run look at a backup whose files have changed.
func (f *Files) Review(id string) { f.queue.Add(id) }

// addPresent enqueues the files on disk, whose backups may have been deleted while this replica was
// down. It skips those that a restore of the store may have forgotten.
func (f *Files) addPresent() error {
	restores, _, err := store.Restores.List(f.Store, store.Query{})
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(string(f.dir))
	for _, e := range entries {
		if !slices.ContainsFunc(restores, func(r *model.Restore) bool { return r.MayHaveForgotten(e.Name()) }) {
			f.queue.Add(e.Name())
		}
	}
	return err
}

// sync fetches or deletes this replica's copy of a backup, and records whether it has one.
func (f *Files) sync(ctx context.Context, w tasks.Writer, id string) error {
	b, err := store.ClusterBackups.Get(f.Store, id)
	if errors.Is(err, store.ErrNotFound) {
		f.damaged.Delete(id)
		return os.RemoveAll(f.dir.Path(id))
	} else if err != nil || b.State != model.StateReady || b.BucketID != "" {
		return err
	}
	if f.find(ctx, b) == nil && slices.Contains(b.Replicas, f.Replica) {
		return nil
	}
	missing := f.obtain(ctx, b)
	return errors.Join(missing, w.Update(ctx, func(tx *store.Tx) error {
		b, err := store.ClusterBackups.Get(tx, id)
		if err != nil || slices.Contains(b.Replicas, f.Replica) == (missing == nil) {
			return store.IgnoreNotFound(err)
		}
		if missing == nil {
			b.Replicas = append(b.Replicas, f.Replica)
		} else {
			b.Replicas = slices.DeleteFunc(b.Replicas, func(r string) bool { return r == f.Replica })
		}
		return store.ClusterBackups.Put(tx, b)
	}))
}
