// Package endpoints routes a cluster's address to one of its control plane nodes, on hosts whose
// networks carry no VRRP.
//
// Each such node gives itself the address while its kind's check passes, and reports its addresses. The
// Router picks one of these nodes and tells its host. Nodes therefore need no credentials of the host, but
// the address moves only while a server runs.
//
// The same goes for an endpointHost that the host forwards to the node's own address. The nodes then report whether they
// serve, as they do for a load balancer.
package endpoints

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/history"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// ConditionRouted says whether the host delivers a cluster's address. The VM that receives it also has the condition.
	ConditionRouted = "AddressRouted"

	// lookEvery is how often the Router looks for silence, which causes no event.
	lookEvery = 5 * time.Second
	// confirmEvery is how often it repeats its order to the host, where others can change routes.
	confirmEvery = time.Minute
	routeTimeout = 30 * time.Second
)

// Router is the reconciler. Its ids are those of clusters.
type Router struct {
	tasks.Base
	Sessions *hosts.Sessions
	Tracker  *nodes.Tracker

	confirmed sync.Map // the last order that a host has carried out, by the cluster's id
}

type order struct {
	vmID string
	time int64
}

// Name implements reconcile.Noun.
func (r *Router) Name() string { return "endpoints" }

// Place implements reconcile.Noun.
func (r *Router) Place(id string) (string, bool) { return id, true }

// addressesOf returns those of its cluster that a node's host can deliver to it.
func (r *Router) addressesOf(v *model.VM) []string {
	if v == nil || !v.IsNode() || len(v.Networks) == 0 {
		return nil
	}
	if v.Networks[0].Routed {
		return v.Networks[0].Floating
	}

	h, err := store.Hosts.Get(r.Store, v.HostID)
	if err != nil || len(h.Facts.ForwardedAddresses) == 0 || v.Pool != "" {
		return nil
	}

	cl, err := store.Clusters.Get(r.Store, v.ClusterID)
	if err != nil || !slices.Contains(h.Facts.ForwardedAddresses, cl.EndpointHost) {
		return nil
	}

	return []string{cl.EndpointHost}
}

func (r *Router) isRouted(v *model.VM) bool { return len(r.addressesOf(v)) > 0 }

func isTarget(report *plan.Report) bool {
	return report.Facts.Target != nil && report.Facts.Target.Serves
}

func servesAlike(a, b *plan.Report) bool {
	return slices.Equal(a.Facts.Addresses, b.Facts.Addresses) && isTarget(a) == isTarget(b)
}

// IDs implements reconcile.Noun.
func (r *Router) IDs() (ids []string, err error) {
	all, _, err := store.VMs.List(r.Store, store.Query{})
	for _, v := range all {
		if r.isRouted(v) {
			ids = append(ids, v.ClusterID)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids), err
}

// Watch implements reconcile.Noun.
func (r *Router) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.VMs, func(e store.Event[model.VM]) {
		if r.isRouted(e.Old) && e.New == nil { // its deletion may have removed the route of its successor
			r.confirmed.Delete(e.Old.ClusterID)
		}
		if r.isRouted(e.Old) && (e.New == nil || isUp(e.Old) != isUp(e.New)) {
			w.Wake(e.Old.ClusterID)
		}
	})
	reconcile.Follow(w, nodes.Reports, func(e store.Event[plan.Report]) {
		if e.New == nil || e.Old != nil && servesAlike(e.Old, e.New) {
			return
		}
		if v, err := store.VMs.Get(r.Store, e.ID); err == nil && r.isRouted(v) {
			w.Wake(v.ClusterID)
		}
	})
	reconcile.Follow(w, store.Hosts, func(e store.Event[model.Host]) {
		if e.Old == nil || e.New == nil || slices.Equal(e.Old.Facts.ForwardedAddresses, e.New.Facts.ForwardedAddresses) {
			return
		}
		reconcile.WakeAll(w, store.Clusters, func(cl *model.Cluster) string { return cl.ID })
	})
}

func isUp(v *model.VM) bool { return v.State == model.VMStarted && !v.Deleting && !v.PowerOff }

func receives(v *model.VM) bool {
	return model.ConditionOf(v.Conditions, ConditionRouted).Status == "True"
}

// Reconcile implements reconcile.Noun.
func (r *Router) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	all, _, err := store.VMs.List(r.Store, store.Query{Index: "clusterId", Value: id})
	if err != nil {
		return 0, err
	}
	if !slices.ContainsFunc(all, r.isRouted) {
		r.confirmed.Delete(id)
		return 0, r.withdraw(ctx, w, id)
	}

	chosen, found := choose(r.candidates(all))
	if !found || chosen.receives && r.isConfirmed(id, chosen.vm) {
		return lookEvery, nil
	}
	r.confirmed.Delete(id)
	failure := r.route(ctx, chosen.vm)
	if err := w.Update(ctx, func(tx *store.Tx) error { return r.record(tx, chosen.vm, failure) }); err != nil {
		return 0, err
	}
	if failure == nil {
		r.confirmed.Store(id, order{chosen.vm.ID, r.Now()})
	}
	return lookEvery, nil // a backoff after a failure would delay the next failover
}

