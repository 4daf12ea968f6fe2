package hosts

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Name implements reconcile.Noun.
func (r *Reconciler) Name() string { return Noun }

// Place implements reconcile.Noun.
func (r *Reconciler) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (r *Reconciler) IDs() ([]string, error) {
	return reconcile.IDs(r.Store, store.Hosts, func(h *model.Host) string { return h.ID })
}

// Watch implements reconcile.Noun.
func (r *Reconciler) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.Hosts, func(e store.Event[model.Host]) {
		if e.New.Answers() && e.Old != nil && !e.Old.Answers() {
			r.Sessions.rejections.forget(e.New.Address) // a login has succeeded, perhaps on another replica
		}
		if e.New == nil || e.Old == nil || e.Old.State != e.New.State || e.Old.Fingerprint != e.New.Fingerprint || CheckRequested(e.New) {
			w.Wake(e.ID)
		}
		if e.Old != nil && e.New != nil && e.Old.Facts.Tunnels != e.New.Facts.Tunnels {
			r.wakeNetworkHosts(w)
		}
		if e.New == nil || e.Old.Answers() && !e.New.Answers() && !w.Owns(e.ID) {
			r.Sessions.Drop(e.ID) // the session is stale; the shard owner drops its own
		}
	})
	// The networks that Pleiad has created have rules about all other subnets.
	reconcile.Follow(w, store.Subnets, func(store.Event[model.Subnet]) { r.wakeNetworkHosts(w) })
	// A host that has room again may be able to finish an evacuation or to take an image.
	reconcile.Follow(w, store.VMs, func(e store.Event[model.VM]) {
		if e.New == nil {
			w.Wake(e.Old.HostID)
		} else if e.Old != nil && e.Old.Relocation.Move != nil && e.New.Relocation.Move == nil {
			w.Wake(e.Old.HostID)
			w.Wake(e.Old.Relocation.Move.Other.HostID)
		}
	})
	reconcile.Follow(w, store.Disks, func(e store.Event[model.Disk]) {
		switch {
		case e.New == nil:
			w.Wake(e.Old.HostID)
		case e.Old != nil && e.Old.Left != nil && e.New.Left == nil:
			w.Wake(e.Old.Left.HostID)
		}
	})
}

// wakeNetworkHosts wakes the hosts on which Pleiad can create networks.
func (r *Reconciler) wakeNetworkHosts(w *reconcile.Waker) {
	all, _, _ := store.Hosts.List(r.Store, store.Query{}) // fails only for an unknown index
	for _, h := range all {
		if h.Facts.CreatesNetworks {
			w.Wake(h.ID)
		}
	}
}

// Reconcile registers a new host, or checks the health of a known one.
func (r *Reconciler) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	h, err := store.Hosts.Get(r.Store, id)
	if errors.Is(err, store.ErrNotFound) {
		r.Sessions.Drop(id)
		r.reachability.drop(id)
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	again := FactsInterval
	if h.State == model.HostCreating {
		err = r.register(ctx, w, h)
	} else {
		again, err = r.check(ctx, w, h)
	}
	if err != nil {
		return again, err
	}
	evacuating, err := r.evacuate(ctx, w, id)
	if evacuating {
		again = min(again, retryInterval)
	}
	if err := ledger.CheckServers(r.Store, h); err != nil {
		r.Log.Warn("the host takes no new VMs", "host", id, "error", err)
	}
	return again, errors.Join(r.SyncNetworks(ctx, w, id), r.Sweep(ctx, w, id), ledger.FindOccupant(ctx, r.Store, w, id), err)
}

func (r *Reconciler) register(ctx context.Context, w *reconcile.Writer, h *model.Host) error {
	ctx, cancel := context.WithTimeout(ctx, registerTimeout)
	defer cancel()
	err := w.Update(ctx, func(tx *store.Tx) error {
		return r.ChangeOpen(tx, h.ID, "CREATE_HOST", func(t *model.Task) {
			tasks.SetStep(t, stepProvision, model.TaskStarted, "connecting to "+h.Address, nil, r.Now())
		})
	})
	if err != nil {
		return err
	}
	fingerprint, facts, err := r.Sessions.firstContact(ctx, h.ID)
	if err != nil {
		if errors.Is(ctx.Err(), context.Canceled) {
			return err // the server is stopping; the next owner continues
		}
		r.Log.Warn("cannot register host", "host", h.ID, "address", h.Address, "error", err)
		return w.Update(context.WithoutCancel(ctx), func(tx *store.Tx) error { return r.refuse(tx, h, err) })
	}
	return w.Update(ctx, func(tx *store.Tx) error {
		h, err := store.Hosts.Get(tx, h.ID)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		h.Facts = facts
		if err := cmp.Or(checkUnique(tx, h), checkIsolation(h), h.CheckOvercommit(), ledger.CheckServers(r.Store, h)); err != nil {
			return r.refuse(tx, h, err)
		}
		h.State, h.Fingerprint = model.HostReady, fingerprint
		h.Conditions = model.SetCondition(h.Conditions, model.Condition{Type: model.ConditionReachable, Status: "True", Time: r.Now()})
		if err := setFacts(r.Base, tx, h, facts); err != nil {
			return err
		}
		secret, err := store.Secrets.Get(tx, h.ID)
		if err != nil {
			return err
		}
		if err := errors.Join(store.Secrets.Put(tx, secretToStore(r.Connectors, h, string(secret.Values["password"]))), ledger.OpenHost(tx, h)); err != nil {
			return err
		}
		return r.ChangeOpen(tx, h.ID, "CREATE_HOST", func(t *model.Task) {
			tasks.SetStep(t, stepProvision, model.TaskCompleted, facts.Hypervisor, nil, r.Now())
			tasks.Finish(t, r.Now())
		})
	})
}

