package databackups

import (
	"cmp"
	"context"
	"errors"
	"io"
	"regexp"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/mounts"
	"github.com/pleiad/pleiad/internal/kind/kubeobjects"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/restic"
)

// This file saves what a node reads: the volumes of a cluster.

// volumeBackup is a taking of volumes.
type volumeBackup struct {
	*taking
	job mounts.Job
}

func (t *taking) saveVolumes(ctx context.Context) error {
	v := volumeBackup{t, mounts.Job{Access: t.Nodes, ID: t.backup.ID, ClusterID: t.backup.ClusterID, W: t.w}}
	survey, err := v.job.Survey(ctx)
	if err != nil {
		return err
	}
	if err := v.list(ctx, survey); err != nil {
		return err
	}

	var missing []string
	for _, p := range t.backup.Parts {
		if p.Snapshot == "" {
			missing = append(missing, p.Name)
		}
	}

	for _, group := range survey.Groups(missing) {
		if err := v.saveGroup(ctx, group); err != nil {
			return err
		}
	}
	return nil
}

// list records the volumes to save. A backup that names some takes those, even if their claims ask to be skipped.
func (v volumeBackup) list(ctx context.Context, survey *kubeobjects.Survey) error {
	all, err := Volumes(v.Store, v.backup.ClusterID)
	if err != nil {
		return err
	}

	var parts []model.BackupPart
	for _, d := range all {
		claim, isBound := survey.ClaimOf(d.VolumeID())
		i := slices.IndexFunc(v.backup.Parts, func(p model.BackupPart) bool { return p.DiskID == d.ID })

		switch isChosen := i >= 0 || v.backup.WithCluster && !claim.Skip; {
		case i >= 0 && v.backup.Parts[i].Snapshot != "":
			parts = append(parts, v.backup.Parts[i])
		case isChosen && isBound:
			parts = append(parts, volumePart(d, claim))
		case isChosen: // its claim was deleted, and its policy retains it
			parts = append(parts, volumePart(d, kubeobjects.Claim{Name: d.Name}))
		}
	}

	return v.change(ctx, func(_ *store.Tx, b *model.DataBackup) error {
		b.Parts = append([]model.BackupPart{}, parts...)
		return nil
	})
}

func volumePart(d *model.Disk, claim kubeobjects.Claim) model.BackupPart {
	return model.BackupPart{Name: claim.Name, Role: model.PartVolume, DiskID: d.ID, Flavor: d.Flavor, CapacityGB: d.CapacityGB,
		Block: claim.Block, StorageClass: claim.StorageClass, Handle: d.Handle}
}

// saveGroup keeps the time between the pods' commands short. It only takes snapshots then, and reads the volumes without one.
func (v volumeBackup) saveGroup(ctx context.Context, g kubeobjects.Group) error {
	prepared, err := v.runBefore(ctx, g)
	if err != nil {
		return err
	}

	var later []func() error
	for index, part := range v.backup.Parts {
		if !slices.Contains(g.Claims, part.Name) {
			continue
		}

		save, now, err := v.prepare(ctx, index, prepared)
		if err == nil && now {
			err = save()
		} else if err == nil {
			later = append(later, func() error { return v.tolerate(ctx, part, save()) })
		}
		if err := v.tolerate(ctx, part, err); err != nil {
			return err
		}
	}

	if err := v.finishHooks(ctx, g); err != nil {
		return err
	}
	for _, save := range later {
		if err := save(); err != nil {
			return err
		}
	}

	if err := v.job.Release(ctx, nil); err != nil { // the clean-up tries again
		v.Log.Warn("cannot delete the snapshot of a volume yet", "backup", v.backup.ID, "error", err)
	}
	return ctx.Err()
}

// tolerate turns the failure of one volume into a warning, unless it would hit the others too.
func (v volumeBackup) tolerate(ctx context.Context, part model.BackupPart, err error) error {
	if err == nil || ctx.Err() != nil || errors.Is(err, errOver) || v.isInterrupted(err) {
		return err
	}

	cause := v.Explain(err)
	if slices.Contains([]model.Code{model.CodeBackupStorage, model.CodeStorageFull, model.CodeBackupDamaged}, cause.Code) {
		return err
	}
	return v.warn(ctx, model.Errorf(cause.Code, "volume %s is not saved: %s", part.Name, cause.Message).WithAction("%s", cause.Action))
}

// prepare returns the function that saves a volume. now is set if that reads the volume itself, and not a snapshot.
func (v volumeBackup) prepare(ctx context.Context, index int, prepared bool) (save func() error, now bool, _ error) {
	d, err := v.steady(ctx, v.backup.Parts[index].DiskID)
	if err != nil {
		return nil, false, err
	}

	consistency := func(otherwise string) string {
		switch {
		case len(d.VMs) == 0:
			return model.ConsistencyUnused
		case prepared:
			return model.ConsistencyApplication
		}
		return otherwise
	}

	snapshot, err := v.job.Snapshot(ctx, d)
	if err == nil {
		return func() error { return v.saveSnapshot(ctx, index, consistency(model.ConsistencyCrash), snapshot) }, false, nil
	}

	cause := v.Explain(err)
	switch hasNoRoom := cause.Data["node"] != "" || cause.Code == model.CodeInsufficientCapacity; {
	case d.State != model.DiskAttached, cause.Code != model.CodeUnsupported && !hasNoRoom:
		return nil, false, err
	case v.backup.Parts[index].Block && !prepared:
		return nil, false, model.Errorf(cause.Code, "it is a raw device in use, and can have no snapshot: %s", cause.Message).
			WithAction("give its pod commands that keep it from writing")
	}
	return func() error { return v.saveInUse(ctx, index, consistency(model.ConsistencyNone), d) }, true, nil
}

