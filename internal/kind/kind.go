// Package kind defines what a cluster type (Kubernetes, Docker Swarm, …) has to implement.
//
// A kind is a set of pure functions. It validates the spec of a cluster, lists the nodes that the
// cluster needs, and decides what to do next from a View of the cluster: the spec, its secrets, its
// nodes and their reports. The controller carries out the decision and calls Decide again whenever
// something changes. Decide must not keep any state: it is called often, and the view may be
// outdated or show only a part of the previous decision carried out.
//
// Kinds do no I/O, read no clock (the view has the time) and start no goroutine. They may
// be called from several goroutines at once.
package kind

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Kind is a cluster type.
type Kind interface {
	// Type returns the cluster type, e.g. KUBERNETES.
	Type() model.ClusterType

	// Flavors returns the flavors that Default uses. They are created when the cluster type
	// is enabled, unless flavors with these names exist.
	Flavors() []model.FlavorCreateSpec

	// Default fills in omitted fields of the spec, so that the stored spec is complete. The
	// caller has already set the version to that of the image.
	Default(c *model.Cluster)

	// Validate returns an error if the cluster cannot be built as specified. The caller
	// checks flavors, quota, capacity and addresses.
	Validate(c *model.Cluster, image *model.NodeImage) error

	// ValidateChange returns an error if the nodes of a running cluster cannot be replaced
	// one by one by nodes of another image. Validate has already accepted the new image.
	ValidateChange(c *model.Cluster, from, to *model.NodeImage) error

	// Nodes returns the nodes that the spec asks for, in the order to create them. Names
	// are unique within the cluster and never change.
	Nodes(c *model.Cluster) []NodeSpec

	// Addresses returns the names of the addresses that the cluster needs in addition to
	// those of its nodes, e.g. EndpointAddress.
	Addresses(c *model.Cluster) []string

	// Steps returns the operations, in order, of the task that creates the cluster or, if
	// its State is RESIZING, changes it. Decision.Progress reports on each.
	Steps(c *model.Cluster) []string

	// Removal returns the operations of the task that removes nodes which are not in Nodes
	// any more.
	Removal(c *model.Cluster) []string

	// Decide returns what to do next.
	Decide(v View) Decision

	// Access describes the credential that a user gets for the cluster, or refuses the user.
	// The cluster has an endpoint.
	Access(v View, user model.ClusterUser) (Access, error)
}

// Access describes a user's credential, which the controller issues and does not store.
type Access struct {
	// CA names the secret that verifies the cluster's API, and signs client certificates.
	CA string
	// ClientCA, if set, signs client certificates in place of CA.
	ClientCA string
	// Name and Groups identify the user in the cluster.
	Name   string
	Groups []string
	// Lifetime does not apply to emergency access, where the user chooses it.
	Lifetime time.Duration
	// SigningKey names the secret that signs a token from Issuer, whose audience is the cluster's
	// id. If it is empty, the user gets a client certificate.
	SigningKey, Issuer string
}

// EndpointAddress names the floating address of a cluster's API. It moves between nodes.
// Users may choose it.
const EndpointAddress = "endpoint"

// FloatingAddresses is Kind.Addresses for a kind that has only its endpoint.
func FloatingAddresses(c *model.Cluster) []string {
	if c.EndpointHost != "" {
		return nil
	}

	return []string{EndpointAddress}
}

// NodeSpec describes a node that the cluster needs.
type NodeSpec struct {
	Name string
	Role string
	// Pool is the argument for Cluster.Group that returns the node's group.
	Pool string
	// Number is the node's number in its group.
	Number int
	Flavor string
	// DiskFlavor is the flavor of the root disk. It may be empty.
	DiskFlavor string
	// SpreadBy is a label. Nodes with the same label are spread over hosts, then over zones.
	SpreadBy string
	// Workload is what the node runs.
	Workload model.Workload
	// DataDisk is zero if the node has none.
	DataDisk DataDisk
}

// DataDisk is a persistent disk that outlives its node. The controller attaches it, and gives it to
// the node's successor once the node is deleted.
type DataDisk struct {
	SizeGB int
	// Path is where the node has the disk's file system.
	Path string
}

