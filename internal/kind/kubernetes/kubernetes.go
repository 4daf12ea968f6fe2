// Package kubernetes implements the cluster type KUBERNETES: a kubeadm cluster with flannel,
// kube-proxy and CoreDNS. Its node image contains all software, so that nodes download nothing.
//
// These are the steps to create a cluster, chosen so that it is ready quickly:
//
//   - The controller issues all keys and certificates that kubeadm would create, as soon
//     as the addresses are known, so nodes only write files. The CA keys of etcd and of
//     the front proxy never leave the controller. The cluster's CA key is on the control
//     plane, where the controller manager signs the kubelets' certificates.
//   - The first control plane node, the founder, runs kubeadm init without its preflight
//     phase. That phase is for machines set up by hand and refuses a second run, whereas
//     all other phases can be repeated. So a node that is interrupted runs the same step
//     again, and nothing is ever reset.
//   - All other nodes boot and prepare themselves in parallel. When the founder's API
//     server is available, the workers' kubelets start and join with certificates
//     of their own (see join.go), without downloading the configuration
//     first, since the controller knows it. The other control plane nodes run only
//     kubeadm's phase that joins etcd, one node after the other, and then start an API
//     server of their own.
//   - The container runtime reports a node's network as ready only when flannel has a
//     subnet. So no pod starts too early and has to be retried.
//
// Etcd can run on dedicated nodes instead (etcd.go), of this cluster or of another one.
// Then the founder waits for etcd, and the other nodes only for the API.
//
// After that, all control plane nodes are equal. One of them is the leader: it runs the
// cluster-wide steps, such as installing the network or removing a node. Package lifecycle
// chooses it, and decides about repair and removal from what software.go says about the nodes.
//
// For users' credentials, see access.go. For Pod Security, the audit log and the encryption of
// secrets, see hardening.go, and for the CIS benchmark, benchmark.go. For users' settings, see settings.go.
//
// A cluster is READY when every node is Ready and can use the cluster's DNS, which requires
// kube-proxy and the pod network. For a cluster without flannel, see ownnetwork.go.
//
// The package is pure: no I/O, no clock, no goroutines. It is safe for concurrent use.
// Start reading at decide.go, which connects the parts of a decision.
package kubernetes

import (
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubesettings"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
)

// Roles of nodes.
const (
	RoleMaster = "master"
	RoleEtcd   = "etcd"
	RoleWorker = nodespec.RoleWorker
)

// Defaults of a spec, in addition to those of package nodespec.
const (
	DefaultPodCIDR     = "10.244.0.0/16"
	DefaultServiceCIDR = "10.96.0.0/12"
)

// propertyContainerNetwork is Photon's extended property that is read if a spec has no PodCIDR.
const propertyContainerNetwork = "container_network"

// apiPort is the port of the API server on every control plane node.
const apiPort = 6443

// Operations of the task that creates a cluster. All but opNetwork are Photon's.
const (
	opInitiate = "CREATE_KUBERNETES_CLUSTER_INITIATE"
	opEtcd     = "CREATE_KUBERNETES_CLUSTER_SETUP_ETCD"
	opMaster   = "CREATE_KUBERNETES_CLUSTER_SETUP_MASTER"
	opWorkers  = "CREATE_KUBERNETES_CLUSTER_SETUP_WORKERS"
	opNetwork  = "CREATE_KUBERNETES_CLUSTER_SETUP_NETWORK"
	opPublish  = "CREATE_KUBERNETES_CLUSTER_UPDATE_EXTENDED_PROPERTIES"
	opRemove   = "RESIZE_KUBERNETES_CLUSTER_REMOVE_NODES"
)

// Kind implements kind.Kind. The zero value is ready to use.
type Kind struct{}

var (
	_ kind.Kind      = Kind{}
	_ kind.Describer = Kind{}
)

// Type returns KUBERNETES.
func (Kind) Type() model.ClusterType { return model.Kubernetes }

// Flavors returns the flavors that Default uses.
func (Kind) Flavors() []model.FlavorCreateSpec { return nodespec.Flavors() }

// Default fills in omitted fields. The caller has already set the version to that of the image.
func (Kind) Default(c *model.Cluster) {
	nodespec.Default(c)
	c.Hardened, c.Benchmark = true, model.BenchmarkFull
	c.Settings = kubesettings.Chosen(c.Settings) // so that a warm cluster fits a request that spells out a default
	if c.PodCIDR == "" {
		c.PodCIDR = c.ExtendedProperties[propertyContainerNetwork]
	}
	if c.PodCIDR == "" {
		c.PodCIDR = DefaultPodCIDR
	}
	if c.ServiceCIDR == "" {
		c.ServiceCIDR = DefaultServiceCIDR
	}
}

// Nodes returns the masters, the etcd nodes and the workers of each pool. The name of a
// node is also its host name and its name in Kubernetes.
func (Kind) Nodes(c *model.Cluster) []kind.NodeSpec {
	return slices.Concat(
		nodespec.Group(c, c.ControlPlane, kind.NodeSpec{Name: RoleMaster, Role: RoleMaster, SpreadBy: RoleMaster, Workload: model.WorkloadPods}),
		nodespec.Group(c, c.Service, kind.NodeSpec{Name: RoleEtcd, Role: RoleEtcd, Pool: model.ServiceGroup, SpreadBy: RoleEtcd, Workload: model.WorkloadPrograms}),
		nodespec.Workers(c, model.WorkloadPods))
}

// Addresses returns the floating address of the API. Clusters with one master have one too,
// so that they can grow.
func (Kind) Addresses(c *model.Cluster) []string { return kind.FloatingAddresses(c) }

// Steps returns the operations of the task that creates or changes a cluster.
func (Kind) Steps(c *model.Cluster) []string {
	control := []string{opMaster}
	if hasEtcdNodes(c) {
		control = []string{opEtcd, opMaster}
	}
	if c.State == model.ClusterResizing {
		return append(control, opWorkers, opNetwork)
	}
	return slices.Concat([]string{opInitiate}, control, []string{opWorkers, opNetwork, opPublish})
}

// Removal returns the operation that drains and deletes nodes.
func (Kind) Removal(*model.Cluster) []string { return []string{opRemove} }

// endpointURL returns the URL of the API at an address.
func endpointURL(a netip.Addr) string {
	return "https://" + netip.AddrPortFrom(a, apiPort).String()
}
