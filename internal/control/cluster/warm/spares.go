package warm

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/admission"
	"github.com/pleiad/pleiad/internal/control/cluster/solo"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// refillAfter keeps the boot of a new spare from slowing down the node that has just been taken.
	refillAfter = 5 * time.Second
	// silentAfter is the silence after which a spare is not ready, and keepLost how long it then stays.
	silentAfter, keepLost = 30 * time.Second, time.Minute
	// freeAddresses is how many addresses spares leave in a subnet. An address cannot give way at
	// once, because it is in use until its VM is gone.
	freeAddresses = 10
)

var bootSteps = []plan.Step{nodes.BootStep}

// spareKeeper is one pass over a pool of spare nodes.
type spareKeeper struct {
	*Reconciler
	w     *reconcile.Writer
	pool  *model.WarmPool
	order admission.SpareOrder
	// solo is nil if the spares are for clusters.
	solo *kind.SoloRole
	// refused is why no spare can be built from the pool's template.
	refused error
	stock
	spares []*model.VM // those that are kept
}

// keepSpares deletes the spares that no request would take, and adds one that is missing.
func (r *Reconciler) keepSpares(ctx context.Context, w *reconcile.Writer, pool *model.WarmPool, paused error) (stock, error) {
	project, err1 := store.Projects.Get(r.Store, pool.ID)
	all, _, err2 := store.VMs.List(r.Store, store.Query{Index: "projectId", Value: pool.ID})
	if err := errors.Join(err1, err2); err != nil {
		return stock{}, err
	}
	k := &spareKeeper{Reconciler: r, w: w, pool: pool}
	if k.order, k.refused = r.Planner().Spares(project, pool.Template, pool.SpareRole); isInternal(k.refused) {
		return stock{}, k.refused
	}
	if k.refused == nil {
		k.solo = k.order.Solo()
	}
	leaving := false
	for _, v := range all { // the oldest first
		if leaving = leaving || v.Deleting; v.Spare && !v.Deleting {
			if err := k.review(ctx, v, project); err != nil {
				return stock{}, err
			}
		}
	}
	k.problem = cmp.Or(paused, k.refused, k.problem)
	if paused != nil || k.refused != nil {
		return k.stock, nil
	}
	err := k.adjust(ctx, leaving)
	for range k.spares {
		k.reserved, _ = ledger.Sum(k.reserved, k.order.Cost().Lines()) // the cost is valid, and a pool is small
	}
	if isInternal(err) {
		return k.stock, err
	}
	k.problem = cmp.Or(err, k.problem)
	return k.stock, nil
}

// adjust adds a spare, or deletes one if addresses are short. Either wakes the pool again. Its error
// says why the pool cannot fill.
func (k *spareKeeper) adjust(ctx context.Context, leaving bool) error {
	if err := k.checkAddresses(freeAddresses); err != nil && !leaving && len(k.spares) > 0 {
		return k.discard(ctx, k.spares[len(k.spares)-1])
	}
	if k.kept >= k.pool.Size || k.creating >= maxCreating {
		return nil
	}
	if k.again = refillAfter - time.Duration(k.Now()-k.pool.ClaimedTime)*time.Millisecond; k.again > 0 {
		return nil
	}
	if err := k.checkAddresses(freeAddresses + 1); err != nil {
		return err
	}
	steps := bootSteps
	if k.solo != nil { // prepare adds its steps
		steps = nil
	}
	return k.order.Add(tasks.ForStaff(ctx), k.w, k.spares, steps)
}

func (k *spareKeeper) checkAddresses(needed int) error {
	for _, s := range k.order.Subnets() {
		if k.Ledger.CheckAddresses(s, needed) != nil {
			return model.Errorf(model.CodeInsufficientCapacity, "spare nodes leave the last %d addresses of subnet %s to others", freeAddresses, s.Name).
				WithAction("delete unused VMs or clusters, or make the pool smaller")
		}
	}
	return nil
}

// review deletes a spare, or counts it and records whether it is ready.
func (k *spareKeeper) review(ctx context.Context, v *model.VM, project *model.Project) error {
	if ledger.IsFromBackup(k.Store, v.CreatedTime) {
		return k.VMs.Hold(ctx, k.w, v.ID)
	}
	steps, err := k.prepare(ctx, v)
	if err != nil {
		return err
	}
	booted, trouble := k.examine(v, plan.Plan{Steps: steps})
	if k.isUnwanted(v, project) || k.isLongBroken(v, booted && trouble == nil) {
		return k.discard(ctx, v)
	}
	k.kept, k.spares = k.kept+1, append(k.spares, v)
	switch {
	case trouble != nil:
		k.problem = trouble
	case !booted:
		k.creating++
	case k.pool.TenantID == "" && k.sharesKernel(v):
		k.problem = model.Errorf(model.CodeUnsupported, "tenants are separated, but the pool's nodes share hosts").WithAction("create a pool for each tenant")
	default:
		k.ready++
	}
	return k.recordReadiness(ctx, v, booted, trouble)
}

