package backups

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// DefaultLimit is the default of Service.Limit.
const DefaultLimit = 10 << 30

// UploadBackup receives size bytes from the node that takes a backup, and completes the backup.
func (s *Service) UploadBackup(ctx context.Context, nodeID, id string, size int64, r io.Reader) error {
	if size <= 0 {
		return model.Errorf(model.CodeInvalidEntity, "Content-Length must be 1 or more (was %d)", size)
	}
	displaced, err := s.reserve(ctx, nodeID, id, size)
	if err != nil {
		return err
	}
	if err := s.Files.write(id, size, r); err != nil {
		return err
	}
	defer s.Files.queue.Add(id) // deletes the file if the backup was canceled in the meantime
	err = s.Update(ctx, func(tx *store.Tx) error {
		b, err := assigned(tx, nodeID, id)
		if err != nil {
			return err
		}
		b.State, b.Replicas = model.StateReady, []string{s.Files.replica}
		return errors.Join(store.ClusterBackups.Put(tx, b), s.end(tx, b, nil))
	})
	if err == nil {
		s.displace(ctx, displaced)
	}
	return err
}

// displace deletes the backups whose room a complete one has taken. If that fails, the next backup
// finds them again.
func (s *Service) displace(ctx context.Context, displaced []*model.ClusterBackup) {
	// The node hangs up as soon as its plan no longer has the upload.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	for _, b := range displaced {
		s.Log.Info("deleting a scheduled backup to make room", "cluster", b.ClusterID, "backup", b.ID)
		if err := removeUnused(ctx, s.Writer, b.ID); err != nil {
			s.Log.Warn("cannot delete a backup", "backup", b.ID, "error", err)
		}
	}
}

// reserve counts a backup against its project's limit, and returns those that must make room for it.
// It records the size before it adds up all sizes, so that concurrent uploads see each other.
func (s *Service) reserve(ctx context.Context, nodeID, id string, size int64) ([]*model.ClusterBackup, error) {
	var incoming model.ClusterBackup
	err := s.Update(ctx, func(tx *store.Tx) error {
		b, err := assigned(tx, nodeID, id)
		if err != nil {
			return err
		}
		if b.Size != 0 && b.Size != size {
			return model.Errorf(model.CodeInvalidEntity, "Content-Length must be %d, as in the first attempt (was %d)", b.Size, size)
		}
		incoming = *b
		incoming.Size, b.Size = size, min(size, s.Limit) // a false size must not overflow the sum
		return store.ClusterBackups.Put(tx, b)
	})
	if err != nil {
		return nil, err
	}
	all, _, err := store.ClusterBackups.List(s.Store, store.Query{Index: "projectId", Value: incoming.ProjectID})
	if err != nil {
		return nil, err
	}
	others := slices.DeleteFunc(slices.Clone(all), func(b *model.ClusterBackup) bool { return b.ID == id })
	displaced, cause := makeRoom(&incoming, others, s.Limit)
	if cause != nil {
		return nil, errors.Join(cause, s.Update(ctx, func(tx *store.Tx) error { return s.fail(tx, id, cause) }))
	}
	return displaced, nil
}

// assigned returns a running backup if this node takes it.
func assigned(r store.Reader, nodeID, id string) (*model.ClusterBackup, error) {
	_, cl, err := nodeOf(r, nodeID)
	if err != nil {
		return nil, err
	}
	if cl.Backup == nil || *cl.Backup != (model.RunningBackup{BackupID: id, NodeID: nodeID}) {
		return nil, model.Errorf(model.CodeAccessForbidden, "node %s is not taking backup %q", nodeID, model.Clip(id))
	}
	return store.ClusterBackups.Get(r, id)
}

// DownloadBackup writes a backup for a control plane node that a running restore has told to load it.
func (s *Service) DownloadBackup(nodeID, id string, w io.Writer) error {
	vm, cl, err := nodeOf(s.Store, nodeID)
	if err != nil {
		return err
	}
	told, err := toldToDownload(s.Store, nodeID, id)
	if err != nil {
		return err
	}
	if cl.Restore == nil || cl.Restore.BackupID != id || vm.Pool != "" || !told {
		return model.Errorf(model.CodeAccessForbidden, "node %s is not restoring backup %q", nodeID, model.Clip(id))
	}
	return s.ExportBackup(id, w)
}

func toldToDownload(r store.Reader, nodeID, id string) (bool, error) {
	p, err := nodes.Plans.Get(r, nodeID)
	if err != nil {
		return false, store.IgnoreNotFound(err)
	}
	return slices.ContainsFunc(p.Steps, func(s plan.Step) bool {
		return s.Transfer != nil && s.Transfer.BackupID == id && !s.Transfer.Upload
	}), nil
}

// ExportBackup writes a backup for another replica.
func (s *Service) ExportBackup(id string, w io.Writer) error {
	b, err := store.Lookup(s.Store, store.ClusterBackups, id, model.CodeBackupNotFound)
	if err != nil {
		return err
	}
	return s.Files.read(b, w)
}

func nodeOf(r store.Reader, id string) (*model.VM, *model.Cluster, error) {
	vm, err := store.Lookup(r, store.VMs, id, model.CodeVMNotFound)
	if err != nil {
		return nil, nil, err
	}
	cl, err := store.Lookup(r, store.Clusters, vm.ClusterID, model.CodeClusterNotFound)
	return vm, cl, err
}

// Run keeps this replica's files in sync with the store until ctx ends.
func (s *Service) Run(ctx context.Context) { s.Files.run(ctx, s.Writer) }
