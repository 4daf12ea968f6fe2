package pools

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// interval is how often a cluster is requeued to check idle times and to retry refused growth.
const interval = 10 * time.Second

// memory is stored so that idle times survive a restart of the server.
type memory struct {
	ClusterID string `json:"clusterId"`
	kind.ScalingMemory
}

var memories = store.NewCollection("scaling-memories", store.Schema[memory]{ID: func(m *memory) string { return m.ClusterID }})

// Autoscaler resizes the pools that have a range. Its objects are clusters.
type Autoscaler struct{ *clusters.Core }

// Name implements reconcile.Noun.
func (a *Autoscaler) Name() string { return "autoscaler" }

// Place implements reconcile.Noun.
func (a *Autoscaler) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun. It includes deleted clusters that have left a memory.
func (a *Autoscaler) IDs() ([]string, error) {
	ids, err1 := reconcile.IDs(a.Store, memories, func(m *memory) string { return m.ClusterID })
	all, _, err2 := store.Clusters.List(a.Store, store.Query{})
	for _, cl := range all {
		if cl.Autoscales() {
			ids = append(ids, cl.ID)
		}
	}
	return ids, errors.Join(err1, err2)
}

// Watch implements reconcile.Noun.
func (a *Autoscaler) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.Clusters, func(e store.Event[model.Cluster]) {
		if e.Old != nil && e.Old.Autoscales() || e.New != nil && e.New.Autoscales() {
			w.Wake(e.ID)
		}
	})
	deployment.WakeClustersOnPause(w)
	reconcile.Follow(w, nodes.Reports, func(e store.Event[plan.Report]) {
		if v, err := store.VMs.Get(a.Store, e.ID); err == nil && v.Pool == "" { // the control plane observes
			if cl, err := store.Clusters.Get(a.Store, v.ClusterID); err == nil && cl.Autoscales() {
				w.Wake(cl.ID)
			}
		}
	})
}

// Reconcile starts the resize that the cluster's kind asks for, and records why.
func (a *Autoscaler) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	cl, err := store.Clusters.Get(a.Store, id)
	if store.IgnoreNotFound(err) != nil {
		return 0, err
	}
	if err != nil || !cl.Autoscales() {
		return 0, w.Update(ctx, func(tx *store.Tx) error { return forget(tx, id) })
	}
	paused, err := deployment.BackgroundPaused(a.Store)
	if err != nil {
		return 0, err
	}
	if paused != showsPause(cl) {
		return interval, w.Update(ctx, func(tx *store.Tx) error { return a.showPause(tx, id, paused) })
	}
	own, err := a.KindOf(cl)
	if err != nil {
		return 0, err
	}
	k, ok := own.(kind.Autoscaler)
	if paused || !ok || cl.TaskID != "" || cl.Restore != nil {
		return interval, nil
	}
	s, err := a.scale(ctx, w, k, cl)
	if err != nil || s.Condition.Type == "" {
		return interval, err
	}
	return interval, w.Update(ctx, func(tx *store.Tx) error { return a.record(tx, id, s) })
}

