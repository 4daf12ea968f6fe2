package backups

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/backupfiles"
	"github.com/pleiad/pleiad/internal/control/cluster/changelogs"
	"github.com/pleiad/pleiad/internal/control/cluster/contents"
	"github.com/pleiad/pleiad/internal/control/cluster/copies"
	"github.com/pleiad/pleiad/internal/control/infra/buckets"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// holdLimit is how long planned work on a node waits for a backup that a user has asked for.
const holdLimit = time.Hour

// draft is a backup that has not begun.
type draft struct {
	kind.BackupMethod
	backup *model.ClusterBackup
	hidden *secret
	// taskID is empty for a scheduled backup.
	taskID       string
	skipsVolumes bool
}

// plan returns a new backup of a cluster.
func (c *Core) plan(cl *model.Cluster) (draft, error) {
	k, v, err := c.view(cl)
	if err != nil {
		return draft{}, err
	}
	return c.planIn(k, v)
}

// stamp returns the time for the name of a backup.
func (c *Core) stamp() string { return c.Clock().UTC().Format("20060102-150405") }

func (c *Core) planIn(k kind.Restorer, v kind.View) (draft, error) {
	cl := v.Cluster
	b := &model.ClusterBackup{
		Meta:  c.NewMeta(noun, fmt.Sprintf("%.47s-%s", cl.Name, c.stamp())),
		State: model.StateCreating, ProjectID: cl.ProjectID, ClusterID: cl.ID, ClusterName: cl.Name,
		Type: cl.Type, Version: cl.Version, PodCIDR: cl.PodCIDR, ServiceCIDR: cl.ServiceCIDR, Converged: cl.Converged, DiskSizeGB: cl.DiskSizeGB,
		Settings: maps.Clone(cl.Settings), DataDiskGB: cl.DataDiskGB,
	}
	described, err := c.Clusters.Types().Describe(cl)
	if err != nil {
		return draft{}, err
	}
	maps.DeleteFunc(b.Settings, func(name, _ string) bool { return slices.Contains(described.OwnSettings, name) })
	b.RoleCounts = roleCounts(cl, described)
	if b.BucketID, err = c.Buckets.CurrentID(); err != nil {
		return draft{}, err
	}
	for _, p := range cl.Pools {
		p.Numbers = nil // a copy numbers its own nodes
		b.Pools = append(b.Pools, p)
	}
	hidden := &secret{BackupID: b.ID, Key: make([]byte, 32), AddOns: model.AddOnValues{}}
	for _, a := range cl.AddOns {
		hidden.AddOns[a.Name] = a.Values
	}
	if hidden.Volumes, err = claimsOf(c.Store, cl.ID); err != nil {
		return draft{}, err
	}
	b.Original, hidden.Outbound = copies.Record(c.Store, cl)
	rand.Read(hidden.Key)
	if hidden.NodeID, hidden.Origin, err = k.PlanBackup(v); err != nil {
		return draft{}, err
	}
	// During an upgrade, the node can have another image than its cluster.
	node := v.Nodes[slices.IndexFunc(v.Nodes, func(n kind.Node) bool { return n.VM.ID == hidden.NodeID })]
	method := k.BackupMethod(cmp.Or(node.Image, v.Image))
	b.Format, b.Parts = method.Format, newParts(hidden.NodeID, hidden.Origin.Parts)
	return draft{BackupMethod: method, backup: b, hidden: hidden}, nil
}

// roleCounts returns the sizes that a copy of a cluster inherits, apart from those of its workers' pools.
func roleCounts(cl *model.Cluster, k model.ClusterKind) map[string]int {
	if k.Has(model.FeatureSharedService) {
		return nil // the copy chooses where its service runs, which limits the size of its control plane
	}
	counts := map[string]int{}
	for _, role := range k.Roles {
		if g := cl.GroupOf(role); g != nil && role.Group != model.GroupWorkers {
			counts[role.Name] = g.Count
		}
	}
	return counts
}

// inService reports whether a cluster has a state that is worth saving.
func inService(cl *model.Cluster) bool {
	isReplaced := cl.Restore != nil || cl.Conversion.Is(model.ConversionConverting)
	return cl.Endpoint != "" && !isReplaced && !cl.Warm && cl.State != model.ClusterCreating && cl.State != model.ClusterPendingDelete
}

// begin stores a new backup. It replaces a scheduled one that is running, so that the schedule
// never makes a user's request fail.
func (c *Core) begin(tx *store.Tx, d draft) error {
	cl, err := store.Lookup(tx, store.Clusters, d.backup.ClusterID, model.CodeClusterNotFound)
	if err != nil {
		return err
	}
	if err := c.beginIn(tx, cl, d); err != nil {
		return err
	}
	return store.Clusters.Put(tx, cl)
}

