package warm

import (
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// offer is a warm cluster that can serve a request.
type offer struct {
	cluster *model.Cluster
	// like is the requested cluster with the offer's workers, and missing the number of the others.
	like    *model.Cluster
	missing int
}

// offerOf returns what a cluster offers to a request.
func offerOf(r store.Reader, cl, want *model.Cluster) (_ offer, ok bool) {
	o := offer{cluster: cl, like: want}
	if i := workerPool(want); i >= 0 && i == workerPool(cl) && cl.Pools[i].Count < want.Pools[i].Count {
		o.like, o.missing = want.Clone(), want.Pools[i].Count-cl.Pools[i].Count
		o.like.Pools[i].Count -= o.missing
		o.like.WorkerCount -= o.missing
	}
	return o, available(cl) && !isHeld(r, cl) && fits(r, cl, o.like)
}

// workerPool returns the index of a cluster's first pool of workers, or -1.
func workerPool(cl *model.Cluster) int {
	return slices.IndexFunc(cl.Pools, func(p model.Pool) bool { return p.Role == "" })
}

// claimAndGrow claims a cluster and reserves its missing workers in one transaction. The task ends
// when they have joined.
func (s *Service) claimAndGrow(ctx context.Context, p *model.Project, o offer) (*model.Task, error) {
	grown, here, err := s.Grown(o.cluster, o.cluster.Pools[workerPool(o.cluster)].Name, o.missing)
	if err != nil {
		return nil, err
	}
	grown.State, grown.ProjectID = model.ClusterResizing, p.ID
	k, err1 := s.KindOf(grown)
	request, err2 := s.Planner().MissingNodes(p, grown, here)
	if err := errors.Join(err1, err2); err != nil {
		return nil, err
	}
	if err := request.Price(); err != nil {
		return nil, err
	}
	task := s.claimTask(p, grown, append([]string{clusters.StepCreateVMs}, k.Steps(grown)...)...)
	tasks.SetStep(task, stepClaim, model.TaskCompleted, "", nil, s.Now())
	return task, request.Place(ctx, func(places []placement.Placement) error {
		return s.UpdateLedgers(ctx, func(tx *store.Tx) error {
			if now, err := store.Clusters.Get(tx, grown.ID); err == nil && !now.SameNodes(o.cluster) { // it has been repaired
				return errTaken
			}
			if err := s.claim(tx, grown.ID, o.like); err != nil {
				return err
			}
			cl, err := store.Clusters.Get(tx, grown.ID)
			if err != nil {
				return err
			}
			cl.SetNodes(grown)
			cl.State, cl.TaskID = model.ClusterResizing, task.ID
			if cl.Reserved, err = ledger.Sum(cl.Reserved, request.NodeCost.Lines()); err != nil {
				return err
			}
			if err := errors.Join(store.Clusters.Put(tx, cl), store.Tasks.Put(tx, task)); err != nil {
				return err
			}
			return request.Reserve(tx, places)
		})
	})
}
