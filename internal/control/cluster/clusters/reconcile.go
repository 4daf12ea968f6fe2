package clusters

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/cluster/datadisks"
	"github.com/pleiad/pleiad/internal/control/cluster/disruptions"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/firewalls"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// taskInterval is how often a cluster with a task is requeued to check its deadlines. Events
	// drive all other progress.
	taskInterval = 5 * time.Second
	// idleInterval is how often an idle cluster is requeued to detect silent nodes.
	idleInterval = 15 * time.Second
	// ConsoleTail is how many bytes of console output the error for a silent node includes.
	ConsoleTail = 4 << 10
)

// Name implements reconcile.Noun.
func (r *Reconciler) Name() string { return noun }

// Place implements reconcile.Noun.
func (r *Reconciler) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (r *Reconciler) IDs() ([]string, error) {
	return reconcile.IDs(r.Store, store.Clusters, func(c *model.Cluster) string { return c.ID })
}

// Watch implements reconcile.Noun.
func (r *Reconciler) Watch(w *reconcile.Waker) {
	wakeUsers := func(clusterID string) {
		users, err := serviceUsers(r.Store, clusterID)
		if err != nil {
			r.Log.Error("cannot list the users of a cluster's service nodes", "cluster", clusterID, "error", err)
		}
		for _, id := range users {
			w.Wake(id)
		}
	}
	wakeFor := func(v *model.VM) {
		if v.ClusterID != "" {
			w.Wake(v.ClusterID)
		}
		if v.Pool == model.ServiceGroup {
			wakeUsers(v.ClusterID)
		}
	}
	reconcile.Follow(w, store.Clusters, func(e store.Event[model.Cluster]) {
		r.decisions.Forget(e.ID)
		w.Wake(e.ID)
		switch {
		case e.New != nil && e.Old != nil && !e.New.SameNodes(e.Old):
			wakeUsers(e.ID)
		case e.New == nil && e.Old != nil && e.Old.ProviderID != "":
			w.Wake(e.Old.ProviderID)
		case e.New != nil && e.Old == nil && e.New.ProviderID != "":
			w.Wake(e.New.ProviderID)
		}
	})
	reconcile.Follow(w, store.VMs, func(e store.Event[model.VM]) {
		if e.New != nil && e.New.State == model.VMStarted && (e.Old == nil || e.Old.State != e.New.State) && !w.Owns(e.New.HostID) {
			r.Tracker.LaunchedElsewhere(e.ID, r.Now())
		}
		for _, v := range []*model.VM{e.Old, e.New} {
			if v != nil {
				wakeFor(v)
			}
		}
	})
	reconcile.Follow(w, store.Disks, func(e store.Event[model.Disk]) {
		if e.Old != nil && e.Old.ClusterID != "" && (e.New == nil || e.New.ClusterID != e.Old.ClusterID) {
			w.Wake(e.Old.ClusterID) // its deletion may be waiting for this
		}
		if e.New != nil && e.New.IsDataDisk() {
			w.Wake(e.New.ClusterID)
		}
	})
	reconcile.Follow(w, store.Orphans, func(e store.Event[model.Orphan]) {
		if e.New == nil && e.Old != nil && e.Old.VM != nil && e.Old.VM.DataDisk.SizeGB > 0 {
			w.Wake(e.Old.VM.ClusterID) // its successor may be waiting for the disk
		}
	})
	reconcile.Follow(w, nodes.Reports, func(e store.Event[plan.Report]) {
		if e.New != nil {
			r.Tracker.HeardElsewhere(e.ID, r.Now()) // it may have reported to another replica
		}
		if v, err := store.VMs.Get(r.Store, e.ID); err == nil {
			wakeFor(v)
		}
	})
	deployment.WakeClustersOnOutbound(w)
	firewalls.WakeClusters(w, r.Store)
}