// beginIn is like begin, but the caller stores the cluster.
func (c *Core) beginIn(tx *store.Tx, cl *model.Cluster, d draft) (err error) {
	b := d.backup
	if !inService(cl) {
		return cmp.Or[error](tasks.Admit(tx, cl, opCreate),
			model.Errorf(model.CodeStateError, "cluster %s is being created, restored, converted or deleted", cl.Name).WithAction("%s", tasks.UntilReady(cl)))
	}

	running := &model.RunningBackup{BackupID: b.ID, NodeID: d.hidden.NodeID, PartNodeIDs: d.hidden.Origin.Parts}
	for _, id := range running.NodeIDs() {
		if leaving := cl.Disruptions.Departure(id); leaving.Granted() {
			return model.Errorf(model.CodeStateError, "no node can take a backup while %s", leaving).
				WithAction("try again when 'pleiad node list %s' shows a node that is Ready", cl.Name)
		}
	}

	if cl.Backup != nil {
		other, err := store.ClusterBackups.Get(tx, cl.Backup.BackupID)
		if err != nil {
			return err
		}
		if !other.Scheduled {
			return model.Errorf(model.CodeConcurrentTask, "backup %s of cluster %s is still running", other.Name, cl.Name).
				WithAction("wait for it, or cancel it with 'pleiad cluster backup delete %s'", other.ID)
		}
		if err := remove(tx, c.Contents, other.ID, nil); err != nil {
			return err
		}
	}
	// Without new backups, a log could never be shortened. A restore ends it.
	if d.Log && (!cl.BackupSchedule.Disabled || b.Precedes == model.PrecedesRestore) {
		if err := changelogs.Continue(tx, b); err != nil {
			return err
		}
	}
	if d.Incremental {
		if b.BaseID, err = c.baseID(tx, cl, d); err != nil {
			return err
		}
	}

	running.BaseID, running.SkipsVolumes = b.BaseID, d.skipsVolumes
	cl.Backup = running
	if !b.Scheduled {
		cl.Backup.TaskID, cl.Backup.HoldsUntil = d.taskID, c.Now()+holdLimit.Milliseconds()
	}
	return errors.Join(store.ClusterBackups.Put(tx, b), Secrets.Put(tx, d.hidden))
}

// fail deletes a backup, unless it is no longer running.
func (c *Core) fail(tx *store.Tx, id string, cause *model.Error) error {
	b, err := store.ClusterBackups.Get(tx, id)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	if b.State != model.StateCreating {
		return c.Contents.Abort(tx, id, cause)
	}
	return errors.Join(remove(tx, c.Contents, id, nil), c.end(tx, b, cause))
}

// end records the outcome of a backup in its task and its cluster. A nil cause means success.
func (c *Core) end(tx *store.Tx, b *model.ClusterBackup, cause *model.Error) error {
	err := c.ChangeOpen(tx, b.ID, opCreate, func(t *model.Task) {
		if !tasks.HasOpenStep(t, model.OpBackUpData) { // otherwise its volumes end it
			tasks.End(t, cause, c.Now())
		}
	})
	if err != nil {
		return err
	}

	cl, err := store.Clusters.Get(tx, b.ClusterID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	if err := c.concludeLast(tx, cl, b, cause); err != nil {
		return err
	}

	wasLast := cl.AwaitsLastBackup()
	cl.Backup = nil
	if wasLast { // it says nothing about the state that follows
		return store.Clusters.Put(tx, cl)
	}

	if cause == nil {
		c.setCondition(cl, "True", "Completed", "the last backup is "+b.Name)
	} else {
		since := max(model.ConditionOf(cl.Conditions, model.ConditionBackedUp).Time, cl.CreatedTime)
		c.setCondition(cl, "False", string(cause.Code), cause.Error())
		if !b.Scheduled { // its failure must not postpone the next scheduled backup
			cl.Conditions[len(cl.Conditions)-1].Time = since
		}
	}
	return store.Clusters.Put(tx, cl)
}

// setCondition always updates the condition's time, because the schedule counts from there.
func (c *Core) setCondition(cl *model.Cluster, status, reason, message string) {
	others := slices.DeleteFunc(slices.Clone(cl.Conditions), func(o model.Condition) bool { return o.Type == model.ConditionBackedUp })
	cl.Conditions = append(others, model.Condition{Type: model.ConditionBackedUp, Status: status, Reason: reason, Message: message, Time: c.Now()})
}

// remove deletes a backup's records. The error is StateError while a restore or another backup needs them.
// why is nil unless a user has asked.
func remove(tx *store.Tx, volumes *contents.Core, id string, why *model.Error) error {
	b, err := store.ClusterBackups.Get(tx, id)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	if b.DeletionProtection && b.State == model.StateReady {
		return model.DeletionProtected(noun, "'pleiad cluster backup unprotect %s'", b.Meta)
	}
	if err := checkNoIncrements(tx, b); err != nil {
		return err
	}
	users, _, err := store.Clusters.List(tx, store.Query{Index: "restore", Value: id})
	if err != nil {
		return err
	}
	if len(users) > 0 {
		return model.Errorf(model.CodeStateError, "cluster %s is being restored from this backup", users[0].Name).
			WithAction("%s", tasks.UntilReady(users[0]))
	}
	if err := volumes.Delete(tx, id, why); err != nil {
		return err
	}

	if err := buckets.Discard(tx, b.BucketID, backupfiles.Folder(b)); err != nil {
		return err
	}
	return errors.Join(store.ClusterBackups.Delete(tx, id), store.IgnoreNotFound(Secrets.Delete(tx, id)))
}
