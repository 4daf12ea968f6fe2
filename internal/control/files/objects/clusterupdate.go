package objects

import (
	"cmp"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
)

// clusterUpdate chooses the next operation on a cluster that differs from its document.
type clusterUpdate struct {
	View
	cluster *model.Cluster
	kind    model.ClusterKind
	groups  []group
	want    *manifest.Cluster
	changed manifest.Differences
}

// updateCluster starts with what the nodes may need in order to work: space and outbound access. It adds nodes
// after replacing them, so that none is built twice, and before removing any, so that workloads have a place.
func updateCluster(v View, cl *model.Cluster, want *manifest.Cluster, changed manifest.Differences) (*Operation, error) {
	img, k, err := v.nodeImage(&want.Template, cl.ImageID)
	if err != nil {
		return nil, err
	}
	u := clusterUpdate{v, cl, k, groupsIn(cl, k), want, changed}
	return cmp.Or(u.inPlace(), u.resume(), u.upgrade(img), u.settings(), u.flavors(), u.addPool(), u.resize(), u.addOns(), u.backups()), nil
}

func (u clusterUpdate) nodes() int {
	return u.cluster.ControlPlane.Count + u.cluster.Service.Count + u.cluster.WorkerCount
}

func (u clusterUpdate) inPlace() *Operation {
	spec, covered := manifest.CarryChanged[model.ClusterUpdateSpec](u.want, u.changed.Where(func(d model.Difference) bool { return d.Path[0] != "settings" }))
	spec.Egress, spec.Passwords = egressUpdate(u.want.Egress), passwordChanges(u.want.Passwords, u.changed)
	return patch(spec).says("update the cluster").removing(covered, u.changed.In("egress"), u.changed.In("passwords"))
}

// resume comes first for a cluster that has never worked, because that takes no other change.
func (u clusterUpdate) resume() *Operation {
	if _, remedy := clusterFault(u.cluster); u.cluster.Endpoint == "" {
		return remedy
	}
	return nil
}

func (u clusterUpdate) upgrade(img *model.Image) *Operation {
	what := "move to image " + img.Name
	if k, err := u.Kinds.Of(img.Node); err == nil && kind.Converts(k, u.cluster.Version, img.Node) {
		what += ", and stop the cluster to convert its data for good"
	}

	return post("/change_version", model.ClusterChangeVersionOperation{NewImageID: img.ID}).says("%s", what).
		causing(model.EffectRollingReplacement, u.nodes()).removing(u.changed.In("version"), u.changed.In("image"))
}

// settings includes the flavors, because a setting may fit only the new flavor, or the reverse. Labels and
// taints count as settings of a pool.
func (u clusterUpdate) settings() *Operation {
	pools, ofPools := u.poolUpdates()
	changed := append(u.changed.In("settings"), ofPools...)
	if len(changed) == 0 {
		return nil
	}
	op := cmp.Or(u.flavors(), patch(&model.ClusterUpdateSpec{}))
	spec := op.Body.(*model.ClusterUpdateSpec)
	spec.Settings, spec.Pools = u.want.Settings, pools
	restarts := slices.ContainsFunc(changed, func(d model.Difference) bool {
		last := len(d.Path) - 1
		return d.Path[last-1] == "settings" && cmp.Or(u.kind.Setting(d.Path[last]), &model.ClusterSetting{}).Change == model.ChangeRestart
	})
	switch {
	case op.Nodes > 0 && restarts:
		op.says("change the flavor and the settings, which restarts any other nodes")
	case op.Nodes > 0:
		op.says("change the flavor and the settings")
	case restarts:
		op.says("change the settings").causing(model.EffectRestart, u.nodes())
	default:
		op.says("change the settings")
	}
	return op.removing(op.Differences, changed)
}

// poolUpdates returns the changes to the labels, taints and settings of the pools that stay.
func (u clusterUpdate) poolUpdates() (specs map[string]model.PoolUpdateSpec, covered manifest.Differences) {
	for _, g := range u.groups {
		changed := u.changed.In(g.path...).Where(func(d model.Difference) bool {
			return len(d.Path) > 2 && slices.Contains([]string{"labels", "taints", "settings"}, d.Path[2])
		})
		if len(changed) == 0 || len(u.obsolete(g)) > 0 {
			continue
		}
		wanted := g.wanted(u.want)
		spec := model.PoolUpdateSpec{Labels: wanted.Labels, Taints: wanted.Taints}
		for _, d := range changed.Where(func(d model.Difference) bool { return d.Path[2] == "settings" }) {
			put(&spec.Settings, d.Path[3], d.To)
		}
		put(&specs, g.Name, spec)
		covered = append(covered, changed...)
	}
	return specs, covered
}

