package datarestores

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/undo"
	"github.com/pleiad/pleiad/internal/control/cluster/databackups"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/kind/kubeobjects"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// This file has the restore of a persistent disk, whose steps the restores of VMs and volumes share.

func (q *request) beginDisk(ctx context.Context) error {
	if err := q.checkProject(); err != nil {
		return err
	}
	if q.restore.Copy {
		if err := model.ValidateName("name", q.spec.Name); err != nil {
			return err
		}
	}

	parts, err := q.chosen()
	if err != nil {
		return err
	}
	if _, err := q.placeDisk(q.restore, q.details.Platform); err != nil {
		return err
	}

	return q.Update(ctx, func(tx *store.Tx) error {
		part, err := q.planDisk(tx, parts[0], "")
		if err != nil {
			return err
		}

		part.Target = cmp.Or(q.spec.Name, part.Target)
		q.restore.Parts = []model.RestoredPart{part}
		if err := databackups.CheckQuota(tx, q.restore.ProjectID, q.restore.Parts, quota.Set{}); err != nil {
			return err
		}
		return q.store(tx, part.Replaces != "")
	})
}

// planDisk finds the disk that a part replaces. That may be attached only to the VM with this id.
func (q *request) planDisk(tx *store.Tx, saved model.BackupPart, vmID string) (model.RestoredPart, error) {
	part := model.RestoredPart{BackupPart: saved, Target: saved.Name}
	if q.restore.Copy {
		return part, nil
	}

	part.StandsFor = cmp.Or(q.details.Disks[saved.DiskID].Handle, saved.DiskID)
	d, err := q.original(tx, part)
	switch {
	case d == nil:
		return part, err
	case d.ClusterID != "" || d.Snapshot:
		return part, model.Errorf(model.CodeInvalidOperation, "disk %s is a snapshot or a cluster's volume, which this backup cannot replace", d.Name).
			WithAction("restore it as a copy, with --name")
	case len(d.VMs) > 0 && d.VMs[0] != vmID:
		return part, disks.StateError(d, model.OpRestoreData, "a VM uses it").With("vm", d.VMs[0]).
			WithAction("detach it with 'pleiad vm detach-disk %s --disk %s', or restore it as a copy, with --name", d.VMs[0], d.ID)
	}

	part.Replaces = d.ID
	return part, nil
}

// original returns the disk of a part, or the one that an earlier restore has created for it. It returns nil if there is neither.
func (q *request) original(tx *store.Tx, part model.RestoredPart) (*model.Disk, error) {
	all, _, err := store.Disks.List(tx, store.Query{Index: "handle", Value: store.Key("", part.StandsFor)})
	if d, err := store.Disks.Get(tx, part.DiskID); err == nil {
		all = append(all, d)
	}

	for _, d := range slices.Backward(all) {
		if d.ProjectID == q.restore.ProjectID && !d.Deleting {
			return d, nil
		}
	}
	return nil, err
}

// hostsFor returns those that can read the images in a backup.
func hostsFor(r store.Reader, p databackups.Platform) (ids []string, _ error) {
	all, _, err := store.Hosts.List(r, store.Query{})
	for _, h := range all {
		if databackups.PlatformOf(h) == p && h.Answers() {
			ids = append(ids, h.ID)
		}
	}
	return ids, err
}

// placeDisk returns where a restore may create a disk.
func (c *Core) placeDisk(r *model.DataRestore, p databackups.Platform) (node placement.Node, _ error) {
	if r.HostID != "" {
		return placement.Node{Hosts: []string{r.HostID}, Follows: true}, nil
	}

	near := ledger.Locality{Store: c.Store, ProjectID: r.ProjectID, Node: &node}
	if err := near.Near(r.Affinities, "vm", "datastore", "host", "availabilityZone"); err != nil {
		return node, err
	}

	hosts, err := hostsFor(c.Store, p)
	if err != nil {
		return node, err
	}
	err = node.Restrict(hosts)
	return node, err
}

func (j *job) restoreDisk(ctx context.Context) error {
	if j.r.Replacing {
		return nil
	}
	if err := j.fetch(ctx, j.importDisk); err != nil {
		return err
	}

	var last *model.DataBackup
	if d := j.readable(j.r.Parts[0]); d != nil {
		last = j.NewOfDisk(d)
	}
	if err := j.backUpFirst(ctx, last); err != nil {
		return err
	}

	policy, err := undo.Now(ctx, j.Base)
	if err != nil {
		return err
	}
	return j.change(ctx, func(tx *store.Tx, r *model.DataRestore) error {
		r.Replacing = true
		return j.putInPlace(tx, r, &r.Parts[0], policy)
	})
}

// readable returns the disk that a part replaces, if its host answers.
func (j *job) readable(part model.RestoredPart) *model.Disk {
	d, err := store.Disks.Get(j.Store, part.Replaces)
	if err != nil || !j.answers(d.HostID) {
		return nil
	}
	return d
}

func (j *job) answers(hostID string) bool {
	h, err := store.Hosts.Get(j.Store, hostID)
	return err == nil && h.Answers()
}