// withdraw removes the condition from a cluster whose address no host forwards any more.
func (r *Router) withdraw(ctx context.Context, w *reconcile.Writer, id string) error {
	if cl, err := store.Clusters.Get(r.Store, id); err != nil || cl.EndpointHost == "" || !slices.ContainsFunc(cl.Conditions, isAboutRoute) {
		return store.IgnoreNotFound(err)
	}

	return w.Update(ctx, func(tx *store.Tx) error {
		cl, err := store.Clusters.Get(tx, id)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		if err := markReceiver(tx, &model.VM{ClusterID: id}, model.Condition{}); err != nil {
			return err
		}

		cl.Conditions = slices.DeleteFunc(cl.Conditions, isAboutRoute)

		return store.Clusters.Put(tx, cl)
	})
}

func isAboutRoute(c model.Condition) bool { return c.Type == ConditionRouted }

func (r *Router) candidates(all []*model.VM) (out []candidate) {
	for _, v := range all {
		report, err := nodes.Reports.Get(r.Store, v.ID)
		if addresses := r.addressesOf(v); err == nil && len(addresses) > 0 && isUp(v) {
			out = append(out, candidate{
				vm: v, serves: slices.Contains(report.Facts.Addresses, addresses[0]) || isTarget(report), receives: receives(v),
				silence: time.Duration(r.Tracker.Silent(v.ID, r.Now())) * time.Millisecond,
			})
		}
	}
	return out
}

func (r *Router) isConfirmed(id string, v *model.VM) bool {
	stored, _ := r.confirmed.Load(id)
	last, _ := stored.(order)
	return last.vmID == v.ID && r.Now()-last.time < confirmEvery.Milliseconds()
}

// route also asks a host that has failed its health check, which needs far more of a cloud than a route does.
func (r *Router) route(ctx context.Context, v *model.VM) error {
	ctx, cancel := context.WithTimeout(ctx, routeTimeout)
	defer cancel()

	h, err := store.Hosts.Get(r.Store, v.HostID)
	if err != nil {
		return err
	}

	d, err := r.Sessions.Driver(ctx, h)
	if err != nil {
		return err
	}

	router, ok := d.(hypervisor.Router)
	if !ok {
		return model.Errorf(model.CodeUnsupported, "the driver of host %s cannot route addresses, although its facts say so", v.Host)
	}

	for _, text := range r.addressesOf(v) {
		address, err := netip.ParseAddr(text)
		if err != nil {
			return err
		}

		if err := router.RouteFloating(ctx, v.Instance(), address); err != nil {
			return err
		}
	}

	return nil
}

// record stores the result of routing a cluster's address to a node.
func (r *Router) record(tx *store.Tx, to *model.VM, failure error) error {
	cl, err := store.Clusters.Get(tx, to.ClusterID)
	if err != nil {
		return store.IgnoreNotFound(err)
	}
	route := strings.Join(r.addressesOf(to), ", ") + " to node " + to.Name
	cond := model.Condition{Type: ConditionRouted, Status: "True", Reason: "Routed", Message: "the host routes " + route, Time: r.Now()}
	if failure != nil {
		cause := r.Explain(failure)
		cond.Status, cond.Reason, cond.Message, cond.Action = "False", string(cause.Code), "cannot route "+route+": "+cause.Message, cause.Action
	} else if err := markReceiver(tx, to, cond); err != nil {
		return err
	}
	before := cl.Conditions
	// Messages of failures can contain the ID of a request, and each new one would be a write.
	if was := model.ConditionOf(before, ConditionRouted); was.Message == cond.Message || failure != nil && was.Reason == cond.Reason {
		return nil
	}
	cl.Conditions = model.SetCondition(before, cond)
	return errors.Join(history.NoteConditions(tx, cl, before), store.Clusters.Put(tx, cl))
}

// markReceiver gives the condition to one node, and removes it from the others.
func markReceiver(tx *store.Tx, to *model.VM, cond model.Condition) error {
	all, _, err := store.VMs.List(tx, store.Query{Index: "clusterId", Value: to.ClusterID})
	if err != nil {
		return err
	}
	for _, v := range all {
		if receives(v) == (v.ID == to.ID) {
			continue
		}
		v.Conditions = slices.DeleteFunc(slices.Clone(v.Conditions), isAboutRoute)
		if v.ID == to.ID {
			v.Conditions = append(v.Conditions, cond)
		}
		if err := store.VMs.Put(tx, v); err != nil {
			return err
		}
	}
	return nil
}
