package datadisks

import (
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// observe collects the situation of a cluster with these VMs and data disks.
func (k *Keeper) observe(cl *model.Cluster, vms []*model.VM, all []*model.Disk) (situation, error) {
	s := situation{now: k.Now(), generation: cl.DataGeneration}
	if cl.Restore.Rebuilds() {
		s.rebuildStart = cl.Restore.StartedTime
	}
	if cl.TaskID != "" {
		t, err := store.Tasks.Get(k.Store, cl.TaskID)
		if err != nil {
			return s, err
		}
		s.taskStart = t.QueuedTime
	}
	for _, v := range vms {
		if !needsDisk(cl, v) {
			continue
		}
		n := node{vm: v, hostSilent: !k.host(v.HostID).Answers(), disk: diskOf(all, v)}
		if n.disk != nil && !n.attached() {
			n.near = slices.Contains(ledger.HostsOf(k.Store, n.disk), v.HostID)
			var err1, err2 error
			n.obstacle, err1 = k.obstacleOf(n)
			n.attaching, err2 = k.latestTask(n)
			if err := errors.Join(err1, err2); err != nil {
				return s, err
			}
		}
		s.nodes = append(s.nodes, n)
	}
	return s, nil
}

// needsDisk reports whether a cluster wants a node, and the node a data disk.
func needsDisk(cl *model.Cluster, v *model.VM) bool {
	group := cl.Group(v.Pool)
	return v.DataDisk.SizeGB > 0 && !v.Deleting && group != nil && group.Has(v.Number)
}

// host returns nil for a host that was deleted.
func (k *Keeper) host(id string) *model.Host {
	h, err := store.Hosts.Get(k.Store, id)
	if err != nil {
		return nil
	}
	return h
}

// obstacleOf returns what keeps a node from its detached disk: a deleted node that may still write
// to it, or a silent host that a copy needs.
func (k *Keeper) obstacleOf(n node) (*obstacle, error) {
	orphans, _, err := store.Orphans.List(k.Store, store.Query{Index: "disk", Value: n.disk.ID})
	if err != nil {
		return nil, err
	}
	for _, orphan := range orphans {
		if h := k.host(orphan.HostID); h != nil {
			o := obstacleOn(h)
			if !o.silent {
				o.orphan, o.since = orphan.Name, max(o.since, orphan.Since)
			}
			return o, nil
		}
	}
	if n.near {
		return nil, nil
	}
	for _, at := range []*model.DiskPlace{new(n.disk.Place()), n.disk.Left} { // a move waits for the previous one to end
		if at == nil {
			continue
		}
		if h := k.host(at.HostID); h != nil && !h.Answers() {
			return obstacleOn(h), nil
		}
	}
	return nil, nil
}

func obstacleOn(h *model.Host) *obstacle {
	return &obstacle{host: h.Title(), silent: !h.Answers(), since: model.ConditionOf(h.Conditions, model.ConditionReachable).Time}
}

// latestTask returns the latest attempt to attach a node's disk, or nil.
func (k *Keeper) latestTask(n node) (latest *model.Task, err error) {
	all, _, err := store.Tasks.List(k.Store, store.Query{Index: "entityId", Value: n.vm.ID})
	for _, t := range all {
		// Ids grow with time. A task that is older than the disk was for another one.
		if t.Operation == opAttach && t.ID > n.disk.ID && (latest == nil || t.ID > latest.ID) {
			latest = t
		}
	}
	return latest, err
}
