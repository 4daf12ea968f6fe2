package mounts

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/volumes"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/restic"
)

// releaseTimeout limits the wait for a scratch disk to leave its node and its host.
const releaseTimeout = 3 * time.Minute

func (j Job) disks() *disks.Service {
	return &disks.Service{Base: j.Base, Writer: j.W, Ledger: j.Ledger}
}

func (j Job) vms() *vms.Service { return &vms.Service{Base: j.Base, Writer: j.W, Ledger: j.Ledger} }

// Snapshot returns a scratch disk with what a volume contains now.
func (j Job) Snapshot(ctx context.Context, of *model.Disk) (*model.Disk, error) {
	d := disks.NewScratch(j.Base, of.ProjectID, model.Scratch{JobID: j.ID, ClusterID: j.ClusterID, Free: true})
	if _, err := j.disks().Copy(ctx, of, d); err != nil {
		return nil, err
	}
	return j.created(ctx, d.ID)
}

// Blank creates a scratch disk on the host of a node.
func (j Job) Blank(ctx context.Context, d *model.Disk) (*model.Disk, error) {
	all, err := j.nodes()
	if err != nil {
		return nil, err
	}

	var where placement.Node
	for _, n := range all {
		if hasWorkers := all[len(all)-1].Pool != ""; n.Pool != "" || !hasWorkers {
			where.Hosts = append(where.Hosts, n.HostID)
		}
	}
	where.Follows = !slices.ContainsFunc(where.Hosts, func(id string) bool {
		h, err := store.Hosts.Get(j.Store, id)
		return err == nil && h.State == model.HostReady
	})

	if _, err := j.disks().Create(ctx, d, where); err != nil {
		return nil, err
	}
	return j.created(ctx, d.ID)
}

func (j Job) created(ctx context.Context, id string) (*model.Disk, error) {
	d, err := tasks.Await(ctx, j.Store, store.Disks, id, func(d *model.Disk) bool { return d.State != model.DiskCreating })
	switch {
	case err != nil:
		return nil, err
	case d == nil:
		return nil, model.Errorf(model.CodeDiskNotFound, "the temporary disk is gone").WithAction("try again")
	case d.Error != nil:
		return nil, cmp.Or[error](j.release(ctx, d), d.Error)
	}
	return d, nil
}

// Attach gives a scratch disk to a node. It prefers one that needs no copy, and then a worker, so that etcd keeps its disk to itself.
func (j Job) Attach(ctx context.Context, d *model.Disk) (Mount, error) {
	all, err := j.nodes()
	if err != nil {
		return Mount{}, err
	}

	near := ledger.HostsOf(j.Store, d)
	rank := func(n *model.VM) (rank int) {
		hasRoom := len(vms.VolumesOf(j.Store, n)) < model.MaxNodeVolumes
		for _, good := range []bool{hasRoom, slices.Contains(near, n.HostID), !n.Leaving, n.Pool != ""} {
			if rank *= 2; good {
				rank++
			}
		}
		return rank
	}
	node := slices.MaxFunc(all, func(a, b *model.VM) int { return rank(a) - rank(b) })

	err = tasks.Run(ctx, j.Store, func() (*model.Task, error) {
		return j.vms().Attach(ctx, j.ClusterID, node.ID, volumes.Attachment(d.ID))
	})
	if err != nil {
		return Mount{}, err
	}
	return j.Find(d.ID)
}

// Find returns where a node has a disk.
func (j Job) Find(diskID string) (Mount, error) {
	all, err := j.nodes()
	if err != nil {
		return Mount{}, err
	}

	for _, n := range all {
		if at := n.Persistent(diskID); at != nil && at.State == model.DiskAttached {
			return Mount{Job: j, Node: n, at: *at}, nil
		}
	}
	return Mount{}, model.Errorf(model.CodeNodeNotReporting, "no node that answers has the volume").WithAction("try again")
}

// RootMode returns the mode of a volume's top folder in a system container, or "" if no such node has it. LXD resets that
// mode in a copy.
func (j Job) RootMode(ctx context.Context, diskID string) string {
	m, err := j.Find(diskID)
	if err != nil || m.at.Serial != "" {
		return ""
	}

	var out restic.Complaint // it keeps only a little
	if j.run(ctx, m.Node, nil, &out, "stat", "--format=0%04a", m.at.Path) != nil {
		return ""
	}
	return strings.TrimSpace(out.String())
}

// SetRootMode gives a copy the result of RootMode.
func (m Mount) SetRootMode(ctx context.Context, mode string) error {
	if mode == "" || m.at.Serial != "" {
		return nil
	}
	return m.run(ctx, m.Node, nil, io.Discard, "chmod", "--", mode, m.at.Path)
}

// Detach takes a scratch disk from its node, if it has one.
func (j Job) Detach(ctx context.Context, diskID string) error {
	return tasks.Run(ctx, j.Store, func() (*model.Task, error) {
		d, err := store.Disks.Get(j.Store, diskID)
		if err != nil || len(d.VMs) == 0 {
			return nil, store.IgnoreNotFound(err)
		}

		v, err := store.VMs.Get(j.Store, d.VMs[0])
		if err == nil && v.Deleting { // the deletion detaches it
			_, err = tasks.Await(ctx, j.Store, store.VMs, v.ID, tasks.UntilGone)
			return nil, err
		}
		return j.vms().Detach(ctx, j.ClusterID, d.VMs[0], diskID)
	})
}

// Release deletes the job's scratch disks, and ends its holds. If keep is not nil, it selects disks that stay.
func (j Job) Release(ctx context.Context, keep func(*model.Disk) bool) error {
	all, err := disks.OfJob(j.Store, j.ID)
	for _, d := range all {
		if keep == nil || !keep(d) {
			err = errors.Join(err, j.release(ctx, d))
		}
	}
	return err
}

func (j Job) release(ctx context.Context, d *model.Disk) error {
	ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
	defer cancel()

	isScratch := d.Scratch.JobID == j.ID
	if isScratch {
		if err := j.Detach(ctx, d.ID); err != nil {
			return err
		}
	}

	if err := j.W.Update(ctx, func(tx *store.Tx) error { return disks.Release(tx, d.ID, j.ID) }); err != nil || !isScratch {
		return err
	}

	// From here on, the reconciler of disks is in charge. Waiting only keeps the disk from outlasting the job's task.
	_, err := tasks.Await(ctx, j.Store, store.Disks, d.ID, func(d *model.Disk) bool {
		return model.ConditionOf(d.Conditions, hosts.ConditionDeleted).Status == "False"
	})
	return err
}
