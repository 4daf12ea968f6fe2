package clusters

import (
	"errors"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/deployment"
	"github.com/pleiad/pleiad/internal/control/tenancy"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// addFlavors creates the default flavors of a kind, except those that exist.
func (c *Core) addFlavors(tx *store.Tx, k kind.Kind, automatic bool) error {
	for _, spec := range k.Flavors() {
		f, err := store.Flavors.Find(tx, "name", store.Key(spec.Kind, spec.Name))
		switch {
		case errors.Is(err, store.ErrNotFound):
			f = tenancy.NewFlavor(spec, c.Now())
			f.Automatic = automatic
		case err != nil:
			return err
		}
		if err := store.Flavors.Put(tx, f); err != nil {
			return err
		}
	}
	return nil
}

// ImageChanged implements images.ClusterTypes. The only READY node image of a type enables that
// type, unless an operator has disabled it. Deleting the image undoes that.
func (c *Core) ImageChanged(tx *store.Tx, img *model.Image) error {
	if img.Node == nil {
		return nil
	}
	k := c.Kinds[model.ClusterType(strings.ToUpper(img.Node.ClusterType))]
	if k == nil {
		return nil
	}
	dep, err := store.Deployments.Get(tx, deployment.ID)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(dep.ClusterConfigurations, func(conf model.ClusterConfiguration) bool { return conf.Type == k.Type() })
	switch {
	case img.State == model.StatePendingDelete && i >= 0 && dep.ClusterConfigurations[i].ImageID == img.ID:
		dep.ClusterConfigurations = slices.Delete(dep.ClusterConfigurations, i, i+1)
	case img.State != model.StateReady || i >= 0 || slices.Contains(dep.DisabledClusterTypes, k.Type()):
		return nil
	}
	ready, err := c.readyImages(tx, k.Type(), img)
	if err != nil {
		return err
	}
	if len(ready) == 1 {
		if err := c.addFlavors(tx, k, true); err != nil {
			return err
		}
		dep.ClusterConfigurations = append(dep.ClusterConfigurations, model.ClusterConfiguration{
			Meta: c.NewMeta("clusterConfig", ""), Type: k.Type(), ImageID: ready[0], Automatic: true,
		})
	}
	return store.Deployments.Put(tx, dep)
}

// readyImages returns the ids of a type's READY node images, after the transaction has changed one.
// It reads only node images in the transaction, whose size is limited.
func (c *Core) readyImages(tx *store.Tx, t model.ClusterType, changed *model.Image) (ids []string, _ error) {
	all, _, err := store.Images.List(c.Store, store.Query{})
	if err != nil {
		return nil, err
	}
	if changed.State == model.StateReady {
		ids = append(ids, changed.ID)
	}
	for _, listed := range all {
		if listed.ID == changed.ID || checkNodeImage(listed, t) != nil || len(ids) > 1 {
			continue
		}
		img, err := store.Images.Get(tx, listed.ID)
		if store.IgnoreNotFound(err) != nil {
			return nil, err
		}
		if err == nil && img.State == model.StateReady {
			ids = append(ids, img.ID)
		}
	}
	return ids, nil
}
