package objects

import (
	"maps"

	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/store"
)

func init() {
	nouns[manifest.KindWarmPool] = &noun[model.WarmPool, *manifest.WarmPool]{
		kind: "warm-pool", path: "/warm-pools", stored: store.WarmPools,
		id: func(o *model.WarmPool) string { return o.ID },
		key: func(_ View, o *model.WarmPool) manifest.Key {
			return manifest.Key{Kind: manifest.KindWarmPool, Name: o.Name}
		},
		lookup:   func(v View, k manifest.Key) []*model.WarmPool { return named(v, store.WarmPools, k.Name) },
		describe: describeWarmPool, align: alignWarmPool,
		create: func(v View, d *manifest.WarmPool) (*Operation, error) {
			spec := manifest.Carry[model.WarmPoolCreateSpec](d)
			spec.TenantID = v.ID(manifest.KindTenant, d.Tenant)
			_, err := v.completeSpec(&spec.ClusterCreateSpec, &d.Template)
			return post("/warm-pools", spec), err
		},
		update: func(_ View, _ *model.WarmPool, want *manifest.WarmPool, changed manifest.Differences) (*Operation, error) {
			spec, covered := manifest.CarryChanged[model.WarmPoolResizeOperation](want, changed)
			return post("/resize", spec).says("resize the warm pool").removing(covered), nil
		},
	}
}

func describeWarmPool(v View, p *model.WarmPool) *manifest.WarmPool {
	spec := p.Template
	d := manifest.Carry[manifest.WarmPool](spec)
	d.Size, d.Tenant, d.Flavor, d.Settings = new(p.Size), v.Path(manifest.KindTenant, p.TenantID), spec.VMFlavor, maps.Clone(spec.Settings)
	d.SpareRole = p.SpareRole
	d.Image, d.Subnet = v.Path(manifest.KindImage, spec.ImageID), v.Path(manifest.KindSubnet, spec.SubnetID)
	d.AdditionalSubnets = v.paths(manifest.KindSubnet, spec.AdditionalSubnetIDs)
	img, k, err := v.nodeImage(&d.Template, spec.ImageID)
	if err != nil || k.RespellSpec(&spec) != nil {
		return d // the pool's condition says why it cannot build clusters
	}
	for _, role := range k.Roles {
		if count, flavor := admission.Requested(role, spec); count != nil || flavor != "" {
			put(&d.Nodes, role.Name, manifest.Group{Count: count, Flavor: flavor})
		}
	}
	if spec.AddOns != nil || len(spec.AddOnValues) > 0 {
		d.AddOns = map[string]map[string]string{}
		for _, name := range addon.Initial(img.Node, spec).Enable {
			d.AddOns[name] = nil
		}
		maps.Copy(d.AddOns, spec.AddOnValues)
	}
	_ = respell(&d.Template, img, k) // the same goes for values that a later image refuses
	return d
}

func alignWarmPool(v View, p *model.WarmPool, want, have *manifest.WarmPool) error {
	img, k, err := v.nodeImage(&want.Template, p.Template.ImageID)
	if err != nil {
		return nil // only a new pool needs an image
	}
	if role := input.Find(k.Roles, want.SpareRole, func(r model.NodeRole) string { return r.Name }); role != nil {
		want.SpareRole = role.Name
	}
	if workers := k.RoleIn(model.GroupWorkers); workers != nil {
		have.Workers = have.Nodes[workers.Name].Count
	}
	return respell(&want.Template, img, k)
}
