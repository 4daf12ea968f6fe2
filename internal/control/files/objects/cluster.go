package objects

import (
	"cmp"
	"strings"

	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/store"
)

func init() {
	nouns[manifest.KindCluster] = &noun[model.Cluster, *manifest.Cluster]{
		kind: "cluster", path: "/clusters", stored: store.Clusters,
		id: func(o *model.Cluster) string { return o.ID },
		key: func(v View, cl *model.Cluster) manifest.Key {
			return v.keyIn(manifest.KindCluster, cl.ProjectID, cl.Name)
		},
		lookup: func(v View, k manifest.Key) []*model.Cluster {
			return named(v, store.Clusters, v.ID(manifest.KindProject, k.In), k.Name)
		},
		describe: describeCluster, tidy: tidyCluster, align: alignCluster,
		create: createCluster, update: updateCluster, remove: removeCluster, fault: clusterFault,
	}
}

// group is the nodes of a role, or a further pool of workers.
type group struct {
	model.Pool
	role model.NodeRole
	// path is where documents have the group: nodes.ROLE or pools.NAME.
	path []string
}

func (g group) isPool() bool { return g.path[0] == "pools" }

// groupsIn returns a group for each role of a kind, also if the cluster has no such nodes, and for each pool.
func groupsIn(cl *model.Cluster, k model.ClusterKind) (all []group) {
	var workers model.NodeRole
	for _, role := range k.Roles {
		g := group{role: role, path: []string{"nodes", role.Name}}
		if p := cl.Pool(cl.GroupName(role)); p != nil {
			g.Pool = *p
		} else if nodes := cl.GroupOf(role); nodes != nil {
			g.Name, g.NodeGroup = role.Name, *nodes
		}
		if role.Group == model.GroupWorkers {
			workers = role
		}
		all = append(all, g)
	}
	for _, p := range cl.Pools[1:] {
		if p.Role == "" {
			all = append(all, group{p, workers, []string{"pools", p.Name}})
		}
	}
	return all
}

// wanted returns what a document says about the group.
func (g group) wanted(d *manifest.Cluster) manifest.Group {
	if g.isPool() {
		return d.Pools[g.Name].Group
	}
	return groupOf(&d.Template, g.role)
}

// set replaces what a document says about the group, unless that is a pool which it does not have.
func (g group) set(d *manifest.Cluster, to manifest.Group) {
	if !g.isPool() {
		put(&d.Nodes, g.role.Name, to)
	} else if pool, ok := d.Pools[g.Name]; ok {
		pool.Group = to
		d.Pools[g.Name] = pool
	}
}

// describe leaves out the size of a group with a range, because that is the autoscaler's.
func (g group) describe() manifest.Group {
	d := manifest.Group{Flavor: g.Flavor, Count: new(g.Count), Labels: g.Labels, Taints: g.Taints, Settings: g.Settings}
	if g.Autoscales() {
		d.Count, d.Autoscaling = nil, manifest.Carry[manifest.Autoscaling](g.Autoscaling)
	}
	return d
}

func describeCluster(v View, cl *model.Cluster) *manifest.Cluster {
	d := manifest.Carry[manifest.Cluster](cl)
	d.Project, d.Type, d.Image = v.Path(manifest.KindProject, cl.ProjectID), manifest.TypeName(cl.Type), v.Path(manifest.KindImage, cl.ImageID)
	d.Subnet, d.AdditionalSubnets = v.Path(manifest.KindSubnet, cl.SubnetID), v.paths(manifest.KindSubnet, cl.AdditionalSubnetIDs)
	d.EtcdCluster = manifest.KeyAt(manifest.KindCluster, v.Path(manifest.KindCluster, cl.ProviderID)).Name
	d.EndpointIP = cl.ExtendedProperties[admission.AddressProperty(kind.EndpointAddress)]
	d.DiskFlavor, d.Access = cl.ControlPlane.DiskFlavor, manifest.AccessOf(cl.RoleBindings)
	d.Passwords = describePasswords(d.Key(), cl.PasswordsFor)

	k, _ := v.Describe(cl) // a cluster whose kind does not load can still move to another image
	if k.Has(model.FeatureAddOns) {
		d.AddOns = describeAddOns(cl.AddOns)
	}
	if k.Has(model.FeatureConverged) && (cl.Pools[0].Count == 0 || cl.Pools[0].Autoscales()) { // otherwise false is the default
		d.Converged = new(cl.Converged)
	}
	for _, g := range groupsIn(cl, k) {
		if g.isPool() {
			pool := manifest.Carry[manifest.Pool](g.Pool)
			pool.Subnet = v.Path(manifest.KindSubnet, g.SubnetID)
			put(&d.Pools, g.Name, *pool)
		}
		if g.Flavor != "" || g.role.DefaultCount > 0 {
			g.set(d, g.describe())
		}
	}
	return d
}

// tidyCluster leaves out the address, which on another server may be taken, and what the image implies.
func tidyCluster(_ *model.Cluster, d *manifest.Cluster) {
	d.EndpointIP, d.Version, d.DeleteVolumes = "", "", false
}

