package teardown

import (
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/undo"
	"github.com/pleiad/pleiad/internal/control/cluster/datadisks"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// A deleted database starts again from the disk of its primary. That disk has every acknowledged write if the primary is the last
// node to go, because no other can take over then. The restored cluster begins as a cluster of that one node, and then grows.

// newestDisks returns the ids of the data disks that have the newest data of the control plane and of the service, if the
// cluster will be kept.
func (r Remover) newestDisks(cl *model.Cluster, nodes []*model.VM) (ids []string) {
	current := datadisks.Current(r.Store, cl)
	if !cl.Undo.IsSet() || cl.Undo.Newest != nil || len(current) == 0 {
		return cl.Undo.Newest
	}
	if cl.Founders != nil { // the other nodes have not served yet
		return cl.Founders
	}

	rank := r.ranking(cl, nodes)
	slices.SortStableFunc(current, func(a, b *model.Disk) int { return rank(b) - rank(a) })
	for _, group := range []string{"", model.ServiceGroup} {
		if i := slices.IndexFunc(current, func(d *model.Disk) bool { return d.Data.Group == group }); i >= 0 {
			ids = append(ids, current[i].ID)
		}
	}
	return ids
}

// ranking returns a function that is highest for the disk of the primary, and then for those of healthy nodes. It asks the kind,
// because the stored duties are from before the last backup.
func (r Remover) ranking(cl *model.Cluster, nodes []*model.VM) func(*model.Disk) int {
	var d kind.Decision
	k, err1 := r.Types.KindOf(cl)
	view, err2 := r.View(cl)
	if err1 == nil && err2 == nil {
		view.Cluster.State = model.ClusterReady
		d = k.Decide(view)
	}

	return func(disk *model.Disk) int {
		i := slices.IndexFunc(nodes, func(v *model.VM) bool { return slices.Contains(disk.VMs, v.ID) })
		switch {
		case i < 0:
			return 0
		case d.Duties[nodes[i].ID] == model.DutyPrimary:
			return 4
		case nodes[i].Duty == model.DutyPrimary:
			return 3
		case slices.Contains(d.Holders, kind.Holder{NodeID: nodes[i].ID, Healthy: true}):
			return 2
		}
		return 1
	}
}

func noteNewest(tx *store.Tx, clusterID string, disks []string) error {
	cl, err := store.Clusters.Get(tx, clusterID)
	if err != nil || cl.Undo.Newest != nil || !cl.Undo.IsSet() {
		return store.IgnoreNotFound(err)
	}

	cl.Undo.Newest = disks
	return store.Clusters.Put(tx, cl)
}

// inOrderOfDeletion returns the nodes that can be deleted now.
func inOrderOfDeletion(cl *model.Cluster, nodes []*model.VM) []*model.VM {
	others := slices.DeleteFunc(slices.Clone(nodes), func(v *model.VM) bool {
		return slices.ContainsFunc(cl.Undo.Newest, func(id string) bool { return v.Persistent(id) != nil })
	})
	if len(others) == 0 {
		return nodes
	}
	return others
}

// keepOrErase settles the records of a deleted cluster. One that is kept leaves its secrets and its history under its id.
func (r Remover) keepOrErase(tx *store.Tx, cl *model.Cluster) error {
	if !cl.Undo.IsSet() {
		return r.Erase(tx, cl.ID)
	}

	listed := model.Deleted{ProjectID: cl.ProjectID, Type: cl.Type, Owners: policy.ClusterOwners(cl)}
	parts, err := ledger.Kept(r.Store, store.Query{Index: "partOf", Value: cl.ID})
	if err != nil {
		return err
	}
	for _, part := range parts {
		listed.SizeGB += part.Disk.CapacityGB
	}

	return undo.Keep(tx, &model.Remains{ID: cl.ID, Name: cl.Name, Undo: cl.Undo, Cluster: cl}, listed)
}
