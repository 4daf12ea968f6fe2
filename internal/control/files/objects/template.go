package objects

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/store"
)

// nodeImage returns the image that a template asks for. A cluster keeps its present one if that fits.
func (v View) nodeImage(t *manifest.Template, presentID string) (*model.Image, model.ClusterKind, error) {
	clusterType, err := v.Named(t.Type)
	if err != nil {
		return nil, model.ClusterKind{}, model.AsError(err).With("field", "type")
	}
	img := get(v, store.Images, presentID)
	if t.Image != "" && !strings.EqualFold(t.Image, img.Name) {
		if err := v.checkReference(manifest.Reference{Path: []string{"image"}, To: manifest.KeyAt(manifest.KindImage, t.Image)}); err != nil {
			return nil, model.ClusterKind{}, err
		}
		img = get(v, store.Images, v.ID(manifest.KindImage, t.Image))
	}
	if err = deployment.CheckNodeImage(img, clusterType); t.Image == "" && (err != nil || !hasVersion(img, t.Version)) {
		img, err = admission.ChooseImage(v.Types, clusterType, model.ClusterCreateSpec{Version: t.Version})
	}
	if err != nil {
		return nil, model.ClusterKind{}, err
	}
	if !hasVersion(img, t.Version) {
		return nil, model.ClusterKind{}, manifest.Errorf("version", "image %s has version %s, not %s", img.Name, img.Node.Version, model.Clip(t.Version)).
			WithAction("choose a version that an image has, or add that image")
	}
	k, err := v.Kinds.Of(img.Node)
	if err != nil {
		return nil, model.ClusterKind{}, err
	}
	return img, kind.Describe(k), nil
}

func hasVersion(img *model.Image, version string) bool {
	return version == "" || admission.SameVersion(img.Node.Version, version)
}

// respell gives the roles, settings and add-ons of a template the names and values that a cluster would store.
func respell(t *manifest.Template, img *model.Image, k model.ClusterKind) (err error) {
	t.Type = manifest.TypeName(k.Type)
	if t.Version != "" {
		t.Version = img.Node.Version
	}
	if t.Nodes, err = model.Respell("nodes", t.Nodes, k.Roles, func(r model.NodeRole) string { return r.Name }); err != nil {
		return err
	}
	return errors.Join(checkRoles(t, k), respellSettings(t, k), respellAddOns(t, img.Node))
}

func checkRoles(t *manifest.Template, k model.ClusterKind) error {
	var errs []error
	var known []string
	for _, r := range k.Roles {
		known = append(known, r.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(t.Nodes)) {
		switch role, group := k.Role(name), t.Nodes[name]; {
		case group.Count == nil && group.Flavor == "" && !autoscales(group) && !group.HasPoolOptions():
		case role == nil:
			errs = append(errs, unknownName("nodes", "role", name, known))
		case role.Group != model.GroupWorkers && autoscales(group):
			errs = append(errs, manifest.Errorf("nodes."+name+".autoscaling", "only workers can have a range"))
		case role.Group != model.GroupWorkers && group.HasPoolOptions():
			errs = append(errs, manifest.Errorf("nodes."+name, "only workers can have labels, taints and settings of their own"))
		case role.Group == model.GroupWorkers && group.Count != nil && t.Workers != nil:
			errs = append(errs, manifest.Errorf("workers", "nodes.%s has their number too", name).WithAction("remove one of them"))
		}
	}
	if t.Workers != nil && *t.Workers > 0 && k.RoleIn(model.GroupWorkers) == nil {
		errs = append(errs, manifest.Errorf("workers", "clusters of type %s have none", t.Type).WithAction("write nodes: {%s: %d}", known[0], *t.Workers))
	}
	return errors.Join(errs...)
}

func unknownName(field, noun, name string, known []string) error {
	err := manifest.Errorf(field+"."+name, "the cluster's image has no such %s", noun)
	if meant, found := input.Closest(name, known); found {
		return err.WithAction("did you mean %s?", meant)
	}
	if len(known) == 0 {
		return err.WithAction("remove it")
	}
	return err.WithAction("choose among %s", strings.Join(known, ", "))
}

func respellSettings(t *manifest.Template, k model.ClusterKind) (err error) {
	if t.Settings, err = k.RespellSettings(t.Settings); err != nil {
		return err
	}
	known := k.SettingNames()
	for _, name := range slices.Sorted(maps.Keys(t.Settings)) {
		switch s := k.Setting(name); {
		case s != nil:
			t.Settings[name] = cmp.Or(addon.Normalize(*s, t.Settings[name]), s.Default)
		case t.Settings[name] == "":
			delete(t.Settings, name)
		default:
			err = errors.Join(err, unknownName("settings", "setting", name, known))
		}
	}
	return err
}

// respellAddOns also adds those that the others require.
func respellAddOns(t *manifest.Template, img *model.NodeImage) error {
	if len(t.AddOns) == 0 {
		return nil
	}
	values, err := model.Respell("addOns", t.AddOns, img.AddOns, func(a model.AddOn) string { return a.Name })
	if err != nil {
		return err
	}
	fresh := &model.Cluster{Meta: model.Meta{Name: "cluster"}}
	enabled, err := addon.Apply(img, fresh, model.AddOnChange{Enable: slices.Sorted(maps.Keys(values)), Values: values})
	if err != nil {
		return model.AsError(err).With("field", "addOns")
	}
	t.AddOns = describeAddOns(enabled)
	return nil
}

func describeAddOns(all []model.ClusterAddOn) map[string]map[string]string {
	described := map[string]map[string]string{}
	for _, a := range all {
		if !a.Removing {
			described[a.Name] = map[string]string{}
			maps.Copy(described[a.Name], a.Values)
		}
	}
	return described
}

func autoscales(g manifest.Group) bool {
	return g.Autoscaling != nil && *g.Autoscaling != manifest.Autoscaling{}
}

// groupOf returns all that a template says about the nodes of a role.
func groupOf(t *manifest.Template, role model.NodeRole) manifest.Group {
	g := t.Nodes[role.Name]
	if role.Group == model.GroupWorkers {
		g.Count = cmp.Or(g.Count, t.Workers)
	}
	return g
}

// completeSpec adds to a request what manifest.Carry cannot take from a template.
func (v View) completeSpec(spec *model.ClusterCreateSpec, t *manifest.Template) (model.ClusterKind, error) {
	img, k, err := v.nodeImage(t, "")
	if err != nil {
		return k, err
	}
	if err := respell(t, img, k); err != nil {
		return k, err
	}
	spec.ImageID, spec.SubnetID = v.ID(manifest.KindImage, t.Image), v.ID(manifest.KindSubnet, t.Subnet)
	spec.AdditionalSubnetIDs, spec.VMFlavor, spec.Settings = v.ids(manifest.KindSubnet, t.AdditionalSubnets), t.Flavor, t.Settings
	if t.AddOns != nil {
		spec.AddOns, spec.AddOnValues = append([]string{}, slices.Sorted(maps.Keys(t.AddOns))...), t.AddOns
	}
	for _, role := range k.Roles {
		g := groupOf(t, role)
		if g.Count != nil {
			put(&spec.RoleCounts, role.Name, *g.Count)
		}
		if g.Flavor != "" {
			put(&spec.RoleFlavors, role.Name, v.flavorNamed(g.Flavor))
		}
	}
	return k, nil
}

// flavorNamed returns the exact name of a VM flavor.
func (v View) flavorNamed(name string) string {
	return cmp.Or(get(v, store.Flavors, v.ID(manifest.KindFlavor, model.FlavorVM+"/"+name)).Name, name)
}
