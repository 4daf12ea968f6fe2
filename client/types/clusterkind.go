// Code generated from internal/model by `make docs`. DO NOT EDIT.

package types

import (
	"slices"
	"strings"
)

// ShippedKind says how an operator gets a cluster type that ships with Pleiad.
type ShippedKind struct {
	Type  ClusterType `json:"type"`
	Title string      `json:"title"`
	// Commands that build and upload a node image.
	Commands []string `json:"commands"`
	// What the build needs apart from Pleiad's package.
	Needs []string `json:"needs,omitempty"`
}

// ClusterKind describes a cluster type, so that clients need not know it by name.
type ClusterKind struct {
	Type        ClusterType `json:"type"`
	Title       string      `json:"title"`
	Description string      `json:"description,omitempty"`
	// Roles of the nodes, starting with the control plane.
	Roles    []NodeRole       `json:"roles"`
	Settings []ClusterSetting `json:"settings,omitempty"`
	// Parameters of the software that users can set like settings.
	Parameters []ClusterParameter `json:"parameters,omitempty"`
	// Names of the settings for which a pool can have its own value.
	PoolSettings []string `json:"poolSettings,omitempty"`
	// Names of the settings that a copy of a cluster does not inherit.
	OwnSettings []string `json:"ownSettings,omitempty"`
	// Options that a cluster of this type can have.
	Options []ClusterOption `json:"options,omitempty"`
	Actions []ClusterAction `json:"actions,omitempty"`
	// Roles of the logins for applications. A type without any has no such logins.
	LoginRoles []LoginRole `json:"loginRoles,omitempty"`
	// Values: addOns, advancedSettings, autoscaling, backups, certificates, changeLog, converged, hardening, imports, kubeconfig, labels, metrics, podCidr, registryPasswords, restoreTests, serviceCidr, sharedService, workloads.
	Features []KindFeature `json:"features,omitempty"`
	// A command to try once 'pleiad cluster env' has set up the client.
	Example string `json:"example,omitempty"`
	// What 'pleiad cluster connect' starts.
	Client ClusterClient `json:"client,omitzero"`
	// Ports of the endpoint's address apart from the main one and that for reads.
	OtherPorts []ClusterPort `json:"otherPorts,omitempty"`
	// What follows the port in the URL of a login.
	LoginPath string `json:"loginPath,omitempty"`
	// What to know about that URL.
	LoginAdvice string `json:"loginAdvice,omitempty"`
}

// KindFeature is something that only some cluster types have.
type KindFeature string

// Values of KindFeature.
const (
	FeatureAddOns            KindFeature = "addOns"
	FeatureAdvancedSettings  KindFeature = "advancedSettings" // most clusters need no setting, so clients do not ask for them
	FeatureAutoscaling       KindFeature = "autoscaling"
	FeatureBackups           KindFeature = "backups"
	FeatureCertificates      KindFeature = "certificates" // users connect with client certificates
	FeatureChangeLog         KindFeature = "changeLog"    // it can be restored to a point in time
	FeatureConverged         KindFeature = "converged"    // the control plane can run workloads, or not
	FeatureHardening         KindFeature = "hardening"
	FeatureImports           KindFeature = "imports" // it can load a dump, or copy a running server
	FeatureKubeconfig        KindFeature = "kubeconfig"
	FeatureLabels            KindFeature = "labels"  // pools have labels and taints
	FeatureMetrics           KindFeature = "metrics" // nodes send metrics to their project's monitoring store
	FeaturePodCIDR           KindFeature = "podCidr"
	FeatureRegistryPasswords KindFeature = "registryPasswords" // nodes sign in at registries
	FeatureRestoreTests      KindFeature = "restoreTests"      // a node can restore a backup beside its own data
	FeatureServiceCIDR       KindFeature = "serviceCidr"
	FeatureSharedService     KindFeature = "sharedService" // other clusters can use the service nodes
	FeatureWorkloads         KindFeature = "workloads"     // the server can list them through Kubernetes' API
)

