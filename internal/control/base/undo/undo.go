// Package undo decides whether a deletion can be undone, and records what it leaves. Package deleted restores and purges that.
package undo

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const day = 24 * time.Hour

// Policy is how a deletion that starts now is kept.
type Policy struct {
	// undo is zero while a server of an earlier release runs, whose sweep would remove what is kept.
	undo model.Undo
}

// Now returns the policy for a request.
func Now(ctx context.Context, b tasks.Base) (Policy, error) {
	all, _, err := store.Deployments.List(b.Store, store.Query{})
	if err != nil || len(all) == 0 {
		return Policy{}, err
	}
	if upgraded, err := b.Store.Upgraded(ctx); err != nil || !upgraded {
		return Policy{}, err
	}

	settings, now := all[0], b.Now()
	return Policy{model.Undo{By: tasks.UserOf(ctx), Since: now, Until: after(now, settings.UndoDays), LimitGB: settings.UndoLimitGB}}, nil
}

func after(since int64, days int) int64 { return since + int64(days)*day.Milliseconds() }

func (p Policy) isOn() bool { return p.undo.Until > p.undo.Since }

// ForDisk keeps a disk that can have data, unless it has outlived its project.
func (p Policy) ForDisk(r store.Reader, d *model.Disk) model.Undo {
	project, err := store.Projects.Get(r, d.ProjectID)
	if !p.isOn() || d.State != model.DiskDetached || err != nil || project.WarmFor != "" {
		return model.Undo{}
	}
	return p.undo
}

// ForVM keeps a VM that holds nothing but space while it is stopped. The machine of a container is not kept.
func (p Policy) ForVM(r store.Reader, v *model.VM) model.Undo {
	holdsHardware := v.Size != "" || len(v.Devices) > 0
	hasVolumes := len(v.OwnDisks())+1 < len(v.AttachedDisks)
	if !p.isOn() || v.State != model.VMStopped || v.Solo || holdsHardware || hasVolumes || !HasBasis(r, &model.Remains{VM: v}) {
		return model.Undo{}
	}
	return p.undo
}

// ForCluster keeps a cluster that has served. While undo is off, it still keeps one that leaves data disks to its project,
// or that a non-owner deletes with its data disks. A repeated request never takes back what the first has promised.
func (p Policy) ForCluster(cl *model.Cluster, o model.ClusterDeleteOptions, hasDataDisks bool) model.Undo {
	u := p.undo
	u.Newest = cl.Undo.Newest // of an earlier request

	hasState := cl.Endpoint != "" || cl.Restore != nil || hasDataDisks
	switch {
	case !u.IsSet() || cl.Warm || !hasState:
		return cl.Undo
	case p.isOn(), hasDataDisks && !o.Volumes:
		return u
	case hasDataDisks && o.ByOthers:
		u.Until, u.DataDisksOnly = after(u.Since, model.DefaultUndoDays), true
		return u
	}
	return cl.Undo
}

// HasBasis reports whether all exists that the remains of a VM or a disk depend on. They keep none of it from being deleted.
func HasBasis(r store.Reader, kept *model.Remains) bool {
	if _, err := store.Hosts.Get(r, kept.Place().HostID); errors.Is(err, store.ErrNotFound) {
		return kept.Cluster != nil
	}
	if kept.VM == nil {
		return true
	}

	for _, n := range kept.VM.Networks {
		if _, err := store.Subnets.Get(r, n.SubnetID); errors.Is(err, store.ErrNotFound) {
			return false
		}
	}

	image, err := store.Images.Get(r, kept.VM.SourceImageID) // the root disk may have only its differences from that
	return !errors.Is(err, store.ErrNotFound) && (err != nil || image.State != model.StatePendingDelete)
}

// Offer says in the task of a deletion that it can be undone, if it can.
func Offer(t *model.Task, u model.Undo) {
	if u.IsSet() {
		t.Steps[len(t.Steps)-1].Options = map[string]string{model.OptionUndo: t.Entity.ID}
	}
}

// Keep stores remains, and lists them for users unless they are a part of a cluster. listed has what only the caller knows.
func Keep(tx *store.Tx, r *model.Remains, listed model.Deleted) error {
	p, err := store.Projects.Get(tx, listed.ProjectID)
	if err != nil {
		return err
	}
	t, err := store.Tenants.Get(tx, p.TenantID)
	if err != nil {
		return err
	}

	r.TenantID = t.ID
	if r.Undo.PartOf != "" {
		return store.Remains.Put(tx, r)
	}

	listed.Meta = model.Meta{ID: r.ID, Kind: "deleted", Name: r.Name, CreatedTime: r.Undo.Since}
	listed.Object, listed.TenantID, listed.Project = r.Entity().Kind, t.ID, t.Name+"/"+p.Name
	listed.DeletedBy, listed.DeletedTime, listed.KeptUntil = r.Undo.By, r.Undo.Since, r.Undo.Until
	listed.SizeGB = cmp.Or(listed.SizeGB, int(r.Reserved().Disk>>30))

	return errors.Join(store.Remains.Put(tx, r), store.Deleted.Put(tx, &listed))
}

// Take removes the records of remains that are being restored, and returns them.
func Take(tx *store.Tx, id string) (*model.Remains, error) {
	r, err := store.Remains.Get(tx, id)
	if errors.Is(err, store.ErrNotFound) || err == nil && r.Purged != "" {
		return nil, Gone(id)
	}
	if err != nil {
		return nil, err
	}

	return r, errors.Join(store.Remains.Delete(tx, id), store.IgnoreNotFound(store.Deleted.Delete(tx, id)))
}

// Gone returns the error for remains that another request has restored or purged.
func Gone(id string) error {
	return model.Errorf(model.CodeDeletedNotFound, "what was deleted with id %s has been restored or purged", model.Clip(id)).
		With("id", model.Clip(id)).WithAction("see what is left with 'pleiad deleted list'")
}
