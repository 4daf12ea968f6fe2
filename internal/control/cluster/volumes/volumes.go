// Package volumes serves the storage drivers of clusters. A cluster sees only its own volumes and
// nodes. Each operation names the wanted state and waits for it, so a driver can repeat any call.
package volumes

import (
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/disks"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/control/tenant/tenancy"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// mountDir has the volumes of a node that is a system container.
const mountDir = "/var/lib/pleiad-volumes/"

var claimPattern = regexp.MustCompile(`^([a-z0-9-]{1,63}/[a-z0-9.-]{1,253})?$`)

// Service carries out the requests of clusters.
type Service struct {
	tasks.Base
	Disks   *disks.Service
	VMs     *vms.Service
	Tenancy *tenancy.Service
}

// List returns a cluster's usable volumes and snapshots, sorted by id.
func (s *Service) List(cl *model.Cluster) ([]model.Volume, error) {
	all, _, err := store.Disks.List(s.Store, store.Query{Index: "clusterId", Value: cl.ID})
	list := []model.Volume{}
	for _, d := range all {
		if !d.Deleting && !d.IsDataDisk() && (d.State == model.DiskAttached || d.State == model.DiskDetached) {
			list = append(list, s.present(d))
		}
	}
	return list, err
}

func (s *Service) get(cl *model.Cluster, id string) (model.Volume, error) {
	d, err := Find(s.Store, cl.ID, id)
	if err != nil {
		return model.Volume{}, err
	}
	return s.present(d), nil
}

func (s *Service) present(d *model.Disk) model.Volume {
	out := model.Volume{ID: d.VolumeID(), CreatedTime: d.CreatedTime, Snapshot: d.Snapshot, SourceID: d.SourceID}
	out.CapacityGB = cmp.Or(d.GrowingFromGB, d.CapacityGB)
	for _, id := range d.VMs {
		if v, err := store.VMs.Get(s.Store, id); err == nil {
			if at := v.Persistent(d.ID); at != nil && at.State == model.DiskAttached {
				out.Node, out.Serial, out.Path = v.Name, at.Serial, at.Path
			}
		}
	}
	return out
}

// Create returns the volume or snapshot with the spec's name, and creates it if necessary.
func (s *Service) Create(ctx context.Context, cl *model.Cluster, spec model.VolumeCreateSpec) (model.Volume, error) {
	var id string
	if d, err := store.Disks.Find(s.Store, "name", store.Key(cl.ID, spec.Name)); err == nil && !d.IsDataDisk() {
		id = d.ID
	} else {
		task, err := s.beginCreate(ctx, cl, spec)
		if err != nil {
			return model.Volume{}, err
		}
		id = task.Entity.ID
	}
	d, err := tasks.Await(ctx, s.Store, store.Disks, id, func(d *model.Disk) bool { return d.State != model.DiskCreating && !d.Deleting })
	switch {
	case err != nil:
		return model.Volume{}, err
	case d == nil:
		return model.Volume{}, model.Errorf(model.CodeConcurrentTask, "volume %s was deleted in the meantime", spec.Name).WithAction("try again")
	case d.State == model.DiskError: // the cluster never learns its id, and could not delete it
		return model.Volume{}, cmp.Or[error](s.Delete(ctx, cl, id), d.Error)
	}
	return s.present(d), nil
}

func (s *Service) beginCreate(ctx context.Context, cl *model.Cluster, spec model.VolumeCreateSpec) (*model.Task, error) {
	if cl.Warm { // the disk would stay in the pool's project
		return nil, model.Errorf(model.CodeStateError, "cluster %s is in a warm pool", cl.Name).WithAction("try again after it has been claimed")
	}
	if !claimPattern.MatchString(spec.Claim) {
		return nil, model.Errorf(model.CodeInvalidEntity, "claim must be NAMESPACE/NAME (was %q)", model.Clip(spec.Claim))
	}
	if err := checkCapacity(spec.CapacityGB); err != nil && (spec.CapacityGB != 0 || spec.SourceID == "") {
		return nil, err
	}
	d := &model.Disk{
		Meta: s.NewMeta(disks.Kind, spec.Name), ProjectID: cl.ProjectID, ClusterID: cl.ID, ClusterName: cl.Name,
		Flavor: spec.Flavor, CapacityGB: spec.CapacityGB, Snapshot: spec.Snapshot,
	}
	if spec.Claim != "" {
		d.Claim = cl.Name + "/" + spec.Claim
	}
	if spec.SourceID != "" || spec.Snapshot {
		source, err := Find(s.Store, cl.ID, spec.SourceID)
		if err != nil {
			return nil, err
		}
		d.CapacityGB = max(d.CapacityGB, source.CapacityGB)
		return s.Disks.Copy(ctx, source, d)
	}
	if d.Flavor == "" {
		d.Flavor = disks.VolumeFlavor().Name
		if err := s.ensureDefaultFlavor(ctx); err != nil {
			return nil, err
		}
	}
	nodes, err := s.nodes(cl, spec.Node)
	if err != nil {
		return nil, err
	}
	return s.Disks.Create(ctx, d, placement.Node{Hosts: s.hostsFor(nodes)})
}

func checkCapacity(capacityGB int) error {
	if capacityGB < 1 || capacityGB > model.MaxDiskGB {
		return model.Errorf(model.CodeInvalidEntity, "capacityGb must be between 1 and %d (was %d)", model.MaxDiskGB, capacityGB)
	}
	return nil
}

func (s *Service) ensureDefaultFlavor(ctx context.Context) error {
	_, err := s.Tenancy.CreateFlavor(ctx, disks.VolumeFlavor())
	return ignore(err, model.CodeNameTaken)
}

// nodes returns the cluster's node with that name, or all its nodes if name is empty.
func (s *Service) nodes(cl *model.Cluster, name string) ([]*model.VM, error) {
	all, _, err := store.VMs.List(s.Store, store.Query{Index: "clusterId", Value: cl.ID})
	var found []*model.VM
	for _, v := range all {
		if v.Pool != model.ServiceGroup && (name == "" || v.Name == name) { // other clusters may rely on service nodes
			found = append(found, v)
		}
	}
	if err == nil && len(found) == 0 {
		err = model.Errorf(model.CodeVMNotFound, "the cluster has no node %q", model.Clip(name))
	}
	return found, err
}

// hostsFor returns the hosts on which a volume for one of the nodes may be created. If there are
// workers, it leaves out the hosts from which the volume could reach none of them.
func (s *Service) hostsFor(nodes []*model.VM) []string {
	var all, workers []string
	for _, v := range nodes {
		all = append(all, v.HostID)
		if v.Pool != "" {
			workers = append(workers, v.HostID)
		}
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(from string) bool {
		reaches := func(to string) bool { return from == to || s.disksMove(from, to) }
		return len(workers) > 0 && !slices.ContainsFunc(workers, reaches)
	})
}

func (s *Service) disksMove(fromID, toID string) bool {
	from, err1 := store.Hosts.Get(s.Store, fromID)
	to, err2 := store.Hosts.Get(s.Store, toID)
	return err1 == nil && err2 == nil && from.SameHypervisor(to) &&
		from.Facts.Supports(model.CapabilityDiskMoves) && to.Facts.Supports(model.CapabilityDiskMoves)
}

// Delete deletes a detached volume or a snapshot.
func (s *Service) Delete(ctx context.Context, cl *model.Cluster, id string) error {
	d, err := Find(s.Store, cl.ID, id)
	if err == nil && !d.Deleting {
		_, err = s.Disks.Delete(ctx, cl.ID, d.ID)
	}
	if err != nil {
		return err
	}
	_, err = tasks.Await(ctx, s.Store, store.Disks, d.ID, tasks.UntilGone)
	return err
}

// Resize makes a volume at least as large as requested.
func (s *Service) Resize(ctx context.Context, cl *model.Cluster, id string, op model.DiskResizeOperation) (model.Volume, error) {
	if err := checkCapacity(op.CapacityGB); err != nil {
		return model.Volume{}, err
	}
	if v, err := s.get(cl, id); err != nil || v.CapacityGB >= op.CapacityGB {
		return v, err
	}
	if err := tasks.Run(ctx, s.Store, func() (*model.Task, error) {
		return s.Disks.Resize(ctx, cl.ID, diskID(s.Store, cl.ID, id), op.CapacityGB)
	}); err != nil {
		return model.Volume{}, err
	}
	return s.get(cl, id)
}

// Attach attaches a volume to a node, and moves it to the node's host if necessary.
func (s *Service) Attach(ctx context.Context, cl *model.Cluster, id string, to model.VolumeAttachment) (model.Volume, error) {
	if to.Node == "" {
		return model.Volume{}, model.Errorf(model.CodeInvalidEntity, "node must be given")
	}
	err := tasks.Run(ctx, s.Store, func() (*model.Task, error) {
		if v, err := s.get(cl, id); err != nil || v.Node == to.Node {
			return nil, err
		}
		nodes, err := s.nodes(cl, to.Node)
		if err != nil {
			return nil, err
		}
		return s.VMs.Attach(ctx, cl.ID, nodes[0].ID, Attachment(diskID(s.Store, cl.ID, id)))
	})
	if err != nil {
		return model.Volume{}, err
	}
	return s.get(cl, id)
}

// Detach detaches a volume if the named node has it, or from any node if none is named.
func (s *Service) Detach(ctx context.Context, cl *model.Cluster, id string, from model.VolumeAttachment) (model.Volume, error) {
	err := tasks.Run(ctx, s.Store, func() (*model.Task, error) {
		d, err := Find(s.Store, cl.ID, id)
		if err != nil || len(d.VMs) == 0 {
			return nil, err
		}
		v, err := store.VMs.Get(s.Store, d.VMs[0])
		switch {
		case err != nil || from.Node != "" && v.Name != from.Node:
			return nil, store.IgnoreNotFound(err)
		case v.Deleting: // the deletion detaches it
			_, err := tasks.Await(ctx, s.Store, store.VMs, v.ID, tasks.UntilGone)
			return nil, err
		}
		return s.VMs.Detach(ctx, cl.ID, v.ID, d.ID)
	})
	if err != nil {
		return model.Volume{}, err
	}
	return s.get(cl, id)
}

func ignore(err error, code model.Code) error {
	if errors.Is(err, model.ErrorOf(code)) {
		return nil
	}
	return err
}