// Reconcile carries out what the cluster's kind decides.
func (r *Reconciler) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	cl, err := store.Clusters.Get(r.Store, id)
	if err != nil {
		return 0, store.IgnoreNotFound(err)
	}
	if cl.AwaitsLastBackup() { // the nodes keep their plans until package backups ends it
		return 0, nil
	}
	switch cl.State {
	case model.ClusterPendingDelete:
		return 0, r.showRetry(ctx, w, id, r.remover().Delete(ctx, w, cl))
	case model.ClusterFatalError:
		return 0, nil
	}
	if r.Updater().IsAbandoned(cl) {
		return 0, r.showRetry(ctx, w, id, r.Updater().Abandon(ctx, w, id))
	}
	k, err := r.KindOf(cl)
	if err != nil {
		return 0, r.showRetry(ctx, w, id, err)
	}
	view, err := r.View(cl)
	if err == nil {
		err = datadisks.KeepFounders(r.Store, k, &view)
	}
	if err == nil {
		view.AddOnInputs, err = r.addOnInputs(cl, k)
	}
	if err != nil {
		return 0, r.showRetry(ctx, w, id, err)
	}
	d := r.decisions.Decide(view, k.Decide)
	if len(d.Issue) > 0 {
		// New secrets change the decision, so issue requeues the cluster.
		return 0, r.showRetry(ctx, w, id, r.issue(ctx, w, cl.ID, d.Issue))
	}
	if current, err := disruptions.Store(ctx, w, cl, view, d); err != nil || !current {
		return 0, r.showRetry(ctx, w, id, err)
	}
	keeper := datadisks.Keeper{Base: r.Base, Writer: w, Ledger: r.Ledger}
	if err := keeper.TendFor(ctx, view, &d); err != nil {
		return 0, r.showRetry(ctx, w, id, err)
	}
	if cl.TaskID != "" {
		r.addConsole(ctx, view, d.Failed)
	}
	if err := recordDuties(ctx, w, view, d); err != nil {
		return 0, r.showRetry(ctx, w, id, err)
	}
	if err := r.apply(ctx, w, cl, d); err != nil {
		return 0, r.showRetry(ctx, w, id, err)
	}
	for _, n := range k.Nodes(cl) {
		if node := view.NodeNamed(n.Name); node != nil && r.VMs.IsStranded(node.VM) {
			why := "host " + node.VM.Host + " does not answer"
			d.Replace = append(d.Replace, kind.Replacement{NodeID: node.VM.ID, Operation: model.OpRepairNode, Why: why})
		}
	}
	if cl.TaskID == "" {
		return idleInterval, r.replaceNodes(ctx, w, cl, d.Replace)
	}
	return taskInterval, r.replaceNodes(ctx, w, cl, d.Replace)
}

// issue creates the secrets that a kind requested. It keeps existing ones, except certificates
// that are due for renewal.
func (r *Reconciler) issue(ctx context.Context, w *reconcile.Writer, clusterID string, requests []kind.Request) error {
	err := w.Update(ctx, func(tx *store.Tx) error {
		s, err := Secrets.Get(tx, clusterID)
		if errors.Is(err, store.ErrNotFound) {
			s = &clusterSecrets{ClusterID: clusterID}
		} else if err != nil {
			return err
		}
		if s.Secrets == nil {
			s.Secrets = map[string]kind.Secret{}
		}
		for _, req := range requests {
			issued, err := pki.Issue(req, s.Secrets, r.CertificateValidity, r.Clock(), rand.Reader)
			if err != nil {
				return fmt.Errorf("issue %s: %w", req.Name, err)
			}
			s.Secrets[req.Name] = issued
		}
		return Secrets.Put(tx, s)
	})
	if err == nil {
		w.Wake(noun, clusterID)
	}
	return err
}

// addConsole adds the last console output to the error for a node that never reported, since no
// other diagnostics exist. It only logs a failure to read the console.
func (r *Reconciler) addConsole(ctx context.Context, view kind.View, cause *model.Error) {
	if cause == nil || cause.Code != model.CodeNodeNotReporting {
		return
	}
	node := view.NodeNamed(cause.Data["node"])
	if node == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, hosts.Timeout)
	defer cancel()
	var tail string
	err := r.Sessions.Do(ctx, node.VM.HostID, func(d hypervisor.Driver) (err error) {
		tail, err = d.ConsoleTail(ctx, node.VM.ID, ConsoleTail)
		return err
	})
	if err != nil {
		r.Log.Warn("cannot read the console of a silent node", "vm", node.VM.ID, "host", node.VM.Host, "error", err)
		return
	}
	cause.With("log", strings.ToValidUTF8(tail, ""))
}
