// Package nodespec lists the nodes that a cluster's spec asks for, fills in the spec's
// defaults, and validates its node groups. All kinds share it. The package is pure.
package nodespec

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// RoleWorker is the role of worker nodes.
const RoleWorker = "worker"

// Defaults of a spec. The names of the flavors are Photon Controller's.
const (
	DefaultPool         = "workers"
	DefaultMasterFlavor = "cluster-master-vm"
	DefaultOtherFlavor  = "cluster-other-vm"
	DefaultDiskFlavor   = "cluster-vm-disk"
)

// These limits keep the name of a node, CLUSTER-POOL-NUMBER, within the 63 characters of a
// host name: 36 + 1 + 20 + 1 + 4 (MaxWorkers has 4 digits).
const (
	maxClusterPart = 36
	maxPoolName    = 20
)

var poolPattern = regexp.MustCompile(`^[a-z]([a-z0-9-]*[a-z0-9])?$`)

// Flavors returns the default flavors, which are large enough for a small cluster.
func Flavors() []model.FlavorCreateSpec {
	node := []model.QuotaLineItem{{Key: "vm.cpu", Value: 2, Unit: model.UnitCount}, {Key: "vm.memory", Value: 2, Unit: model.UnitGB}}
	disk := []model.QuotaLineItem{{Key: model.FlavorEphemeralDisk, Value: 1, Unit: model.UnitCount}}
	return []model.FlavorCreateSpec{
		{Name: DefaultMasterFlavor, Kind: model.FlavorVM, Cost: node},
		{Name: DefaultOtherFlavor, Kind: model.FlavorVM, Cost: node},
		{Name: DefaultDiskFlavor, Kind: model.FlavorEphemeralDisk, Cost: disk},
	}
}

// Default fills in omitted fields of the node groups. A control plane of 0 nodes means the
// default size, so callers must refuse an explicit 0 first.
func Default(c *model.Cluster) {
	if c.ControlPlane.Count == 0 {
		c.ControlPlane.Count = 1
	}
	defaultFlavors(&c.ControlPlane, DefaultMasterFlavor)
	if c.Service.Count > 0 {
		defaultFlavors(&c.Service, DefaultOtherFlavor)
	}

	if len(c.Pools) == 0 {
		c.Pools = []model.Pool{{Name: DefaultPool, NodeGroup: model.NodeGroup{Count: c.WorkerCount}}}
	}
	workers := 0
	for i := range c.Pools {
		if c.Pools[i].Name == "" {
			c.Pools[i].Name = DefaultPool
		}
		defaultFlavors(&c.Pools[i].NodeGroup, DefaultOtherFlavor)
		workers += c.Pools[i].Count
	}
	if c.WorkerCount == 0 {
		c.WorkerCount = workers
	}
}

func defaultFlavors(g *model.NodeGroup, vm string) {
	if g.Flavor == "" {
		g.Flavor = vm
	}
	if g.DiskFlavor == "" {
		g.DiskFlavor = DefaultDiskFlavor
	}
}

// Group lists the nodes of a group. The like argument is their template; its Name is the group's
// part of the node names. The name of a node is also its host name. It starts with the cluster's
// name, in lower case, so that users can tell the VMs of different clusters apart.
func Group(c *model.Cluster, g model.NodeGroup, like kind.NodeSpec) []kind.NodeSpec {
	prefix := clusterPart(c.InternalName()) + "-" + like.Name
	like.Flavor, like.DiskFlavor = g.Flavor, g.DiskFlavor
	var nodes []kind.NodeSpec
	for _, i := range g.NodeNumbers() {
		like.Name, like.Number = fmt.Sprintf("%s-%d", prefix, i), i
		nodes = append(nodes, like)
	}
	return nodes
}

// Workers lists the nodes of all pools. Nodes of the default pool are named "worker", as in
// Photon, others after their pool.
func Workers(c *model.Cluster, workload model.Workload) []kind.NodeSpec {
	var nodes []kind.NodeSpec
	for _, p := range c.Pools {
		name := p.Name
		if name == DefaultPool {
			name = RoleWorker
		}
		nodes = append(nodes, Group(c, p.NodeGroup,
			kind.NodeSpec{Name: name, Role: RoleWorker, Pool: p.Name, SpreadBy: RoleWorker + "/" + p.Name, Workload: workload})...)
	}
	return nodes
}

// clusterPart returns the cluster's part of the node names. A long name is truncated and
// made unique with a hash.
func clusterPart(name string) string {
	name = strings.ToLower(name)
	if len(name) <= maxClusterPart {
		return name
	}
	sum := sha256.Sum256([]byte(name))
	return name[:maxClusterPart-7] + "-" + hex.EncodeToString(sum[:3])
}