// fetch gives each part a scratch disk with its contents. fill creates the disk from its record.
func (j *job) fetch(ctx context.Context, fill func(context.Context, *model.Disk, model.RestoredPart) error) error {
	for i, part := range j.r.Parts {
		if part.FilledID != "" || part.Done {
			continue
		}

		d := disks.NewScratch(j.Base, j.r.ProjectID, model.Scratch{JobID: j.r.ID, ClusterID: j.r.ClusterID, Free: part.Replaces != ""})
		d.Flavor, d.CapacityGB = part.Flavor, part.CapacityGB
		if part.Replaces != "" {
			original, err := store.Lookup(j.Store, store.Disks, part.Replaces, model.CodeDiskNotFound)
			if err != nil {
				return err
			}
			if original.CapacityGB < part.CapacityGB {
				return model.Errorf(model.CodeInvalidEntity, "%s has %d GB, and its backup %d", part.Target, original.CapacityGB, part.CapacityGB).
					WithAction("enlarge it, or restore the backup as a copy, with --name")
			}
			d.Flavor, d.CapacityGB = original.Flavor, original.CapacityGB
		}

		if err := fill(ctx, d, part); err != nil {
			return err
		}

		err := j.change(ctx, func(_ *store.Tx, r *model.DataRestore) error {
			r.Parts[i].FilledID = d.ID
			return nil
		})
		if err != nil {
			return err
		}
	}

	if j.r.VMID != "" { // its own disks follow
		return nil
	}
	return j.show(ctx, model.StepFetchData, model.TaskCompleted, "")
}

func (j *job) importDisk(ctx context.Context, d *model.Disk, part model.RestoredPart) error {
	where, err := j.placeDisk(j.r, j.details.Platform)
	if err != nil {
		return err
	}

	d.Scratch.Imported = true
	if _, err := (&disks.Service{Base: j.Base, Writer: j.w, Ledger: j.Ledger}).Create(ctx, d, where); err != nil {
		return err
	}
	if err := j.awaitRoom(ctx, d.ID); err != nil {
		return err
	}

	var ownErr error // drivers would present it as one of their host
	err = j.VMs.Disks.Import(ctx, j.w, d.ID, part.CapacityGB, func(w io.Writer) error {
		ownErr = j.dump(ctx, model.StepFetchData, part.BackupPart, w)
		return ownErr
	})
	return preferOwn(ownErr, err)
}

// preferOwn returns the error of reading a backup, if that is the cause of a host's.
func preferOwn(own, ofHost error) error {
	if _, forUsers := errors.AsType[*model.Error](own); forUsers {
		return own
	}
	return ofHost
}

// awaitRoom waits until the deleted disks that have given way to a new one are gone.
func (j *job) awaitRoom(ctx context.Context, diskID string) error {
	d, err := store.Disks.Get(j.Store, diskID)
	for err == nil && ledger.AwaitsPurge(j.Store, d.HostID, d.Datastore) && retry.Pause(ctx, ledger.RoomInterval) {
	}
	return cmp.Or(err, ctx.Err())
}

// putInPlace gives the original the contents of a part's scratch disk, or makes that a disk of its own.
func (j *job) putInPlace(tx *store.Tx, r *model.DataRestore, part *model.RestoredPart, policy undo.Policy) error {
	if part.Done {
		return nil
	}
	part.Done = true

	filled, err := store.Lookup(tx, store.Disks, part.FilledID, model.CodeDiskNotFound)
	if err != nil {
		return err
	}
	if part.Replaces == "" {
		return j.adopt(tx, r, *part, filled)
	}

	d, err := store.Disks.Get(tx, part.Replaces)
	if err != nil || d.Deleting {
		return model.Errorf(model.CodeConcurrentTask, "%s was deleted during the restore", part.Target).WithAction("try again")
	}

	var kept model.Undo
	if !j.isBackedUp(d.ID) {
		kept = policy.ForDisk(tx, filled)
	}
	return disks.Swap(tx, d, filled, kept)
}

func (j *job) isBackedUp(diskID string) bool {
	last, err := store.DataBackups.Get(j.Store, j.r.LastBackupID)
	return err == nil && slices.ContainsFunc(last.Saved(), func(p model.BackupPart) bool { return p.DiskID == diskID })
}

func (j *job) adopt(tx *store.Tx, r *model.DataRestore, part model.RestoredPart, d *model.Disk) error {
	d.Scratch, d.Handle = model.Scratch{}, part.StandsFor
	if r.ClusterID != "" {
		cl, err := store.Lookup(tx, store.Clusters, r.ClusterID, model.CodeClusterNotFound)
		if err != nil || cl.State == model.ClusterPendingDelete {
			return cmp.Or[error](err, errClusterDeleted)
		}

		d.Name, d.Claim = kubeobjects.VolumeName(d.ID), cl.Name+"/"+part.Target
		d.SetCluster(cl)
		return store.Disks.Put(tx, d)
	}

	saved := j.details.Disks[part.DiskID]
	d.Name, d.Tags, d.Protected, d.FormerOwners = part.Target, saved.Tags, saved.Protected, saved.FormerOwners
	if !r.Copy {
		d.DeletionProtection, d.BackupSchedule = saved.DeletionProtection, saved.BackupSchedule
	}
	return store.Disks.Put(tx, d)
}
