package manifest

import (
	"cmp"
	"maps"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
)

// InProject starts the document of an object that belongs to a project.
type InProject struct {
	Named
	Project string `json:"project" file:"required,identifies" ref:"Project" doc:"TENANT/PROJECT that has it."`
}

// Template has what clusters and warm pools share.
type Template struct {
	Type              string                       `json:"type" file:"required,fixed" doc:"Type of cluster, such as kubernetes or postgresql."`
	Version           string                       `json:"version,omitzero" doc:"Version of its software. Default: that of the image."`
	Image             string                       `json:"image,omitzero" ref:"Image" doc:"Node image. Default: one of that version, or else the type's."`
	Workers           *int                         `json:"workers,omitzero" input:"count 0..1000" doc:"Number of workers, without those in pools."`
	Flavor            string                       `json:"flavor,omitzero" ref:"Flavor vm" doc:"Flavor of all nodes whose role or pool names none."`
	Nodes             map[string]Group             `json:"nodes,omitzero" file:"partial,clears" doc:"Nodes by the name of their role."`
	DiskFlavor        string                       `json:"diskFlavor,omitzero" file:"fixed" ref:"Flavor ephemeral-disk" doc:"Flavor of the root disks."`
	DiskSizeGB        int                          `json:"diskSizeGb,omitzero" file:"fixed" input:"gigabytes 8..65536" doc:"Size of each root disk."`
	DataDiskGB        int                          `json:"dataDiskGb,omitzero" input:"gigabytes 1..65536" doc:"Size of each data disk. It can only grow."`
	Subnet            string                       `json:"subnet,omitzero" file:"fixed" ref:"Subnet" doc:"Default: the project's default subnet."`
	AdditionalSubnets []string                     `json:"additionalSubnets,omitzero" file:"fixed" ref:"Subnet" doc:"Subnets of further interfaces."`
	PodCIDR           string                       `json:"podCidr,omitzero" file:"fixed" doc:"Addresses of pods."`
	ServiceCIDR       string                       `json:"serviceCidr,omitzero" file:"fixed" doc:"Addresses of services."`
	Converged         *bool                        `json:"converged,omitzero" file:"fixed" doc:"Whether the control plane runs workloads. Default: only without workers."`
	AntiAffinity      string                       `json:"antiAffinity,omitzero" file:"fixed" enum:"strict,preferred" doc:"With strict, nodes of one role never share a host."`
	Settings          map[string]string            `json:"settings,omitzero" file:"partial,clears" doc:"Settings of the type."`
	AddOns            map[string]map[string]string `json:"addOns,omitzero" keys:"true" doc:"All add-ons, each with its values. Default: those of the image."`
	Egress            *model.Egress                `json:"egress,omitzero" file:"clears" doc:"Outbound access, in addition to the installation's."`
}

func (d *Template) validate() error { return checkEgress(d.Egress) }

// Group describes the nodes of a role.
type Group struct {
	Count       *int         `json:"count,omitzero" short:"true" input:"count 0..1000" doc:"Number of nodes. With autoscaling, only the first number."`
	Flavor      string       `json:"flavor,omitzero" ref:"Flavor vm" doc:"Flavor of these nodes."`
	Autoscaling *Autoscaling `json:"autoscaling,omitzero" file:"clears" doc:"Range in which the number of workers follows demand."`

	Labels   map[string]string `json:"labels,omitzero" file:"clears" doc:"Labels of the workers."`
	Taints   []model.Taint     `json:"taints,omitzero" file:"clears,unordered" doc:"Taints of the workers."`
	Settings map[string]string `json:"settings,omitzero" file:"clears" doc:"Settings that take the place of the cluster's on the workers."`
}

// HasPoolOptions reports whether the group has values that only a pool of workers can have.
func (g Group) HasPoolOptions() bool { return len(g.Labels)+len(g.Taints)+len(g.Settings) > 0 }

// Autoscaling is model.Autoscaling with the units of files.
type Autoscaling struct {
	Min         int `json:"min" input:"count 0..1000" doc:"Smallest number of nodes."`
	Max         int `json:"max" input:"count 0..1000" doc:"Largest number of nodes."`
	IdleSeconds int `json:"idleSeconds,omitzero" input:"seconds 0..604800" doc:"How long a node must be unneeded before it is removed."`
}

// Pool describes a further group of workers.
type Pool struct {
	Group
	DiskFlavor string `json:"diskFlavor,omitzero" ref:"Flavor ephemeral-disk" doc:"Flavor of the root disks. A change recreates the pool."`
	Zone       string `json:"zone,omitzero" ref:"Zone" doc:"Availability zone. A change recreates the pool."`
	Subnet     string `json:"subnet,omitzero" ref:"Subnet" doc:"Subnet of the nodes. Default: the cluster's. A change recreates the pool."`

	HostLabels map[string]string `json:"hostLabels,omitzero" doc:"Labels that the hosts must have. A change recreates the pool."`
}

// Cluster describes a cluster of any type.
type Cluster struct {
	InProject
	Template
	Pools                      map[string]Pool `json:"pools,omitzero" file:"clears" doc:"All further pools of workers, by name."`
	model.ClusterOptionChanges `file:"clears"`
	BackupSchedule             *model.BackupSchedule `json:"backups,omitzero" doc:"Schedule of backups."`
	Passwords                  map[string]Secret     `json:"passwords,omitzero" file:"clears" doc:"All passwords of registries, mirrors and proxies, by USER@HOST."`
	EtcdCluster                string                `json:"etcdCluster,omitzero" file:"fixed" ref:"Cluster" doc:"Cluster whose etcd nodes it uses."`
	EndpointIP                 string                `json:"endpointIp,omitzero" file:"fixed" doc:"Floating address of its API. Default: any free one."`
	Cold                       bool                  `json:"cold,omitzero" file:"instruction" doc:"Build the cluster even if a warm one fits."`
	DeleteVolumes              bool                  `json:"deleteVolumes,omitzero" file:"instruction" doc:"Delete its volumes and data disks with it. Default: the project keeps them."`
	SkipLastBackup             bool                  `json:"skipLastBackup,omitzero" file:"instruction" doc:"Do not back up the cluster before it is deleted."`
	Access
}

// Key implements Document.
func (d *Cluster) Key() Key { return Key{Kind: KindCluster, In: d.Project, Name: d.Name} }

func (d *Cluster) validate() error { return cmp.Or(d.Template.validate(), checkAccounts(d.Passwords)) }

// WarmPool describes clusters or spare nodes that are kept ready.
type WarmPool struct {
	Named
	Size      *int   `json:"size" file:"required" input:"count 0..100" doc:"Number of clusters or spare nodes to keep ready."`
	Tenant    string `json:"tenant,omitzero" file:"fixed" ref:"Tenant" doc:"The only tenant that it serves."`
	SpareRole string `json:"spareRole,omitzero" file:"fixed" input:"text ..63" doc:"Keep spare nodes like those of this role, instead of clusters."`
	Template  `file:"fixed"`
}

func (d *WarmPool) validate() error {
	for _, role := range slices.Sorted(maps.Keys(d.Nodes)) {
		if d.Nodes[role].HasPoolOptions() {
			return Errorf("nodes."+role, "the nodes of a warm pool cannot have labels, taints or settings of their own").
				WithAction("move them to the cluster that claims it")
		}
	}
	return d.Template.validate()
}

// Key implements Document.
func (d *WarmPool) Key() Key { return Key{Kind: KindWarmPool, Name: d.Name} }