// refuse fails the registration of a host and removes its records.
func (r *Reconciler) refuse(tx *store.Tx, h *model.Host, cause error) error {
	if err := forget(tx, r.Images, h.ID); err != nil {
		return store.IgnoreNotFound(err)
	}
	return r.EndOpen(tx, h.ID, "CREATE_HOST", explain(r.Base, h, cause))
}

// check asks a host for its facts and records what changed. A host that does not answer
// keeps its facts and gets a condition. check returns when to ask again.
func (r *Reconciler) check(ctx context.Context, w *reconcile.Writer, h *model.Host) (again time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	used, _ := r.Sessions.storedLogin(r.Store, h.ID) // Driver returns the same error
	d, err := r.Sessions.Driver(ctx, h)
	var facts model.HostFacts
	if err == nil {
		facts, err = d.Facts(ctx)
	}
	noQuota, _ := errors.AsType[*hypervisor.QuotaError](err)
	if noQuota != nil && !errors.Is(ctx.Err(), context.Canceled) {
		err = nil
	}

	again = FactsInterval
	reachable := model.Condition{Type: model.ConditionReachable, Status: "True", Time: r.Now()}
	if err != nil {
		if ctx.Err() != nil && errors.Is(context.Cause(ctx), context.Canceled) {
			return 0, err
		}
		cause := explain(r.Base, h, err)
		reachable.Status, reachable.Reason, reachable.Message = "False", string(cause.Code), cause.Message
		r.Sessions.Drop(h.ID)
		again = retryInterval
	}
	answered := err == nil || !errors.Is(err, model.ErrorOf(model.CodeHostUnreachable)) && !errors.Is(err, context.DeadlineExceeded)
	for _, other := range r.reachability.record(h.ID, answered) {
		w.Wake(Noun, other) // check whether this replica has lost its network
	}
	return again, w.Update(context.WithoutCancel(ctx), func(tx *store.Tx) error {
		h, gerr := store.Hosts.Get(tx, h.ID)
		if gerr != nil {
			return store.IgnoreNotFound(gerr)
		}
		if now, err := r.Sessions.storedLogin(tx, h.ID); err == nil && !now.equal(used) {
			return nil // the host was updated during the check, so the result is stale
		}
		h.Conditions, h.PresentedFingerprint = model.SetCondition(h.Conditions, reachable), presented(err)
		if err != nil {
			return store.Hosts.Put(tx, h)
		}
		return setFacts(r.Base, tx, h, r.settleQuota(h, facts, noQuota))
	})
}

// settleQuota returns the facts to store. If a cloud has not reported its quota, they keep the last one, and the host says so.
func (r *Reconciler) settleQuota(h *model.Host, facts model.HostFacts, failure *hypervisor.QuotaError) model.HostFacts {
	if failure == nil {
		h.Conditions = slices.DeleteFunc(h.Conditions, func(c model.Condition) bool { return c.Type == model.ConditionQuotaKnown })
		return facts
	}

	cause := explain(r.Base, h, failure.Cause)
	h.Conditions = model.SetCondition(h.Conditions, model.Condition{
		Type: model.ConditionQuotaKnown, Status: "False", Reason: string(cause.Code), Time: r.Now(),
		Message: "Pleiad uses the last known quota, because " + cause.Message, Action: cause.Action,
	})

	facts.Capacity, facts.MaxVMs, facts.Datastores = h.Facts.Capacity, h.Facts.MaxVMs, h.Facts.Datastores
	return facts
}

// RequestCheck asks for a health check of a host that did not answer a request. The
// replica that owns the host does it.
func RequestCheck(ctx context.Context, w tasks.Writer, id string, now int64) error {
	return w.Update(ctx, func(tx *store.Tx) error {
		h, err := store.Hosts.Get(tx, id)
		if err != nil || !h.Answers() {
			return store.IgnoreNotFound(err) // the host is already marked unreachable
		}
		h.Conditions = model.SetCondition(h.Conditions, model.Condition{
			Type: model.ConditionReachable, Status: "Unknown", Reason: reasonRequested,
			Message: "the host did not answer a request; its health is being checked", Time: now,
		})
		return store.Hosts.Put(tx, h)
	})
}
