package model

import (
	"slices"
	"strings"
)

// MaxDefinitionSize limits the sum of the names and contents in NodeImage.Definition, in bytes.
const MaxDefinitionSize = 128 << 10

// ShippedKind says how an operator gets a cluster type that ships with Pleiad.
type ShippedKind struct {
	Type     ClusterType `json:"type" example:"POSTGRESQL"`
	Title    string      `json:"title" example:"PostgreSQL"`
	Commands []string    `json:"commands" doc:"Commands that build and upload a node image."`
	Needs    []string    `json:"needs,omitempty" doc:"What the build needs apart from Pleiad's package."`
}

// ClusterKind describes a cluster type, so that clients need not know it by name.
type ClusterKind struct {
	Type         ClusterType        `json:"type" example:"NOMAD"`
	Title        string             `json:"title" example:"Nomad"`
	Description  string             `json:"description,omitempty"`
	Roles        []NodeRole         `json:"roles" doc:"Roles of the nodes, starting with the control plane."`
	Settings     []ClusterSetting   `json:"settings,omitempty"`
	Parameters   []ClusterParameter `json:"parameters,omitempty" doc:"Parameters of the software that users can set like settings."`
	PoolSettings []string           `json:"poolSettings,omitempty" doc:"Names of the settings for which a pool can have its own value."`
	OwnSettings  []string           `json:"ownSettings,omitempty" doc:"Names of the settings that a copy of a cluster does not inherit."`
	Options      []ClusterOption    `json:"options,omitempty" doc:"Options that a cluster of this type can have."`
	Actions      []ClusterAction    `json:"actions,omitempty"`
	LoginRoles   []LoginRole        `json:"loginRoles,omitempty" doc:"Roles of the logins for applications. A type without any has no such logins."`
	Features     []KindFeature      `json:"features,omitempty" enum:"addOns,advancedSettings,autoscaling,backups,certificates,changeLog,converged,hardening,imports,kubeconfig,labels,metrics,podCidr,registryPasswords,restoreTests,serviceCidr,sharedService,workloads"`
	Example      string             `json:"example,omitempty" doc:"A command to try once 'pleiad cluster env' has set up the client." example:"nomad node status"`
	Client       ClusterClient      `json:"client,omitzero" doc:"What 'pleiad cluster connect' starts."`
	OtherPorts   []ClusterPort      `json:"otherPorts,omitempty" doc:"Ports of the endpoint's address apart from the main one and that for reads."`
	LoginPath    string             `json:"loginPath,omitempty" doc:"What follows the port in the URL of a login." example:"/app?sslmode=require"`
	LoginAdvice  string             `json:"loginAdvice,omitempty" doc:"What to know about that URL."`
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
	Name         string    `json:"name" example:"server"`
	Description  string    `json:"description,omitempty"`
	Group        RoleGroup `json:"group" enum:"controlPlane,service,workers,extra" doc:"Where a cluster lists these nodes: in controlPlane, in etcd, in its pools, or in a pool with the name of the role."`
	Counts       []int     `json:"counts,omitempty" doc:"Allowed numbers of nodes. Default: any."`
	DefaultCount int       `json:"defaultCount"`
	DataDiskGB   int       `json:"dataDiskGb,omitempty" doc:"Default size of each node's data disk, if the role has one."`
	Untested     string    `json:"untested,omitempty" doc:"What the authors of the type could not test."`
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

// SettingCNI of a Kubernetes cluster is NoCNI if its users install the network of the pods.
const (
	SettingCNI = "cni"
	NoCNI      = "none"
)

// ClusterSetting describes a value that users can choose for a cluster.
type ClusterSetting struct {
	Name        string   `json:"name"`
	Type        string   `json:"type" enum:"string,integer,boolean,list" doc:"The items of a list are separated by commas."`
	Description string   `json:"description" input:"text ..1024"`
	Default     string   `json:"default,omitempty" input:"list"`
	Choices     []string `json:"choices,omitempty" input:"word ..255" doc:"Allowed values of a string, or of the items of a list."`
	Pattern     string   `json:"pattern,omitempty" input:"text ..1024" doc:"Regular expression that a string, or each item of a list, must match in full."`
	Minimum     int64    `json:"minimum,omitempty" input:"count"`
	Maximum     *int64   `json:"maximum,omitempty" input:"count"`

	Change SettingChange `json:"change,omitempty" enum:"fixed,reload,restart" doc:"How a running cluster takes a new value. Default: fixed."`
}

// ClientDir stands for the directory of ClientEnvironment.Files in variables and in files.
const ClientDir = "${PLEIAD_CLIENT_DIR}"

// ClientEnvironment sets up a cluster's own client for one user. It contains secrets.
type ClientEnvironment struct {
	Variables []ClientVariable  `json:"variables"`
	Files     map[string]string `json:"files,omitempty" doc:"Contents by file name. In them and in the variables, ${PLEIAD_CLIENT_DIR} stands for their directory."`
	Login     *ClientLogin      `json:"login,omitempty"`

	BinaryFiles map[string]string `json:"binaryFiles,omitempty" doc:"Files that are not text, such as a keytab, in base64."`
}

// ClientVariable is an environment variable.
type ClientVariable struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// ClientLogin exchanges a credential for a token of the cluster's own. The client sends the request,
// because the server does not contact clusters.
type ClientLogin struct {
	URL      string `json:"url" doc:"Where to post the body. The credential's CA verifies the server."`
	Body     string `json:"body" doc:"JSON."`
	Field    string `json:"field" doc:"Field of the JSON answer that has the token."`
	Variable string `json:"variable" doc:"Variable that gets the token."`
}