func (k *spareKeeper) sharesKernel(v *model.VM) bool {
	return errors.Is(k.Ledger.CheckTransfer([]*model.VM{v}, "any other tenant"), ledger.ErrNotAdmitted)
}

func (k *spareKeeper) isUnwanted(v *model.VM, project *model.Project) bool {
	if k.kept >= k.pool.Size || k.refused != nil || v.Likeness() != k.order.Likeness() || v.Leaving {
		return true
	}
	h, err := store.Hosts.Get(k.Store, v.HostID)
	return err != nil || h.State != model.HostReady || errors.Is(k.Ledger.CheckTransfer([]*model.VM{v}, project.Occupant()), ledger.ErrNotAdmitted)
}

// isLongBroken leaves a spare that has never been ready for longer, so that it can be examined.
func (k *spareKeeper) isLongBroken(v *model.VM, ready bool) bool {
	if c := model.ConditionOf(v.Conditions, model.ConditionSpareReady); c.Type != "" {
		return !ready && c.Status == "False" && k.Now()-c.Time >= keepLost.Milliseconds()
	}
	return !ready && k.Now()-v.CreatedTime >= keepBroken.Milliseconds()
}

// prepare returns the steps of a spare. It keeps those of a solo role up to date, because they follow the deployment's settings.
func (k *spareKeeper) prepare(ctx context.Context, v *model.VM) ([]plan.Step, error) {
	if k.solo == nil || !v.Solo || v.AwaitsAddresses() {
		return bootSteps, nil
	}
	told, _ := nodes.Plans.Get(k.Store, v.ID) // nil if the spare has just been deleted
	steps, err := solo.Steps(k.Base, *k.solo, v, told)
	wanted := &plan.Plan{NodeID: v.ID, Steps: steps}
	if err != nil || told == nil || told.Hash() == wanted.Hash() {
		return steps, err
	}
	return steps, k.w.Update(ctx, func(tx *store.Tx) error {
		if now, err := store.VMs.Get(tx, v.ID); err != nil || !now.Spare {
			return store.IgnoreNotFound(err)
		}
		return nodes.Plans.Put(tx, wanted)
	})
}

// examine reports whether a spare has completed its plan, and what is wrong with it.
func (k *spareKeeper) examine(v *model.VM, steps plan.Plan) (booted bool, trouble error) {
	report, _ := nodes.Reports.Get(k.Store, v.ID) // nil until it has registered
	switch {
	case v.Error != nil:
		return false, model.Errorf(v.Error.Code, "node %s: %s", v.Name, v.Error.Message).WithAction("%s", v.Error.Action)
	case report == nil || v.State != model.VMStarted:
		return false, nil
	case report.Facts.Revision < model.SpareRevision:
		return false, model.Errorf(model.CodeUnsupported, "the image is from a release of Pleiad without spare nodes").
			WithAction("build the image again, and enable the cluster type with it")
	case v.Solo && solo.CheckRevision(report) != nil:
		return false, solo.CheckRevision(report)
	case k.Tracker.Silent(v.ID, k.Now()) > silentAfter.Milliseconds(), model.ConditionOf(v.Conditions, vms.ConditionPresent).Status == "False":
		return false, model.Errorf(model.CodeNodeNotReporting, "node %s on host %s does not answer", v.Name, v.Host)
	}
	if failure := report.Failure(v.Name, steps); failure != nil {
		return false, failure
	}
	if v.Solo {
		return report.AllDone(steps), nil
	}
	return report.Completed(bootSteps[0].ID), nil
}

// recordReadiness adds the condition only once the spare has been ready.
func (k *spareKeeper) recordReadiness(ctx context.Context, v *model.VM, ready bool, trouble error) error {
	was := model.ConditionOf(v.Conditions, model.ConditionSpareReady).Status
	if ready == (was == "True") {
		return nil
	}
	c := model.Condition{Type: model.ConditionSpareReady, Status: "True", Time: k.Now()}
	if !ready {
		cause := k.Explain(cmp.Or(trouble, error(model.Errorf(model.CodeStateError, "the node is starting"))))
		c.Status, c.Reason, c.Message = "False", string(cause.Code), cause.Message
	}
	return k.whileSpare(ctx, v.ID, func(v *model.VM) { v.Conditions = model.SetCondition(v.Conditions, c) })
}

func (k *spareKeeper) discard(ctx context.Context, v *model.VM) error {
	return k.whileSpare(ctx, v.ID, func(v *model.VM) { v.Deleting, v.Conditions = true, nil })
}

// whileSpare changes a VM unless a cluster has taken it in the meantime.
func (k *spareKeeper) whileSpare(ctx context.Context, id string, change func(*model.VM)) error {
	return vms.Change(ctx, k.w, id, func(v *model.VM) {
		if v.Spare {
			change(v)
		}
	})
}
