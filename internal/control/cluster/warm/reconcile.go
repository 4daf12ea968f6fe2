package warm

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// interval is how often a pool is requeued, for example to retry after a shortage.
	interval = 15 * time.Second
	// maxCreating is how many clusters or spare nodes a pool builds at once. Tenants' requests use the same hosts.
	maxCreating = 4
	// keepBroken is how long a broken cluster stays, so that it can recover or be examined.
	keepBroken = 15 * time.Minute
)

// Reconciler fills the pools, and replaces clusters that no request would get any more.
type Reconciler struct{ *clusters.Core }

func poolID(p *model.WarmPool) string { return p.ID }

// Name implements reconcile.Noun.
func (r *Reconciler) Name() string { return noun }

// Place implements reconcile.Noun.
func (r *Reconciler) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (r *Reconciler) IDs() ([]string, error) { return reconcile.IDs(r.Store, store.WarmPools, poolID) }

// Watch implements reconcile.Noun.
func (r *Reconciler) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.WarmPools, func(e store.Event[model.WarmPool]) {
		// A new condition must not wake the pool: a refusal names the cluster, so it differs each time.
		if e.Old == nil || e.New == nil || e.Old.Size != e.New.Size || e.Old.State != e.New.State || e.Old.Claimed != e.New.Claimed {
			w.Wake(e.ID)
		}
	})
	reconcile.Follow(w, store.Deployments, func(store.Event[model.Deployment]) { reconcile.WakeAll(w, store.WarmPools, poolID) })
	reconcile.Follow(w, store.Clusters, func(e store.Event[model.Cluster]) {
		if cl := cmp.Or(e.Old, e.New); cl != nil && cl.Warm {
			w.Wake(cl.ProjectID)
		}
	})
	reconcile.Follow(w, store.VMs, func(e store.Event[model.VM]) {
		if v := cmp.Or(e.Old, e.New); v != nil && v.Spare {
			w.Wake(v.ProjectID)
		}
	})
	reconcile.Follow(w, nodes.Reports, func(e store.Event[plan.Report]) {
		if v, err := store.VMs.Get(r.Store, e.ID); err == nil && v.Spare {
			w.Wake(v.ProjectID)
		}
	})
}

// stock sorts the clusters or the spare nodes of a pool.
type stock struct {
	kept, ready, creating int
	unwanted              []string
	// problem is a reason why the pool may not fill.
	problem error
	// reserved is what the pool's spare nodes would cost a tenant.
	reserved []model.QuotaLineItem
	// again is when the pool needs its next pass, if that is positive.
	again time.Duration
}

// Reconcile deletes what a pool does not need, and creates one thing that is missing, which wakes it again.
func (r *Reconciler) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	pool, err := store.WarmPools.Get(r.Store, id)
	if err != nil {
		return 0, store.IgnoreNotFound(err)
	}
	var paused error
	if is, err := deployment.BackgroundPaused(r.Store); err != nil {
		return 0, err
	} else if is {
		paused = model.Errorf(model.CodeStateError, "background tasks are paused").WithAction("run 'pleiad deployment resume'")
	}
	s, err := r.keepClusters(ctx, w, pool, paused)
	if err == nil && pool.SpareRole != "" {
		s, err = r.keepSpares(ctx, w, pool, paused)
	}
	switch {
	case err != nil:
		s.problem = err
		return 0, errors.Join(err, w.Update(ctx, func(tx *store.Tx) error { return r.record(tx, pool, s) }))
	case pool.State == model.StatePendingDelete:
		return interval, w.UpdateLedgers(ctx, func(tx *store.Tx) error { return r.forget(tx, id) })
	case s.again <= 0:
		s.again = interval
	}
	return s.again, w.Update(ctx, func(tx *store.Tx) error { return r.record(tx, pool, s) })
}

// keepClusters deletes a pool's unwanted clusters, and creates one that is missing.
func (r *Reconciler) keepClusters(ctx context.Context, w *reconcile.Writer, pool *model.WarmPool, paused error) (stock, error) {
	s, err := r.takeStock(pool)
	if err != nil {
		return s, err
	}
	for _, clusterID := range s.unwanted {
		service := clusters.Service{Core: r.Core, Writer: whileWarm{w, clusterID}}
		if _, err := service.DeleteCluster(ctx, clusterID); err != nil && !errors.Is(err, errTaken) {
			return s, err
		}
	}
	if paused != nil {
		s.problem = paused
	} else if s.kept < clustersWanted(pool) && s.creating < maxCreating {
		service, spec := clusters.Service{Core: r.Core, Writer: w}, pool.Template
		spec.Name = "warm-" + strings.ToLower(rand.Text()[:6])
		_, err := service.CreateCluster(tasks.ForStaff(ctx), pool.ID, spec)
		if isInternal(err) {
			return s, err
		}
		s.problem = cmp.Or(err, s.problem)
	}
	return s, nil
}

// clustersWanted is 0 for a pool of spare nodes, in which a server of v0.5.0 may have built clusters.
func clustersWanted(pool *model.WarmPool) int {
	if pool.SpareRole != "" {
		return 0
	}
	return pool.Size
}

func isInternal(err error) bool {
	return err != nil && model.AsError(err).Code == model.CodeInternalError
}