func alignCluster(v View, cl *model.Cluster, want, have *manifest.Cluster) error {
	img, k, err := v.nodeImage(&want.Template, cl.ImageID)
	if err != nil {
		return err
	}
	if isUnconverted := img.ID == cl.ImageID && img.Node.Version != cl.Version; isUnconverted && want.Image != "" {
		want.Version = img.Node.Version
	}
	if err := respell(&want.Template, img, k); err != nil {
		return err
	}
	if want.Pools, err = model.Respell("pools", want.Pools, cl.Pools, func(p model.Pool) string { return p.Name }); err != nil {
		return err
	}
	have.DiskSizeGB, have.AntiAffinity, have.Flavor = cl.NodeDiskGB(), cmp.Or(cl.AntiAffinity, "preferred"), want.Flavor
	have.Settings = map[string]string{} // a cluster need not store a default
	for _, s := range k.SettingsIn(cl.Settings) {
		have.Settings[s.Name] = cmp.Or(cl.Settings[s.Name], s.Default)
	}
	for _, g := range groupsIn(cl, k) {
		if err := alignGroup(g, k, want, have); err != nil {
			return err
		}
		if cl.DataDiskGB == 0 {
			have.DataDiskGB = max(have.DataDiskGB, g.role.DataDiskGB)
		}
	}
	if grewByItself := want.DataDiskGB < have.DataDiskGB && cl.DataDiskLimitGB > 0; grewByItself {
		want.DataDiskGB = 0
	}
	if want.BackupSchedule != nil && withDefaults(*want.BackupSchedule) == withDefaults(cl.BackupSchedule) {
		have.BackupSchedule = want.BackupSchedule
	}
	return alignPasswords(v, EntityOf(manifest.KindCluster, cl.ID), want.Passwords, have.Passwords)
}

func withDefaults(s model.BackupSchedule) model.BackupSchedule {
	s.IntervalMinutes, s.Keep = int(s.Interval().Minutes()), s.Kept()
	return s
}

func alignGroup(g group, k model.ClusterKind, want, have *manifest.Cluster) (err error) {
	wanted := g.wanted(want)
	if len(wanted.Settings) > 0 {
		if wanted.Settings, err = admission.PoolSettings(k, nil, wanted.Settings); err != nil {
			return model.AsError(err).With("field", strings.Join(g.path, ".")+".settings")
		}
	}
	if autoscales(wanted) {
		wanted.Autoscaling = new(*wanted.Autoscaling)
		wanted.Autoscaling.IdleSeconds = cmp.Or(wanted.Autoscaling.IdleSeconds, model.DefaultIdleSeconds)
	}
	if autoscales(wanted) || wanted.Autoscaling == nil && g.Autoscales() {
		wanted.Count = nil
	}
	if g.Flavor == "" { // the cluster has no nodes of this role
		wanted.Flavor = ""
	} else if wanted.Flavor == "" && !strings.EqualFold(g.Flavor, want.Flavor) {
		have.Flavor = g.Flavor
	}
	if g.role.Group == model.GroupWorkers && !g.isPool() && want.Workers != nil {
		want.Workers, have.Workers, wanted.Count = wanted.Count, g.describe().Count, nil
	}
	g.set(want, wanted)
	return nil
}

func createCluster(v View, d *manifest.Cluster) (*Operation, error) {
	spec := manifest.Carry[model.ClusterCreateSpec](d)
	k, err := v.completeSpec(spec, &d.Template)
	if err != nil {
		return nil, err
	}
	if d.EtcdCluster != "" {
		spec.EtcdClusterID = v.ID(manifest.KindCluster, d.Project+"/"+d.EtcdCluster)
	}
	for name, secret := range d.Passwords {
		put(&spec.Passwords, name, secret.Value)
	}
	nodes := 0
	for _, role := range k.Roles {
		count := firstCount(d, role)
		put(&spec.RoleCounts, role.Name, count)
		nodes += count
	}
	return post(v.projectPath(d.Project)+"/clusters", spec).says("create the cluster with %s", model.Count(nodes, "node")), nil
}

// firstCount returns how many nodes of a role a new cluster gets. If its workloads belong on workers that come
// later, it starts with one, because it needs a place for its own.
func firstCount(d *manifest.Cluster, role model.NodeRole) int {
	g := groupOf(&d.Template, role)
	count := *cmp.Or(g.Count, &role.DefaultCount)
	if autoscales(g) {
		count = min(max(count, g.Autoscaling.Min), g.Autoscaling.Max)
	}
	converged := d.Converged != nil && *d.Converged
	if comeLater := role.Group == model.GroupWorkers && (len(d.Pools) > 0 || autoscales(g)); comeLater && !converged {
		return max(count, 1)
	}
	return count
}

func removeCluster(_ *model.Cluster, d *manifest.Cluster) *Operation {
	op := deletion(model.EffectDataLoss, "delete the cluster, and leave its volumes to the project")
	if d.DeleteVolumes {
		op.says("delete the cluster and its volumes")
	}

	op.Path = model.ClusterDeleteOptions{Volumes: d.DeleteVolumes, SkipLastBackup: d.SkipLastBackup}.Query()
	return op
}

func clusterFault(cl *model.Cluster) (string, *Operation) {
	switch why := cmp.Or(cl.ErrorReason, "its last task has failed"); cl.State {
	case model.ClusterRecoverableError:
		return why, post("/resume", nil).says("resume the task that has failed")
	case model.ClusterFatalError:
		return why, nil
	default:
		return "", nil
	}
}
