package losses

import (
	"cmp"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

func (a *assessment) cluster(was, now *model.Cluster) {
	if now == nil || was.Warm || was.State == model.ClusterPendingDelete {
		return
	}
	before := len(a.losses)

	if now.State == model.ClusterPendingDelete {
		a.deletion(now)
	} else {
		a.restore(was, now)
		a.nodes(was, now)
		a.action(was, now)
		noteConversion(a, was, now)
	}
	if len(a.losses) > before {
		a.noteLastBackup(now)
	}
	if now.State == model.ClusterPendingDelete {
		noteUndo(a, now.Undo)
	}

	a.schedule(was, now)
	if len(a.losses) > before {
		a.in(now.ProjectID)
	}
}

func (a *assessment) deletion(cl *model.Cluster) {
	nodes := a.nodesOf(cl, func(*model.VM) bool { return true })
	a.loseData(one(cl.Meta), "cluster %s with its credentials, its history, and the root disks of %s", cl.Name, model.Count(len(nodes), "node"))

	for _, noun := range []string{dataDisk, volume, snapshot} {
		disks := find(a, store.Disks, "clusterId", cl.ID, func(d *model.Disk) bool { return nounOf(d) == noun && !d.Deleting && !d.Blank })
		switch {
		case len(disks) == 0:
		case cl.DeleteVolumes:
			a.loseData(ofDisks(disks), "%s: %s", amount(disks, noun), ofDisks(disks))
		default:
			a.note("The project keeps %s.", amount(disks, noun))
		}

		if noun == volume {
			noteUnsaved(a, disks)
		}
	}
}

func (a *assessment) restore(was, now *model.Cluster) {
	if r := now.Recovery; r != nil && (was.Recovery == nil || was.Recovery.StartedTime != r.StartedTime) {
		survivors := a.nodesOf(now, func(v *model.VM) bool { return slices.Contains(r.Survivors, v.ID) })
		a.loseData(one(now.Meta), "the changes to cluster %s that have not reached %s", now.Name, ofVMs(survivors))
	}

	r := now.Restore
	if r == nil || was.Restore != nil && was.Restore.StartedTime == r.StartedTime {
		return
	}
	b, err := store.ClusterBackups.Get(a.Store, r.BackupID)
	if !a.check(err) {
		return
	}

	if since := cmp.Or(r.Target.Time, b.CreatedTime); r.Target.Latest {
		a.loseData(one(now.Meta), "the changes to cluster %s that are not saved yet", now.Name)
	} else {
		a.loseData(one(now.Meta), "all changes to cluster %s in the last %s, since %s", now.Name, a.age(since), timeText(since))
	}
}

// noteConversion also covers an upgrade that follows a check.
func noteConversion(a *assessment, was, now *model.Cluster) {
	imageID := now.ImageID
	switch {
	case now.UpgradeCheck != nil && was.UpgradeCheck == nil && now.UpgradeCheck.Spec.Start:
		imageID = now.UpgradeCheck.Spec.NewImageID
	case !now.Conversion.Is(model.ConversionWaiting) || now.TaskID == was.TaskID:
		return
	}

	image, err := store.Images.Get(a.Store, imageID)
	if !a.check(err) {
		return
	}

	if k, err := a.Clusters.Kinds.Of(image.Node); err == nil && kind.Converts(k, now.Version, image.Node) {
		a.note("After a rehearsal and a backup, cluster %s is down while its data is converted.", now.Name)
		a.note("It then cannot return to version %s, and its earlier backups can only be restored into a new cluster.", now.Version)
	}
}

// nodes finds those that the cluster removes or replaces from now on.
func (a *assessment) nodes(was, now *model.Cluster) {
	doomed := a.nodesOf(now, func(v *model.VM) bool { return mustGo(now, v) && !mustGo(was, v) })
	if len(doomed) == 0 {
		return
	}
	loseRootDisks(a, doomed)

	// A successor takes over the data disk of its predecessor.
	disks := find(a, store.Disks, "clusterId", now.ID, func(d *model.Disk) bool {
		return d.HasData() && slices.ContainsFunc(doomed, func(v *model.VM) bool { return v.ID == d.NodeID && isRemoved(was, now, v) })
	})
	if len(disks) == 0 {
		return
	}

	lose := a.lose // a resize is refused unless the rest of a control plane or a service has the data
	if slices.ContainsFunc(doomed, func(v *model.VM) bool { return was.Pool(v.Pool) != nil }) {
		lose = a.loseData
	}
	lose(ofDisks(disks), "%s: %s", amount(disks, dataDisk), ofDisks(disks))
	a.note("A data disk is set aside for 30 days unless a healthy node has the same data.")
}

// mustGo reports whether a cluster's spec leads to the deletion of a node.
func mustGo(cl *model.Cluster, v *model.VM) bool {
	isRetired := cl.Restore != nil && slices.Contains(cl.Restore.Retired, v.ID)
	isAbandoned := cl.Recovery != nil && slices.Contains(cl.Recovery.Abandoned, v.ID)
	isOutdated := v.SourceImageID != cl.ImageID && !cl.UpgradeCanceled || cl.ChangesFlavorOf(v)
	upgradeFollows := cl.UpgradeCheck != nil && cl.UpgradeCheck.Spec.Start
	return !isWanted(cl, v) || isRetired || isAbandoned || isOutdated || upgradeFollows || losesNewFlavor(cl, v)
}

// losesNewFlavor reports whether a restore or a recovery will roll back the update that has given a node its flavor.
func losesNewFlavor(cl *model.Cluster, v *model.VM) bool {
	if cl.Update == nil || cl.Restore == nil && cl.Recovery == nil {
		return false
	}

	previous, isChanged := cl.Update.Flavors[v.Pool]
	return isChanged && v.Flavor != previous
}

func isWanted(cl *model.Cluster, v *model.VM) bool {
	group := cl.Group(v.Pool)
	return group != nil && group.Has(v.Number)
}

// isRemoved reports whether a node goes without a successor.
func isRemoved(was, now *model.Cluster, v *model.VM) bool {
	group := now.Group(v.Pool)
	return !isWanted(now, v) && (group == nil || group.Count < was.Group(v.Pool).Count)
}

func (a *assessment) nodesOf(cl *model.Cluster, match func(*model.VM) bool) []*model.VM {
	return find(a, store.VMs, "clusterId", cl.ID, func(v *model.VM) bool { return !v.Deleting && match(v) })
}

func loseRootDisks(a *assessment, nodes []*model.VM) {
	a.lose(ofVMs(nodes), "what is stored only on the root disks of %s: %s", model.Count(len(nodes), "node"), ofVMs(nodes))
}

func ofVMs(all []*model.VM) things {
	return thingsOf(all, func(v *model.VM) model.Meta { return v.Meta })
}

func (a *assessment) action(was, now *model.Cluster) {
	running := now.Action
	if running == nil || was.Action != nil && was.Action.TaskID == running.TaskID {
		return
	}
	described, err := a.Clusters.Types().Describe(now)
	if !a.check(err) {
		return
	}

	node := ofVMs(a.nodesOf(now, func(v *model.VM) bool { return v.ID == running.NodeID }))
	for _, action := range described.Actions {
		if action.Name == running.Name && action.Destroys != "" {
			a.loseData(node, "on node %s: %s", node, action.Destroys)
		}
	}
}

// task covers the operations that record nothing but their task, and go on to replace nodes. It also repeats what a
// restore has found.
func (a *assessment) task(t *model.Task) {
	for _, step := range t.Steps {
		for _, warning := range step.Warnings {
			if warning.Code == model.CodeVolumesGone {
				a.note("The %s.", warning.Message)
			}
		}
	}

	switch t.Operation {
	case model.OpRollOutImage:
		a.lose(things{}, "what is stored only on the root disks of the nodes of each upgraded cluster")
	case model.OpEnterMaintenance:
		nodes := find(a, store.VMs, "hostId", t.Entity.ID, func(v *model.VM) bool { return v.ClusterID != "" && !v.Deleting })
		if len(nodes) > 0 {
			loseRootDisks(a, nodes)
		}
	}
}
