package declared

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
)

// all returns the scripts that are set, with their keys.
func (h *hooks) all() iter.Seq2[string, *script] {
	return func(yield func(string, *script) bool) {
		for field, value := range reflect.ValueOf(h).Elem().Fields() {
			if s, _ := reflect.TypeAssert[*script](value); s != nil && !yield(field.Tag.Get("yaml"), s) {
				return
			}
		}
	}
}

// inherit completes a role with the kind's defaults, and with those of the format.
func (r *role) inherit(defaults role) {
	files := map[string]fileSpec{}
	maps.Copy(files, defaults.Files)
	maps.Copy(files, r.Files)
	r.Files = files
	r.Certificates = slices.Concat(defaults.Certificates, r.Certificates)
	r.Services = slices.Concat(defaults.Services, r.Services)
	own, inherited := reflect.ValueOf(r).Elem(), reflect.ValueOf(defaults)
	for _, field := range reflect.VisibleFields(own.Type()) {
		if value := own.FieldByIndex(field.Index); field.IsExported() && value.IsZero() {
			value.Set(inherited.FieldByIndex(field.Index))
		}
	}

	r.Workload = cmp.Or(r.Workload, model.WorkloadPrograms)
	if f := r.Flavor; f != nil {
		f.CPUs, f.MemoryGB = cmp.Or(f.CPUs, 2), cmp.Or(f.MemoryGB, 2)
	}
	r.StopFirst = r.StopFirst || r.Disk != nil
	if len(r.Counts) == 0 && r.hasLeader() {
		r.Counts = []int{1, 3, 5}
	}
	switch {
	case r.Count != nil:
	case len(r.Counts) > 0:
		r.Count = new(r.Counts[0])
	case r.Group == model.GroupWorkers:
		r.Count = new(1)
	default:
		r.Count = new(0)
	}
}

// hasLeader reports whether the role's nodes form a group with a leader of its own.
func (r *role) hasLeader() bool {
	return r.Group == model.GroupControlPlane || r.Group == model.GroupService
}

// rereads reports whether the role's services can be told about new files.
func (r *role) rereads() bool { return r.Reload != nil || r.Restart != nil }

// joinsRunning reports whether a node works as soon as it has joined, because nothing starts later.
func (r *role) joinsRunning() bool {
	return r.Join != nil && !slices.ContainsFunc(r.Services, func(s serviceSpec) bool { return !s.Early })
}

// canStartOver reports whether a new node can found a group of this size again without losing data.
func (r *role) canStartOver(count int) bool { return r.Stateless || r.Disk != nil && count == 1 }

// flavor returns the name of the role's default flavor.
func (r *role) flavor() string {
	switch {
	case r.Flavor != nil:
		return fmt.Sprintf("cluster-%dcpu-%dgb", r.Flavor.CPUs, r.Flavor.MemoryGB)
	case r.Group == model.GroupControlPlane:
		return nodespec.DefaultMasterFlavor
	default:
		return nodespec.DefaultOtherFlavor
	}
}

// nodes lists the role's nodes in one group of a cluster.
func (r *role) nodes(c *model.Cluster, pool string) []kind.NodeSpec {
	like := kind.NodeSpec{Name: r.Name, Role: r.Name, Pool: pool, SpreadBy: r.Name, Workload: r.Workload}
	if !r.hasLeader() {
		like.SpreadBy += "/" + pool
		if pool != nodespec.DefaultPool {
			like.Name = pool
		}
	}
	if r.Disk != nil {
		like.DataDisk = kind.DataDisk{SizeGB: cmp.Or(c.DataDiskGB, r.Disk.SizeGB), Path: r.Disk.Path}
	}
	return nodespec.Group(c, *c.Group(pool), like)
}

// count returns the number of nodes of the role that a cluster should have.
func (r *role) count(c *model.Cluster) (total int) {
	switch r.Group {
	case model.GroupControlPlane:
		return c.ControlPlane.Count
	case model.GroupService:
		return c.Service.Count
	}
	for _, p := range c.Pools {
		if r.kind.roleOfPool(p) == r {
			total += p.Count
		}
	}
	return total
}

// unitName completes the name of a service as systemctl does.
func unitName(name string) string {
	if strings.Contains(name, ".") {
		return name
	}
	return name + ".service"
}