// scale carries out the kind's decision. If quota or capacity do not allow it, scale asks again
// with a lower maximum, so that the cluster gets fewer nodes or those of another pool.
func (a *Autoscaler) scale(ctx context.Context, w *reconcile.Writer, k kind.Autoscaler, cl *model.Cluster) (kind.Scaling, error) {
	view, err1 := a.View(cl.Clone())
	flavors, err2 := a.flavorsOf(cl)
	last, err3 := memories.Get(a.Store, cl.ID)
	if err := errors.Join(err1, err2, store.IgnoreNotFound(err3)); err != nil {
		return kind.Scaling{}, err
	}
	if last == nil {
		last = &memory{}
	}
	service := clusters.Service{Core: a.Core, Writer: w}
	var refusal *model.Condition
	for {
		s := k.Scale(view, flavors, last.ScalingMemory)
		if s.Pool == "" {
			if refusal != nil {
				s.Condition = *refusal
			}
			return s, nil
		}
		_, err := service.ChangePool(ctx, cl, clusters.PoolChange{Pools: cl.Pools, Name: s.Pool, More: s.Add - len(s.Remove), Nodes: s.Remove})
		if err == nil {
			a.Log.Info("resizing a pool", "cluster", cl.ID, "why", s.Condition.Message)
			return s, nil
		}
		cause := model.AsError(err)
		if s.Add == 0 || slices.Contains([]model.Code{model.CodeInternalError, model.CodeConcurrentTask, model.CodeStateError}, cause.Code) {
			return s, err
		}
		refusal = &model.Condition{Type: model.ConditionAutoscaling, Status: "False", Reason: string(cause.Code),
			Message: fmt.Sprintf("pool %s cannot grow: %s", s.Pool, cause.Message)}
		p := view.Cluster.Pool(s.Pool)
		p.Autoscaling.Max = p.Count + s.Add/2
	}
}

func (a *Autoscaler) flavorsOf(cl *model.Cluster) (map[string]model.Capacity, error) {
	flavors := map[string]model.Capacity{}
	for _, p := range cl.Pools {
		f, err := tenancy.FlavorNamed(a.Store, model.FlavorVM, p.Flavor, "flavor of pool "+p.Name)
		if errors.Is(err, model.ErrorOf(model.CodeFlavorNotFound)) {
			continue // the pool cannot grow, but the others can
		} else if err != nil {
			return nil, err
		}
		cost, err := quota.VMCost(f)
		if err != nil {
			return nil, err
		}
		flavors[p.Flavor] = quota.Capacity(cost).Add(model.Capacity{Disk: int64(cl.NodeDiskGB()) << 30})
	}
	return flavors, nil
}

// record stores the memory and the condition of a decision.
func (a *Autoscaler) record(tx *store.Tx, id string, s kind.Scaling) error {
	cl, err := store.Clusters.Get(tx, id)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	err = memories.Put(tx, &memory{id, s.Memory})
	if err != nil || model.ConditionOf(cl.Conditions, model.ConditionAutoscaling).Message == s.Condition.Message {
		return err
	}
	s.Condition.Time = a.Now()
	cl.Conditions = model.SetCondition(cl.Conditions, s.Condition)
	return store.Clusters.Put(tx, cl)
}

func showsPause(cl *model.Cluster) bool {
	return model.ConditionOf(cl.Conditions, model.ConditionAutoscaling).Reason == string(model.CodeSystemPaused)
}

// showPause sets the condition that reports a pause, or removes it when the pause has ended.
func (a *Autoscaler) showPause(tx *store.Tx, id string, paused bool) error {
	cl, err := store.Clusters.Get(tx, id)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	cl.Conditions = slices.DeleteFunc(cl.Conditions, isAutoscaling)
	if paused {
		cause := deployment.PausedError()
		cl.Conditions = append(cl.Conditions, model.Condition{Type: model.ConditionAutoscaling, Status: "False",
			Reason: string(cause.Code), Message: cause.Message, Action: cause.Action, Time: a.Now()})
	}
	return store.Clusters.Put(tx, cl)
}

func isAutoscaling(c model.Condition) bool { return c.Type == model.ConditionAutoscaling }

// forget removes the memory and the condition of a cluster that no longer autoscales.
func forget(tx *store.Tx, id string) error {
	if err := store.IgnoreNotFound(memories.Delete(tx, id)); err != nil {
		return err
	}
	cl, err := store.Clusters.Get(tx, id)
	if err != nil || !slices.ContainsFunc(cl.Conditions, isAutoscaling) {
		return store.IgnoreNotFound(err)
	}
	cl.Conditions = slices.DeleteFunc(cl.Conditions, isAutoscaling)
	return store.Clusters.Put(tx, cl)
}
