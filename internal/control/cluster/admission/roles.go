package admission

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
)

// maxAddressProperties is the highest N in the extended properties ROLE_ipN.
const maxAddressProperties = 9

// chooseRoles gives the cluster a group for each role of its kind. A group's size and flavors come from
// the spec, the backup or the kind, in this order. It sets spec.WorkerCount unless the backup's pools apply.
func (r *Request) chooseRoles(spec *model.ClusterCreateSpec) error {
	cl, k := r.cluster, kind.Describe(r.kind)
	if err := k.RespellSpec(spec); err != nil {
		return err
	}
	if err := countProperties(k, spec); err != nil {
		return err
	}
	if err := checkRoles(k, *spec); err != nil {
		return err
	}
	if k.RoleIn(model.GroupWorkers) == nil {
		spec.WorkerCount = new(0)
	}
	cl.Pools = []model.Pool{{Name: nodespec.DefaultPool}}
	for _, role := range k.Roles {
		asked, err := requestedCount(role, *spec)
		if err != nil {
			return err
		}

		pool := r.source.Pool(role, *spec)
		if role.Group == model.GroupWorkers && asked == nil { // see CopySettings
			pool = model.Pool{NodeGroup: model.NodeGroup{Count: pool.Count}}
		}
		pool.Count = *cmp.Or(asked, &pool.Count)
		pool.Flavor = cmp.Or(requestedFlavor(role, *spec), spec.VMFlavor, pool.Flavor)
		pool.DiskFlavor = cmp.Or(spec.DiskFlavor, pool.DiskFlavor)

		group := pool.NodeGroup
		switch role.Group {
		case model.GroupControlPlane:
			cl.ControlPlane = group
		case model.GroupService:
			cl.Service = group
		case model.GroupWorkers:
			cl.Pools[0].NodeGroup, spec.WorkerCount = group, asked
			cl.WorkerCount += group.Count
		case model.GroupExtra:
			pool.Name, pool.Role = role.Name, role.Name
			cl.Pools = append(cl.Pools, pool)
			cl.WorkerCount += group.Count
		}
	}

	// Without separate etcd nodes, the control plane votes, and needs an odd number.
	asked, _ := Requested(*k.RoleIn(model.GroupControlPlane), *spec)
	if votes := k.Has(model.FeatureSharedService) && cl.Service.Count == 0 && spec.EtcdClusterID == ""; votes && asked == nil {
		cl.ControlPlane.Count -= 1 - cl.ControlPlane.Count%2
	}

	if spec.EtcdFlavor != "" && (k.Etcd() == nil || cl.Service.Count == 0) {
		return model.Errorf(model.CodeInvalidEntity, "etcdVmFlavor requires etcdCount").WithAction("set the number of etcd nodes, too")
	}
	cl.Converged, cl.ProviderID = *cmp.Or(spec.Converged, new(cl.Workers() == 0)), spec.EtcdClusterID
	return CheckProvider(r.Store, cl)
}

