package clusters

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/history"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/addons"
	"github.com/pleiad/pleiad/internal/control/cluster/changelogs"
	"github.com/pleiad/pleiad/internal/control/cluster/conversions"
	"github.com/pleiad/pleiad/internal/control/cluster/datadisks"
	"github.com/pleiad/pleiad/internal/control/cluster/updates"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// apply records a kind's decision: node plans, task progress and cluster state. The decision
// was based on the snapshot in was.
func (r *Reconciler) apply(ctx context.Context, w *reconcile.Writer, was *model.Cluster, d kind.Decision) error {
	for nodeID, p := range d.Apply {
		p.NodeID = nodeID
		if err := p.Validate(); err != nil {
			return fmt.Errorf("plan for node %s: %w", nodeID, err)
		}
		err := w.Update(ctx, func(tx *store.Tx) error {
			v, err := store.VMs.Get(tx, nodeID)
			if err != nil || v.Deleting {
				return store.IgnoreNotFound(err)
			}
			// A stale plan for the control plane could remove a node that a later task has taken back.
			if v.Pool == "" {
				if cl, err := store.Clusters.Get(tx, was.ID); err != nil || cl.TaskID != was.TaskID {
					return store.IgnoreNotFound(err)
				}
			}
			if v.WasSpare {
				p.Hostname = v.Name
			}
			return nodes.PutPlan(tx, r.Store, &p, r.Now())
		})
		if err != nil {
			return err
		}
	}
	for _, nodeID := range d.Stop {
		if err := r.changeUnwanted(ctx, w, was.ID, nodeID, func(v *model.VM) { v.PowerOff = true }); err != nil {
			return err
		}
	}
	for _, nodeID := range d.Remove {
		if err := r.changeUnwanted(ctx, w, was.ID, nodeID, markDeleting); err != nil {
			return err
		}
	}
	if len(d.Forget) > 0 {
		if err := r.forgetSecrets(ctx, w, was, d.Forget); err != nil {
			return err
		}
	}
	if r.isRecorded(was, d) {
		return nil // if was is stale, its change wakes the cluster again
	}
	return w.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Clusters.Get(tx, was.ID)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		if !reflect.DeepEqual(cl.AddOns, was.AddOns) {
			d.AddOns = nil // a user has changed them in the meantime
		}
		switch {
		case cl.State != was.State || cl.TaskID != was.TaskID || rollsBack(cl) != rollsBack(was) || len(cl.Founders) != len(was.Founders):
			return nil // another task has begun in the meantime; it gets its own decisions
		case !reflect.DeepEqual(cl.Conversion, was.Conversion):
			return nil // the decision was about another stage
		case cl.Founders != nil && d.Ready:
			r.describe(cl, d)
			cl.Founders = nil
			return store.Clusters.Put(tx, cl)
		case cl.TaskID == "":
			return r.recordHealth(tx, cl, d)
		default:
			return r.recordProgress(tx, cl, d)
		}
	})
}

// isRecorded reports whether an idle cluster already shows what a decision says, which spares it a transaction.
func (r *Reconciler) isRecorded(cl *model.Cluster, d kind.Decision) bool {
	if cl.TaskID != "" || cl.State != model.ClusterReady || cl.Update != nil || cl.Conversion != nil {
		return false
	}
	described := *cl
	described.ExtendedProperties = maps.Clone(cl.ExtendedProperties)
	r.describe(&described, d)
	return reflect.DeepEqual(&described, cl)
}

func markDeleting(v *model.VM) { v.Deleting, v.Conditions = true, nil }

// changeUnwanted changes a node that is leaving its cluster, unless the cluster has taken it
// back since.
func (r *Reconciler) changeUnwanted(ctx context.Context, w *reconcile.Writer, clusterID, vmID string, change func(*model.VM)) error {
	return w.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Clusters.Get(tx, clusterID)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		k, err := r.KindOf(cl)
		if err != nil {
			return err
		}
		v, err := store.VMs.Get(tx, vmID)
		if err != nil || slices.ContainsFunc(k.Nodes(cl), func(n kind.NodeSpec) bool { return n.Name == v.Name }) {
			return store.IgnoreNotFound(err)
		}
		change(v)
		return store.VMs.Put(tx, v)
	})
}

