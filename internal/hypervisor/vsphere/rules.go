package vsphere

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/vim25/types"
)

// syncRules makes this host's DRS rules match its VMs.
func (h *host) syncRules(ctx context.Context) error {
	if h.compute.ref.Type != "ClusterComputeResource" {
		return nil
	}
	return h.locked(ctx, "rules "+h.key(), func() error {
		r, err := h.refresh(ctx)
		if err != nil || !r.hasDRS() {
			return err
		}
		all, err := h.list(ctx, basic)
		if err != nil {
			return err
		}
		prefix := "pleiad-" + h.key() + "-"
		changes := ruleChanges(prefix, r.cluster.Rule, wantedRules(prefix, all, len(r.machines)))
		if len(changes) == 0 {
			return nil
		}
		err = h.run(ctx, func(ctx context.Context) (*object.Task, error) {
			return object.NewComputeResource(h.vim, h.compute.ref).Reconfigure(ctx, &types.ClusterConfigSpecEx{RulesSpec: changes}, true)
		})
		// A VM was deleted in the meantime, and that call updates the rules next.
		return ignore[*types.ManagedObjectNotFound](err)
	})
}

// wantedRules returns the VMs of each rule by its name. A rule needs two VMs, and DRS refuses
// to start a VM if its rule has more VMs than there are machines. The newest ones are left out.
func wantedRules(prefix string, all []*instance, machines int) map[string][]reference {
	slices.SortFunc(all, func(a, b *instance) int { return cmp.Compare(a.mark.ID, b.mark.ID) }) // IDs start with the time
	rules := map[string][]reference{}
	for _, v := range all {
		if v.mark.Apart == "" || !v.mark.Ready || !v.isConnected() {
			continue
		}
		if name := uniqueName(prefix+v.mark.Apart, v.mark.Apart); len(rules[name]) < machines {
			rules[name] = append(rules[name], v.state.Self)
		}
	}
	maps.DeleteFunc(rules, func(_ string, vms []reference) bool { return len(vms) < 2 })
	return rules
}

// ruleChanges turns the existing rules with a prefix into the wanted ones.
func ruleChanges(prefix string, existing []types.BaseClusterRuleInfo, wanted map[string][]reference) (changes []types.ClusterRuleSpec) {
	missing := maps.Clone(wanted)
	change := func(op types.ArrayUpdateOperation, info types.ClusterRuleInfo) types.ClusterRuleSpec {
		info.Enabled = new(true)
		return types.ClusterRuleSpec{
			ArrayUpdateSpec: types.ArrayUpdateSpec{Operation: op},
			Info:            &types.ClusterAntiAffinityRuleSpec{ClusterRuleInfo: info, Vm: wanted[info.Name]},
		}
	}
	for _, info := range existing {
		rule, ok := info.(*types.ClusterAntiAffinityRuleSpec)
		if !ok || !strings.HasPrefix(rule.Name, prefix) {
			continue
		}
		switch vms := missing[rule.Name]; {
		case vms == nil:
			changes = append(changes, types.ClusterRuleSpec{ArrayUpdateSpec: types.ArrayUpdateSpec{Operation: types.ArrayUpdateOperationRemove, RemoveKey: rule.Key}})
		case len(vms) != len(rule.Vm) || slices.ContainsFunc(vms, func(vm reference) bool { return !slices.Contains(rule.Vm, vm) }):
			changes = append(changes, change(types.ArrayUpdateOperationEdit, rule.ClusterRuleInfo))
		}
		delete(missing, rule.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(missing)) {
		changes = append(changes, change(types.ArrayUpdateOperationAdd, types.ClusterRuleInfo{Name: name}))
	}
	return changes
}
