package ec2

import (
	"context"
	"maps"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"
	"github.com/aws/aws-sdk-go-v2/service/servicequotas"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
)

var unsupported = []model.Capability{
	model.CapabilityDiskMoves, model.CapabilityImagesOfVMs, model.CapabilityResize, model.CapabilitySeveralNetworks,
	model.CapabilityStandaloneVMs, model.CapabilitySuspend, model.CapabilityVMMoves,
}

// datastore is the name of EBS among the host's facts.
const datastore = "ebs"

// quota names one of Amazon's limits for a region.
type quota struct{ service, code, unit string }

var (
	cpuQuota     = quota{"ec2", "L-1216C47A", "vCPUs of standard on-demand instances"}
	storageQuota = quota{"ebs", "L-7A658B76", "GiB of gp3 volumes"} // Amazon counts TiB
)

// usage is the state of a quota. used includes ours.
type usage struct{ limit, used, ours int64 }

// share returns what the quota leaves for this host, after what others use of it.
func (u usage) share() int64 { return max(0, u.limit-(u.used-u.ours)) }

func (u *usage) count(amount int64, ours bool) {
	if u.used += amount; ours {
		u.ours += amount
	}
}

func (s *session) limitOf(ctx context.Context, q quota) (float64, error) {
	out, err := s.quotas.GetServiceQuota(ctx, &servicequotas.GetServiceQuotaInput{ServiceCode: &q.service, QuotaCode: &q.code})
	if err != nil || out.Quota == nil {
		return 0, err
	}
	return aws.ToFloat64(out.Quota.Value), nil
}

func (c compute) usage(ctx context.Context) (usage, error) {
	limit, err := c.limitOf(ctx, cpuQuota)
	if err != nil {
		return usage{}, err
	}
	instances, err := c.list(ctx, filter(stateFilter, "pending", "running"))
	if err != nil {
		return usage{}, err
	}
	inUse := map[types.InstanceType]bool{}
	for _, i := range instances {
		inUse[i.InstanceType] = true
	}
	sizes, err := c.sizesOf(ctx, slices.Collect(maps.Keys(inUse)), countsAsStandard)
	u := usage{limit: int64(limit)}
	for _, i := range instances {
		if onDemand := i.InstanceLifecycle == ""; onDemand {
			u.count(sizes[i.InstanceType].MilliCPU/1000, tagValue(i.Tags, hostTag) == c.place())
		}
	}
	return u, err
}

func (v volumes) usage(ctx context.Context) (usage, error) {
	limit, err := v.limitOf(ctx, storageQuota)
	if err != nil {
		return usage{}, err
	}
	u := usage{limit: int64(limit * 1024)}
	list, err := v.list(ctx)
	for _, volume := range list {
		if volume.VolumeType == volumeType {
			u.count(int64(aws.ToInt32(volume.Size)), tagValue(volume.Tags, hostTag) == v.place())
		}
	}
	return u, err
}

// Facts implements hypervisor.Driver. It leaves Machines unset, so that the zone counts as one failure domain.
func (d *Driver) Facts(ctx context.Context) (model.HostFacts, error) {
	f := model.HostFacts{
		Hypervisor: "Amazon EC2, " + d.zone, Architecture: "x86_64", Isolation: model.IsolationVM, Identity: "ec2:" + d.place(),
		CapacityIsQuota: true, AssignsAddresses: true, RoutesFloating: true,
		Unsupported: slices.Clone(unsupported),
		Notes:       []string{"nodes hold no addresses of load balancers"},
	}
	if err := d.call(ctx, "report its resources", queryTimeout, func(ctx context.Context) error { return d.addOffers(ctx, &f) }); err != nil {
		return f, err
	}

	if err := d.call(ctx, "report its quota", queryTimeout, func(ctx context.Context) error { return d.addQuotas(ctx, &f) }); err != nil {
		return f, &hypervisor.QuotaError{Cause: err}
	}

	return f, nil
}

func (d *Driver) addOffers(ctx context.Context, f *model.HostFacts) error {
	subnets, err := d.network.usableSubnets(ctx)
	if err != nil {
		return err
	}
	f.Networks = slices.Sorted(maps.Keys(subnets))

	sizes, err := d.compute.offered(ctx)
	for _, name := range slices.Sorted(maps.Keys(sizes)) {
		f.Sizes = append(f.Sizes, model.MachineSize{Name: string(name), Resources: sizes[name]})
	}

	return err
}

func (d *Driver) addQuotas(ctx context.Context, f *model.HostFacts) error {
	cpus, err := d.compute.usage(ctx)
	if err != nil {
		return err
	}

	storage, err := d.volumes.usage(ctx)
	if err != nil {
		return err
	}

	addCapacity(f, cpus, storage)
	return nil
}

// addCapacity offers as much memory as the CPUs can come with, because memory has no quota. Without sizes it offers nothing.
func addCapacity(f *model.HostFacts, cpus, storage usage) {
	for _, size := range f.Sizes {
		memoryPerCPU := size.Resources.Memory / max(1, size.Resources.MilliCPU/1000)
		f.Capacity.MilliCPU = 1000 * cpus.share()
		f.Capacity.Memory = max(f.Capacity.Memory, memoryPerCPU*cpus.share())
	}

	f.Capacity.Disk = storage.share() << 30
	f.Datastores = []model.HostDatastore{{Name: datastore, Type: string(volumeType), Capacity: f.Capacity.Disk, Free: max(0, storage.limit-storage.used) << 30}}
}
