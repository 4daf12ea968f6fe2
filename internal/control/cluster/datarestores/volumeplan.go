package datarestores

import (
	"cmp"
	"context"
	"regexp"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/databackups"
	"github.com/pleiad/pleiad/internal/control/cluster/mounts"
	"github.com/pleiad/pleiad/internal/kind/kubeobjects"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

var (
	namespacePattern = regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)
	claimPattern     = regexp.MustCompile(`^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$`)
)

func (q *request) beginVolumes(ctx context.Context) error {
	if len(q.spec.Affinities) > 0 {
		return model.Errorf(model.CodeInvalidEntity, "affinities: a volume is restored on a host of its cluster").WithAction("leave them out")
	}

	cl, err := q.target(q.backup.ClusterID)
	if err != nil {
		return err
	}

	saved, err := q.chosen()
	if err != nil {
		return err
	}
	if q.restore.Copy && len(saved) != 1 {
		return model.Errorf(model.CodeInvalidEntity, "name: backup %s has %s", q.backup.Name, model.Count(len(saved), "volume")).
			WithAction("choose one with --volume")
	}

	for _, p := range saved {
		target, err := claimFor(p, q.spec.Name)
		if err != nil && len(saved) == 1 {
			return err
		}
		if err == nil {
			q.restore.Parts = append(q.restore.Parts, model.RestoredPart{BackupPart: p, Target: target})
		}
	}
	return q.storeVolumes(ctx, cl)
}

// claimFor returns NAMESPACE/NAME of the claim that gets a volume. name is empty for the original.
func claimFor(p model.BackupPart, name string) (string, error) {
	namespace, _, hadClaim := strings.Cut(p.Name, "/")
	target := cmp.Or(name, p.Name)
	if !strings.Contains(target, "/") && hadClaim {
		target = namespace + "/" + target
	}

	if namespace, claim, _ := strings.Cut(target, "/"); namespacePattern.MatchString(namespace) && claimPattern.MatchString(claim) {
		return target, nil
	}
	if name == "" {
		return "", model.Errorf(model.CodeInvalidEntity, "volume %s had no claim", p.Name).WithAction("name one with --name NAMESPACE/NAME")
	}
	return "", model.Errorf(model.CodeInvalidEntity, "name must be NAMESPACE/NAME, in lower-case letters, digits and hyphens (was %q)", model.Clip(name))
}

// target returns the cluster that gets the volumes, and makes its project that of the restore.
func (q *request) target(originalID string) (*model.Cluster, error) {
	cl, err := store.Lookup(q.Store, store.Clusters, cmp.Or(q.spec.ClusterID, originalID), model.CodeClusterNotFound)
	if err != nil && q.spec.ClusterID == "" {
		return nil, model.Errorf(model.CodeClusterNotFound, "the cluster of backup %s is deleted", q.backup.Name).WithAction("choose another one with --cluster")
	}
	if err != nil {
		return nil, err
	}

	if err := mounts.CheckSupported(cl); err != nil {
		return nil, err
	}
	if err := tasks.CheckWorked(cl, model.OpRestoreData); err != nil {
		return nil, err
	}

	q.restore.ClusterID, q.restore.ProjectID = cl.ID, cl.ProjectID
	return cl, q.checkProject()
}

// storeVolumes decides from the records which volumes the restore may replace, so that a preview can name them.
func (q *request) storeVolumes(ctx context.Context, cl *model.Cluster) error {
	if len(q.restore.Parts) > 0 && cl.AddOn("storage") == nil {
		return model.Errorf(model.CodeUnsupported, "cluster %s does not have the add-on storage", cl.Name).
			WithAction("run 'pleiad cluster add-on enable %s storage'", cl.Name)
	}

	present, err := databackups.Volumes(q.Store, cl.ID)
	if err != nil {
		return err
	}

	for i := range q.restore.Parts {
		part := &q.restore.Parts[i]
		for _, d := range present { // the newest comes last
			isOriginal := d.ID == part.DiskID && part.Target == part.Name && part.Replaces == ""
			if (isOriginal || d.ClaimName() == part.Target) && !q.restore.Copy {
				part.Replaces = d.ID
			}
		}
	}

	return q.Update(ctx, func(tx *store.Tx) error {
		if err := databackups.CheckQuota(tx, cl.ProjectID, q.restore.Parts, quota.Set{}); err != nil {
			return err
		}
		return q.store(tx, replacesAny(q.restore.Parts))
	})
}

// RestoreNamespace starts the restore of one namespace in a cluster's backup, with the volumes that the backup has of it.
func (s *Service) RestoreNamespace(ctx context.Context, id string, spec model.NamespaceRestoreSpec) (*model.Task, error) {
	b, err := store.Lookup(s.Store, store.ClusterBackups, id, model.CodeBackupNotFound)
	if err != nil {
		return nil, err
	}

	to := cmp.Or(spec.Name, spec.Namespace)
	if err := checkNamespaces(b, spec.Namespace, to); err != nil {
		return nil, err
	}

	q := &request{Service: s, spec: model.DataRestoreSpec{ClusterID: spec.ClusterID, SkipLastBackup: spec.SkipLastBackup}}
	q.backup = &model.DataBackup{Meta: b.Meta, State: b.State, ProjectID: b.ProjectID, TenantID: b.TenantID}
	q.restore, q.task = s.NewRestore(b.ID, b.ClusterID, b.ProjectID, model.Entity{ID: b.ID, Kind: b.Kind})
	q.restore.Namespace, q.restore.NewNamespace, q.restore.Copy = spec.Namespace, to, spec.Name != ""

	cl, err := q.target(b.ClusterID)
	if err != nil {
		return nil, err
	}
	if err := q.addVolumesOfNamespace(ctx); err != nil {
		return nil, err
	}
	return q.task, q.storeVolumes(ctx, cl)
}

func checkNamespaces(b *model.ClusterBackup, names ...string) error {
	if err := mounts.CheckSupported(&model.Cluster{Meta: model.Meta{Name: b.ClusterName}, Type: b.Type}); err != nil {
		return err
	}
	if b.State != model.StateReady {
		return model.Errorf(model.CodeStateError, "backup %s is still running", b.Name).WithAction("wait until it is READY")
	}

	for _, name := range names {
		if !namespacePattern.MatchString(name) {
			return model.Errorf(model.CodeInvalidEntity, "a namespace's name has lower-case letters, digits and hyphens (was %q)", model.Clip(name))
		}
		if kubeobjects.IsSystem(name) {
			return model.Errorf(model.CodeInvalidEntity, "namespace %s belongs to Kubernetes or to an add-on", name).
				WithAction("restore one of its volumes with --volume, or the whole cluster")
		}
	}
	return nil
}

func (q *request) addVolumesOfNamespace(ctx context.Context) error {
	data, err := store.DataBackups.Get(q.Store, q.backup.ID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	if err := q.checkReadable(ctx, data); err != nil {
		return err
	}

	for _, p := range data.Saved() {
		if claim, isInside := strings.CutPrefix(p.Name, q.restore.Namespace+"/"); isInside {
			q.restore.Parts = append(q.restore.Parts, model.RestoredPart{BackupPart: p, Target: q.restore.NewNamespace + "/" + claim})
		}
	}
	return nil
}