// checkRoles refuses a spec that asks for roles which the kind does not have.
func checkRoles(k model.ClusterKind, spec model.ClusterCreateSpec) error {
	for _, name := range slices.Sorted(maps.Keys(spec.RoleCounts)) {
		if k.Role(name) == nil {
			return k.UnknownRole("roleCounts", name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(spec.RoleFlavors)) {
		if k.Role(name) == nil {
			return k.UnknownRole("roleFlavors", name)
		}
	}
	switch {
	case k.Etcd() == nil && (spec.EtcdCount > 0 || spec.EtcdClusterID != ""):
		return model.Errorf(model.CodeUnsupported, "clusters of type %s have no etcd: etcdCount and etcdClusterId are not supported", k.Type).
			WithAction("omit them")
	case spec.EtcdClusterID != "" && !k.Has(model.FeatureSharedService):
		return model.Errorf(model.CodeUnsupported, "etcdClusterId: clusters of type %s cannot share their etcd nodes", k.Type).WithAction("omit it")
	case spec.Converged != nil && *spec.Converged && !k.Has(model.FeatureConverged):
		return model.Errorf(model.CodeUnsupported, "converged: clusters of type %s do not have this choice", k.Type).WithAction("omit it")
	case *cmp.Or(spec.WorkerCount, spec.SlaveCount, new(0)) != 0:
		return k.NoWorkers("workerCount")
	case spec.WorkerFlavor != "":
		return k.NoWorkers("workerVmFlavor")
	}
	return nil
}

// Requested returns what a valid spec says about the nodes of one role in particular.
func Requested(role model.NodeRole, spec model.ClusterCreateSpec) (count *int, flavor string) {
	count, _ = requestedCount(role, spec)
	return count, requestedFlavor(role, spec)
}

func requestedFlavor(role model.NodeRole, spec model.ClusterCreateSpec) string {
	ofGroups := map[model.RoleGroup]string{model.GroupControlPlane: spec.ControlPlaneFlavor, model.GroupService: spec.EtcdFlavor, model.GroupWorkers: spec.WorkerFlavor}
	return cmp.Or(spec.RoleFlavors[role.Name], ofGroups[role.Group])
}

// requestedCount returns the number of a role's nodes that a spec asks for, or nil.
func requestedCount(role model.NodeRole, spec model.ClusterCreateSpec) (*int, error) {
	field, count := groupCount(role, spec)
	if n, ok := spec.RoleCounts[role.Name]; ok {
		if count != nil && *count != n {
			return nil, model.Errorf(model.CodeInvalidEntity, "roleCounts.%s is %d, but %s asks for %d of these nodes", role.Name, n, field, *count).
				WithAction("omit one of them")
		}
		field, count = "roleCounts."+role.Name, &n
	}
	switch {
	case count == nil:
	case role.Group == model.GroupControlPlane && *count < 1: // a kind cannot tell 0 from a missing value
		return nil, model.Errorf(model.CodeInvalidEntity, "%s must be 1 or more (was %d)", field, *count)
	case role.Group != model.GroupControlPlane && (*count < 0 || *count > model.MaxWorkers):
		return nil, model.Errorf(model.CodeInvalidEntity, "%s must be 0 to %d (was %d)", field, model.MaxWorkers, *count)
	}
	return count, nil
}

// groupCount returns the field that sets the size of a role's group without roleCounts, and its value.
func groupCount(role model.NodeRole, spec model.ClusterCreateSpec) (field string, count *int) {
	switch {
	case role.Group == model.GroupControlPlane:
		return "controlPlaneCount", spec.ControlPlaneCount
	case role.Group == model.GroupWorkers:
		return "workerCount", cmp.Or(spec.WorkerCount, spec.SlaveCount)
	case role.Group == model.GroupExtra:
		return "", nil
	case role.Name == model.ServiceGroup: // Photon's clients always send etcd_ip1, so it counts only for two masters
		return "etcdCount", unlessZero(spec.EtcdCount)
	}
	// Photon's clients give an address for each node. Only their number matters, because nodes get
	// their addresses from the subnet.
	n := 0
	for i := range maxAddressProperties {
		if spec.ExtendedProperties[fmt.Sprintf("%s_ip%d", role.Name, i+1)] != "" {
			n++
		}
	}
	return "extendedProperties." + role.Name + "_ipN", unlessZero(n)
}

func unlessZero(n int) *int {
	if n == 0 {
		return nil
	}
	return &n
}

// chooseSettings sets the values that the spec or else the backup has. The kind validates them.
func chooseSettings(cl *model.Cluster, k model.ClusterKind, spec model.ClusterCreateSpec, backup *model.ClusterBackup) error {
	switch {
	case len(spec.Settings) > 0 && len(k.SettingNames()) == 0:
		return model.Errorf(model.CodeUnsupported, "settings: clusters of type %s have none", k.Type).WithAction("omit them")
	case spec.DataDiskGB != 0 && !k.HasDataDisks():
		return model.Errorf(model.CodeUnsupported, "dataDiskGb: clusters of type %s have no data disks", k.Type).
			WithAction("omit it; diskSizeGb sets the size of the root disks")
	case k.HasDataDisks():
		cl.DataDiskGB = cmp.Or(spec.DataDiskGB, backup.DataDiskGB)
	}
	if err := chooseOptions(cl, k, spec); err != nil {
		return err
	}
	if len(k.SettingNames()) > 0 {
		cl.Settings = map[string]string{}
		maps.Copy(cl.Settings, backup.Settings)
		maps.DeleteFunc(cl.Settings, func(name, _ string) bool { return k.Setting(name) == nil }) // a later image may have dropped it
		for name, text := range spec.Settings {
			cl.Settings[name] = addon.Normalize(*cmp.Or(k.Setting(name), &model.ClusterSetting{}), text)
		}
	}
	return nil
}

// applyDefaults lets the kind complete the cluster, whose groups already have their sizes.
func applyDefaults(k kind.Kind, cl *model.Cluster) {
	hasService := cl.Service.Count > 0
	cl.Converged = cl.Converged && kind.Describe(k).Has(model.FeatureConverged)
	if k.Default(cl); !hasService { // a kind cannot tell 0 from a missing value
		cl.Service = model.NodeGroup{}
	}
}

// photonNodeType returns Photon's name for the type of a node, such as KubernetesWorker. It calls all
// control plane nodes masters, and all workers workers.
func photonNodeType(k model.ClusterKind, n kind.NodeSpec) string {
	role := n.Role
	if n.Pool == "" {
		role = "master"
	} else if r := k.Role(role); r != nil && r.Group == model.GroupWorkers {
		role = "worker"
	}
	return string(k.Type[:1]) + strings.ToLower(string(k.Type[1:])) + strings.ToUpper(role[:1]) + role[1:]
}
