package objects

import (
	"cmp"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/store"
)

func init() {
	nouns[manifest.KindSubnet] = &noun[model.Subnet, *manifest.Subnet]{
		kind: "subnet", path: "/subnets", stored: store.Subnets,
		id: func(o *model.Subnet) string { return o.ID },
		key: func(_ View, o *model.Subnet) manifest.Key {
			return manifest.Key{Kind: manifest.KindSubnet, Name: o.Name}
		},
		lookup:   func(v View, k manifest.Key) []*model.Subnet { return named(v, store.Subnets, k.Name) },
		describe: describeSubnet, create: createSubnet, update: updateSubnet,
		unfixed: func(n *model.Subnet, d model.Difference) bool {
			return n.CIDR == "" && slices.Contains([]string{"cidr", "gateway"}, d.Path[0])
		},
	}
}

func describeSubnet(v View, n *model.Subnet) *manifest.Subnet {
	d := manifest.Carry[manifest.Subnet](n)
	d.Tenant, d.Project, d.Host = v.Path(manifest.KindTenant, n.TenantID), v.Path(manifest.KindProject, n.ProjectID), v.Path(manifest.KindHost, n.HostID)
	if n.HostID == "" {
		d.PortGroups = n.PortGroups.Names
	}
	return d
}

func createSubnet(v View, d *manifest.Subnet) (*Operation, error) {
	spec := manifest.Carry[model.SubnetCreateSpec](d)
	spec.TenantID, spec.ProjectID, spec.HostID = v.ID(manifest.KindTenant, d.Tenant), v.ID(manifest.KindProject, d.Project), v.ID(manifest.KindHost, d.Host)
	spec.PortGroups.Names = d.PortGroups
	return post("/subnets", spec), nil
}

func updateSubnet(v View, n *model.Subnet, want *manifest.Subnet, changed manifest.Differences) (*Operation, error) {
	spec, covered := manifest.CarryChanged[model.SubnetUpdateSpec](want, changed)
	if spec.DNS == nil && n.CIDR == "" { // a new range replaces them
		spec.DNS = n.DNS
	}
	return cmp.Or(
		post("/set_portgroups", model.ResourceList[string]{Items: want.PortGroups}).says("set the port groups").removing(changed.In("portGroups")),
		patch(spec).says("change the settings").removing(covered),
		patch(model.SubnetUpdateSpec{HostID: v.ID(manifest.KindHost, want.Host)}).says("move the gateway").removing(changed.In("host")),
		post("/set_default", nil).says("make it the default").removing(changed.In("default")),
	), nil
}
