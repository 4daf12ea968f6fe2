package sets

import (
	"cmp"
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/control/files/drift"
	"github.com/pleiad/pleiad/internal/control/files/objects"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// askHosts adds to the plan how the VMs of its objects differ on their hosts. v must be the real store's view.
func (p *planner) askHosts(ctx context.Context, hosts drift.Inspector, v objects.View, items []*item) {
	var all []*model.VM
	objectOf := map[string]string{}
	for _, it := range slices.Backward(items) { // so that a node is shown with its cluster rather than with its host
		for _, vm := range it.vms(v) {
			if objectOf[vm.ID] == "" {
				objectOf[vm.ID], all = it.Object, append(all, vm)
			}
		}
	}
	found, silent := hosts.Inspect(ctx, all)
	for _, d := range found {
		if d.Object = objectOf[d.VMID]; v.May(policy.View, objects.EntityOf(manifest.KindVM, d.VMID)) {
			p.plan.OnHosts = append(p.plan.OnHosts, d)
		}
	}
	slices.SortStableFunc(p.plan.OnHosts, func(a, b model.HostDifference) int {
		return cmp.Or(cmp.Compare(a.Object, b.Object), cmp.Compare(a.VM, b.VM))
	})
	for _, host := range silent {
		p.report(&p.plan.Warnings, &item{}, model.Errorf(model.CodeHostUnreachable, "host %s does not answer, so its VMs are not compared", host))
	}
}

var vmIndexes = map[manifest.Kind]string{manifest.KindCluster: "clusterId", manifest.KindHost: "hostId"}

// vms returns the VM that the item is, or those that it has.
func (it *item) vms(v objects.View) []*model.VM {
	if it.leaves || it.ObjectID == "" {
		return nil
	}
	if index := vmIndexes[it.document.Key().Kind]; index != "" {
		all, _, _ := store.VMs.List(v.Store, store.Query{Index: index, Value: it.ObjectID}) // fails only for an unknown index
		return all
	}
	if vm, err := store.VMs.Get(v.Store, it.ObjectID); err == nil {
		return []*model.VM{vm}
	}
	return nil
}
