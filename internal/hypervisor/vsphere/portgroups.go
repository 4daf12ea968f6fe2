package vsphere

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/vmware/govmomi/vim25/mo"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/model"
)

// checkSwitches finds the distributed port groups whose switch the account may not read. vSphere
// then omits the switch, without which no VM can be connected.
func (r *resources) checkSwitches(ctx context.Context, h *host) (found []model.Finding) {
	const action = "give the account the role Read-only on the distributed switch, or on its folder with propagation"
	var refs []reference
	for _, n := range r.networks {
		refs = append(refs, n.ref)
	}
	var groups []mo.DistributedVirtualPortgroup
	if err := h.collect(ctx, refs, nil, "DistributedVirtualPortgroup", &groups, "name", "config.distributedVirtualSwitch"); err != nil {
		return []model.Finding{finding(model.SeverityWarning, action, "cannot read the distributed switches: %v", err)}
	}
	groups = slices.DeleteFunc(groups, func(g mo.DistributedVirtualPortgroup) bool { return g.Config.DistributedVirtualSwitch != nil })
	severity := model.SeverityWarning
	if h.settings[settingNetworks.Key] != "" || len(groups) == len(r.networks) {
		severity = model.SeverityError
	}
	for _, g := range groups {
		found = append(found, finding(severity, action, "VMs cannot use port group %s: the account does not have System.Read on its switch", unescape(g.Name)))
	}
	return found
}

// checkPortGroups warns about port groups on which a VM can pose as another or read its traffic.
func (r *resources) checkPortGroups(ctx context.Context, h *host) (found []model.Finding) {
	const action = "set all three security options of the port group to Reject; nodes need none of them"
	var refs []reference
	for _, m := range r.machines {
		refs = append(refs, m.Self)
	}
	for _, n := range r.networks {
		refs = append(refs, n.ref)
	}
	var machines []mo.HostSystem
	var distributed []mo.DistributedVirtualPortgroup
	err := cmp.Or(h.collect(ctx, refs, nil, "HostSystem", &machines, "config.network.portgroup"),
		h.collect(ctx, refs, nil, "DistributedVirtualPortgroup", &distributed, "config"))
	if err != nil {
		return []model.Finding{finding(model.SeverityWarning, action, "cannot read the security options of the port groups: %v", err)}
	}
	for _, n := range r.networks {
		var allowed []string
		if i := slices.IndexFunc(distributed, func(g mo.DistributedVirtualPortgroup) bool { return g.Self == n.ref }); i >= 0 {
			allowed = distributedAllows(distributed[i].Config.DefaultPortConfig)
		} else {
			allowed = standardAllows(machines, n)
		}
		if slices.Sort(allowed); len(allowed) > 0 {
			found = append(found, finding(model.SeverityWarning, action, "port group %s allows %s", unescape(n.path), strings.Join(slices.Compact(allowed), ", ")))
		}
	}
	return found
}

// standardAllows returns what a standard port group allows on any of the machines.
func standardAllows(machines []mo.HostSystem, network entity) (allowed []string) {
	for _, m := range machines {
		if m.Config == nil || m.Config.Network == nil {
			continue
		}
		for _, g := range m.Config.Network.Portgroup {
			if p := g.ComputedPolicy.Security; p != nil && network.isNamed(g.Spec.Name) {
				allowed = append(allowed, optionNames(p.AllowPromiscuous, p.MacChanges, p.ForgedTransmits)...)
			}
		}
	}
	return allowed
}

// distributedAllows reads both the current policy and the one that vSphere 6.7 deprecated.
func distributedAllows(setting types.BaseDVPortSetting) (allowed []string) {
	s, ok := setting.(*types.VMwareDVSPortSetting)
	if !ok {
		return nil
	}
	if p := s.MacManagementPolicy; p != nil {
		allowed = optionNames(p.AllowPromiscuous, p.MacChanges, p.ForgedTransmits)
	}
	if p := s.SecurityPolicy; p != nil {
		value := func(b *types.BoolPolicy) *bool { return cmp.Or(b, &types.BoolPolicy{}).Value }
		allowed = append(allowed, optionNames(value(p.AllowPromiscuous), value(p.MacChanges), value(p.ForgedTransmits))...)
	}
	return allowed
}

func optionNames(promiscuous, macChanges, forged *bool) (names []string) {
	for name, on := range map[string]*bool{"promiscuous mode": promiscuous, "MAC address changes": macChanges, "forged transmits": forged} {
		if isTrue(on) {
			names = append(names, name)
		}
	}
	return names
}
