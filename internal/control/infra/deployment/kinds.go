package deployment

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/option"
	"github.com/pleiad/pleiad/internal/store"
)

// KindOf returns the kind of a cluster, which is that of its image. An image cannot be deleted while
// a cluster has it, so enabling another image or disabling the type does not affect the cluster.
func (c Types) KindOf(cl *model.Cluster) (kind.Kind, error) {
	img, err := store.Images.Get(c.Store, cl.ImageID)
	if errors.Is(err, store.ErrNotFound) {
		img = &model.Image{Node: &model.NodeImage{ClusterType: string(cl.Type)}}
	} else if err != nil {
		return nil, err
	}
	k, err := c.Kinds.Of(img.Node)
	if err != nil {
		return nil, model.AsError(err).WithAction("move cluster %s to another image with 'pleiad cluster change-version CLUSTER --image-id IMAGE', or delete it", cl.Name)
	}
	return k, nil
}

// Describe returns the description of a cluster's kind.
func (c Types) Describe(cl *model.Cluster) (model.ClusterKind, error) {
	k, err := c.KindOf(cl)
	if err != nil {
		return model.ClusterKind{}, err
	}
	img, err := store.Lookup(c.Store, store.Images, cl.ImageID, model.CodeImageNotFound)
	if err != nil {
		return model.ClusterKind{}, err
	}
	return describe(k, img.Node), nil
}

// describe leaves out the backups of a kind if the image is too old for them.
func describe(k kind.Kind, image *model.NodeImage) model.ClusterKind {
	d := kind.Describe(k)
	d.Options = option.Of(d)
	if r, ok := k.(kind.Restorer); ok && !r.SupportsBackups(image) {
		d.Features = slices.DeleteFunc(slices.Clone(d.Features), func(f model.KindFeature) bool { return f == model.FeatureBackups })
	}
	return d
}

// DescribeEnabled returns the enabled types as their images describe them, sorted by name.
func (c Types) DescribeEnabled() ([]model.ClusterKind, error) {
	dep, err := store.Lookup(c.Store, store.Deployments, ID, model.CodeDeploymentNotFound)
	if err != nil {
		return nil, err
	}
	enabled := []model.ClusterKind{}
	for _, conf := range dep.ClusterConfigurations {
		img, err := store.Images.Get(c.Store, conf.ImageID)
		if errors.Is(err, store.ErrNotFound) {
			continue // it was deleted after the deployment was read
		} else if err != nil {
			return nil, err
		}
		if k := c.kindIfAny(img); k != nil {
			enabled = append(enabled, describe(k, img.Node))
		}
	}
	slices.SortFunc(enabled, func(a, b model.ClusterKind) int { return cmp.Compare(a.Type, b.Type) })
	return enabled, nil
}

// Carried returns the types whose kinds are in images, with repetitions.
func (c Types) Carried() (types []string, _ error) {
	all, _, err := store.Images.List(c.Store, store.Query{})
	for _, img := range all {
		if img.Node != nil && len(img.Node.Definition) > 0 && img.State != model.StatePendingDelete {
			types = append(types, img.Node.ClusterType)
		}
	}
	return types, err
}

// Named returns the cluster type with a name in any case, if the server or an image has its kind.
func (c Types) Named(name string) (model.ClusterType, error) {
	t := model.ClusterTypeOf(name)
	if c.Kinds.BuiltIn[t] != nil {
		return t, nil
	}
	carried, err := c.Carried()
	if err != nil || slices.Contains(carried, string(t)) {
		return t, err
	}
	known := slices.Compact(slices.Sorted(slices.Values(append(carried, c.Kinds.BuiltIn.Types()...))))
	return "", model.Errorf(model.CodeInvalidEntity, "type must be one of %s (was %q)", strings.Join(known, " "), model.Clip(name)).
		WithAction("choose one of these, or ask an operator to add the type with 'pleiad image build KIND' and 'pleiad image create FILE'")
}

// Likely returns the kind that clusters of a type will probably have once it is enabled: that of its
// newest image, or else the server's own.
func (c Types) Likely(t model.ClusterType) (kind.Kind, error) {
	all, _, err := store.Images.List(c.Store, store.Query{})
	if err != nil {
		return nil, err
	}
	for _, img := range slices.Backward(all) {
		if c.Usable(img, t) {
			return c.Kinds.Of(img.Node)
		}
	}
	if k := c.Kinds.BuiltIn[t]; k != nil {
		return k, nil
	}
	return nil, NotEnabled(t)
}

// Usable reports whether clusters of a type can be created from an image.
func (c Types) Usable(img *model.Image, t model.ClusterType) bool {
	return CheckNodeImage(img, t) == nil && c.kindIfAny(img) != nil
}

// kindIfAny returns the kind of a node image, or nil. Those who choose the image learn what is wrong.
func (c Types) kindIfAny(img *model.Image) kind.Kind {
	k, _ := c.Kinds.Of(img.Node)
	return k
}