// View is the state of a cluster that a kind bases its decision on.
type View struct {
	// Now is the time in milliseconds since the Unix epoch.
	Now     int64
	Cluster *model.Cluster
	// Image is the image that the cluster's nodes should have. Nodes with another image
	// (Node.Image) are replaced when the cluster can spare them.
	Image *model.NodeImage
	// Addresses are the addresses requested by Kind.Addresses, by name.
	Addresses map[string]netip.Addr
	// Subnet is the subnet of the cluster's nodes, with its gateway, DNS servers and address range.
	Subnet *model.Subnet
	// PoolCIDRs are the ranges of the pools that are in other subnets.
	PoolCIDRs []string
	// Sources is what Cluster.AllowedSources stands for now.
	Sources Sources
	// Egress is the outbound access of the nodes, merged from the deployment and the cluster.
	Egress model.Egress
	// Accounts have the passwords of registries and proxies, merged in the same way.
	Accounts model.Accounts
	// AddOnInputs are the inputs of the cluster's add-ons, by name.
	AddOnInputs map[string]AddOnInput
	// Secrets are the issued secrets, by Request.Name. Read those that can be rotated through Keyring.
	Secrets map[string]Secret
	// Passwords are those of the cluster's logins, by ClusterLogin.User, and that of ImportPassword.
	Passwords map[string]string
	// Nodes are all existing nodes, including those being deleted.
	Nodes []Node
	// Provider is a view of the cluster whose service nodes this cluster uses
	// (Cluster.ProviderID), with only these nodes. It is nil if the cluster uses none, and
	// always nil in the view that it points to.
	Provider *View
	// Users are the sorted ids of the other clusters that use this cluster's service nodes.
	Users []string
}

// Sources says who may connect to a cluster, apart from its own nodes.
type Sources struct {
	Allowed []netip.Prefix
	Guests  []Guests
}

// Guests may reach some addresses of a cluster, because Pleiad has told them to.
type Guests struct{ From, To []netip.Prefix }

// Node is an existing node.
type Node struct {
	VM *model.VM
	// Image is the image that the node was created from.
	Image *model.NodeImage
	// Plan is the latest plan sent to the node, or nil.
	Plan *plan.Plan
	// Report is the node's latest report, or nil before the node has registered.
	Report *plan.Report
	// Silent is the time since the node was last heard from or, before its first report,
	// since its VM was started, in milliseconds.
	Silent int64
	// Missing is true if the host reports that the VM does not exist.
	Missing bool
	// Halt says why the VM does not run, if its host has said so since the last heartbeat. Otherwise it is zero.
	Halt model.Condition
	// HostSilent is true if the VM's host does not answer, or has failed for some time to
	// power off the VM.
	HostSilent bool
	// HostRestarts is true if the hypervisor restarts the VM after its machine has failed.
	HostRestarts bool
	// BootsSlowly is true if the VM can take many minutes to boot.
	BootsSlowly bool
	// Zone is the id of the availability zone of the VM's host, or empty.
	Zone string
	// HostSpreads is true if the host has several machines, over which the hypervisor spreads VMs.
	HostSpreads bool
	// LacksData is true if the data disk that the node has, or will get, does not hold the cluster's
	// present data, and no backup is about to provide them.
	LacksData bool
}

// Address returns the node's first address, or the zero Addr if its host has yet to assign one.
func (n Node) Address() netip.Addr {
	if n.VM == nil {
		return netip.Addr{}
	}
	for _, w := range n.VM.Networks {
		if a, err := netip.ParseAddr(w.IPAddress); err == nil {
			return a
		}
	}
	return netip.Addr{}
}

// Host returns the name or the address at which users reach the cluster.
func (v View) Host() string {
	return cmp.Or(v.Cluster.EndpointHost, v.Addresses[EndpointAddress].String())
}

// Outbound returns the outbound access of the nodes with its passwords.
func (v View) Outbound() model.Outbound {
	return model.Outbound{Egress: v.Egress, Accounts: v.Accounts}
}

// NodeNamed returns the node with this name, or nil.
func (v View) NodeNamed(name string) *Node {
	for i := range v.Nodes {
		if v.Nodes[i].VM.Name == name {
			return &v.Nodes[i]
		}
	}
	return nil
}

