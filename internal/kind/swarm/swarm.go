// Package swarm implements the cluster type SWARM: Docker Engines in swarm mode. The node
// image contains the Engine.
//
//   - The Engine of each manager serves Docker's API over mutual TLS with the cluster's
//     own CA. A client certificate gives full access. The Engine of a worker listens only
//     on its local socket. The API has a floating address, so it remains available when a
//     manager fails.
//   - The founder creates the swarm. The leader reads the swarm's join tokens, and the
//     controller passes them to the other nodes in their plans, on the standard input of a
//     command. When all nodes have joined, the tokens are rotated. So no token that was
//     ever sent to a node remains valid.
//   - Managers join one after the other, since each joins the swarm's Raft group. Workers
//     join as soon as there is a manager.
//   - Surplus nodes are drained, managers are demoted, and then the nodes leave. Package
//     lifecycle decides when, and about repair, from what software.go says about the nodes.
//
// A cluster is READY when the swarm reports every node as Ready, and each manager answers
// over TLS and has a quorum.
//
// The routing mesh and the virtual addresses of services require IP_VS. If the nodes'
// kernel does not have it, a condition says so, and what to use instead.
//
// The package is pure: no I/O, no clock, no goroutines. It is safe for concurrent use.
package swarm

import (
	"net/netip"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
)

// RoleManager is the role of the control plane nodes.
const RoleManager = "manager"

// DefaultPool is the default address range for overlay networks. Each uses a /24 of it.
const DefaultPool = "10.244.0.0/16"

// networkBits is the prefix length of an overlay network, poolBits that of the largest
// range for all of them.
const (
	networkBits = 24
	poolBits    = 8
)

// Ports of the Engine: Docker's API, and the communication between nodes.
const (
	apiPort   = 2376
	swarmPort = 2377
)

// Operations of the task that creates a cluster. All but the last are Photon's.
const (
	opInitiate = "CREATE_SWARM_CLUSTER_INITIATE"
	opManagers = "CREATE_SWARM_CLUSTER_SETUP_MASTER"
	opWorkers  = "CREATE_SWARM_CLUSTER_SETUP_WORKERS"
	opRemove   = "RESIZE_SWARM_CLUSTER_REMOVE_NODES"
)

// Kind implements kind.Kind. The zero value is ready to use.
type Kind struct{}

var _ kind.Kind = Kind{}

// Type returns SWARM.
func (Kind) Type() model.ClusterType { return model.Swarm }

// Flavors returns the flavors that Default uses.
func (Kind) Flavors() []model.FlavorCreateSpec { return nodespec.Flavors() }

// Default fills in omitted fields.
func (Kind) Default(c *model.Cluster) {
	nodespec.Default(c)
	if c.PodCIDR == "" {
		c.PodCIDR = DefaultPool
	}
}

// Validate returns an error if the cluster cannot be built as specified.
func (Kind) Validate(c *model.Cluster, image *model.NodeImage) error {
	switch n := c.ControlPlane.Count; {
	case n != 1 && n != 3 && n != 5:
		return model.Errorf(model.CodeInvalidEntity,
			"the control plane must have 1, 3 or 5 managers (was %d): an even number tolerates no more failures than one manager less", n)
	case c.Hardened:
		return model.Errorf(model.CodeUnsupported, "harden is not supported: it applies only to Kubernetes").WithAction("omit it")
	case c.ServiceCIDR != "":
		return model.Errorf(model.CodeUnsupported, "serviceCidr is not supported: services of a swarm have addresses of their networks").
			WithAction("omit it; podCidr is the range for overlay networks")
	}
	for _, p := range c.Pools {
		if len(p.Labels)+len(p.Taints) > 0 || p.Autoscales() {
			return model.Errorf(model.CodeUnsupported, "the pools of a swarm do not support labels, taints or autoscaling").WithAction("omit them")
		}
	}
	if err := nodespec.ValidateWorkers(c); err != nil {
		return err
	}
	if err := nodespec.ValidateGroups(c, RoleManager); err != nil {
		return err
	}
	if err := nodespec.ValidateImage(c, image, model.Swarm); err != nil {
		return err
	}
	if err := validateEgress(c.Egress); err != nil {
		return err
	}
	p, err := netip.ParsePrefix(c.PodCIDR)
	if err != nil || !p.Addr().Is4() || p != p.Masked() || p.Bits() < poolBits || p.Bits() > networkBits {
		return model.Errorf(model.CodeInvalidNetworkConfig,
			"podCidr must be a range of IPv4 addresses such as %s, of /%d to /%d: each overlay network uses a /%d of it (was %q)",
			DefaultPool, poolBits, networkBits, networkBits, c.PodCIDR)
	}
	return nil
}

// ValidateChange refuses an earlier release of the Engine.
func (Kind) ValidateChange(c *model.Cluster, from, to *model.NodeImage) error {
	return nodespec.ValidateChange(c, from, to)
}

// Nodes returns the managers and the workers.
func (Kind) Nodes(c *model.Cluster) []kind.NodeSpec {
	managers := nodespec.Group(c, c.ControlPlane, kind.NodeSpec{Name: RoleManager, Role: RoleManager, SpreadBy: RoleManager, Workload: model.WorkloadContainers})
	return append(managers, nodespec.Workers(c, model.WorkloadContainers)...)
}

// Addresses returns the floating address of Docker's API.
func (Kind) Addresses(*model.Cluster) []string { return []string{kind.EndpointAddress} }

// Steps returns the operations of the task that creates or changes a cluster.
func (Kind) Steps(c *model.Cluster) []string {
	if c.State == model.ClusterResizing {
		return []string{opManagers, opWorkers}
	}
	return []string{opInitiate, opManagers, opWorkers}
}

// Removal returns the operation that drains and deletes nodes.
func (Kind) Removal(*model.Cluster) []string { return []string{opRemove} }

// Access describes a client certificate in the user's name. It lasts an hour, because docker
// cannot renew it.
func (Kind) Access(v kind.View, user model.ClusterUser) (kind.Access, error) {
	if user.Role == model.RoleViewer {
		return kind.Access{}, model.Errorf(model.CodeAccessForbidden, "viewers cannot connect to swarm %s: Docker's API has no read-only access", v.Cluster.Name).
			WithAction("ask an owner of the cluster for the role contributor")
	}
	return kind.Access{CA: secretCA, Name: user.Subject, Lifetime: time.Hour}, nil
}

// endpointURL returns the URL of Docker's API at an address, in the form that docker expects.
func endpointURL(a netip.Addr) string { return "tcp://" + netip.AddrPortFrom(a, apiPort).String() }
