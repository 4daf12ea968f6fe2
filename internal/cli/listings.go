package cli

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/notation"
)

// This file has the lists that people see, where they differ from those for scripts.

var clusterListing = listing[types.Cluster]{columns: func(d *directory) []column[types.Cluster] {
	return []column[types.Cluster]{
		{"Name", func(c types.Cluster) string { return c.Name }},
		{"Type", func(c types.Cluster) string { return string(c.Type) }},
		{"Version", func(c types.Cluster) string { return c.Version }},
		{"State", func(c types.Cluster) string { return string(c.State) }},
		{"Health", func(c types.Cluster) string { return statusText(c.Health) }},
		clusterReadyNodes,
		clusterOperations,
		{"Age", func(c types.Cluster) string { return ageText(c.CreatedTime) }},
		{"Outdated by", func(c types.Cluster) string { return cmp.Or(c.NewerImage, &types.NewerImage{}).Version }},
		rolesColumn(d.ctx, d.api),
	}
}}

var vmListing = listing[types.VM]{
	columns: func(*directory) []column[types.VM] {
		return []column[types.VM]{
			{"Name", func(v types.VM) string { return v.Name }},
			{"State", func(v types.VM) string { return string(v.State) }},
			{"Health", func(v types.VM) string { return statusText(v.Health) }},
			{"Address", addressOf},
			{"Cluster ID", func(v types.VM) string { return v.ClusterID }},
			{"Flavor", func(v types.VM) string { return v.Flavor }},
			{"Host", func(v types.VM) string { return v.Host }},
			{"Age", func(v types.VM) string { return ageText(v.CreatedTime) }},
		}
	},
	// A user's own VMs come before the nodes of clusters.
	order: func(a, b types.VM) int { return strings.Compare(a.ClusterID, b.ClusterID) },
}

var diskListing = listing[types.Disk]{columns: func(*directory) []column[types.Disk] {
	return []column[types.Disk]{
		{"Name", func(d types.Disk) string { return d.Name }},
		{"Size", func(d types.Disk) string { return gigabytesText(d.CapacityGB) }},
		{"State", func(d types.Disk) string { return string(d.State) }},
		{"VMs", func(d types.Disk) string { return strings.Join(d.VMs, ",") }},
		{"Flavor", func(d types.Disk) string { return d.Flavor }},
		{"Age", func(d types.Disk) string { return ageText(d.CreatedTime) }},
	}
}}