// Decision is what the controller must do next. The controller applies the non-empty fields in
// this order, and then calls Decide again: first Issue; then Noted and Ended; then Apply; then Stop,
// Remove and Replace; then all others. If only Ready is set, the cluster matches its spec.
type Decision struct {
	// Issue requests keys, certificates and tokens. Nothing else is carried out until they
	// have been issued.
	Issue []Request
	// Noted are the new and the changed records of Cluster.Disruptions, and Ended those to remove. If that list or
	// the running backup has changed since the view was taken, nothing is carried out.
	Noted, Ended model.Disruptions
	// Apply sends plans to nodes, by node id. It needs to contain only the plans that changed.
	Apply map[string]plan.Plan
	// Stop has the ids of lost nodes to power off if their hosts allow it. They must not
	// keep running when others replace them.
	Stop []string
	// Remove has the ids of nodes to delete.
	Remove []string
	// Replace has nodes to replace. The controller adds a node with a new number to the same group
	// and removes the old one from the spec, so that Nodes does not return it any more.
	Replace []Replacement
	// Forget has the names of secrets that are not needed any more.
	Forget []string
	// ForgottenUsers are the clusters in Cluster.FormerUsers whose data has been removed from
	// the service nodes.
	ForgottenUsers []string
	// Publish sets ExtendedProperties. An empty value removes a property.
	Publish map[string]string
	// Endpoint is the URL of the cluster's API, once it is known.
	Endpoint string
	// Targets are the nodes behind the user's own endpoint.
	Targets []model.EndpointTarget
	// Progress reports on each operation in Steps, by name.
	Progress map[string]Progress
	// AddOns reports on the cluster's add-ons, by name.
	AddOns map[string]AddOnStatus
	// Conditions are set on the cluster.
	Conditions []model.Condition
	// NotReady has the names of the wanted nodes that do not work yet, or any more.
	NotReady []string
	// Workloads is the cluster's new record of its workloads, or nil if that stays as it is.
	Workloads *model.WorkloadCheck
	// Silent has the ids of the nodes that have stopped reporting.
	Silent []string
	// ToEvacuate has the names of the wanted nodes that must leave their hosts.
	ToEvacuate []string
	// Duties has the VM.Duty of the nodes that have one, by id.
	Duties map[string]string
	// Untried has the ids of the wanted nodes that have never worked.
	Untried []string
	// Holders are the nodes that have served the cluster's present data from their data disks.
	Holders []Holder
	// Conversion reports on the present stage of Cluster.Conversion, if the nodes work on it. An error means
	// that the cluster works with its data as it was.
	Conversion Progress
	// Rotation reports on Cluster.Rotation. It is zero if the decision cannot tell.
	Rotation model.RotationProgress
	Ready    bool
	// Failed is the first reason why the cluster's task cannot continue without help.
	Failed *model.Error
}

// Holder is a node with a copy or a share of its cluster's data.
type Holder struct {
	NodeID string
	// Healthy is set if the node serves now, and nothing is wrong with it.
	Healthy bool
	// Sharded is set if the node has only a share, and Shed once it has given all of that to the others.
	Sharded, Shed bool
}

// Replacement is a node to replace.
type Replacement struct {
	NodeID string
	// Operation is what the replacement is part of, and Why the reason, for users.
	Operation, Why string
}

// Progress is the progress of one operation.
type Progress struct {
	State model.TaskState
	// Message describes the progress in words, e.g. "2 of 3 nodes joined".
	Message string
	Error   *model.Error
	// Warnings belong to a completed operation.
	Warnings []model.Error
}

// Request asks the controller to issue a secret. Each name is issued once and then stays
// the same, except that certificates are renewed before they expire (see View.Missing).
type Request struct {
	Name string
	// Exactly one of CA, Certificate, KeyPair, SigningKey and Token is set.
	CA          *CARequest
	Certificate *CertificateRequest
	KeyPair     bool
	// SigningKey asks for a key pair for users' tokens. Its PublicKey is a JSON Web Key Set.
	SigningKey bool
	// Token is a pattern for a random token: each 'x' is replaced by one of a-z0-9, all
	// other characters stay.
	Token string
}

// CARequest asks for a certificate authority.
type CARequest struct {
	CommonName string
}

// CertificateRequest asks for a certificate signed by a CA that was requested before.
type CertificateRequest struct {
	Issuer       string
	CommonName   string
	Organization []string
	DNSNames     []string
	IPs          []netip.Addr
	// Server and Client are the extended key usages.
	Server, Client bool
	// Lasting requests the same lifetime as the issuer's. It is for programs that read
	// their certificate only when they start.
	Lasting bool
}

// Secret is an issued secret. It has a PEM certificate with a PKCS #8 or SEC 1 PEM key, or
// a PEM key pair, or a token.
type Secret struct {
	Certificate []byte `json:"certificate,omitempty"`
	Key         []byte `json:"key,omitempty"`
	PublicKey   []byte `json:"publicKey,omitempty"`
	Token       string `json:"token,omitempty"`
	// Renew is the time to renew a certificate, in milliseconds since the Unix epoch. It is
	// 0 in secrets issued by versions that did not renew certificates.
	Renew int64 `json:"renew,omitempty"`
}

// Registry holds the kinds that a server supports, by type.
type Registry map[model.ClusterType]Kind

// NewRegistry returns a Registry. It panics if two kinds have the same type.
func NewRegistry(kinds ...Kind) Registry {
	r := Registry{}
	for _, k := range kinds {
		if r[k.Type()] != nil {
			panic(fmt.Sprintf("two kinds of type %s", k.Type()))
		}
		r[k.Type()] = k
	}
	return r
}

// Types returns the names of the cluster types, sorted.
func (r Registry) Types() []string {
	types := make([]string, 0, len(r))
	for t := range r {
		types = append(types, string(t))
	}
	slices.Sort(types)
	return types
}
