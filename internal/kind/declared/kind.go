package declared

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"text/template"
	"time"

	"github.com/pleiad/pleiad/internal/input/yamlfile"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
)

// Kind is a kind of cluster that was loaded from a definition. It does not change.
type Kind struct {
	restorer
	spec   spec
	source *yamlfile.File
	// files, scripts and uses are all that the definition has, for Lint and Needs.
	files   map[string]string
	scripts []*script
	uses    []use
	// templates has the parsed templates by their text, or by the name of their file.
	templates  map[string]*template.Template
	variables  map[string]variable
	changeable []model.ClusterSetting
	// lifetime is that of users' credentials.
	lifetime time.Duration
	// library has the kinds of other images. If it is nil, all nodes follow this kind.
	library *Library
	mend    nodeMend
}

var _ interface {
	kind.Kind
	kind.Describer
	kind.Connector
	kind.Restorer
	kind.Operable
} = (*Kind)(nil)

// Type returns the type in kind.yaml.
func (k *Kind) Type() model.ClusterType { return k.spec.Type }

// Describe returns the roles and the settings.
func (k *Kind) Describe() model.ClusterKind {
	s := &k.spec
	d := model.ClusterKind{Type: s.Type, Title: s.Title, Description: s.Description, Settings: s.Settings, Example: s.Access.Example}
	d.LoginRoles, d.Parameters = s.Access.LoginRoles, s.parameters
	d.Client, d.OtherPorts = s.Access.Client, s.Endpoint.OtherPorts
	d.LoginPath, d.LoginAdvice = s.Access.LoginPath, s.Access.LoginAdvice
	for _, a := range s.Actions {
		if a.Name == model.ActionImport { // it has a request of its own
			continue
		}
		d.Actions = append(d.Actions, model.ClusterAction{
			Name: a.Name, Description: a.Description, Roles: a.Roles, Duty: a.Duty, NeedsNode: a.NeedsNode, Destroys: a.Destroys,
		})
	}
	for _, r := range s.Roles {
		described := model.NodeRole{Name: r.Name, Description: r.Description, Group: r.Group, Counts: r.Counts, DefaultCount: *r.Count, Untested: r.Untested}
		if r.Disk != nil {
			described.DataDiskGB = r.Disk.SizeGB
		}
		at := len(d.Roles)
		if r.Group == model.GroupControlPlane {
			at = 0
		}
		d.Roles = slices.Insert(d.Roles, at, described)
	}
	for feature, has := range map[model.KindFeature]bool{
		model.FeatureBackups: k.control().Backup != nil, model.FeatureCertificates: s.Access.Credential == credentialCertificate,
		model.FeatureConverged: s.Converged, model.FeaturePodCIDR: s.Overlay != nil, model.FeatureRegistryPasswords: s.Egress.AuthFile != "",
		model.FeatureChangeLog: s.Backups.Log, model.FeatureMetrics: s.firstRole(func(r *role) bool { return r.Metrics != nil }) != nil,
		model.FeatureRestoreTests: k.control().TestRestore != nil, model.FeatureImports: k.control().Import != nil,
	} {
		if has {
			d.Features = append(d.Features, feature)
		}
	}
	slices.Sort(d.Features)
	return d
}

// Flavors returns the flavors that Default uses.
func (k *Kind) Flavors() []model.FlavorCreateSpec {
	all := nodespec.Flavors()
	for _, r := range k.spec.Roles {
		if !slices.ContainsFunc(all, func(f model.FlavorCreateSpec) bool { return f.Name == r.flavor() }) {
			all = append(all, model.FlavorCreateSpec{Name: r.flavor(), Kind: model.FlavorVM, Cost: []model.QuotaLineItem{
				{Key: "vm.cpu", Value: float64(r.Flavor.CPUs), Unit: model.UnitCount}, {Key: "vm.memory", Value: float64(r.Flavor.MemoryGB), Unit: model.UnitGB},
			}})
		}
	}
	return all
}

