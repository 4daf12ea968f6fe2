package clusters

import (
	"cmp"
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/control/cluster/addons"
	"github.com/pleiad/pleiad/internal/control/cluster/conversions"
	"github.com/pleiad/pleiad/internal/control/cluster/disruptions"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/store"
)

// stopUpgrade ends a change of version. It undoes the replacement in progress if that is safe.
// Finished replacements stay, because nodes cannot be downgraded. If no node has worked with the new
// image, the cluster returns to previousImage, which may be empty.
func (r *resize) stopUpgrade(ctx context.Context, previousImage string) error {
	untried := r.untried(r.before)
	r.setSteps(slices.Concat(r.kind.Steps(r.after), r.kind.Removal(r.after))...)
	return r.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Lookup(tx, store.Clusters, r.before.ID, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		if err := conversions.CheckNotBegun(cl, model.OpCancel); err != nil {
			return err
		}
		cl.Conversion = nil

		all, _, err := store.VMs.List(tx, store.Query{Index: "clusterId", Value: cl.ID})
		if err != nil {
			return err
		}
		for _, v := range all {
			if v.SourceImageID == cl.ImageID {
				continue
			}
			if _, err := r.takeBack(tx, cl, v, all); err != nil {
				return err
			}
		}
		var images []string
		failed := !untried.proven(cl.ImageID, all)
		for _, v := range all {
			abandoned := v.SourceImageID == cl.ImageID && failed // the kind replaces it
			if hasNode(cl, v) && !abandoned && !slices.Contains(images, v.SourceImageID) {
				images = append(images, v.SourceImageID)
			}
		}
		if len(images) == 0 {
			if _, err := store.Images.Get(tx, previousImage); err != nil {
				return cmp.Or(store.IgnoreNotFound(err), noWayBack(cl))
			}
			images = []string{previousImage}
		}
		if len(images) == 1 {
			if err := r.returnToImage(tx, cl, images[0]); err != nil {
				return err
			}
		}
		cl.UpgradeCanceled, cl.TaskID = !slices.Equal(images, []string{cl.ImageID}), r.task.ID
		cl.SetDrain(model.DrainOptions{})
		if err := addons.Store(tx, r.Ledger, *cl, model.AddOnChange{}); err != nil {
			return err
		}
		return store.Tasks.Put(tx, r.task)
	})
}

func noWayBack(cl *model.Cluster) error {
	return model.Errorf(model.CodeStateError, "no node of cluster %s works, and the image that it last worked with is unknown or deleted", cl.Name).
		WithAction("name an image with 'pleiad cluster change-version %s --image-id IMAGE', which also ends this task", cl.Name)
}

// takeBack undoes the replacement of a node, and reports whether that was still possible.
func (c *Core) takeBack(tx *store.Tx, cl *model.Cluster, old *model.VM, all []*model.VM) (bool, error) {
	d := cl.Disruptions.Departure(old.ID)
	if d == nil || !disruptions.MayReturn(*d) || !inGoodOrder(old) || c.isSilent(old) {
		return false, nil
	}
	return disruptions.TakeBack(tx, cl, old, all)
}

// returnToImage gives a cluster the image that all its nodes have, so that later nodes get it too.
// The cluster keeps the new image if it has since got settings that only that one supports.
func (r *resize) returnToImage(tx *store.Tx, cl *model.Cluster, imageID string) error {
	img, err := store.Lookup(tx, store.Images, imageID, model.CodeImageNotFound)
	if err != nil {
		return err
	}
	k, err := r.Kinds.Of(img.Node)
	if err != nil {
		return err
	}
	back := withImage(cl, k, img)
	_, unsupported := addon.Apply(img.Node, back, model.AddOnChange{})
	if unsupported == nil && k.Validate(back, img.Node) == nil {
		*cl = *back
	}
	return nil
}