var hostListing = listing[types.Host]{columns: func(d *directory) []column[types.Host] {
	free := freeCapacities(d)
	ifKnown := func(text func(free, all types.Capacity) string) func(types.Host) string {
		return func(h types.Host) string {
			if capacity, isKnown := free[h.ID]; isKnown {
				return text(capacity, h.Facts.Capacity)
			}
			return ""
		}
	}

	return []column[types.Host]{
		{"Name", func(h types.Host) string { return h.Title() }},
		{"State", func(h types.Host) string { return string(h.State) }},
		{"Health", func(h types.Host) string { return statusText(h.Health) }},
		{"Zone", func(h types.Host) string { return d.name(kindZone, h.AvailabilityZone) }},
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
func freeCapacities(d *directory) map[string]types.Capacity {
	all, _ := snapshot(d.ctx, d.api, kindHost) // the list is useful without these figures
	seen, _ := client.SeenIn[types.Host](all, kindHost)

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

var imageListing = listing[types.Image]{columns: func(*directory) []column[types.Image] {
	node := func(i types.Image) *types.NodeImage { return cmp.Or(i.Node, &types.NodeImage{}) }
	return []column[types.Image]{
		{"Name", func(i types.Image) string { return i.Name }},
		{"State", func(i types.Image) string { return string(i.State) }},
		{"Type", func(i types.Image) string { return node(i).ClusterType }},
		{"Version", func(i types.Image) string { return node(i).Version }},
		{"Size", func(i types.Image) string { return bytesText(i.Size) }},
		{"On hosts", func(i types.Image) string { return i.ReplicationProgress }},
		{"Age", func(i types.Image) string { return ageText(i.CreatedTime) }},
	}
}}

var subnetListing = listing[types.Subnet]{columns: func(*directory) []column[types.Subnet] {
	return []column[types.Subnet]{
		{"Name", func(n types.Subnet) string { return n.Name }},
		{"CIDR", func(n types.Subnet) string { return n.CIDR }},
		{"State", func(n types.Subnet) string { return string(n.State) }},
		{"Default", func(n types.Subnet) string { return yesText(n.IsDefault) }},
		{"Networks", func(n types.Subnet) string { return strings.Join(n.PortGroups.Names, ",") }},
		{"Tenant", func(n types.Subnet) string { return n.TenantID }},
		{"Project", func(n types.Subnet) string { return n.ProjectID }},
		{"Description", func(n types.Subnet) string { return n.Description }},
	}
}}

var projectListing = listing[types.Project]{columns: func(*directory) []column[types.Project] {
	return []column[types.Project]{
		{"Name", func(p types.Project) string { return p.Name }},
		{"Default protection", func(p types.Project) string { return onText(p.DefaultDeletionProtection) }},
		{"Quota in use", func(p types.Project) string { return joined(limitsOf(p), ", ", quotaUse.String) }},
	}
}}

// quotaUse is how much of one limit a project uses.
type quotaUse struct {
	key string
	types.QuotaStatus
}

func (u quotaUse) String() string {
	number := func(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }
	return strings.TrimSuffix(u.key+" "+number(u.Usage)+"/"+number(u.Limit)+" "+u.Unit, " "+string(types.UnitCount))
}

// limitsOf returns the keys of a project's quota that have a limit.
func limitsOf(p types.Project) (uses []quotaUse) {
	items := cmp.Or(p.Quota, &types.Quota{}).Items
	for _, key := range slices.Sorted(maps.Keys(items)) {
		if slices.ContainsFunc(p.ResourceTicket.Limits, func(l types.QuotaLineItem) bool { return l.Key == key }) {
			uses = append(uses, quotaUse{key, items[key]})
		}
	}
	return uses
}

var backupListing = listing[types.ClusterBackup]{columns: func(*directory) []column[types.ClusterBackup] {
	return append(slices.Clone(backupColumns[:len(backupColumns)-1]),
		column[types.ClusterBackup]{"Scheduled", func(b types.ClusterBackup) string { return yesText(b.Scheduled) }})
}}

var taskListing = listing[types.Task]{
	columns: func(*directory) []column[types.Task] {
		return []column[types.Task]{
			{"Task", func(t types.Task) string { return notation.ShortID(t.ID) }},
			{"Operation", func(t types.Task) string { return t.Operation }},
			{"Object", func(t types.Task) string { return cmp.Or(t.EntityName, t.Entity.Kind) }},
			{"State", func(t types.Task) string { return string(t.State) }},
			{"Age", func(t types.Task) string { return ageText(t.QueuedTime) }},
			{"Duration", func(t types.Task) string { return spanText(t.StartedTime, t.EndTime) }},
			{"Requested by", func(t types.Task) string { return t.RequestedBy }},
			{"Error", failureText},
		}
	},
	order: func(a, b types.Task) int { return cmp.Compare(b.QueuedTime, a.QueuedTime) },
	limit: 30, identifies: true,
}

// failureText returns the first error of a task, or "".
func failureText(t types.Task) string {
	if causes := newTaskError(t).causes; len(causes) > 0 {
		return causes[0].Message
	}
	return ""
}

func statusText(h *types.Health) string { return string(cmp.Or(h, &types.Health{}).Status) }

func yesText(yes bool) string {
	if yes {
		return "yes"
	}
	return ""
}

// ageText says how long ago a time in milliseconds since the Unix epoch was, or returns "" for 0.
func ageText(ms int64) string {
	const day = 24 * time.Hour
	switch age := time.Since(time.UnixMilli(ms)); {
	case ms == 0:
		return ""
	case age < time.Minute:
		return "<1m"
	case age < 2*time.Hour:
		return fmt.Sprintf("%dm", age/time.Minute)
	case age < 2*day:
		return fmt.Sprintf("%dh", age/time.Hour)
	default:
		return fmt.Sprintf("%dd", age/day)
	}
}
