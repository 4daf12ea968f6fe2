package moves

import (
	"cmp"
	"maps"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// requestsFor returns at least one way to place a VM elsewhere, the best first.
func requestsFor(r store.Reader, v *model.VM, source *model.Host) ([]placement.Request, error) {
	project, err := store.Projects.Get(r, v.ProjectID)
	if err != nil {
		return nil, err
	}
	needs, err := NeedsOf(r, v)
	if err != nil {
		return nil, err
	}
	targets, err := targetsOf(r, v, source)
	var requests []placement.Request
	for _, c := range slices.SortedFunc(maps.Keys(targets), cost.compare) {
		node := needs
		node.Hosts = targets[c]
		node.Resources.Disk += c.diskBytes
		requests = append(requests, placement.Request{Tenant: placement.Tenant{ID: project.TenantID}, Nodes: []placement.Node{node}})
	}
	return requests, err
}

// cost is what makes one host a worse target than another.
type cost struct {
	zoneChanges int
	diskBytes   int64 // of the persistent disks that must be copied
}

func (c cost) compare(other cost) int {
	return cmp.Or(cmp.Compare(c.zoneChanges, other.zoneChanges), cmp.Compare(c.diskBytes, other.diskBytes))
}

// targetsOf returns the ids of the hosts that can read a copy of a VM.
func targetsOf(r store.Reader, v *model.VM, source *model.Host) (map[cost][]string, error) {
	all, _, err := store.Hosts.List(r, store.Query{})
	total, seen := int64(0), map[string]int64{}
	for _, d := range vms.VolumesOf(r, v) {
		total += d.Reserved().Disk
		for _, id := range ledger.HostsOf(r, d) {
			seen[id] += d.Reserved().Disk
		}
	}
	targets := map[cost][]string{}
	for _, h := range all {
		if !h.SameHypervisor(source) || h.State != model.HostReady || h.Facts.Architecture != source.Facts.Architecture {
			continue
		}
		c := cost{diskBytes: total - seen[h.ID]}
		if h.AvailabilityZone != source.AvailabilityZone {
			c.zoneChanges = 1
		}
		targets[c] = append(targets[c], h.ID)
	}
	if err == nil && len(targets) == 0 {
		err = model.Errorf(model.CodeNoSuchResource, "no other host in service has the same hypervisor, isolation and architecture").
			WithAction("an operator must add one, or return one to service")
	}
	return targets, err
}

// NeedsOf returns what a VM requires of any other host. Affinities to a host, a datastore or a disk only chose its first one.
func NeedsOf(r store.Reader, v *model.VM) (placement.Node, error) {
	node := placement.Node{Name: v.Name, Resources: v.Reserved, Tags: []string{model.UsageCloud}, NotHosts: []string{v.HostID}}
	node.Needs = []model.Capability{model.CapabilityStandaloneVMs, model.CapabilityVMMoves}
	if v.AllowedSources != "" {
		node.Needs = append(node.Needs, model.CapabilityAllowedSources)
	}
	for _, n := range v.Networks {
		subnet, err := store.Lookup(r, store.Subnets, n.SubnetID, model.CodeNetworkNotFound)
		if err != nil {
			return node, err
		}
		node.Networks = append(node.Networks, subnet.PortGroups.Names)
	}
	rules := ledger.Locality{Store: r, ProjectID: v.ProjectID, Node: &node}
	for one := range slices.Chunk(v.Relocation.Affinities, 1) {
		_ = rules.Near(one, "availabilityZone", "portGroup") // fails for other kinds
	}
	for one := range slices.Chunk(v.Relocation.AntiAffinities, 1) {
		_ = rules.Far(one) // fails for what has been deleted
	}
	others, _, err := store.VMs.List(r, store.Query{Index: "projectId", Value: v.ProjectID})
	for _, other := range others {
		if avoids(v, other) || avoids(other, v) {
			node.NotHosts = append(node.NotHosts, hostsOf(other)...)
		}
	}
	return node, err
}

func avoids(v, other *model.VM) bool {
	return slices.Contains(v.Relocation.AntiAffinities, model.LocalitySpec{Kind: "vm", ID: other.ID})
}

func hostsOf(v *model.VM) []string {
	if isMoving(v) {
		return []string{v.HostID, v.Relocation.Move.Other.HostID}
	}
	return []string{v.HostID}
}
