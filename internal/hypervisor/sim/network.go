package sim

import (
	"context"
	"maps"
	"slices"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

var _ hypervisor.Networks = (*driver)(nil)

func (d *driver) EnsureNetwork(ctx context.Context, spec hypervisor.NetworkSpec) error {
	return d.host.call(ctx, "EnsureNetwork", spec.Name, func() error {
		d.host.networks[spec.Name] = spec
		return nil
	})
}

func (d *driver) PruneNetworks(ctx context.Context, owner string, keep []string) (deleted []string, err error) {
	err = d.host.call(ctx, "PruneNetworks", "", func() error {
		for name, n := range d.host.networks {
			if n.Owner == owner && !slices.Contains(keep, name) {
				delete(d.host.networks, name)
				deleted = append(deleted, name)
			}
		}
		return nil
	})
	return deleted, err
}

// Networks returns the networks that were created on the host, by name.
func (h *Host) Networks() map[string]hypervisor.NetworkSpec {
	h.mu.Lock()
	defer h.mu.Unlock()
	return maps.Clone(h.networks)
}

// networkNames must be called with the lock held.
func (h *Host) networkNames() []string {
	return slices.Concat(h.facts.Networks, slices.Sorted(maps.Keys(h.networks)))
}

// SetFloating implements hypervisor.Filters.
func (d *driver) SetFloating(ctx context.Context, id string, n model.VMNetwork) error {
	return d.host.onVM(ctx, "SetFloating", id, func(v *vm) { v.spec.Networks = append([]model.VMNetwork{n}, v.spec.Networks[1:]...) })
}

// SetSources implements hypervisor.Firewall.
func (d *driver) SetSources(ctx context.Context, id string, networks []model.VMNetwork) error {
	return d.host.onVM(ctx, "SetSources", id, func(v *vm) { v.spec.Networks = networks })
}