// ValidateWorkers checks the numbers of workers.
func ValidateWorkers(c *model.Cluster) error {
	workers := 0
	for _, p := range c.Pools {
		if p.Count < 0 {
			return model.Errorf(model.CodeInvalidEntity, "count of pool %s must be 0 or more (was %d)", p.Name, p.Count)
		}
		workers += p.Count
	}
	if c.WorkerCount != workers {
		return model.Errorf(model.CodeInvalidEntity,
			"workerCount is %d, but the pools have %d workers in total", c.WorkerCount, workers)
	}
	if workers > model.MaxWorkers {
		return model.Errorf(model.CodeInvalidEntity,
			"workerCount must be 0 to %d (was %d)", model.MaxWorkers, workers)
	}
	return nil
}

// ValidateGroups checks the names of pools and the numbers of nodes. control is the role of
// the control plane nodes.
func ValidateGroups(c *model.Cluster, control string) error {
	seen := map[string]bool{}
	for _, p := range c.Pools {
		if len(p.Name) > maxPoolName || !poolPattern.MatchString(p.Name) {
			return model.Errorf(model.CodeInvalidEntity,
				"the name of a pool must have 1 to %d lower-case letters, digits and hyphens, and start with a letter (was %q)",
				maxPoolName, p.Name)
		}
		// Pool names and roles are both used in node names.
		if p.Name == control || p.Name == RoleWorker || p.Name == model.ServiceGroup {
			return model.Errorf(model.CodeInvalidEntity, "a pool cannot be named %q, which is a role", p.Name)
		}
		if seen[p.Name] {
			return model.Errorf(model.CodeInvalidEntity, "two pools have the name %q", p.Name)
		}
		seen[p.Name] = true
		if err := cmp.Or(validateNumbers("pool "+p.Name, p.NodeGroup), validateRange(p)); err != nil {
			return err
		}
	}
	return cmp.Or(validateNumbers("the control plane", c.ControlPlane), validateNumbers("the etcd nodes", c.Service))
}

func validateRange(p model.Pool) error {
	switch a := p.Autoscaling; {
	case !p.Autoscales():
	case a.Min < 0 || a.Max < max(a.Min, 1) || a.Max > model.MaxWorkers:
		return model.Errorf(model.CodeInvalidEntity, "autoscaling of pool %s: max must be 1 to %d, and min 0 to max (was %d to %d)", p.Name, model.MaxWorkers, a.Min, a.Max)
	case p.Count < a.Min || p.Count > a.Max:
		return model.Errorf(model.CodeInvalidEntity, "count of pool %s must be in its range of %d to %d (was %d)", p.Name, a.Min, a.Max, p.Count).
			WithAction("change the range with 'pleiad cluster pool resize CLUSTER POOL --min MIN --max MAX'")
	}
	return nil
}

func validateNumbers(what string, g model.NodeGroup) error {
	if n := g.Numbers; len(n) > 0 && (len(n) != g.Count || n[0] < 0 || !ascending(n)) {
		return model.Errorf(model.CodeInvalidEntity, "numbers of %s must be %d different numbers, 0 or more, in ascending order", what, g.Count)
	}
	return nil
}

func ascending(numbers []int) bool {
	for i := range numbers[1:] {
		if numbers[i] >= numbers[i+1] {
			return false
		}
	}
	return true
}

// ValidateChange refuses an image for another architecture, and one of an earlier release,
// which may not support the stored data. An earlier patch of the same release is allowed.
func ValidateChange(c *model.Cluster, from, to *model.NodeImage) error {
	if err := ValidateArchitecture(c, from, to); err != nil {
		return err
	}
	if semver.Compare(semver.MajorMinor(to.Version), semver.MajorMinor(from.Version)) >= 0 {
		return nil
	}
	return model.Errorf(model.CodeInvalidEntity, "cluster %s cannot be changed from version %s to %s, which may not support the stored data",
		c.Name, from.Version, to.Version).WithAction("choose an image of %s or later", semver.MajorMinor(from.Version))
}

// ValidateArchitecture refuses an image for another architecture.
func ValidateArchitecture(c *model.Cluster, from, to *model.NodeImage) error {
	if from.Architecture != to.Architecture {
		return model.Errorf(model.CodeInvalidImageState, "the image is for %s, but the nodes of cluster %s have %s", to.Architecture, c.Name, from.Architecture).
			WithAction("choose an image for %s", from.Architecture)
	}
	return nil
}

// ValidateImage refuses an image for another cluster type, or without the requested version.
func ValidateImage(c *model.Cluster, image *model.NodeImage, of model.ClusterType) error {
	if image == nil || image.ClusterType != string(of) {
		return model.Errorf(model.CodeInvalidImageState, "image %s is not a node image for %s", c.ImageID, of).
			WithAction("choose an image of that type with --image-id, or ask an operator to enable the type with one")
	}
	if c.Version != image.Version {
		return model.Errorf(model.CodeInvalidEntity, "version %q is not in the image, which has %s", c.Version, image.Version).
			WithAction("leave the version out, or choose an image of that version with --image-id")
	}
	return nil
}
