package clusters

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/addon"
	"github.com/pleiad/pleiad/internal/control/cluster/addons"
	"github.com/pleiad/pleiad/internal/control/cluster/datadisks"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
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
		all, _, err := store.VMs.List(tx, store.Query{Index: "clusterId", Value: cl.ID})
		if err != nil {
			return err
		}
		for _, v := range all {
			if err := r.undoReplacement(tx, cl, v, all); err != nil {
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

// undoReplacement takes back a node that is being replaced for its image, and drops its successor.
// It does nothing for any other node.
func (r *resize) undoReplacement(tx *store.Tx, cl *model.Cluster, old *model.VM, all []*model.VM) error {
	replaced := !hasNode(cl, old) && len(old.Cost) == 0 && old.SourceImageID != cl.ImageID
	if !replaced || !inGoodOrder(old) || r.isSilent(old) {
		return nil
	}
	var successor *model.VM
	for _, v := range all {
		newer := v.ID > old.ID && (successor == nil || v.ID > successor.ID) // ids grow with time
		if newer && v.Pool == old.Pool && v.SourceImageID == cl.ImageID && hasNode(cl, v) {
			successor = v
		}
	}
	if successor == nil {
		return nil
	}
	if plans, err := controlPlans(tx, all); err != nil || !lifecycle.MayReturn(old, plans) {
		return err
	}
	group := cl.Group(old.Pool)
	*group = group.Without(successor.Number).With(old.Number)
	back, dropped := *old, *successor
	back.Cost, dropped.Cost = successor.Cost, []model.QuotaLineItem{}
	return errors.Join(store.VMs.Put(tx, &back), store.VMs.Put(tx, &dropped), datadisks.HandOver(tx, cl, successor, old))
}

// controlPlans returns the steps that each control plane node was last sent, by its id.
func controlPlans(tx *store.Tx, all []*model.VM) (map[string][]plan.Step, error) {
	plans := map[string][]plan.Step{}
	for _, v := range all {
		if v.Pool != "" {
			continue
		}
		p, err := nodes.Plans.Get(tx, v.ID)
		if errors.Is(err, store.ErrNotFound) {
			continue
		} else if err != nil {
			return nil, err
		}
		plans[v.ID] = p.Steps
	}
	return plans, nil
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