func (r *Reconciler) forgetSecrets(ctx context.Context, w *reconcile.Writer, was *model.Cluster, names []string) error {
	return w.Update(ctx, func(tx *store.Tx) error {
		if cl, err := store.Clusters.Get(tx, was.ID); err != nil || !slices.Equal(cl.Keys, was.Keys) {
			return store.IgnoreNotFound(err) // a stale decision could forget a new key
		}

		s, err := Secrets.Get(tx, was.ID)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		for _, name := range names {
			delete(s.Secrets, name)
		}
		return Secrets.Put(tx, s)
	})
}

// recordHealth updates the status of a cluster that has no task. A failed cluster becomes ready
// if it has recovered.
func (r *Reconciler) recordHealth(tx *store.Tx, cl *model.Cluster, d kind.Decision) error {
	before, err := json.Marshal(cl)
	if err != nil {
		return err
	}
	conditions := cl.Conditions
	r.describe(cl, d)

	conversion, err := conversions.Advance(tx, cl, nil, d, r.Now())
	if err != nil {
		return err
	}

	if d.Ready && !conversion.Holds && (cl.State == model.ClusterRecoverableError || cl.Update != nil) {
		if err := r.markReady(tx, cl); err != nil {
			return err
		}
	}
	after, err := json.Marshal(cl)
	if err != nil || bytes.Equal(before, after) {
		return err
	}
	return errors.Join(history.NoteConditions(tx, cl, conditions), store.Clusters.Put(tx, cl))
}

// describe copies the conditions, properties and endpoint of a decision into the cluster.
func (r *Reconciler) describe(cl *model.Cluster, d kind.Decision) {
	cl.Conditions = slices.DeleteFunc(slices.Clone(cl.Conditions), func(c model.Condition) bool { return c.Type == conditionReconciled })
	cl.EndpointTargets = d.Targets
	cl.NotReadyNodes = d.NotReady[:min(len(d.NotReady), model.MaxNotReadyNodes)]
	cl.NodesToEvacuate = d.ToEvacuate[:min(len(d.ToEvacuate), model.MaxNotReadyNodes)]
	cl.SilentNodes = d.Silent[:min(len(d.Silent), model.MaxNotReadyNodes)]
	for _, cond := range d.Conditions {
		cond.Time = r.Now()
		cl.Conditions = model.SetCondition(cl.Conditions, cond)
	}
	if model.ConditionOf(cl.Conditions, model.ConditionNodesReplaced).Status == "False" && len(d.Replace) == 0 {
		cl.Conditions = model.SetCondition(cl.Conditions, model.Condition{
			Type: model.ConditionNodesReplaced, Status: "True", Reason: "NotNeeded", Message: "no node needs to be replaced", Time: r.Now()})
	}
	if len(d.ForgottenUsers) > 0 {
		cl.FormerUsers = slices.DeleteFunc(slices.Clone(cl.FormerUsers), func(id string) bool { return slices.Contains(d.ForgottenUsers, id) })
	}
	cl.Rotation = cl.Rotation.With(d.Rotation)
	addons.Record(cl, d.AddOns, r.Now())
	maps.Copy(cl.ExtendedProperties, d.Publish)
	for k, v := range d.Publish {
		if v == "" {
			delete(cl.ExtendedProperties, k)
		}
	}
	if d.Endpoint != "" {
		cl.Endpoint = d.Endpoint
	}
}

