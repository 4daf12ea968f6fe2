package declared

import (
	"cmp"
	"fmt"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
)

// The leader of the control plane takes a backup, and loads one into the running cluster. So a
// restore replaces no node, and a cluster without a control plane is restored into a new one.

const (
	backupFile = "/var/lib/pleiad/backup"
	// backupTimeout is the default for each step that handles a backup, in seconds.
	backupTimeout = 3600

	stepLoad        = "load"
	stepReconfigure = "reconfigure"
	// These variables make the steps run again for each backup and each restore.
	backupVariable  = "BACKUP"
	restoreVariable = "RESTORE"
)

// SupportsBackups reports whether the control plane of an image has the scripts for it.
func (k *Kind) SupportsBackups(image *model.NodeImage) bool {
	return image != nil && k.kindOf(image).control().Backup != nil
}

// PlanBackup chooses the leader. A copy of the cluster inherits the secrets that the data may
// depend on, but no CA or signing key, so that no user's credential is valid in both.
func (k *Kind) PlanBackup(v kind.View) (string, kind.Origin, error) {
	c := newCluster(k, &v)
	id, err := c.BackupNode(func(n *node) bool { return c.roleOf(n).Backup != nil })
	if err != nil {
		return "", kind.Origin{}, err
	}
	origin := kind.Origin{Secrets: map[string]kind.Secret{}}
	for name := range k.spec.Secrets {
		if s := v.Secrets[name]; s.Token != "" {
			origin.Secrets[name] = s
		}
	}
	return id, origin, nil
}

// BackupFailure gives up after a few attempts, or if the node is gone.
func (k *Kind) BackupFailure(v kind.View) *model.Error {
	c := newCluster(k, &v)
	return c.Control.BackupFailure(c.backupSteps)
}

// BackupTimeout allows for the role's script and the upload.
func (k *Kind) BackupTimeout() time.Duration {
	return time.Duration(cmp.Or(k.control().Backup.Timeout, backupTimeout)+backupTimeout) * time.Second
}

// PlanRestore accepts a backup of a version from which the cluster could change to its own, if the cluster works.
func (k *Kind) PlanRestore(v kind.View, b *model.ClusterBackup, _ kind.Origin) ([]string, error) {
	if requiredSeries(release{version: b.Version}, release{v.Image.Version, k.spec.Versions}) != "" {
		return nil, model.Errorf(model.CodeInvalidEntity, "backupId: backup %s has version %s, whose data %s may not support", b.Name, b.Version, v.Cluster.Version).
			WithAction("restore it into a new cluster of version %s", b.Version)
	}
	if v.Cluster.Endpoint != "" && !newCluster(k, &v).Control.Responsive() {
		return nil, model.Errorf(model.CodeStateError, "no %s of cluster %s works", k.control().Name, v.Cluster.Name).
			WithAction("restore into a new cluster with 'pleiad cluster create --from-backup %s'", b.Name)
	}
	return nil, nil
}

// Lost returns "", because only a user can create the new cluster that a restore would need.
func (*Kind) Lost(kind.View) string { return "" }

// appendBackup adds the running backup to its node's plan, where a failure cannot affect the cluster.
func (p *planner) appendBackup() {
	for _, n := range p.Control.Nodes {
		if len(n.Plan.Steps) > 0 {
			n.Append(nodestate.LaneBackup, p.backupSteps(n)...)
		}
	}
}

// backupSteps returns the steps of the running backup, if this node takes it.
func (c *cluster) backupSteps(n *node) []plan.Step {
	running, save := c.View.Cluster.Backup, c.roleOf(n).Backup
	if running == nil || running.NodeID != n.Node.VM.ID || save == nil {
		return nil
	}
	step := nodestate.WithVariable(save.step(c.scopeOf(n), "save", "Save the cluster's data"), backupVariable, running.BackupID)
	step.Command.TimeoutSeconds = cmp.Or(save.Timeout, backupTimeout)
	return []plan.Step{pinned(n, step, backupVariable), {ID: "upload-backup", Title: "Upload the backup",
		Transfer: &plan.Transfer{BackupID: running.BackupID, Path: backupFile, Upload: true, TimeoutSeconds: backupTimeout}}}
}

// restoreSteps returns the leader's steps for the running restore. A new cluster is complete first.
func (p *planner) restoreSteps(n *node, in scope) []plan.Step {
	running, r := p.View.Cluster.Restore, p.roleOf(n)
	if running == nil || r.Restore == nil || running.Copy && !n.ToldTo(stepLoad) && !p.Wanted.Every(lifecycle.IsMember) {
		return nil
	}
	started := fmt.Sprint(running.StartedTime)
	load := nodestate.WithVariable(r.Restore.step(in, stepLoad, "Load the backup"), restoreVariable, started)
	load.Command.TimeoutSeconds = cmp.Or(r.Restore.Timeout, backupTimeout)
	return []plan.Step{
		{ID: "download-backup/" + started, Title: "Download the backup", Transfer: &plan.Transfer{BackupID: running.BackupID, Path: backupFile, TimeoutSeconds: backupTimeout}},
		pinned(n, load, restoreVariable),
		// The backup may have replaced what the script has set up.
		nodestate.WithVariable(r.Configure.step(in, stepReconfigure, "Configure "+r.kind.spec.Words.Cluster+" again"), restoreVariable, started),
	}
}

// restoring reports whether the leader has yet to finish a restore. Services may stop for that, so
// nodes are not observed meanwhile: a remedy or another leader would disturb it.
func (c *cluster) restoring() bool {
	running, leader := c.View.Cluster.Restore, c.Control.Leader
	if running == nil || leader == nil {
		return running != nil
	}
	return !leader.Did(stepReconfigure) || nodestate.Variable(leader.Told(stepReconfigure), restoreVariable) != fmt.Sprint(running.StartedTime)
}

// restoredSteps wait until a member works with the restored data.
func (p *planner) restoredSteps(n *node, in scope) []plan.Step {
	running := p.View.Cluster.Restore
	if running == nil || p.restoring() || !n.Member {
		return nil
	}
	return p.roleOf(n).serveSteps(in, fmt.Sprint("restored/", running.StartedTime))
}

// pinned returns the version of a step that a node has done while a variable had the same value, so
// that a change of the cluster's nodes does not repeat it.
func pinned(n *node, step plan.Step, variable string) plan.Step {
	if nodestate.Variable(n.Told(step.ID), variable) != nodestate.Variable(&step, variable) {
		return step
	}
	return n.Once(step)
}
