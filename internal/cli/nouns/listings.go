package nouns

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

// This file has the lists that people see, where they differ from those for scripts.

var clusterListing = kit.Listing[types.Cluster]{Columns: func(d *kit.Directory) []kit.Column[types.Cluster] {
	return []kit.Column[types.Cluster]{
		{"Name", func(c types.Cluster) string { return c.Name }},
		{"Type", func(c types.Cluster) string { return string(c.Type) }},
		{"Version", func(c types.Cluster) string { return c.Version }},
		{"State", func(c types.Cluster) string { return string(c.State) }},
		{"Health", func(c types.Cluster) string { return statusText(c.Health) }},
		kit.ClusterReadyNodes,
		clusterOperations,
		{"Age", func(c types.Cluster) string { return kit.AgeText(c.CreatedTime) }},
		{"Outdated by", func(c types.Cluster) string { return cmp.Or(c.NewerImage, &types.NewerImage{}).Version }},
		rolesColumn(d.Ctx, d.API),
	}
}}

var VMListing = kit.Listing[types.VM]{
	Columns: func(*kit.Directory) []kit.Column[types.VM] {
		return []kit.Column[types.VM]{
			{"Name", func(v types.VM) string { return v.Name }},
			{"State", func(v types.VM) string { return string(v.State) }},
			{"Health", func(v types.VM) string { return statusText(v.Health) }},
			{"Address", AddressOf},
			{"Cluster ID", func(v types.VM) string { return v.ClusterID }},
			{"Flavor", func(v types.VM) string { return v.Flavor }},
			{"Host", func(v types.VM) string { return v.Host }},
			{"Age", func(v types.VM) string { return kit.AgeText(v.CreatedTime) }},
		}
	},
	// A user's own VMs come before the nodes of clusters.
	Order: func(a, b types.VM) int { return strings.Compare(a.ClusterID, b.ClusterID) },
}

var diskListing = kit.Listing[types.Disk]{Columns: func(*kit.Directory) []kit.Column[types.Disk] {
	return []kit.Column[types.Disk]{
		{"Name", func(d types.Disk) string { return d.Name }},
		{"Size", func(d types.Disk) string { return kit.GigabytesText(d.CapacityGB) }},
		{"State", func(d types.Disk) string { return string(d.State) }},
		{"VMs", func(d types.Disk) string { return strings.Join(d.VMs, ",") }},
		{"Flavor", func(d types.Disk) string { return d.Flavor }},
		{"Age", func(d types.Disk) string { return kit.AgeText(d.CreatedTime) }},
	}
}}

var hostListing = kit.Listing[types.Host]{Columns: func(d *kit.Directory) []kit.Column[types.Host] {
	free := freeCapacities(d)
	ifKnown := func(text func(free, all types.Capacity) string) func(types.Host) string {
		return func(h types.Host) string {
			if capacity, isKnown := free[h.ID]; isKnown {
				return text(capacity, h.Facts.Capacity)
			}
			return ""
		}
	}

	return []kit.Column[types.Host]{
		{"Name", func(h types.Host) string { return h.Title() }},
		{"State", func(h types.Host) string { return string(h.State) }},
		{"Health", func(h types.Host) string { return statusText(h.Health) }},
		{"Zone", func(h types.Host) string { return d.Name(kit.KindZone, h.AvailabilityZone) }},
		{"Driver", func(h types.Host) string { return h.Driver }},
		{"Free memory", ifKnown(func(free, all types.Capacity) string {
			return fmt.Sprintf("%d/%d GiB", free.Memory>>30, all.Memory>>30)
		})},
		{"Free disk", ifKnown(func(free, all types.Capacity) string { return fmt.Sprintf("%d/%d GiB", free.Disk>>30, all.Disk>>30) })},
		{"Free CPUs", ifKnown(func(free, _ types.Capacity) string { return strconv.FormatInt(free.MilliCPU/1000, 10) })},
		{"Address", func(h types.Host) string { return h.Address }},
		{"Dedicated to", func(h types.Host) string { return h.TenantID }},
	}
}}

// freeCapacities returns what new VMs can reserve on each host, by its id.
func freeCapacities(d *kit.Directory) map[string]types.Capacity {
	all, _ := kit.Snapshot(d.Ctx, d.API, kit.KindHost) // the list is useful without these figures
	seen, _ := client.SeenIn[types.Host](all, kit.KindHost)

	free := map[string]types.Capacity{}
	for _, s := range seen {
		total, reserved := s.Object.Facts.Capacity, cmp.Or(s.Reserved, &types.Capacity{})
		virtualCPUs := int64(float64(total.MilliCPU) * cmp.Or(s.Object.EffectiveCPUOvercommit, 1))
		free[s.Object.ID] = types.Capacity{
			MilliCPU: max(virtualCPUs-reserved.MilliCPU, 0),
			Memory:   max(total.Memory-reserved.Memory, 0),
			Disk:     max(total.Disk-reserved.Disk, 0),
		}
	}
	return free
}

var imageListing = kit.Listing[types.Image]{Columns: func(*kit.Directory) []kit.Column[types.Image] {
	node := func(i types.Image) *types.NodeImage { return cmp.Or(i.Node, &types.NodeImage{}) }
	return []kit.Column[types.Image]{
		{"Name", func(i types.Image) string { return i.Name }},
		{"State", func(i types.Image) string { return string(i.State) }},
		{"Type", func(i types.Image) string { return node(i).ClusterType }},
		{"Version", func(i types.Image) string { return node(i).Version }},
		{"Size", func(i types.Image) string { return kit.BytesText(i.Size) }},
		{"On hosts", func(i types.Image) string { return i.ReplicationProgress }},
		{"Age", func(i types.Image) string { return kit.AgeText(i.CreatedTime) }},
	}
}}

var subnetListing = kit.Listing[types.Subnet]{Columns: func(*kit.Directory) []kit.Column[types.Subnet] {
	return []kit.Column[types.Subnet]{
		{"Name", func(n types.Subnet) string { return n.Name }},
		{"CIDR", func(n types.Subnet) string { return n.CIDR }},
		{"State", func(n types.Subnet) string { return string(n.State) }},
		{"Default", func(n types.Subnet) string { return kit.YesText(n.IsDefault) }},
		{"Networks", func(n types.Subnet) string { return strings.Join(n.PortGroups.Names, ",") }},
		{"Tenant", func(n types.Subnet) string { return n.TenantID }},
		{"Project", func(n types.Subnet) string { return n.ProjectID }},
		{"Description", func(n types.Subnet) string { return n.Description }},
	}
}}

var backupListing = kit.Listing[types.ClusterBackup]{Columns: func(*kit.Directory) []kit.Column[types.ClusterBackup] {
	return append(slices.Clone(BackupColumns[:len(BackupColumns)-1]),
		kit.Column[types.ClusterBackup]{"Scheduled", func(b types.ClusterBackup) string { return kit.YesText(b.Scheduled) }})
}}

func statusText(h *types.Health) string { return string(cmp.Or(h, &types.Health{}).Status) }
