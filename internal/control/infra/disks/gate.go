package disks

import (
	"errors"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/history"
	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Gate is the only way in which a cluster deletes a disk. It never deletes the last copy of any data
// unless a user has asked for that, and sets such a disk aside instead.
type Gate struct {
	tasks.Base
	Ledger *ledger.Ledger
}

// Reason says why a cluster gives up a disk.
type Reason struct {
	// Text is for users, such as "its node was removed".
	Text string
	// HealthyCopies are the ids of the disks whose nodes serve the cluster's data now.
	HealthyCopies []string
}

// GiveUp deletes a detached disk of a cluster, or sets it aside.
func (g Gate) GiveUp(tx *store.Tx, cl *model.Cluster, d *model.Disk, why Reason) error {
	if d.DeletionProtection {
		return LeaveBehind(tx, d, cl)
	}
	if isExpendable(cl, d) {
		partOf(cl, d)
		return discard(tx, g.Base, d)
	}

	for _, id := range why.HealthyCopies {
		other, err := store.Disks.Get(tx, id)
		if store.IgnoreNotFound(err) != nil {
			return err
		}
		if err == nil && other.Replicates(d) {
			return discard(tx, g.Base, d)
		}
	}
	return g.setAside(tx, cl, d, why.Text)
}

// isExpendable reports whether a disk has nothing that anybody wants.
func isExpendable(cl *model.Cluster, d *model.Disk) bool {
	requested := cl.State == model.ClusterPendingDelete && cl.DeleteVolumes
	return requested || cl.Warm || !d.HasData()
}

func discard(tx *store.Tx, b tasks.Base, d *model.Disk) error {
	return beginDelete(tx, b, d, b.NewTask(opDelete, model.Entity{ID: d.ID, Kind: Kind}, opDelete))
}

// discardScratch deletes a disk that a backup or a restore has made. That is a copy, or what a user's restore has replaced.
func discardScratch(tx *store.Tx, d *model.Disk) error {
	if !d.IsScratch() {
		return model.Errorf(model.CodeInternalError, "disk %s is not a scratch disk", d.ID)
	}

	d.Deleting = true
	return store.Disks.Put(tx, d)
}

// setAside leaves a disk to its project for a limited time, and returns its quota.
func (g Gate) setAside(tx *store.Tx, cl *model.Cluster, d *model.Disk, why string) error {
	p, err := store.Projects.Get(tx, d.ProjectID)
	if err != nil {
		return err
	}
	if err := g.Ledger.ReturnQuota(p, d.Cost); err != nil {
		return err
	}
	if err := store.Projects.Put(tx, p); err != nil {
		return err
	}

	until := g.Clock().Add(model.KeptAfterDeletion)
	d.Cost, d.SetAsideUntil = []model.QuotaLineItem{}, until.UnixMilli()
	if err := LeaveBehind(tx, d, cl); err != nil {
		return err
	}

	warning := model.Errorf(model.CodeDiskSetAside, "disk %s (%s) is set aside until %s: %s, and no healthy node is known to have the same data",
		d.Name, d.Claim, until.UTC().Format(time.DateOnly), why).With("id", d.ID).
		WithAction("to keep it for longer, attach it to a VM; to free its space now, run 'pleiad disk delete %s'", d.Name)
	return g.tell(tx, cl, *warning)
}

// tell adds a warning to the running task of a cluster, or else to its history.
func (g Gate) tell(tx *store.Tx, cl *model.Cluster, warning model.Error) error {
	if cl.TaskID == "" {
		return history.NoteWarning(tx, cl.ID, warning, g.Now())
	}

	t, err := store.Tasks.Get(tx, cl.TaskID)
	if err != nil {
		return err
	}
	t.Steps[0].Warnings = append(t.Steps[0].Warnings, warning)
	return store.Tasks.Put(tx, t)
}

// TakeBack makes a disk that was set aside an ordinary one, which takes quota. The caller stores the disk.
func TakeBack(tx *store.Tx, d *model.Disk) error {
	if !d.IsSetAside() || d.Deleting {
		return nil
	}

	if err := charge(tx, d); err != nil {
		return err
	}
	d.SetAsideUntil = 0

	return nil
}

// hasExpired reports whether a disk that was set aside has had its time, or has gone with its host.
func hasExpired(r store.Reader, d *model.Disk, now int64) bool {
	_, err := store.Hosts.Get(r, d.HostID)
	return d.IsSetAside() && !d.Deleting && (now >= d.SetAsideUntil || errors.Is(err, store.ErrNotFound))
}

func (r *Reconciler) expire(tx *store.Tx, id string) error {
	tx.Frees()
	d, err := store.Disks.Get(tx, id)
	if err != nil || !hasExpired(tx, d, r.Now()) {
		return store.IgnoreNotFound(err)
	}
	return discard(tx, r.Base, d)
}
