package deployment

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Types manages which cluster types are enabled, and with which images. It has no writer.
type Types struct {
	tasks.Base
	Kinds  kind.Catalog
	Ledger *ledger.Ledger
}

// Enable allows tenants to create clusters of a type from an image. It creates the
// default flavors of such clusters unless they already exist.
func (c Types) Enable(ctx context.Context, w tasks.Writer, spec model.ClusterConfigurationSpec) (*model.Task, error) {
	return c.configure(ctx, w, "CONFIGURE_CLUSTER", spec.Type, func(tx *store.Tx, t model.ClusterType, dep *model.Deployment) error {
		img, err := NodeImage(tx, spec.ImageID, t)
		if err != nil {
			return err
		}
		k, err := c.Kinds.Of(img.Node)
		if err != nil {
			return err
		}
		if err := c.addFlavors(tx, k, false); err != nil {
			return err
		}
		dep.DisabledClusterTypes = slices.DeleteFunc(dep.DisabledClusterTypes, func(o model.ClusterType) bool { return o == t })
		for i, conf := range dep.ClusterConfigurations {
			if conf.Type == k.Type() && conf.ImageID == img.ID && !conf.Automatic {
				return model.Errorf(model.CodeClusterTypeAlreadyEnabled, "cluster type %s is already enabled with this image", k.Type()).
					With("type", string(k.Type()))
			} else if conf.Type == k.Type() {
				dep.ClusterConfigurations[i].ImageID, dep.ClusterConfigurations[i].Automatic = img.ID, false // for new clusters only
				return nil
			}
		}
		dep.ClusterConfigurations = append(dep.ClusterConfigurations, model.ClusterConfiguration{
			Meta: c.NewMeta("clusterConfig", ""), Type: k.Type(), ImageID: img.ID,
		})
		return nil
	})
}

// Disable refuses new clusters of a type. Existing ones stay.
func (c Types) Disable(ctx context.Context, w tasks.Writer, spec model.ClusterConfigurationSpec) (*model.Task, error) {
	return c.configure(ctx, w, "DELETE_CLUSTER_CONFIGURATION", spec.Type, func(_ *store.Tx, t model.ClusterType, dep *model.Deployment) error {
		kept := []model.ClusterConfiguration{}
		for _, conf := range dep.ClusterConfigurations {
			if conf.Type != t {
				kept = append(kept, conf)
			}
		}
		if len(kept) == len(dep.ClusterConfigurations) {
			return NotEnabled(t)
		}
		dep.ClusterConfigurations, dep.DisabledClusterTypes = kept, append(dep.DisabledClusterTypes, t)
		return nil
	})
}

// configure changes the deployment's enabled cluster types.
func (c Types) configure(ctx context.Context, w tasks.Writer, operation, clusterType string, change func(*store.Tx, model.ClusterType, *model.Deployment) error) (*model.Task, error) {
	t, err := c.Named(clusterType)
	if err != nil {
		return nil, err
	}
	task := c.CompletedTask(operation, model.Entity{ID: ID, Kind: "deployment"})
	return task, w.Update(ctx, func(tx *store.Tx) error {
		dep, err := store.Lookup(tx, store.Deployments, ID, model.CodeDeploymentNotFound)
		if err != nil {
			return err
		}
		if err := change(tx, t, dep); err != nil {
			return err
		}
		return errors.Join(store.Deployments.Put(tx, dep), store.Tasks.Put(tx, task))
	})
}

// NotEnabled returns the error for a cluster type that is not enabled.
func NotEnabled(t model.ClusterType) error {
	return model.Errorf(model.CodeClusterTypeNotConfigured, "cluster type %s is not enabled", t).
		With("type", string(t)).WithAction("ask an operator to enable it with 'pleiad deployment enable-cluster-type --type %s --image-id IMAGE'", t)
}

// NodeImage returns an image after checking that it is a usable node image for the cluster type.
func NodeImage(r store.Reader, id string, t model.ClusterType) (*model.Image, error) {
	img, err := store.Lookup(r, store.Images, id, model.CodeImageNotFound)
	if err != nil {
		return nil, err
	}
	return img, CheckNodeImage(img, t)
}

