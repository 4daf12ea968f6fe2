package simulation

import (
	"maps"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// Sharded data is modeled as the set of the disks that have a share. The log is then the same on all nodes.

// takeShare is called when a node founds or joins. An empty disk takes the place of one that the cluster has given up.
func takeShare(n *node) {
	w := n.w
	if !w.profile.sharded || w.shares[n.volume()] {
		return
	}

	for _, id := range slices.Sorted(maps.Keys(w.shares)) {
		if d, err := store.Disks.Get(w.store, id); err != nil || d.Deleting || d.IsSetAside() {
			delete(w.shares, id)
			break
		}
	}

	if w.shares == nil {
		w.shares = map[string]bool{}
	}
	w.shares[n.volume()] = true
}

// shed needs another node that works.
func shed(n *node, _ plan.Step) error {
	takes := func(o *node) bool { return o != n && o.works() && n.w.shares[o.volume()] }
	if !n.works() || !slices.ContainsFunc(n.w.existing(), takes) {
		return errBlocked
	}

	delete(n.w.shares, n.volume())
	return nil
}

// forgetShare has the others copy the share of a node that has no successor.
func forgetShare(subject *node, s plan.Step) {
	if slices.Contains(s.Command.Env, "PLEIAD_SUBJECT_REPLACED=false") {
		delete(subject.w.shares, subject.volume())
	}
}

// checkShares looks for a share that is deleted, and for two that are down together although nothing has failed.
func checkShares(w *world) {
	var down []string

	for _, id := range slices.Sorted(maps.Keys(w.shares)) {
		d, err := store.Disks.Get(w.store, id)
		if err != nil || d.IsSetAside() {
			continue
		}
		if d.Deleting && d.Data.Sharded && !w.harmed {
			fail(ruleShards, "disk %s is deleted with its share:\n%s", d.Name, describe(w))
		}

		isServed := slices.ContainsFunc(w.existing(), func(n *node) bool { return n.volume() == id && n.works() })
		if d.HasData() && !isServed {
			down = append(down, d.Name)
		}
	}

	isStarting := w.cluster().State == model.ClusterCreating // from the disks of a deleted cluster
	if len(down) > 1 && !isStarting && !w.harmed && !w.delayed && !w.upgraded {
		fail(ruleShards, "the shares on %q are down together:\n%s", down, describe(w))
	}
}
