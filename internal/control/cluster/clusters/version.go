package clusters

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/history"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/addons"
	"github.com/pleiad/pleiad/internal/control/cluster/conversions"
	"github.com/pleiad/pleiad/internal/control/cluster/datadisks"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/option"
	"github.com/pleiad/pleiad/internal/store"
)

// ChangeClusterVersion moves a cluster to another compatible node image while it stays
// available. Nodes are replaced one at a time, control plane first. Each new node is ready
// before the old one is removed, so the cluster needs room for one extra node.
//
// A new change supersedes the one in progress, and may go back to the previous image.
// If the image must convert the data, package conversions continues the task.
func (s *Service) ChangeClusterVersion(ctx context.Context, id string, op model.ClusterChangeVersionOperation) (*model.Task, error) {
	drain := model.DrainOptions{Force: op.Force, TimeoutSeconds: op.DrainTimeoutSeconds}
	if err := drain.Validate(); err != nil {
		return nil, err
	}
	// The present kind is not needed, so a cluster can leave an image whose kind does not load.
	cl, err := store.Lookup(s.Store, store.Clusters, id, model.CodeClusterNotFound)
	if err != nil {
		return nil, err
	}
	here, err := s.nodesOf(id)
	if err != nil {
		return nil, err
	}
	task := s.NewTask(opChangeVersion, model.Entity{ID: id, Kind: "cluster"}, stepReplaceNodes)
	untried := s.untried(cl)
	if untried.proven(cl.ImageID, slices.Collect(maps.Values(here))) {
		task.Steps[0].Options = map[string]string{optionPreviousImage: cl.ImageID}
	}
	return task, s.Update(ctx, func(tx *store.Tx) error {
		now, err := store.Lookup(tx, store.Clusters, id, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		if err := tasks.AdmitChange(tx, now, opChangeVersion); err != nil {
			return err
		}
		if err := conversions.CheckNotBegun(now, opChangeVersion); err != nil {
			return err
		}
		if !now.SameNodes(cl) || now.ImageID != cl.ImageID {
			return ConcurrentChange(now)
		}
		img, err := deployment.NodeImage(tx, op.NewImageID, now.Type)
		if err != nil {
			return err
		}
		k, err := s.Kinds.Of(img.Node)
		if err != nil {
			return err
		}
		model.Harden(now, kind.Describe(k), op.Harden)
		if err := checkChange(tx, k, now, here, untried, img); err != nil {
			return err
		}
		if err := s.TakeOver(tx, now, task, "the cluster is being changed to image "+img.Name); err != nil {
			return err
		}

		now = withImage(now, k, img)
		now.UpgradeCanceled, now.PreviousSize, now.Conversion = false, nil, nil
		now.SetDrain(drain)
		if now.Version != img.Node.Version {
			now.Conversion = &model.RunningConversion{Stage: model.ConversionWaiting}
		}

		planned := s.NewTask(opChangeVersion, task.Entity, append([]string{stepReplaceNodes}, conversions.Steps(k, now)...)...)
		task.Steps = append(task.Steps[:1], planned.Steps[1:]...) // the transaction can run again

		if err := addons.Store(tx, s.Ledger, *now, model.AddOnChange{}); err != nil {
			return err
		}

		return history.PutTask(tx, task)
	})
}

// withImage returns a copy of a cluster that has another image, whose kind is k. New settings get
// their defaults, and new extra roles an empty pool. Settings and empty pools that k does not know go.
func withImage(cl *model.Cluster, k kind.Kind, img *model.Image) *model.Cluster {
	after, described := cl.Clone(), kind.Describe(k)
	after.ImageID = img.ID
	if !kind.Converts(k, cl.Version, img.Node) {
		after.Version = img.Node.Version
	}

	after.Pools = slices.DeleteFunc(after.Pools, func(p model.Pool) bool { return p.Role != "" && p.Count == 0 && described.Role(p.Role) == nil })
	after.Settings = maps.Clone(cl.Settings)
	maps.DeleteFunc(after.Settings, func(name, _ string) bool { return described.Setting(name) == nil })
	if !described.HasDataDisks() {
		after.DataDiskGB = 0
	}
	option.DropUnsuited(described, after)

	defaults := after.Clone() // most defaults are only for new clusters
	k.Default(defaults)
	after.Settings = defaults.Settings
	for _, p := range defaults.Pools {
		if after.Pool(p.Name) == nil {
			p.Count = 0
			after.Pools = append(after.Pools, p)
		}
	}
	return after
}

// checkRoles refuses an image whose kind would not recognize the nodes that a cluster has.
func checkRoles(k kind.Kind, after *model.Cluster, here map[string]*model.VM, to *model.Image) error {
	roles := map[string]string{}
	for _, n := range k.Nodes(after) {
		roles[n.Name] = n.Role
	}
	for _, name := range slices.Sorted(maps.Keys(here)) {
		if v := here[name]; hasNode(after, v) && roles[name] != v.Role {
			return model.Errorf(model.CodeInvalidImageState, "the kind in image %s has no place for node %s, whose role is %s", to.Name, name, v.Role).
				With("id", to.ID).WithAction("choose an image with the same roles, or remove the nodes of that role first")
		}
	}
	return nil
}

// checkChange verifies that every registered node can move from its current image to the new
// one, or back to it from an image that has never worked.
func checkChange(tx *store.Tx, k kind.Kind, cl *model.Cluster, here map[string]*model.VM, untried untriedNodes, to *model.Image) error {
	if cl.ImageID == to.ID && !outdated(here, to.ID) && cl.Version == to.Node.Version {
		return model.Errorf(model.CodeInvalidEntity, "newImageId: all nodes of cluster %s already have image %s", cl.Name, to.Name).
			With("id", to.ID).WithAction("name another image, see 'pleiad image list'")
	}
	after := withImage(cl, k, to)
	if err := checkRoles(k, after, here, to); err != nil {
		return err
	}
	if err := k.Validate(after, to.Node); err != nil {
		return err
	}
	checked := map[string]bool{}
	for _, v := range here {
		if checked[v.SourceImageID] {
			continue
		}
		if _, err := nodes.Enrollments.Get(tx, v.ID); errors.Is(err, store.ErrNotFound) {
			continue
		}
		checked[v.SourceImageID] = true
		from, err := store.Lookup(tx, store.Images, v.SourceImageID, model.CodeImageNotFound)
		if err != nil {
			return err
		}
		goesBack := !untried.proven(from.ID, slices.Collect(maps.Values(here))) && k.ValidateChange(cl, to.Node, from.Node) == nil
		if err := k.ValidateChange(cl, from.Node, to.Node); err != nil && !goesBack {
			return err
		}
	}
	return nil
}

// outdated reports whether any VM uses an image other than imageID.
func outdated(vms map[string]*model.VM, imageID string) bool {
	for _, v := range vms {
		if v.SourceImageID != imageID {
			return true
		}
	}
	return false
}

// recordChange shows in a task how many nodes have the new image.
func (r *Reconciler) recordChange(task *model.Task, cl *model.Cluster, d kind.Decision) error {
	if !tasks.HasOpenStep(task, stepReplaceNodes) {
		return nil
	}
	here, err := r.nodesOf(cl.ID)
	if err != nil {
		return err
	}
	img, err := store.Images.Get(r.Store, cl.ImageID)
	if err != nil {
		return err
	}
	k, err := r.Kinds.Of(img.Node)
	if err != nil {
		return err
	}
	wanted := k.Nodes(cl)
	changed := 0
	for _, n := range wanted {
		if v := here[n.Name]; v != nil && v.SourceImageID == cl.ImageID && v.State == model.VMStarted {
			changed++
		}
	}
	progress := fmt.Sprintf("%d of %d nodes have image %s", changed, len(wanted), img.Name) + replacementActivity(k, cl, d)
	tasks.SetStep(task, stepReplaceNodes, model.TaskStarted, progress, nil, r.Now()) // it is completed with the task
	return nil
}

// replacementActivity returns what the replacement of a node waits for, with "; " before each part.
func replacementActivity(k kind.Kind, cl *model.Cluster, d kind.Decision) (progress string) {
	if cond := model.ConditionOf(cl.Conditions, model.ConditionNodesReplaced); cond.Status == "False" {
		progress += "; " + cond.Message
	} else {
		for _, op := range append(k.Steps(cl), k.Removal(cl)...) {
			if p := d.Progress[op]; p.State == model.TaskStarted && p.Message != "" {
				progress += "; " + p.Message
				break
			}
		}
	}
	if wait := datadisks.Waiting(d.Conditions); wait != "" {
		progress += "; " + wait
	}
	return progress
}