func (u clusterUpdate) flavors() *Operation {
	spec, nodes := &model.ClusterUpdateSpec{}, 0
	var covered manifest.Differences
	for _, g := range u.groups {
		flavor := cmp.Or(g.wanted(u.want).Flavor, u.want.Flavor, g.Flavor)
		if g.Flavor == "" || strings.EqualFold(flavor, g.Flavor) || len(u.obsolete(g)) > 0 {
			continue
		}
		put(&spec.Flavors, g.Name, u.flavorNamed(flavor))
		nodes, covered = nodes+g.Count, append(covered, u.changed.In(append(g.path, "flavor")...)...)
	}
	if len(spec.Flavors) == 0 {
		return nil
	}
	return patch(spec).says("change the flavor").causing(model.EffectRollingReplacement, nodes).removing(u.changed.In("flavor"), covered)
}

// obsolete returns why a pool must go: the document does not have it, or has values that a pool cannot change.
func (u clusterUpdate) obsolete(g group) manifest.Differences {
	changeable := manifest.FieldsOf(reflect.TypeFor[manifest.Group]())
	return u.changed.In(g.path...).Where(func(d model.Difference) bool {
		return len(d.Path) == 2 || !slices.ContainsFunc(changeable, func(f *manifest.Field) bool { return f.Key == d.Path[2] })
	})
}

func (u clusterUpdate) addPool() *Operation {
	added := u.changed.In("pools").Where(func(d model.Difference) bool { return len(d.Path) == 2 && d.From == "" })
	if len(added) == 0 {
		return nil
	}
	name := added[0].Path[1]
	pool := u.want.Pools[name]
	spec := manifest.Carry[model.PoolCreateSpec](pool)
	spec.Name, spec.Flavor, spec.ZoneID = name, cmp.Or(pool.Flavor, u.want.Flavor), u.ID(manifest.KindZone, pool.Zone)
	spec.SubnetID = u.ID(manifest.KindSubnet, pool.Subnet)
	if pool.Autoscaling != nil {
		spec.Autoscaling = *manifest.Carry[model.Autoscaling](pool.Autoscaling)
	}
	return post("/pools", spec).says("add pool %s", name).causing(model.EffectCreate, 0).removing(added[:1])
}

func (u clusterUpdate) resize() (shrink *Operation) {
	for _, g := range u.groups {
		op := u.resizeGroup(g)
		if op != nil && op.Effect == model.EffectInPlace {
			return op
		}
		shrink = cmp.Or(shrink, op)
	}
	return shrink
}

func (u clusterUpdate) resizeGroup(g group) *Operation {
	if why := u.obsolete(g); len(why) > 0 {
		return request(http.MethodDelete, "/pools/"+g.Name, nil).says("drain and delete pool %s", g.Name).causing(model.EffectDelete, 0).removing(why)
	}
	wanted, changed := g.wanted(u.want), u.changed.In(g.path...)
	op := post("/resize", model.ClusterResizeOperation{Role: g.role.Name, NewCount: wanted.Count})
	if g.role.Group == model.GroupWorkers {
		spec := model.PoolResizeOperation{Count: wanted.Count}
		if wanted.Autoscaling != nil {
			spec.Autoscaling = manifest.Carry[model.Autoscaling](wanted.Autoscaling)
		}
		op = post("/pools/"+g.Name+"/resize", spec)
		if !g.isPool() {
			changed = append(u.changed.In("workers"), changed...)
		}
	}
	switch {
	case wanted.Count == nil || g.Autoscales():
		op.says("change the autoscaling")
	case *wanted.Count < g.Count:
		op.says("remove %s", model.Count(g.Count-*wanted.Count, "node")).causing(model.EffectDelete, 0)
	default:
		op.says("add %s", model.Count(*wanted.Count-g.Count, "node"))
	}
	return op.removing(changed)
}

func (u clusterUpdate) addOns() *Operation {
	var spec model.AddOnChange
	values := map[string]map[string]string{}
	for _, d := range u.changed.In("addOns") {
		switch name := d.Path[1]; {
		case len(d.Path) > 2:
			own := values[name]
			put(&own, d.Path[2], d.To)
			values[name] = own
		case d.To == "":
			spec.Disable = append(spec.Disable, name)
		default:
			spec.Enable, values[name] = append(spec.Enable, name), u.want.AddOns[name]
		}
	}
	spec.Values = values
	return post("/add-ons", spec).says("change the add-ons").removing(u.changed.In("addOns"))
}

func (u clusterUpdate) backups() *Operation {
	return request(http.MethodPut, "/backup_schedule", u.want.BackupSchedule).says("set the backup schedule").removing(u.changed.In("backups"))
}
