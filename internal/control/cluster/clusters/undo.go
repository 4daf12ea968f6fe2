package clusters

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/history"
	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/undo"
	"github.com/pleiad/pleiad/internal/control/cluster/datadisks"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// A deleted database starts again from the disk of its primary. That disk has every acknowledged write if the primary is the last
// node to go, because no other can take over then. The restored cluster begins as a cluster of that one node, and then grows.

// newestDisks returns the ids of the data disks that have the newest data of the control plane and of the service, if the
// cluster will be kept.
func (r *Reconciler) newestDisks(cl *model.Cluster, nodes []*model.VM) (ids []string) {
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
func (r *Reconciler) ranking(cl *model.Cluster, nodes []*model.VM) func(*model.Disk) int {
	var d kind.Decision
	k, err1 := r.KindOf(cl)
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
func keepOrErase(tx *store.Tx, cache store.Reader, cl *model.Cluster) error {
	if !cl.Undo.IsSet() {
		return Erase(tx, cl.ID)
	}

	listed := model.Deleted{ProjectID: cl.ProjectID, Type: cl.Type, Owners: policy.ClusterOwners(cl)}
	parts, err := ledger.Kept(cache, store.Query{Index: "partOf", Value: cl.ID})
	if err != nil {
		return err
	}
	for _, part := range parts {
		listed.SizeGB += part.Disk.CapacityGB
	}

	return undo.Keep(tx, &model.Remains{ID: cl.ID, Name: cl.Name, Undo: cl.Undo, Cluster: cl}, listed)
}

// Erase deletes the secrets and the history of a cluster that is gone.
func Erase(tx *store.Tx, id string) error {
	return errors.Join(store.IgnoreNotFound(Secrets.Delete(tx, id)), deployment.PutAccounts(tx, id, nil), history.Forget(tx, id))
}

// Bequeath moves the secrets and the history of a deleted cluster to the one that takes its place. The certificates of
// nodes stay behind, because they name old addresses.
func Bequeath(tx *store.Tx, fromID, toID string) error {
	s, err := Secrets.Get(tx, fromID)
	if errors.Is(err, store.ErrNotFound) {
		s = &clusterSecrets{}
	} else if err != nil {
		return err
	}

	heir := &clusterSecrets{ClusterID: toID, Secrets: map[string]kind.Secret{}, Passwords: s.Passwords}
	for name, secret := range s.Secrets {
		if !isLeaf(secret) {
			heir.Secrets[name] = secret
		}
	}

	if err := errors.Join(Secrets.Put(tx, heir), history.Copy(tx, fromID, toID)); err != nil {
		return err
	}
	return Erase(tx, fromID)
}

func isLeaf(s kind.Secret) bool {
	block, _ := pem.Decode(s.Certificate)
	if block == nil {
		return false
	}
	certificate, err := x509.ParseCertificate(block.Bytes)
	return err == nil && !certificate.IsCA
}

// keepFounders hides from a kind the nodes that must wait until the founders of a restored cluster serve.
func keepFounders(r store.Reader, v *kind.View) error {
	for _, id := range v.Cluster.Founders {
		d, err := store.Lookup(r, store.Disks, id, model.CodeDiskNotFound)
		if err != nil {
			return err
		}
		founder, err := store.Lookup(r, store.VMs, d.NodeID, model.CodeVMNotFound)
		if err != nil {
			return err
		}

		group := v.Cluster.Group(founder.Pool)
		waits := func(n kind.Node) bool {
			return n.VM.Pool == founder.Pool && n.VM.ID != founder.ID && group.Has(n.VM.Number)
		}
		v.Nodes = slices.DeleteFunc(v.Nodes, waits)
		*group = model.NodeGroup{Flavor: group.Flavor, DiskFlavor: group.DiskFlavor}.With(founder.Number)
	}
	return nil
}

// holdSteps keeps the steps of a task open while a decision is only about the founders.
func holdSteps(progress map[string]kind.Progress) map[string]kind.Progress {
	held := map[string]kind.Progress{}
	for step, p := range progress {
		if p.State != model.TaskCompleted {
			held[step] = p
		}
	}
	return held
}
