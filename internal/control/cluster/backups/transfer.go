package backups

import (
	"context"
	"io"
	"slices"

	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// DownloadBackup writes a backup, or its base, for a control plane node that a running restore or test has told to load it.
func (s *Service) DownloadBackup(ctx context.Context, nodeID, id string, w io.Writer) error {
	vm, cl, err := nodeOf(s.Store, nodeID)
	if err != nil {
		return err
	}
	if cl.RestoreTest.Reads(id) && cl.RestoreTest.NodeID == nodeID {
		return s.ExportBackup(ctx, id, w)
	}

	forbidden := model.Errorf(model.CodeAccessForbidden, "node %s is not restoring backup %q", nodeID, model.Clip(id))
	if needed := cl.Restore != nil && (id == cl.Restore.BackupID || id == cl.Restore.BaseID); !needed || vm.Pool != "" {
		return forbidden
	}
	if told, err := toldToDownload(s.Store, nodeID, cl.Restore.BackupID); err != nil {
		return err
	} else if !told {
		return forbidden
	}
	return s.ExportBackup(ctx, id, w)
}

func toldToDownload(r store.Reader, nodeID, id string) (bool, error) {
	p, err := nodes.Plans.Get(r, nodeID)
	if err != nil {
		return false, store.IgnoreNotFound(err)
	}
	return slices.ContainsFunc(p.Steps, func(s plan.Step) bool { return s.Downloads() == id }), nil
}

// ExportBackup writes a backup for its owner.
func (s *Service) ExportBackup(ctx context.Context, id string, w io.Writer) error {
	return s.Files.Export(ctx, id, w)
}

// ExportToReplica writes a complete backup, or a received part of a running one, for another replica.
func (s *Service) ExportToReplica(ctx context.Context, id string, w io.Writer) error {
	return s.Files.ExportToReplica(ctx, id, w)
}

// KeyOf returns the key of a backup's files.
func KeyOf(r store.Reader, id string) ([]byte, error) {
	hidden, err := store.Lookup(r, Secrets, id, model.CodeBackupNotFound)
	if err != nil {
		return nil, err
	}
	return hidden.Key, nil
}

// OriginOf returns what a backup knows of its cluster.
func OriginOf(r store.Reader, id string) (kind.Origin, error) {
	hidden, err := store.Lookup(r, Secrets, id, model.CodeBackupNotFound)
	if err != nil {
		return kind.Origin{}, err
	}
	return hidden.Origin, nil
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
func (s *Service) Run(ctx context.Context) { s.Files.Run(ctx, s.Writer) }
