package ec2

import (
	"context"
	"regexp"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"
	"github.com/aws/aws-sdk-go-v2/service/ec2/types"

	"github.com/pleiad/pleiad/internal/model"
)

// standard matches the instance types that count against cpuQuota.
var standard = regexp.MustCompile(`^([acdhimrtz]|im|is)\d`)

// sizeList has the CPUs and the memory of instance types.
type sizeList map[types.InstanceType]model.Capacity

// offered returns the instance types that nodes can have. It asks only once.
func (c compute) offered(ctx context.Context) (sizeList, error) {
	if known := c.sizes.Load(); known != nil {
		return *known, nil
	}
	names, err := c.typesInZone(ctx)
	if err != nil {
		return nil, err
	}
	sizes, err := c.sizesOf(ctx, names, bootsNodes)
	if err == nil {
		c.sizes.Store(&sizes)
	}
	return sizes, err
}

// sizesOf describes those of the named types that keep accepts.
func (c compute) sizesOf(ctx context.Context, names []types.InstanceType, keep func(types.InstanceTypeInfo) bool) (sizeList, error) {
	const maxNames = 100
	sizes := sizeList{}
	for some := range slices.Chunk(names, maxNames) {
		list, err := all(ctx, ec2.NewDescribeInstanceTypesPaginator(c.ec2, &ec2.DescribeInstanceTypesInput{InstanceTypes: some}),
			func(p *ec2.DescribeInstanceTypesOutput) []types.InstanceTypeInfo { return p.InstanceTypes })
		if err != nil {
			return nil, err
		}
		for _, t := range list {
			if t.VCpuInfo != nil && t.MemoryInfo != nil && keep(t) {
				sizes[t.InstanceType] = model.Capacity{MilliCPU: 1000 * int64(aws.ToInt32(t.VCpuInfo.DefaultVCpus)), Memory: aws.ToInt64(t.MemoryInfo.SizeInMiB) << 20}
			}
		}
	}
	return sizes, nil
}

func (c compute) typesInZone(ctx context.Context) (names []types.InstanceType, _ error) {
	request := &ec2.DescribeInstanceTypeOfferingsInput{LocationType: types.LocationTypeAvailabilityZone, Filters: []types.Filter{filter("location", c.zone)}}
	offerings, err := all(ctx, ec2.NewDescribeInstanceTypeOfferingsPaginator(c.ec2, request),
		func(p *ec2.DescribeInstanceTypeOfferingsOutput) []types.InstanceTypeOffering {
			return p.InstanceTypeOfferings
		})
	for _, o := range offerings {
		if name := string(o.InstanceType); c.offers(name) && standard.MatchString(name) {
			names = append(names, o.InstanceType)
		}
	}
	return names, err
}

// bootsNodes reports whether a type is an x86-64 VM on Nitro, which has the devices that node images expect.
func bootsNodes(t types.InstanceTypeInfo) bool {
	x86 := t.ProcessorInfo != nil && slices.Contains(t.ProcessorInfo.SupportedArchitectures, types.ArchitectureTypeX8664)
	return x86 && t.Hypervisor == types.InstanceTypeHypervisorNitro
}

func countsAsStandard(t types.InstanceTypeInfo) bool {
	return standard.MatchString(string(t.InstanceType))
}
