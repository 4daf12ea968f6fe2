package openstack

import (
	"context"
	"maps"
	"slices"
	"strings"

	storagelimits "github.com/gophercloud/gophercloud/v2/openstack/blockstorage/v3/limits"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/flavors"
	"github.com/gophercloud/gophercloud/v2/openstack/compute/v2/limits"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

var unsupported = []model.Capability{
	model.CapabilityDiskMoves, model.CapabilityImagesOfVMs, model.CapabilityResize, model.CapabilityStandaloneVMs,
	model.CapabilitySuspend, model.CapabilityVMMoves,
}

const (
	// hypervisors stands for a number that a project cannot know. Nova refuses what it cannot keep apart.
	hypervisors = 100
	// unlimited replaces a missing quota, in CPUs, servers or gigabytes.
	unlimited = 1 << 20
)

// isSpecial reports whether a flavor has hardware that a node should not get by chance.
func isSpecial(f flavors.Flavor) bool {
	return slices.ContainsFunc(slices.Collect(maps.Keys(f.ExtraSpecs)), func(key string) bool {
		return slices.ContainsFunc([]string{"pci_passthrough:", "accel:", "resources:CUSTOM_", "resources:VGPU", "resources:PGPU"},
			func(start string) bool { return strings.HasPrefix(key, start) })
	})
}

// flavors returns those that nodes may have, by name.
func (c *cloud) flavors(ctx context.Context) (map[string]flavors.Flavor, error) {
	list, err := all(ctx, flavors.ListDetail(c.nova.client, nil), flavors.ExtractFlavors)
	named := map[string]flavors.Flavor{}
	for _, f := range list {
		wanted := slices.Contains(c.settings.flavors, f.Name) || len(c.settings.flavors) == 0 && !isSpecial(f)
		if wanted && (f.Disk > 0 || c.cinder.client != nil) {
			named[f.Name] = f
		}
	}
	return named, err
}

// share returns what a quota leaves for us, after what others use of it.
func share(limit, used, ours int) int64 {
	if limit < 0 {
		return unlimited
	}
	return int64(max(0, limit-max(0, used-ours)))
}

// computeShare returns the CPUs, the memory and the number of servers that Nova allows us.
func computeShare(quota limits.Absolute, ours []server) (capacity model.Capacity, count int) {
	var used model.Capacity
	for _, s := range ours {
		used = used.Add(s.size())
	}
	capacity.MilliCPU = 1000 * share(quota.MaxTotalCores, quota.TotalCoresUsed, int(used.MilliCPU/1000))
	capacity.Memory = share(quota.MaxTotalRAMSize, quota.TotalRAMUsed, int(used.Memory>>20)) << 20
	if quota.MaxTotalRAMSize < 0 {
		capacity.Memory = unlimited << 30
	}
	if quota.MaxTotalInstances < 0 {
		return capacity, 0
	}
	if count = int(share(quota.MaxTotalInstances, quota.TotalInstancesUsed, len(ours))); count == 0 {
		return model.Capacity{}, 0 // a count of 0 would mean no limit
	}
	return capacity, count
}

// storage describes Cinder's quota as a datastore.
func (api cinder) storage(ctx context.Context, servers []server) (model.HostDatastore, error) {
	quota, err := storagelimits.Get(ctx, api.client).Extract()
	if err != nil {
		return model.HostDatastore{}, err
	}
	list, err := api.allVolumes(ctx, "")
	ours := 0
	for _, v := range list {
		_, marked := api.readMark(v.Metadata[markKey])
		if marked || slices.ContainsFunc(servers, func(s server) bool { return isOn(&v, s.ID) }) { // a root volume has no mark
			ours += v.Size
		}
	}
	size := share(quota.Absolute.MaxTotalVolumeGigabytes, quota.Absolute.TotalGigabytesUsed, ours)
	return model.HostDatastore{Name: datastore, Type: "cinder", Capacity: size << 30, Free: max(0, size-int64(ours)) << 30}, err
}

// Facts implements hypervisor.Driver.
func (d *Driver) Facts(ctx context.Context) (model.HostFacts, error) {
	region, _ := d.region() // Connect has checked it
	f := model.HostFacts{
		Hypervisor: "OpenStack, project " + d.project.Name, Architecture: "x86_64", Isolation: model.IsolationVM, Machines: hypervisors,
		Identity: strings.Join([]string{"openstack", d.project.ID, region, d.settings.zone}, ":"), CapacityIsQuota: true, AssignsAddresses: true,
		Unsupported: slices.Clone(unsupported),
		NoisyDisks:  true, // an encrypted volume reads as noise, and a project cannot tell which types are
	}
	if d.cinder.client == nil {
		f.Unsupported = append(f.Unsupported, model.CapabilityDisks)
	}

	if err := d.call(ctx, "report its resources", queryTimeout, func(ctx context.Context) error { return d.addOffers(ctx, &f) }); err != nil {
		return f, err
	}

	err := d.call(ctx, "report its quota", queryTimeout, func(ctx context.Context) error { return d.addQuotas(ctx, &f) })
	if len(f.Sizes) == 0 { // which would mean any size
		f.Capacity, f.Notes = model.Capacity{}, append(f.Notes, "no flavor can be used")
	}
	if err != nil {
		return f, &hypervisor.QuotaError{Cause: err}
	}

	return f, nil
}

func (c *cloud) addOffers(ctx context.Context, f *model.HostFacts) error {
	networks, err := c.neutron.networks(ctx)
	if err != nil {
		return err
	}

	f.Networks, f.ForwardedAddresses = slices.Sorted(maps.Keys(networks)), c.settings.floatingIPs
	if len(f.ForwardedAddresses) > 0 && c.neutron.forbidsPairs(networks) { // without them, the policy is worth a try
		f.Unsupported = append(f.Unsupported, model.CapabilityFloatingAddresses)
	}

	offered, err := c.flavors(ctx)
	for _, name := range slices.Sorted(maps.Keys(offered)) {
		flavor := offered[name]
		size := model.Capacity{MilliCPU: 1000 * int64(flavor.VCPUs), Memory: int64(flavor.RAM) << 20, Disk: int64(flavor.Disk) << 30}
		f.Sizes = append(f.Sizes, model.MachineSize{Name: name, Resources: size})
	}
	return err
}

func (c *cloud) addQuotas(ctx context.Context, f *model.HostFacts) error {
	quota, err := limits.Get(ctx, c.nova.client, nil).Extract()
	if err != nil {
		return err
	}
	servers, err := c.nova.servers(ctx, "")
	if err != nil {
		return err
	}
	f.Capacity, f.MaxVMs = computeShare(quota.Absolute, servers)
	if c.cinder.client == nil {
		return nil
	}
	store, err := c.cinder.storage(ctx, servers)
	f.Datastores, f.Capacity.Disk = []model.HostDatastore{store}, store.Capacity
	return err
}
