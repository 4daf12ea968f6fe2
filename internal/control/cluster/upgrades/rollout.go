package upgrades

import (
	"cmp"
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	stepRollOut = "UPGRADE_CLUSTERS"
	// maxWarnings limits the clusters that a rollout's task names as left out.
	maxWarnings = 20
)

// Rollout is the state of a running task of the operation model.OpRollOutImage.
type Rollout struct {
	// ID is that of the task.
	ID            string            `json:"id"`
	ImageID       string            `json:"imageId"`
	Type          model.ClusterType `json:"type"`
	Parallel      int               `json:"parallel"`
	IgnoreWindows bool              `json:"ignoreWindows,omitempty"`
	// Waiting has the ids of the clusters that have not started, in their order.
	Waiting []string `json:"waiting,omitempty"`
	// Running has the check of each cluster that has started and not finished, by the cluster's id.
	Running  map[string]string `json:"running,omitempty"`
	Upgraded int               `json:"upgraded,omitempty"`
	LeftOut  int               `json:"leftOut,omitempty"`
}

// Rollouts has the running rollouts. A rollout stops when it is deleted.
var Rollouts = store.NewCollection("rollouts", store.Schema[Rollout]{ID: func(r *Rollout) string { return r.ID }})

// RollOutImage starts to upgrade clusters to an image, a few at a time.
func (s *Service) RollOutImage(ctx context.Context, imageID string, spec model.ImageRolloutSpec) (*model.Task, error) {
	img, err := store.Lookup(s.Store, store.Images, imageID, model.CodeImageNotFound)
	if err != nil {
		return nil, err
	}
	if img.Node == nil {
		return nil, model.Errorf(model.CodeInvalidImageState, "image %s is not a node image", img.Name).WithAction("choose one from 'pleiad image list'")
	}
	task := s.NewTask(model.OpRollOutImage, model.Entity{ID: img.ID, Kind: "image"}, stepRollOut)
	r := &Rollout{ID: task.ID, ImageID: img.ID, Type: model.ClusterTypeOf(img.Node.ClusterType), Parallel: max(spec.Parallel, 1), IgnoreWindows: spec.IgnoreWindows}
	if err := deployment.CheckNodeImage(img, r.Type); err != nil {
		return nil, err
	}
	if len(spec.ClusterIDs) > 0 {
		err = s.addNamed(r, img, spec.ClusterIDs)
	} else {
		err = s.addOutdated(r, task, img)
	}
	if err != nil {
		return nil, err
	}
	return task, s.Update(ctx, func(tx *store.Tx) error {
		running, _, err := Rollouts.List(tx, store.Query{})
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(running, func(other *Rollout) bool { return other.Type == r.Type }); i >= 0 {
			return model.Errorf(model.CodeConcurrentTask, "an image of type %s is already being rolled out", r.Type).
				With("task", running[i].ID).WithAction("wait with 'pleiad task monitor %s', or cancel that task", running[i].ID)
		}
		return put(tx, r, task)
	})
}

func put(tx *store.Tx, r *Rollout, task *model.Task) error {
	if err := Rollouts.Put(tx, r); err != nil {
		return err
	}
	return store.Tasks.Put(tx, task)
}

// addNamed refuses a cluster that cannot take the image.
func (s *Service) addNamed(r *Rollout, img *model.Image, ids []string) error {
	for _, id := range ids {
		cl, err := store.Lookup(s.Store, store.Clusters, id, model.CodeClusterNotFound)
		if err != nil {
			return err
		}
		if cl.Warm {
			return tasks.CheckWorked(cl, model.OpRollOutImage)
		}
		if err := s.accepts(cl, img); err != nil {
			return err
		}
		if !slices.Contains(r.Waiting, id) {
			r.Waiting = append(r.Waiting, id)
		}
	}
	return nil
}

// addOutdated leaves out a cluster that cannot take the image, such as one of another major release,
// and fails if that leaves none.
func (s *Service) addOutdated(r *Rollout, task *model.Task, img *model.Image) error {
	all, _, err := store.Clusters.List(s.Store, store.Query{})
	if err != nil {
		return err
	}
	for _, cl := range all {
		own, err := store.Images.Get(s.Store, cl.ImageID)
		if store.IgnoreNotFound(err) != nil {
			return err
		}
		if own == nil || cl.Warm || !img.Supersedes(own) { // a warm pool replaces its own clusters
			continue
		}
		if err := s.accepts(cl, img); err != nil {
			r.leaveOut(task, cl, s.Explain(err))
		} else {
			r.Waiting = append(r.Waiting, cl.ID)
		}
	}
	if len(r.Waiting) == 0 && r.LeftOut > 0 {
		first := task.Steps[0].Warnings[0]
		first.Message = "no outdated cluster can take the image: " + first.Message
		return &first
	}
	return nil
}

// accepts returns an error unless a cluster can go forward to an image.
func (s *Service) accepts(cl *model.Cluster, img *model.Image) error {
	if err := deployment.CheckNodeImage(img, cl.Type); err != nil {
		return err
	}
	own, err := store.Lookup(s.Store, store.Images, cl.ImageID, model.CodeImageNotFound)
	if err != nil {
		return err
	}
	if own.Supersedes(img) {
		return model.Errorf(model.CodeInvalidEntity, "cluster %s has the newer image %s", cl.Name, own.Name).
			WithAction("leave it out, or take it back with 'pleiad cluster change-version %s --image-id %s'", cl.ID, img.ID)
	}
	k, err := s.Kinds.Of(img.Node)
	if err != nil {
		return err
	}
	return cmp.Or(k.ValidateChange(cl, own.Node, img.Node), refuseConversion(s.Core, cl, img))
}

func (r *Rollout) leaveOut(task *model.Task, cl *model.Cluster, why *model.Error) {
	if r.LeftOut++; r.LeftOut <= maxWarnings {
		task.Steps[0].Warnings = append(task.Steps[0].Warnings, *about(cl, "is left out", why))
	}
}

// about returns a copy of an error that starts with the cluster.
func about(cl *model.Cluster, what string, cause *model.Error) *model.Error {
	return model.Errorf(cause.Code, "cluster %s (%s) %s: %s", cl.Name, cl.ID, what, cause.Message).With("id", cl.ID).
		WithAction("%s", cmp.Or(cause.Action, "see 'pleiad cluster tasks "+cl.ID+"'"))
}

// StopRollout starts no more upgrades, and lets the running ones finish. The service's writer must come from Canceling.
func (s *Service) StopRollout(ctx context.Context, rollout *model.Task) (*model.Task, error) {
	task := s.CompletedTask(model.OpCancel, rollout.Entity)
	return task, s.Update(ctx, func(tx *store.Tx) error {
		if err := Rollouts.Delete(tx, rollout.ID); err != nil {
			return err
		}
		return store.Tasks.Put(tx, task)
	})
}