// CheckNodeImage returns an error unless an image is a usable node image for the cluster type.
func CheckNodeImage(img *model.Image, t model.ClusterType) error {
	switch {
	case img.State == model.StatePendingDelete:
		return model.Errorf(model.CodeInvalidImageState, "image %s is being deleted", img.Name).With("id", img.ID)
	case img.State == model.StateError:
		return model.Errorf(model.CodeInvalidImageState, "the hosts have refused image %s", img.Name).
			With("id", img.ID).WithAction("see why with 'pleiad image show %s', then delete it and create it again", img.ID)
	case img.Node == nil || !strings.EqualFold(img.Node.ClusterType, string(t)):
		return unfitImage(img, t)
	}
	return nil
}

// unfitImage refuses an image that is for another type, or for no cluster at all.
func unfitImage(img *model.Image, t model.ClusterType) error {
	refusal := model.Errorf(model.CodeInvalidImageState, "image %s is not a node image for clusters of type %s", img.Name, t).
		With("id", img.ID)
	if img.Node == nil {
		return refusal.WithAction("build one with 'pleiad image build KIND'")
	}
	return refusal.WithAction("choose another from 'pleiad image list'; this one is for the type %s", strings.ToUpper(img.Node.ClusterType))
}

// addFlavors creates the default flavors of a kind, except those that exist.
func (c Types) addFlavors(tx *store.Tx, k kind.Kind, automatic bool) error {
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

// CheckImage implements images.ClusterTypes.
func (c Types) CheckImage(image *model.NodeImage) error {
	if len(image.Definition) == 0 {
		return nil // another replica, or a later release, may have its kind
	}
	_, err := c.Kinds.Of(image)
	return err
}

// ImageChanged implements images.ClusterTypes. The only READY node image of a type enables that
// type, unless an operator has disabled it. Deleting the image undoes that.
func (c Types) ImageChanged(tx *store.Tx, img *model.Image) error {
	if img.Node == nil {
		return nil
	}
	t := kind.TypeOf(img.Node)
	// Users can choose any image of a type, and each can carry a kind with other flavors.
	if k := c.kindIfAny(img); k != nil && img.State == model.StateReady && len(img.Node.Definition) > 0 {
		if err := c.addFlavors(tx, k, true); err != nil {
			return err
		}
	}
	dep, err := store.Deployments.Get(tx, ID)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(dep.ClusterConfigurations, func(conf model.ClusterConfiguration) bool { return conf.Type == t })
	switch {
	case img.State == model.StatePendingDelete && i >= 0 && dep.ClusterConfigurations[i].ImageID == img.ID:
		dep.ClusterConfigurations = slices.Delete(dep.ClusterConfigurations, i, i+1)
	case img.State != model.StateReady || i >= 0 || slices.Contains(dep.DisabledClusterTypes, t) || c.kindIfAny(img) == nil:
		return nil
	}
	ready, err := c.readyImages(tx, t, img)
	if err != nil {
		return err
	}
	if len(ready) == 1 {
		if err := c.addFlavors(tx, c.kindIfAny(ready[0]), true); err != nil {
			return err
		}
		dep.ClusterConfigurations = append(dep.ClusterConfigurations, model.ClusterConfiguration{
			Meta: c.NewMeta("clusterConfig", ""), Type: t, ImageID: ready[0].ID, Automatic: true,
		})
	}
	return store.Deployments.Put(tx, dep)
}

// readyImages returns a type's READY node images that have a kind, after the transaction has changed
// one. It reads only node images in the transaction, whose size is limited.
func (c Types) readyImages(tx *store.Tx, t model.ClusterType, changed *model.Image) (ready []*model.Image, _ error) {
	all, _, err := store.Images.List(c.Store, store.Query{})
	if err != nil {
		return nil, err
	}
	if changed.State == model.StateReady {
		ready = append(ready, changed)
	}
	for _, listed := range all {
		if listed.ID == changed.ID || len(ready) > 1 || !c.Usable(listed, t) {
			continue
		}
		img, err := store.Images.Get(tx, listed.ID)
		if store.IgnoreNotFound(err) != nil {
			return nil, err
		}
		if err == nil && img.State == model.StateReady {
			ready = append(ready, img)
		}
	}
	return ready, nil
}