// Has reports whether the type has a feature.
func (k ClusterKind) Has(f KindFeature) bool { return slices.Contains(k.Features, f) }

// Role returns the role with this name in any case, or nil.
func (k ClusterKind) Role(name string) *NodeRole {
	return k.firstRole(func(r NodeRole) bool { return strings.EqualFold(r.Name, name) })
}

// RoleIn returns the first role in a group, or nil.
func (k ClusterKind) RoleIn(group RoleGroup) *NodeRole {
	return k.firstRole(func(r NodeRole) bool { return r.Group == group })
}

func (k ClusterKind) firstRole(match func(NodeRole) bool) *NodeRole {
	if i := slices.IndexFunc(k.Roles, match); i >= 0 {
		return &k.Roles[i]
	}
	return nil
}

// NodeRole is a part that nodes play in the clusters of a type.
type NodeRole struct {
	Name        string `json:"name"`
	Description string `json:"description,omitempty"`
	// Where a cluster lists these nodes: in controlPlane, in etcd, in its pools, or in a pool with the name of the role.
	// Values: controlPlane, service, workers, extra.
	Group RoleGroup `json:"group"`
	// Allowed numbers of nodes. Default: any.
	Counts       []int `json:"counts,omitempty"`
	DefaultCount int   `json:"defaultCount"`
	// Default size of each node's data disk, if the role has one.
	DataDiskGB int `json:"dataDiskGb,omitempty"`
	// What the authors of the type could not test.
	Untested string `json:"untested,omitempty"`
}

// RoleGroup is the part of a Cluster that has the nodes of a role.
type RoleGroup string

// Values of RoleGroup. A type has one role in the control plane, at most one in the service and
// one for the workers, and any number of extra ones.
const (
	GroupControlPlane RoleGroup = "controlPlane"
	GroupService      RoleGroup = "service"
	GroupWorkers      RoleGroup = "workers"
	GroupExtra        RoleGroup = "extra"
)

// ClusterSetting describes a value that users can choose for a cluster.
type ClusterSetting struct {
	Name string `json:"name"`
	// The items of a list are separated by commas.
	// Values: string, integer, boolean, list.
	Type        string `json:"type"`
	Description string `json:"description"`
	Default     string `json:"default,omitempty"`
	// Allowed values of a string, or of the items of a list.
	Choices []string `json:"choices,omitempty"`
	// Regular expression that a string, or each item of a list, must match in full.
	Pattern string `json:"pattern,omitempty"`
	Minimum int64  `json:"minimum,omitempty"`
	Maximum *int64 `json:"maximum,omitempty"`
	// How a running cluster takes a new value. Default: fixed.
	// Values: fixed, reload, restart.
	Change SettingChange `json:"change,omitempty"`
}

// ClientDir stands for the directory of ClientEnvironment.Files in variables and in files.
const ClientDir = "${PLEIAD_CLIENT_DIR}"

// ClientEnvironment sets up a cluster's own client for one user. It contains secrets.
type ClientEnvironment struct {
	Variables []ClientVariable `json:"variables"`
	// Contents by file name. In them and in the variables, ${PLEIAD_CLIENT_DIR} stands for their directory.
	Files map[string]string `json:"files,omitempty"`
	Login *ClientLogin      `json:"login,omitempty"`
	// Files that are not text, such as a keytab, in base64.
	BinaryFiles map[string]string `json:"binaryFiles,omitempty"`
}

// ClientVariable is an environment variable.
type ClientVariable struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// ClientLogin exchanges a credential for a token of the cluster's own. The client sends the request,
// because the server does not contact clusters.
type ClientLogin struct {
	// Where to post the body. The credential's CA verifies the server.
	URL string `json:"url"`
	// JSON.
	Body string `json:"body"`
	// Field of the JSON answer that has the token.
	Field string `json:"field"`
	// Variable that gets the token.
	Variable string `json:"variable"`
}