// Default fills in omitted fields, and adds the groups of nodes that the spec does not mention.
func (k *Kind) Default(c *model.Cluster) {
	if len(c.Pools) == 0 {
		c.Pools = []model.Pool{{Name: nodespec.DefaultPool, NodeGroup: model.NodeGroup{Count: c.WorkerCount}}}
	}
	for _, r := range k.spec.Roles {
		g := &c.ControlPlane
		switch r.Group {
		case model.GroupService:
			g = &c.Service
			fallthrough
		case model.GroupControlPlane:
			g.Count, g.Flavor = cmp.Or(g.Count, *r.Count), cmp.Or(g.Flavor, r.flavor())
		case model.GroupExtra:
			if c.Pool(r.Name) == nil {
				c.Pools = append(c.Pools, model.Pool{Name: r.Name, Role: r.Name, NodeGroup: model.NodeGroup{Count: *r.Count}})
			}
		}
	}
	c.WorkerCount = 0 // nodespec.Default adds up the pools
	for i, p := range c.Pools {
		if r := k.roleOfPool(p); r != nil {
			c.Pools[i].Flavor = cmp.Or(p.Flavor, r.flavor())
		}
	}
	nodespec.Default(c)
	if k.spec.Overlay != nil {
		c.PodCIDR = cmp.Or(c.PodCIDR, k.spec.Overlay.Range)
	}
	k.spec.defaultSettings(c)
}

// Nodes returns the nodes of the service, of the control plane and of the pools.
func (k *Kind) Nodes(c *model.Cluster) (all []kind.NodeSpec) {
	if r := k.roleIn(model.GroupService); r != nil {
		all = r.nodes(c, model.ServiceGroup)
	}
	all = append(all, k.control().nodes(c, "")...)
	for _, p := range c.Pools {
		if r := k.roleOfPool(p); r != nil {
			all = append(all, r.nodes(c, p.Name)...)
		}
	}
	return all
}

// Addresses returns the floating address of the control plane.
func (*Kind) Addresses(c *model.Cluster) []string { return kind.FloatingAddresses(c) }

// operations are the steps of a cluster's tasks. Their names follow Photon's.
type operations struct{ initiate, service, control, workers, removal string }

func (s *spec) operations() operations {
	create := "CREATE_" + string(s.Type) + "_CLUSTER_"
	ops := operations{
		initiate: create + "INITIATE", control: create + "SETUP_MASTER", workers: create + "SETUP_WORKERS",
		removal: "RESIZE_" + string(s.Type) + "_CLUSTER_REMOVE_NODES",
	}
	if r := s.firstRole(func(r *role) bool { return r.Group == model.GroupService }); r != nil {
		ops.service = create + "SETUP_" + strings.ToUpper(r.Name)
	}
	return ops
}

// Steps returns the operations of the task that creates or changes a cluster.
func (k *Kind) Steps(c *model.Cluster) []string {
	ops := k.spec.operations()
	if c.State == model.ClusterResizing {
		ops.initiate = ""
	}
	return slices.DeleteFunc([]string{ops.initiate, ops.service, ops.control, ops.workers}, func(op string) bool { return op == "" })
}

// Removal returns the operation that drains and deletes nodes.
func (k *Kind) Removal(*model.Cluster) []string { return []string{k.spec.operations().removal} }

func (e endpointSpec) url(host string) string { return e.Scheme + "://" + e.at(host) }

// readURL returns "" if the kind has no port for reads.
func (e endpointSpec) readURL(host string) string {
	if e.ReadPort == 0 {
		return ""
	}
	return endpointSpec{Scheme: e.Scheme, Port: e.ReadPort}.url(host)
}

func (e endpointSpec) at(host string) string { return host + ":" + strconv.Itoa(e.Port) }

// role returns the role with this name. A node of an unknown role runs nothing.
func (k *Kind) role(name string) *role {
	if r := k.spec.firstRole(func(r *role) bool { return r.Name == name }); r != nil {
		return r
	}
	return &role{Name: name, kind: k}
}

// StartsOver reports whether a new node can found a role's group of this size again without losing data.
func (k *Kind) StartsOver(role string, count int) bool { return k.role(role).canStartOver(count) }

func (k *Kind) control() *role { return k.roleIn(model.GroupControlPlane) }

// roleIn returns the first role in a group, or nil.
func (k *Kind) roleIn(group model.RoleGroup) *role {
	return k.spec.firstRole(func(r *role) bool { return r.Group == group })
}

// roleOfPool returns the role of a pool's nodes, or nil if the kind has none for them.
func (k *Kind) roleOfPool(p model.Pool) *role {
	if p.Role == "" {
		return k.roleIn(model.GroupWorkers)
	}
	return k.spec.firstRole(func(r *role) bool { return r.Name == p.Role && r.Group == model.GroupExtra })
}

func (s *spec) firstRole(match func(*role) bool) *role {
	for i := range s.Roles {
		if r := &s.Roles[i]; match(r) {
			return r
		}
	}
	return nil
}
