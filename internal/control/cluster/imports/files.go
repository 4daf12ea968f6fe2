package imports

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/blob"
)

// keptFor is how long a file stays after its upload or its last use, so that an import can follow its rehearsal.
const keptFor = time.Hour

// Files keeps uploads on the disk of the server that has received them. They are temporary: their keys are only in
// memory, so a restart forgets them. A cluster has one at a time.
type Files struct {
	tasks.Base
	Dir blob.Dir
	// Limit is the number of bytes that the files of a project can have together.
	Limit int64

	mu  sync.Mutex
	all map[string]*file // by id
}

type file struct {
	blob.Encrypted
	clusterID, projectID string
	size                 int64
	// used is zero during the upload.
	used time.Time
}

func noFile(id string) error {
	return model.Errorf(model.CodeBackupNotFound, "no server has the uploaded file %s, which lasts for an hour or until a restart", model.Clip(id)).
		WithAction("upload it again")
}

// Upload receives a file for an import.
func (s *Service) Upload(ctx context.Context, clusterID string, body io.Reader) (*model.Task, error) {
	cl, err := s.importingCluster(clusterID)
	if err != nil {
		return nil, err
	}

	task := s.CompletedTask(model.OpUploadImport, model.Entity{ID: cl.ID, Kind: "cluster"})
	if err := s.Files.put(ctx, cl, task.ID, body); err != nil {
		return nil, err
	}

	return task, s.Update(ctx, func(tx *store.Tx) error {
		if err := tasks.SetProject(tx, task, cl.ProjectID); err != nil {
			return err
		}
		return store.Tasks.Put(tx, task)
	})
}

// Download writes a file for the node whose import reads it.
func (s *Service) Download(ctx context.Context, nodeID, id string, w io.Writer) error {
	vm, err := store.Lookup(s.Store, store.VMs, nodeID, model.CodeVMNotFound)
	if err != nil {
		return err
	}
	cl, err := store.Clusters.Get(s.Store, vm.ClusterID)
	if err != nil || !cl.ImportsFile(id) || cl.Action.NodeID != nodeID {
		return model.Errorf(model.CodeAccessForbidden, "node %s is not importing the file %q", nodeID, model.Clip(id))
	}

	found := s.Files.use(id)
	if found == nil {
		return noFile(id)
	}
	defer s.Files.use(id)

	_, err = found.Copy(ctx, w)
	return err
}

func (f *Files) put(ctx context.Context, cl *model.Cluster, id string, body io.Reader) error {
	added := &file{Encrypted: blob.Encrypted{In: f.Dir, Name: id, Key: make([]byte, 32)}, clusterID: cl.ID, projectID: cl.ProjectID}
	rand.Read(added.Key)

	f.drop(func(_ string, o *file) bool { return o.clusterID == cl.ID && !o.used.IsZero() })
	f.mu.Lock()
	if f.all == nil {
		f.all = map[string]*file{}
	}
	f.all[id] = added
	f.mu.Unlock()

	if err := added.Put(ctx, counted{body, f, added}); err != nil {
		f.drop(func(_ string, o *file) bool { return o == added })
		return err
	}
	f.use(id)
	return nil
}

// use returns a file, or nil, and starts its time again.
func (f *Files) use(id string) *file {
	f.mu.Lock()
	defer f.mu.Unlock()

	found := f.all[id]
	if found != nil {
		found.used = f.Clock()
	}
	return found
}

// counted fails once the files of its project exceed their limit.
type counted struct {
	io.Reader
	files *Files
	file  *file
}

func (c counted) Read(p []byte) (int, error) {
	n, err := c.Reader.Read(p)

	c.files.mu.Lock()
	defer c.files.mu.Unlock()
	c.file.size += int64(n)

	var total int64
	for _, o := range c.files.all {
		if o.projectID == c.file.projectID {
			total += o.size
		}
	}
	if total > c.files.Limit {
		return 0, model.Errorf(model.CodeQuotaError, "the files for a project's imports can have %d MiB together", c.files.Limit>>20).
			WithAction("compress the file, or import from the running server")
	}
	return n, err
}

func (f *Files) drop(matches func(id string, _ *file) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()

	for id, o := range f.all {
		if !matches(id, o) {
			continue
		}
		delete(f.all, id)
		if err := os.Remove(f.Dir.Path(id)); err != nil && !errors.Is(err, os.ErrNotExist) {
			f.Log.Warn("cannot delete the file of an import", "error", err)
		}
	}
}

// Run deletes the files of an earlier process, and then those that expire, until ctx ends.
func (f *Files) Run(ctx context.Context) {
	f.deleteUnknown()

	for retry.Pause(ctx, time.Minute) {
		f.drop(func(id string, o *file) bool {
			cl, err := store.Clusters.Get(f.Store, o.clusterID)
			isRead := err == nil && cl.ImportsFile(id)
			return !o.used.IsZero() && f.Clock().Sub(o.used) > keptFor && !isRead
		})
	}
}

func (f *Files) deleteUnknown() {
	f.mu.Lock()
	defer f.mu.Unlock()

	if len(f.all) > 0 { // an upload has been quicker, and the next start will do it
		return
	}
	if err := os.RemoveAll(string(f.Dir)); err != nil {
		f.Log.Warn("cannot delete the files of earlier imports", "error", err)
	}
}