// recordProgress writes the progress and the outcome of a decision into the cluster and its task.
func (r *Reconciler) recordProgress(tx *store.Tx, cl *model.Cluster, d kind.Decision) error {
	task, err := store.Tasks.Get(tx, cl.TaskID)
	if err != nil {
		return err
	}
	now := r.Now()
	failed, failedStep := d.Failed, ""
	count, err := r.countVMs(cl)
	if err != nil {
		return err
	}
	switch {
	case count.failed != nil:
		failed, failedStep = count.failed, stepCreateVMs
	case count.started == count.total && datadisks.Waiting(d.Conditions) != "":
		tasks.SetStep(task, stepCreateVMs, model.TaskStarted, datadisks.Waiting(d.Conditions), nil, now)
	case count.started == count.total:
		tasks.SetStep(task, stepCreateVMs, model.TaskCompleted, model.Count(count.total, "VM"), nil, now)
	default:
		tasks.SetStep(task, stepCreateVMs, model.TaskStarted, fmt.Sprintf("%d of %d VMs started%s", count.started, count.total, count.trouble), nil, now)
	}
	for op, p := range d.Progress {
		if op == kind.StepUpdateNodes { // see recordUpdate
			continue
		}
		tasks.SetStep(task, op, p.State, p.Message, p.Error, now)
		if p.Error != nil && p.State == model.TaskError && failedStep == "" {
			failedStep = op
		}
	}
	r.describe(cl, d)
	recordWorkloads(cl, task, d.Workloads)
	if err := r.recordChange(task, cl, d); err != nil {
		return err
	}
	d.Ready = d.Ready && count.started == count.total // a node can be ready before its host confirms the start

	conversion, err := conversions.Advance(tx, cl, task, d, now)
	if err != nil {
		return err
	}
	failed = cmp.Or(failed, conversion.Failed)
	d.Failed, d.Ready = failed, d.Ready && !conversion.Holds

	switch {
	case updates.Follows(task):
		if failed, err = r.recordUpdate(tx, cl, task, d); err != nil {
			return err
		}
	case failed != nil:
		if !tasks.HasOpenStep(task, failedStep) { // the failed step is complete or not part of this task
			failedStep = tasks.CurrentStep(task)
		}
		tasks.Fail(task, failedStep, failed, now)
	case d.Ready:
		if err := changelogs.Conclude(tx, cl, task, now); err != nil {
			return err
		}
	}
	if failed != nil {
		cl.State, cl.ErrorReason, cl.TaskID = model.ClusterRecoverableError, failed.Error(), ""
	} else if task.State.Finished() {
		if err := r.markReady(tx, cl); err != nil {
			return err
		}
	}
	return errors.Join(store.Tasks.Put(tx, task), store.Clusters.Put(tx, cl))
}

// markReady forgets what only the last task needed.
func (r *Reconciler) markReady(tx *store.Tx, cl *model.Cluster) error {
	if err := changelogs.EndRestore(tx, cl); err != nil {
		return err
	}

	cl.State, cl.ErrorReason, cl.TaskID, cl.PreviousSize = model.ClusterReady, "", "", nil
	cl.Workloads = nil
	cl.SetDrain(model.DrainOptions{})
	return r.Updater().End(tx, cl)
}

// vmCount says how many of the VMs that a cluster needs have started.
type vmCount struct {
	started, total int
	trouble        string       // why the first delayed VM is delayed
	failed         *model.Error // error of the first VM that cannot be created
}

func (r *Reconciler) countVMs(cl *model.Cluster) (c vmCount, err error) {
	here, err := r.nodesOf(cl.ID)
	if err != nil {
		return c, err
	}
	k, err := r.KindOf(cl)
	if err != nil {
		return c, err
	}
	for _, n := range k.Nodes(cl) {
		c.total++
		v := here[n.Name]
		switch {
		case v == nil:
		case v.State == model.VMStarted:
			c.started++
		case v.SourceImageID != cl.ImageID && !cl.UpgradeCanceled, cl.ChangesFlavorOf(v): // it is being replaced
		case v.State == model.VMError && v.Error != nil && c.failed == nil:
			e := *v.Error
			e.Message = fmt.Sprintf("VM %s on host %s: %s", v.Name, v.Host, e.Message)
			c.failed = &e
		case c.trouble == "":
			c.trouble = vms.ConditionSuffix(v)
		}
	}
	return c, nil
}
