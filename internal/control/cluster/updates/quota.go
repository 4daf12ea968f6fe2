package updates

import (
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// reprice gives each wanted node the cost of its group's flavor, which its successor inherits. It takes
// the quota that is missing for that, and holds what is left over. The caller stores the cluster.
func (u Updater) reprice(tx *store.Tx, cl *model.Cluster) error {
	costs, err := u.NodeCosts(cl)
	if err != nil {
		return err
	}
	nodes, err := nodesOf(tx, cl)
	if err != nil {
		return err
	}
	had, needed := cl.Update.Held, quota.Set{}
	for _, v := range nodes {
		cost, wanted := costs[v.Name]
		if !wanted || slices.Equal(cost.Lines(), v.Cost) {
			continue
		}
		if had, err = ledger.Sum(had, v.Cost); err != nil {
			return err
		}
		if needed, err = needed.Add(cost); err != nil {
			return err
		}
		repriced := *v
		repriced.Cost = cost.Lines()
		if err := store.VMs.Put(tx, &repriced); err != nil {
			return err
		}
	}
	available, err := quota.Parse("held", had)
	if err != nil {
		return err
	}
	cl.Update.Held = available.Over(needed).Lines()
	return charge(tx, cl, needed.Over(available))
}

func charge(tx *store.Tx, cl *model.Cluster, cost quota.Set) error {
	p, err := store.Projects.Get(tx, cl.ProjectID)
	if err != nil || len(cost) == 0 {
		return err
	}
	if err := ledger.ReserveQuota(p, cost); err != nil {
		return err
	}
	if cl.Reserved, err = ledger.Sum(cl.Reserved, cost.Lines()); err != nil {
		return err
	}
	return store.Projects.Put(tx, p)
}

// End forgets the update of a cluster that is ready, if it has one, and returns the quota that was held
// for a rollback. The caller stores the cluster.
func (u Updater) End(tx *store.Tx, cl *model.Cluster) error {
	running := cl.Update
	if cl.Update = nil; running == nil || len(running.Held) == 0 {
		return nil
	}
	p, err := store.Projects.Get(tx, cl.ProjectID)
	if err != nil {
		return err
	}
	if err := u.Ledger.Return(nil, &cl.Reserved, running.Held, cl.ID); err != nil {
		return err
	}
	if err := u.Ledger.ReturnQuota(p, running.Held); err != nil {
		return err
	}
	return store.Projects.Put(tx, p)
}
