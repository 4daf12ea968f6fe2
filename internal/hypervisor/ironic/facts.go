package ironic

import (
	"context"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

var unsupported = []model.Capability{
	model.CapabilityConsoles, model.CapabilityDisks, model.CapabilityDiskMoves, model.CapabilityImagesOfVMs,
	model.CapabilityResize, model.CapabilityStandaloneVMs, model.CapabilitySuspend, model.CapabilityVMMoves,
}

// Facts implements hypervisor.Driver.
func (d *Driver) Facts(ctx context.Context) (facts model.HostFacts, err error) {
	err = d.call(ctx, "report its machines", queryTimeout, func(ctx context.Context) error {
		all, err := d.api.machinesWithCards(ctx, d.class)
		facts = factsOf(all)
		facts.Hypervisor = "Ironic API " + d.api.version
		return err
	})
	return facts, err
}

// factsOf counts the machines that are free or have a VM. One that is being cleaned counts again afterwards.
func factsOf(all []machine) model.HostFacts {
	f := model.HostFacts{
		Architecture: architecture, Isolation: model.IsolationVM, AssignsMACs: true, BootsSlowly: true, Networks: commonNetworks(all),
		Unsupported: slices.Clone(unsupported),
	}
	cleaning := 0
	for _, m := range all {
		size := m.size()
		if m.isCleaning() {
			cleaning++
		}
		// The ledger knows a VM by the size that its machine had at first.
		if hasVM := m.vmID() != "" && m.mark.Size == size.Name; !hasVM && !m.isFree() {
			continue
		}
		i := slices.IndexFunc(f.Sizes, func(s model.MachineSize) bool { return s.Name == size.Name })
		if i < 0 {
			i, f.Sizes = len(f.Sizes), append(f.Sizes, size)
		}
		f.Sizes[i].Count++
		f.Machines++
		f.Capacity = f.Capacity.Add(size.Resources)
	}
	if cleaning > 0 {
		f.Notes = append(f.Notes, "Ironic is cleaning "+model.Count(cleaning, "machine"))
	}
	if unusable := len(problemsOf(all)); unusable > 0 {
		f.Notes = append(f.Notes, fmt.Sprintf("%s cannot be used; 'pleiad host check HOST' says why", model.Count(unusable, "machine")))
	}
	return f
}

// commonNetworks returns the networks in which every machine without a defect has a card. Placement
// knows nothing of single machines, so any other network might fail late.
func commonNetworks(all []machine) (networks []string) {
	all = slices.DeleteFunc(slices.Clone(all), func(m machine) bool { return m.defect() != nil })
	if len(all) == 0 {
		return nil
	}
	for _, c := range all[0].cards {
		misses := func(m machine) bool {
			_, ok := m.wire([]model.VMNetwork{{Network: c.network}})
			return !ok
		}
		if !slices.ContainsFunc(all, misses) {
			networks = append(networks, c.network)
		}
	}
	slices.Sort(networks)
	return slices.Compact(networks)
}
