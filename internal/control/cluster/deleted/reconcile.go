package deleted

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/base/undo"
	"github.com/pleiad/pleiad/internal/control/cluster/clusters"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Reconciler purges remains when their time has come, and removes those that are purged.
type Reconciler struct {
	tasks.Base
	Sessions *hosts.Sessions
	// Audit records a purge that no user has asked for.
	Audit func(context.Context, model.AuditEntry) error
}

// Name implements reconcile.Noun.
func (r *Reconciler) Name() string { return noun }

// Place implements reconcile.Noun. A VM or a disk belongs to its host.
func (r *Reconciler) Place(id string) (string, bool) {
	kept, err := store.Remains.Get(r.Store, id)
	if err != nil {
		return "", false
	}
	return cmp.Or(kept.Place().HostID, id), true
}

// IDs implements reconcile.Noun.
func (r *Reconciler) IDs() ([]string, error) {
	return reconcile.IDs(r.Store, store.Remains, func(kept *model.Remains) string { return kept.ID })
}

// Watch implements reconcile.Noun.
func (r *Reconciler) Watch(w *reconcile.Waker) {
	wakeIf := func(basisIsGone bool) {
		if !basisIsGone {
			return
		}
		ids, _ := r.IDs() // fails only for an unknown index
		for _, id := range ids {
			w.Wake(id)
		}
	}

	reconcile.Follow(w, store.Remains, func(e store.Event[model.Remains]) {
		if e.New != nil {
			w.Wake(e.ID)
		} else if e.Old != nil && e.Old.Undo.PartOf != "" {
			w.Wake(e.Old.Undo.PartOf)
		}
	})
	reconcile.Follow(w, store.Disks, func(e store.Event[model.Disk]) {
		if e.Old != nil && e.Old.Former.DataDisk {
			w.Wake(e.Old.Former.ID)
		}
	})
	reconcile.Follow(w, store.Hosts, func(e store.Event[model.Host]) { wakeIf(e.New == nil) })
	reconcile.Follow(w, store.Subnets, func(e store.Event[model.Subnet]) { wakeIf(e.New == nil) })
	reconcile.Follow(w, store.Images, func(e store.Event[model.Image]) { wakeIf(e.New == nil || e.New.State == model.StatePendingDelete) })
}

// Reconcile implements reconcile.Noun.
func (r *Reconciler) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	kept, err := store.Remains.Get(r.Store, id)
	switch {
	case err != nil:
		return 0, store.IgnoreNotFound(err)
	case kept.Purged != "":
		return 0, r.remove(ctx, w, kept)
	case !undo.HasBasis(r.Store, kept):
		return 0, purge(ctx, w, model.PurgedWithItsBasis, kept)
	}

	if paused, err := deployment.BackgroundPaused(r.Store); err != nil || paused {
		return time.Minute, err
	}
	if r.isOver(kept) {
		return 0, purge(ctx, w, model.PurgedByAge, kept)
	}

	surplus, err := r.overLimit(kept)
	if err != nil {
		return 0, err
	}
	return time.Hour, purge(ctx, w, model.PurgedForLimit, surplus...)
}

// isOver reports whether remains have had their time. A cluster's last for as long as there is a data disk that leads back to it.
func (r *Reconciler) isOver(kept *model.Remains) bool {
	left, err := disks.Former(r.Store, kept.ID)
	hasData := slices.ContainsFunc(left, func(d *model.Disk) bool { return d.Former.DataDisk })
	return err == nil && !hasData && r.Now() >= kept.Undo.Until
}

// overLimit returns the oldest remains of a tenant, for which a later deletion has left no room. That one stays even if it is too large.
func (r *Reconciler) overLimit(latest *model.Remains) (surplus []*model.Remains, _ error) {
	if latest.Undo.LimitGB == 0 {
		return nil, nil
	}
	all, err := ledger.Kept(r.Store, store.Query{Index: "tenantId", Value: latest.TenantID})

	var used int64
	for _, kept := range slices.Backward(all) {
		if kept.Undo.Since > latest.Undo.Since || kept.Cluster != nil {
			continue
		}

		used += kept.Reserved().Disk
		if kept.Undo.Since < latest.Undo.Since && used > int64(latest.Undo.LimitGB)<<30 {
			surplus = append(surplus, kept)
		}
	}
	return surplus, err
}

func purge(ctx context.Context, w *reconcile.Writer, why string, all ...*model.Remains) error {
	for _, kept := range all {
		err := w.UpdateLedgers(ctx, func(tx *store.Tx) error {
			tx.Frees()
			_, err := ledger.Purge(tx, kept.ID, why)
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// remove deletes purged remains. What its host does not remove becomes an orphan, so a purge always ends.
func (r *Reconciler) remove(ctx context.Context, w *reconcile.Writer, kept *model.Remains) error {
	if parts, _, err := store.Remains.List(r.Store, store.Query{Index: "partOf", Value: kept.ID}); err != nil || len(parts) > 0 {
		return cmp.Or(err, purge(ctx, w, kept.Purged, parts...)) // the end of each part wakes the cluster
	}

	orphan, err := r.removeFromHost(ctx, kept)
	if err != nil {
		return err
	}

	if kept.Purged != model.PurgedOnRequest {
		entry := model.AuditEntry{User: "pleiad", Status: http.StatusOK, Operation: "purgeDeleted", Object: kept.Entity(), ObjectName: kept.Name}
		entry.Detail = kept.Purged
		if err := r.Audit(ctx, entry); err != nil {
			return err
		}
	}

	return w.Update(ctx, func(tx *store.Tx) error { return r.forget(tx, kept, orphan) })
}

// removeFromHost returns an orphan if the remains are still on their host.
func (r *Reconciler) removeFromHost(ctx context.Context, kept *model.Remains) (*model.Orphan, error) {
	at := kept.Place()
	if at.HostID == "" {
		return nil, nil
	}

	orphan := &model.Orphan{
		Meta:   model.Meta{ID: at.Volume, Kind: "orphan", Name: kept.Name, CreatedTime: kept.Undo.Since},
		HostID: at.HostID, Host: at.Host, Cause: model.OrphanNotDeleted, Since: r.Now(), RemoveAfter: r.Now(),
	}
	if kept.Purged != model.PurgedOnRequest && ledger.IsFromBackup(r.Store, kept.Undo.Since) { // it may have been restored since
		orphan.Held = true
		return orphan, nil
	}

	limited, cancel := context.WithTimeout(ctx, hosts.OperationTimeout)
	defer cancel()
	err := r.Sessions.Do(limited, at.HostID, func(host hypervisor.Driver) error {
		if kept.VM != nil {
			return vms.Remove(limited, host, at.Volume)
		}
		return host.DeleteDisk(limited, at.Volume)
	})
	if err == nil || ctx.Err() != nil {
		return nil, ctx.Err()
	}

	orphan.Error = r.Explain(err)
	return orphan, nil
}

func (r *Reconciler) forget(tx *store.Tx, kept *model.Remains, orphan *model.Orphan) error {
	tx.Frees()
	errs := []error{store.IgnoreNotFound(store.Remains.Delete(tx, kept.ID)), r.EndOpen(tx, kept.ID, opPurge, nil)}
	if kept.Cluster != nil {
		errs = append(errs, clusters.Erase(tx, kept.ID))
	}

	if _, err := store.Hosts.Get(tx, kept.Place().HostID); err == nil && orphan != nil {
		errs = append(errs, store.Orphans.Put(tx, orphan))
	}
	return errors.Join(errs...)
}
