package declared

import (
	"cmp"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// restorer answers the controller's questions about the backups of a kind.
type restorer struct{ kind *Kind }

// BackupMethod returns what the kind of an image declares.
func (r restorer) BackupMethod(image *model.NodeImage) kind.BackupMethod {
	return r.kind.kindOf(image).spec.Backups
}

// SupportsBackups reports whether the control plane of an image has the scripts for it.
func (r restorer) SupportsBackups(image *model.NodeImage) bool {
	return image != nil && r.kind.kindOf(image).control().Backup != nil
}

// PlanBackup chooses the leader. A copy of the cluster inherits the secrets that the data may
// depend on, but no CA or signing key, so that no user's credential is valid in both.
func (r restorer) PlanBackup(v kind.View) (string, kind.Origin, error) {
	c := newCluster(r.kind, &v)
	id, err := c.BackupNode(func(n *node) bool { return c.roleOf(n).Backup != nil })
	if err != nil {
		return "", kind.Origin{}, err
	}

	parts, err := partNodes(c)
	if err != nil {
		return "", kind.Origin{}, err
	}

	origin := kind.Origin{Parts: parts, Secrets: map[string]kind.Secret{}}
	for name := range r.kind.spec.Secrets {
		if s := v.Secret(name); s.Token != "" {
			origin.Secrets[name] = s
		}
	}
	return id, origin, nil
}

// BackupSteps implements kind.Restorer.
func (r restorer) BackupSteps(v kind.View) []plan.Step {
	c := newCluster(r.kind, &v)
	return lifecycle.BackupSteps(c.Cluster, c.backupSteps)
}

// BackupFailure gives up after a few attempts, or if the node is gone.
func (r restorer) BackupFailure(v kind.View) *model.Error {
	c := newCluster(r.kind, &v)
	return lifecycle.BackupFailure(c.Cluster, c.backupSteps)
}

// BackupTimeout allows for the role's script and the upload.
func (r restorer) BackupTimeout() time.Duration {
	return time.Duration(cmp.Or(r.kind.control().Backup.Timeout, backupTimeout)+backupTimeout) * time.Second
}

// PlanRestore accepts a backup if the cluster works.
func (r restorer) PlanRestore(v kind.View, b *model.ClusterBackup, _ kind.Origin) ([]string, error) {
	if err := r.checkBackup(v, b); err != nil || v.Cluster.Endpoint == "" {
		return nil, err
	}
	if c := newCluster(r.kind, &v); !c.Control.Responsive() || lifecycle.NeedsRecovery(c.Cluster) {
		if d := v.Cluster.Disruptions.First(func(d model.Disruption) bool { return d.Pool == "" && d.InTime(v.Now) }); d != nil {
			return nil, model.Errorf(model.CodeStateError, "cluster %s cannot load a backup while %s", v.Cluster.Name, d).
				WithAction("wait until 'pleiad cluster show %[1]s' no longer lists that; if it does not end, see 'pleiad cluster recover %[1]s --dry-run'", v.Cluster.Name)
		}
		return nil, model.Errorf(model.CodeStateError, "no %s of cluster %s works", r.kind.control().Name, v.Cluster.Name).
			WithAction("see 'pleiad cluster recover %s --dry-run', or run 'pleiad cluster create --from-backup %s'", v.Cluster.Name, b.Name)
	}
	return nil, nil
}

// checkBackup accepts a backup of a version from which the cluster could change to its own.
func (r restorer) checkBackup(v kind.View, b *model.ClusterBackup) error {
	if requiredSeries(release{version: b.Version}, release{r.dataVersion(v.Cluster, v.Image), r.kind.spec.Versions}) != "" {
		return model.Errorf(model.CodeInvalidEntity, "backupId: backup %s has version %s, whose data %s may not support", b.Name, b.Version, v.Cluster.Version).
			WithAction("restore it into a new cluster of version %s", b.Version)
	}
	if !r.canRead(v, b) {
		return model.Errorf(model.CodeInvalidEntity, "backupId: backup %s has the format %s, which the cluster's image is too old to read", b.Name, b.Format).
			WithAction("choose a newer image with --image-id, or move all nodes to one with 'pleiad cluster change-version CLUSTER --image-id IMAGE'")
	}
	return nil
}

// canRead reports whether the cluster's image and those of its nodes can read a backup.
func (r restorer) canRead(v kind.View, b *model.ClusterBackup) bool {
	tooOld := func(n kind.Node) bool { return n.Image != nil && !r.kind.kindOf(n.Image).spec.streams() }
	return b.Format == "" || r.kind.spec.streams() && !slices.ContainsFunc(v.Nodes, tooOld)
}

// BeforeRestore reports whether the leader is still unpacking the backup.
func (r restorer) BeforeRestore(v kind.View) bool {
	c := newCluster(r.kind, &v)
	unpacks := func(n *node) bool { return n.ToldTo(stepUnpack) && !n.Did(stepUnpack) }
	return !v.Cluster.Restore.Rebuilds() && c.Control.Nodes.Any(unpacks) && !c.Control.Nodes.Any(func(n *node) bool { return n.ToldTo(stepLoad) })
}

// Lost returns "", because only a user can decide to give up the data of the nodes.
func (restorer) Lost(kind.View) string { return "" }
