package backups

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/minio/sio"

	"github.com/pleiad/pleiad/internal/atomicfile"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// fetchTimeout limits the copy of a backup from another replica.
const fetchTimeout = 30 * time.Minute

const (
	// minFree is the disk space that backups leave for the store, in bytes.
	minFree         = 1 << 30
	parallelFetches = 2
)

// Peers downloads backups from other replicas.
type Peers interface {
	// BackupFile streams a backup from the replica at one of these URLs. The caller closes it.
	BackupFile(ctx context.Context, endpoints []string, id string) (io.ReadCloser, error)
}

// Files keeps an encrypted copy of every backup on this replica. Each has a directory of its own,
// so that deleting it also deletes the temporary files of a crash.
type Files struct {
	tasks.Base
	dir, replica string
	peers        Peers
	queue        *reconcile.Queue

	mu      sync.Mutex
	writing map[string]int64 // sizes, by backup id
}

// NewFiles returns the Files of a replica. It creates dir when it is needed. peers may be nil.
func NewFiles(base tasks.Base, dir, replica string, peers Peers) *Files {
	return &Files{Base: base, dir: dir, replica: replica, peers: peers, queue: reconcile.NewQueue(), writing: map[string]int64{}}
}

func (f *Files) path(id string) string { return filepath.Join(f.dir, id, "data") }

func (f *Files) encryption(id string) (sio.Config, error) {
	s, err := store.Lookup(f.Store, Secrets, id, model.CodeBackupNotFound)
	if err != nil {
		return sio.Config{}, err
	}
	return sio.Config{MinVersion: sio.Version20, CipherSuites: []byte{sio.AES_256_GCM}, Key: s.Key}, nil
}

// write encrypts and stores exactly size bytes.
func (f *Files) write(id string, size int64, r io.Reader) error {
	config, err := f.encryption(id)
	if err != nil {
		return err
	}
	path := f.path(id)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	if err := f.claim(id, size); err != nil {
		return err
	}
	defer f.release(id)
	file, err := atomicfile.Create(path)
	if err != nil {
		return err
	}
	defer func() { _ = file.Cleanup() }()
	rest := &io.LimitedReader{R: r, N: size}
	if _, err := sio.Encrypt(file, rest, config); err != nil {
		return fmt.Errorf("store backup %s: %w", id, err)
	}
	if rest.N > 0 {
		return model.Errorf(model.CodeInvalidEntity, "the backup ended after %d of %d bytes", size-rest.N, size)
	}
	return errors.Join(atomicfile.Commit(file, path), atomicfile.Sync(f.dir))
}

// claim sets disk space aside for the only writer of a file.
func (f *Files) claim(id string, size int64) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if _, busy := f.writing[id]; busy {
		return model.Errorf(model.CodeConcurrentTask, "the server is already receiving backup %s", id)
	}
	var disk syscall.Statfs_t
	if err := syscall.Statfs(f.dir, &disk); err != nil {
		return fmt.Errorf("get the free space for backups: %w", err)
	}
	free := int64(disk.Bavail)*disk.Bsize - minFree
	for _, claimed := range f.writing {
		free -= claimed
	}
	if size > free {
		return model.Errorf(model.CodeStorageFull, "the backup would leave less than %d MiB free on the server's disk", minFree>>20).
			WithAction("ask an operator to free space in the server's data directory")
	}
	f.writing[id] = size
	return nil
}

func (f *Files) release(id string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.writing, id)
}

// read decrypts this replica's copy. It fails if the file was changed or truncated.
func (f *Files) read(b *model.ClusterBackup, w io.Writer) error {
	config, err := f.encryption(b.ID)
	if err != nil {
		return err
	}
	file, err := os.Open(f.path(b.ID))
	if errors.Is(err, fs.ErrNotExist) {
		return model.Errorf(model.CodeBackupNotFound, "this server does not have the file of backup %s", b.Name)
	} else if err != nil {
		return err
	}
	defer file.Close()
	plain, err := sio.DecryptReader(file, config)
	if err == nil {
		_, err = io.CopyN(w, plain, b.Size)
	}
	return err
}

// verify makes sure that this replica has an intact copy, if necessary from another replica.
func (f *Files) verify(ctx context.Context, b *model.ClusterBackup) error {
	err := f.read(b, io.Discard)
	if err == nil {
		return nil
	}
	failures := []error{err}
	for _, id := range b.Replicas {
		if id == f.replica || f.peers == nil {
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
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	from, err := store.Replicas.Get(f.Store, replica)
	if err != nil {
		return err
	}
	body, err := f.peers.BackupFile(ctx, from.Endpoints, b.ID)
	if err != nil {
		return err
	}
	return errors.Join(f.write(b.ID, b.Size, body), body.Close())
}

// run fetches missing files and deletes those of deleted backups until ctx ends. Every replica
// records its own files, so w is not fenced.
func (f *Files) run(ctx context.Context, w tasks.Writer) {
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

// addPresent enqueues the files on disk, whose backups may have been deleted while this replica was
// down. It skips those that a restore of the store may have forgotten.
func (f *Files) addPresent() error {
	restores, _, err := store.Restores.List(f.Store, store.Query{})
	if err != nil {
		return err
	}
	entries, err := os.ReadDir(f.dir)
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
		return os.RemoveAll(filepath.Dir(f.path(id)))
	} else if err != nil || b.State != model.StateReady {
		return err
	}
	if _, err := os.Stat(f.path(id)); err == nil && slices.Contains(b.Replicas, f.replica) {
		return nil
	}
	missing := f.verify(ctx, b)
	return errors.Join(missing, w.Update(ctx, func(tx *store.Tx) error {
		b, err := store.ClusterBackups.Get(tx, id)
		if err != nil || slices.Contains(b.Replicas, f.replica) == (missing == nil) {
			return store.IgnoreNotFound(err)
		}
		if missing == nil {
			b.Replicas = append(b.Replicas, f.replica)
		} else {
			b.Replicas = slices.DeleteFunc(b.Replicas, func(r string) bool { return r == f.replica })
		}
		return store.ClusterBackups.Put(tx, b)
	}))
}
