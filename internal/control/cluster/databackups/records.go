package databackups

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/repositories"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Details is the part of a backup's record that users never see.
type Details struct {
	BackupID string `json:"id"`
	// VM and Disks are the records that the source had.
	VM    *model.VM              `json:"vm,omitempty"`
	Disks map[string]*model.Disk `json:"disks,omitempty"`
	// Notes and Platform are for the host that loads a VM or a disk.
	Notes    hypervisor.Notes `json:"notes,omitempty"`
	Platform Platform         `json:"platform,omitzero"`
}

// Platform is what hosts must share to read each other's images.
type Platform struct {
	Driver       string `json:"driver"`
	Isolation    string `json:"isolation,omitempty"`
	Architecture string `json:"architecture,omitempty"`
}

// PlatformOf returns that of a host.
func PlatformOf(h *model.Host) Platform {
	return Platform{h.Driver, string(h.Facts.Isolation), h.Facts.Architecture}
}

// AllDetails has them by the id of their backup.
var AllDetails = store.NewCollection("data-backup-details", store.Schema[Details]{ID: func(d *Details) string { return d.BackupID }})

// Core holds the dependencies that Service and Reconciler share. It has no writer.
type Core struct {
	tasks.Base
	Repositories *repositories.Registry
	// Ended is called in the transaction that ends the backup of a cluster's volumes. cause is nil if some are saved.
	Ended func(tx *store.Tx, b *model.DataBackup, cause *model.Error) error
}

// New returns the record of a backup that has not begun. stem begins its name.
func (c *Core) New(projectID string, source model.Meta, stem string) *model.DataBackup {
	name := fmt.Sprintf("%.47s-%s", stem, c.Clock().UTC().Format("20060102-150405"))
	return &model.DataBackup{
		Meta: c.NewMeta(model.KindDataBackup, name), State: model.StateCreating, ProjectID: projectID,
		SourceKind: source.Kind, SourceID: source.ID, SourceName: source.Name, Parts: []model.BackupPart{},
	}
}

// NewOfDisk is like New, for a persistent disk or one volume.
func (c *Core) NewOfDisk(d *model.Disk) *model.DataBackup {
	if !d.IsVolume() {
		return c.New(d.ProjectID, d.Meta, d.Name)
	}

	b := c.New(d.ProjectID, d.Meta, strings.ReplaceAll(path.Base(cmp.Or(d.Claim, d.Name)), ".", "-"))
	b.ClusterID, b.SourceName = d.ClusterID, cmp.Or(d.Claim, d.Name)
	b.Parts = []model.BackupPart{{DiskID: d.ID, Name: d.Name, Role: model.PartVolume}}
	return b
}

// Begin stores a new backup.
func Begin(tx *store.Tx, b *model.DataBackup) error {
	p, err := store.Lookup(tx, store.Projects, b.ProjectID, model.CodeProjectNotFound)
	if err != nil {
		return err
	}

	b.TenantID = p.TenantID
	return store.DataBackups.Put(tx, b)
}

// Of returns the backups of a cluster, a VM or a disk, newest first.
func Of(r store.Reader, ownerID string) ([]*model.DataBackup, error) {
	all, _, err := store.DataBackups.List(r, store.Query{Index: "ownerId", Value: ownerID})
	all = slices.Clone(all)
	slices.SortFunc(all, func(a, b *model.DataBackup) int { return strings.Compare(b.ID, a.ID) })
	return all, err
}

// IsRunning reports whether a backup has not ended.
func IsRunning(b *model.DataBackup) bool { return b.State == model.StateCreating }

// Volumes returns those of a cluster that a backup saves.
func Volumes(r store.Reader, clusterID string) ([]*model.Disk, error) {
	all, _, err := store.Disks.List(r, store.Query{Index: "clusterId", Value: clusterID})
	return slices.DeleteFunc(slices.Clone(all), func(d *model.Disk) bool {
		return !d.IsVolume() || d.Snapshot || d.Deleting || d.State != model.DiskAttached && d.State != model.DiskDetached
	}), err
}