// steady waits a little while a volume is on its way to a node, or grows.
func (v volumeBackup) steady(ctx context.Context, id string) (*model.Disk, error) {
	waiting, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	_, _ = tasks.Await(waiting, v.Store, store.Disks, id, func(d *model.Disk) bool { // the snapshot says what is still in the way
		return d.GrowingFromGB == 0 && (d.State == model.DiskAttached || len(d.VMs) == 0)
	})
	return store.Lookup(v.Store, store.Disks, id, model.CodeDiskNotFound)
}

func (v volumeBackup) saveSnapshot(ctx context.Context, index int, consistency string, snapshot *model.Disk) error {
	mount, err := v.job.Attach(ctx, snapshot)
	if err != nil {
		return err
	}

	if err := mount.SetRootMode(ctx, v.job.RootMode(ctx, snapshot.SourceID)); err != nil {
		return err
	}
	if err := v.saveMount(ctx, index, consistency, mount, func() error { return nil }); err != nil {
		return err
	}
	return v.job.Detach(ctx, snapshot.ID)
}

func (v volumeBackup) saveInUse(ctx context.Context, index int, consistency string, d *model.Disk) error {
	mount, err := v.job.Find(d.ID)
	if err != nil {
		return err
	}

	return v.saveMount(ctx, index, consistency, mount, func() error {
		if now, err := v.job.Find(d.ID); err != nil || now.Node.ID != mount.Node.ID {
			return model.Errorf(model.CodeConcurrentTask, "it has left node %s during the backup", mount.Node.Name).WithAction("try again")
		}
		return nil
	})
}

// saveMount keeps the snapshot only if confirm accepts it.
func (v volumeBackup) saveMount(ctx context.Context, index int, consistency string, mount mounts.Mount, confirm func() error) error {
	part, incomplete := v.backup.Parts[index], ""
	err := v.savePart(ctx, index, consistency, func(s *restic.Session, l restic.Label, report *restic.Report) (err error) {
		if incomplete, err = mount.BackUp(ctx, s, part.Block, l, report); err != nil {
			return err
		}
		return confirm()
	})

	if err != nil || incomplete == "" {
		return err
	}
	return v.warn(ctx, model.Errorf(model.CodeBackupFailed, "volume %s: %s", part.Name, incomplete).WithAction("take another backup"))
}

// runBefore reports whether the pods have prepared their volumes. A backup without that is better than none.
func (v volumeBackup) runBefore(ctx context.Context, g kubeobjects.Group) (prepared bool, _ error) {
	if len(g.After) > 0 {
		if err := changeWork(ctx, v.w, v.backup.ID, func(w *work) { w.After = append(w.After, g.After...) }); err != nil {
			return false, err
		}
	}

	prepared = len(g.Before) > 0
	for _, hook := range g.Before {
		failure := v.job.Kubectl(ctx, nil, io.Discard, hook.Args...)
		if failure == nil {
			continue
		}

		prepared = false
		if err := v.warn(ctx, hookFailure("before", hook, v.Explain(failure))); err != nil {
			return false, err
		}
	}
	return prepared, nil
}

func (v volumeBackup) finishHooks(ctx context.Context, g kubeobjects.Group) error {
	warnings, err := runAfter(ctx, v.job, g.After)
	for _, warning := range warnings {
		err = errors.Join(err, v.warn(ctx, warning))
	}
	return err
}

// runAfter runs pods' commands, and forgets each that has run. The error is for those that did not reach the cluster.
func runAfter(ctx context.Context, job mounts.Job, hooks []kubeobjects.Hook) (warnings []*model.Error, _ error) {
	for _, hook := range hooks {
		failure := job.Kubectl(ctx, nil, io.Discard, hook.Args...)
		switch cause, _ := errors.AsType[*model.Error](failure); {
		case failure == nil, cause != nil && cause.Code == model.CodeClusterNotFound:
		case cause != nil && cause.Code == model.CodeNodeStepFailed:
			warnings = append(warnings, hookFailure("after", hook, cause))
		default:
			return warnings, failure
		}

		err := changeWork(ctx, job.W, job.ID, func(w *work) {
			w.After = slices.DeleteFunc(w.After, func(h kubeobjects.Hook) bool { return h.Pod == hook.Pod })
		})
		if err != nil {
			return warnings, err
		}
	}
	return warnings, nil
}

// hookFailure leaves out what the command has printed, because viewers can read the warning.
func hookFailure(when string, hook kubeobjects.Hook, cause *model.Error) *model.Error {
	why := cause.Message
	if cause.Code == model.CodeNodeStepFailed {
		why = cmp.Or(exitPattern.FindString(why), "it could not be run, or has not ended in time")
	}

	return model.Errorf(model.CodeNodeStepFailed, "the command of pod %s %s the backup has failed: %s", hook.Pod, when, why).
		WithAction("try it with kubectl exec, and correct the pod's annotation backup.pleiad.io/%s", when)
}

var exitPattern = regexp.MustCompile(`exit code \d+$`)
