package model

import "strings"

// GroupOf returns the nodes of a role, or nil if the cluster has no such group. For the workers, that
// is the first pool.
func (c *Cluster) GroupOf(role NodeRole) *NodeGroup { return c.Group(c.GroupName(role)) }

// GroupName returns the argument of Group for the nodes of a role.
func (c *Cluster) GroupName(role NodeRole) string {
	switch role.Group {
	case GroupControlPlane:
		return ""
	case GroupService:
		return ServiceGroup
	case GroupWorkers:
		return c.Pools[0].Name
	default:
		return role.Name
	}
}

// Workers returns the number of workers. Unlike WorkerCount, it leaves out the pools of extra roles.
func (c *Cluster) Workers() (n int) {
	for _, p := range c.Pools {
		if p.Role == "" {
			n += p.Count
		}
	}
	return n
}

// Setting returns the setting with this name, or one that stands for such a parameter, or nil.
func (k ClusterKind) Setting(name string) *ClusterSetting {
	for i := range k.Settings {
		if k.Settings[i].Name == name {
			return &k.Settings[i]
		}
	}
	if p := k.Parameter(name); p != nil {
		return new(p.AsSetting())
	}
	return nil
}

// HasDataDisks reports whether any role has a data disk.
func (k ClusterKind) HasDataDisks() bool {
	return k.firstRole(func(r NodeRole) bool { return r.DataDiskGB > 0 }) != nil
}

// Etcd returns the service role that the API's fields for etcd refer to, or nil if the type has none.
func (k ClusterKind) Etcd() *NodeRole {
	return k.firstRole(func(r NodeRole) bool { return r.Group == GroupService && r.Name == ServiceGroup })
}

// UnknownRole returns the error for a field that names a role which the type does not have.
func (k ClusterKind) UnknownRole(field, name string) error {
	names := make([]string, len(k.Roles))
	for i, r := range k.Roles {
		names[i] = r.Name
	}
	return Errorf(CodeInvalidEntity, "%s: clusters of type %s have no role %q", field, k.Type, Clip(name)).
		WithAction("choose among %s", strings.Join(names, ", "))
}

// NoWorkers returns the error for a request for workers, or nil if the type has such a role.
func (k ClusterKind) NoWorkers(field string) error {
	if k.RoleIn(GroupWorkers) != nil {
		return nil
	}
	return Errorf(CodeUnsupported, "%s: clusters of type %s have no workers", field, k.Type).
		WithAction("set the number of nodes of role %s instead, as with --role %[1]s=COUNT", k.Roles[0].Name)
}