// Remove deletes a backup, if it exists. One that is running fails with the cause. The error is StateError while it is being restored.
func (c *Core) Remove(tx *store.Tx, id string, cause *model.Error) error {
	if restores, _, err := store.DataRestores.List(tx, store.Query{Index: "backupId", Value: id}); err != nil {
		return err
	} else if len(restores) > 0 {
		return model.Errorf(model.CodeStateError, "the backup is being restored").WithAction("wait with 'pleiad task monitor %s'", restores[0].ID)
	}

	b, err := store.DataBackups.Get(tx, id)
	switch {
	case err != nil:
		return store.IgnoreNotFound(err)
	case IsRunning(b):
		if err := c.end(tx, b, cause); err != nil {
			return err
		}
	case b.DeletionProtection:
		return errProtected(b)
	}

	if err := repositories.Forget(tx, b, IsRunning(b) || cause != nil); err != nil {
		return err
	}
	if err := store.IgnoreNotFound(AllDetails.Delete(tx, id)); err != nil {
		return err
	}
	return store.DataBackups.Delete(tx, id)
}

func errProtected(b *model.DataBackup) error {
	if b.SourceKind == "vm" {
		return model.DeletionProtected("backup", "'pleiad vm backup unprotect %s'", b.Meta)
	}
	return model.DeletionProtected("backup", "'pleiad disk backup unprotect %s'", b.Meta)
}

// end records the outcome of a backup in its task and its source. A nil cause means that it has saved something.
func (c *Core) end(tx *store.Tx, b *model.DataBackup, cause *model.Error) error {
	if b.WithCluster {
		return c.Ended(tx, b, cause)
	}

	if err := c.endTask(tx, b, cause); err != nil {
		return err
	}
	if cause != nil && cause.Code == model.CodeTaskCanceled && !b.Scheduled {
		return nil
	}

	outcome := model.BackupOutcome{Time: c.Now(), Error: cause}
	return changeSource(tx, b.SourceKind, b.SourceID, func(_ *model.DataSchedule, last *model.BackupOutcome) { *last = outcome })
}

// endTask leaves alone the task of a restore, which has only waited for the backup.
func (c *Core) endTask(tx *store.Tx, b *model.DataBackup, cause *model.Error) error {
	if b.Precedes != "" {
		return ChangeTask(tx, b.TaskID, func(t *model.Task) {
			i := slices.IndexFunc(t.Steps, func(s model.Step) bool { return s.Operation == model.StepLastBackup })
			if cause != nil && i >= 0 {
				t.Steps[i].Warnings = append(t.Steps[i].Warnings, *cause)
			}
		})
	}

	return ChangeTask(tx, b.TaskID, func(t *model.Task) {
		t.Steps[0].Warnings = b.Warnings
		if cause == nil {
			tasks.SetStep(t, model.OpBackUpData, model.TaskCompleted, Summary(b), nil, c.Now())
		}
		tasks.End(t, cause, c.Now())
	})
}

// Summary says how much a backup has saved.
func Summary(b *model.DataBackup) string {
	return fmt.Sprintf("%s, of which %s are new in the storage", Bytes(b.Size), Bytes(b.AddedSize))
}

// Bytes returns a size for people.
func Bytes(n int64) string { return humanize.IBytes(uint64(max(n, 0))) }

// ChangeTask changes a task, unless it is missing or has ended.
func ChangeTask(tx *store.Tx, id string, change func(*model.Task)) error {
	if id == "" {
		return nil
	}

	t, err := store.Tasks.Get(tx, id)
	if err != nil || t.State.Finished() {
		return store.IgnoreNotFound(err)
	}

	change(t)
	return store.Tasks.Put(tx, t)
}

// changeSource changes the fields for backups in a VM or a disk, if that still exists.
func changeSource(tx *store.Tx, kind, id string, change func(*model.DataSchedule, *model.BackupOutcome)) error {
	if kind == "vm" {
		v, err := store.VMs.Get(tx, id)
		if err != nil {
			return store.IgnoreNotFound(err)
		}

		change(&v.BackupSchedule, &v.LastBackup)
		return store.VMs.Put(tx, v)
	}

	d, err := store.Disks.Get(tx, id)
	if err != nil {
		return store.IgnoreNotFound(err)
	}

	change(&d.BackupSchedule, &d.LastBackup)
	return store.Disks.Put(tx, d)
}