func (r *Reconciler) takeStock(pool *model.WarmPool) (s stock, err error) {
	project, err1 := store.Projects.Get(r.Store, pool.ID)
	all, err2 := clustersOf(r.Store, pool.ID)
	if err := errors.Join(err1, err2); err != nil {
		return s, err
	}
	// If the template is refused, so is every request that its clusters would fit.
	want, refused := r.Plan(project, pool.Template)
	if isInternal(refused) {
		return s, refused
	}
	for _, cl := range all { // the oldest first
		if cl.State == model.ClusterPendingDelete || isHeld(r.Store, cl) {
			continue
		}
		vms, err := nodesOf(r.Store, cl.ID)
		if err != nil {
			return s, err
		}
		misplaced := func(tenantID string) bool {
			return errors.Is(r.Ledger.CheckTransfer(vms, tenantID), ledger.ErrNotAdmitted)
		}
		if s.kept == clustersWanted(pool) || refused != nil || !fits(r.Store, cl, want) || misplaced(project.Occupant()) || r.longBroken(cl) {
			s.unwanted = append(s.unwanted, cl.ID)
			continue
		}
		s.kept++
		switch {
		case cl.State == model.ClusterCreating:
			s.creating++
		case !available(cl):
			s.problem = model.Errorf(model.CodeStateError, "cluster %s: %s", cl.ID, cmp.Or(cl.ErrorReason, "not all nodes are ready"))
		case pool.TenantID == "" && misplaced("any other tenant"):
			s.problem = model.Errorf(model.CodeUnsupported, "tenants are separated, but the pool's clusters share hosts; create a pool for each tenant")
		default:
			s.ready++
		}
	}
	return s, nil
}

// longBroken reports whether a cluster is unusable and its health has not changed for keepBroken.
func (r *Reconciler) longBroken(cl *model.Cluster) bool {
	changed := cl.CreatedTime
	for _, c := range cl.Conditions {
		changed = max(changed, c.Time)
	}
	return cl.TaskID == "" && !available(cl) && r.Now()-changed >= keepBroken.Milliseconds()
}

// whileWarm is a writer that fails once a cluster has been claimed. It keeps the pool from deleting
// a cluster that a tenant has just received.
type whileWarm struct {
	writer    tasks.Writer
	clusterID string
}

func (w whileWarm) Update(ctx context.Context, fn func(*store.Tx) error) error {
	return w.UpdateLedgers(ctx, fn)
}

func (w whileWarm) UpdateLedgers(ctx context.Context, fn func(*store.Tx) error) error {
	return w.writer.UpdateLedgers(ctx, func(tx *store.Tx) error {
		if cl, err := store.Clusters.Get(tx, w.clusterID); err != nil || !cl.Warm {
			return cmp.Or(store.IgnoreNotFound(err), errTaken)
		}
		return fn(tx)
	})
}

// record stores what a pool holds, unless the stock is already stale.
func (r *Reconciler) record(tx *store.Tx, was *model.WarmPool, s stock) error {
	pool, err1 := store.WarmPools.Get(tx, was.ID)
	project, err2 := store.Projects.Get(tx, was.ID)
	if err := errors.Join(err1, err2); err != nil || pool.Claimed != was.Claimed || pool.Size != was.Size {
		return err
	}
	what, reserved := "clusters", project.ResourceTicket.Usage
	if pool.SpareRole != "" {
		what, reserved = "spare nodes", s.reserved
	}
	c := model.Condition{Type: model.ConditionFilled, Status: "False", Reason: "Filling", Time: r.Now(),
		Message: fmt.Sprintf("%d of %d %s are ready", s.ready, pool.Size, what)}
	if s.ready == pool.Size {
		c.Status, c.Reason = "True", "AllReady"
	} else if s.problem != nil {
		cause := r.Explain(s.problem)
		c.Reason, c.Message, c.Action = string(cause.Code), c.Message+"; "+cause.Message, cause.Action
	}
	if held, err := heldIn(r.Store, pool.ID); err != nil {
		return err
	} else if held != nil {
		c.Message, c.Action = c.Message+"; "+held.Message, cmp.Or(c.Action, held.Action)
	}
	pool.Ready, pool.Reserved, pool.Conditions = s.ready, reserved, model.SetCondition(pool.Conditions, c)
	return store.WarmPools.Put(tx, pool)
}

// forget removes a pool and its project once the project is empty.
func (r *Reconciler) forget(tx *store.Tx, id string) error {
	in := store.Query{Index: "projectId", Value: id}
	left, err1 := store.Clusters.Count(tx, in)
	vms, err2 := store.VMs.Count(tx, in)
	disks, err3 := store.Disks.Count(tx, in)
	held, err4 := heldIn(r.Store, id)
	if err := errors.Join(err1, err2, err3, err4); err != nil {
		return err
	}
	progress := func(text string) error {
		return r.ChangeOpen(tx, id, opDelete, func(t *model.Task) { tasks.SetStep(t, stepDeleteClusters, model.TaskStarted, text, nil, r.Now()) })
	}
	if held != nil {
		return progress(held.Message + "; " + held.Action)
	}
	if left+vms+disks > 0 {
		return progress(fmt.Sprintf("%s, %s and %s left", model.Count(left, "cluster"), model.Count(vms, "VM"), model.Count(disks, "disk")))
	}
	return errors.Join(progress(""), r.EndOpen(tx, id, opDelete, nil), store.Projects.Delete(tx, id), store.WarmPools.Delete(tx, id))
}
