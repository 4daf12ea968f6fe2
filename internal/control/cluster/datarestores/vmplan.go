package datarestores

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/cluster/databackups"
	"github.com/pleiad/pleiad/internal/control/infra/moves"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// beginVM creates the record of a new VM, or makes the restore the task of the original.
func (q *request) beginVM(ctx context.Context) error {
	if err := q.checkProject(); err != nil {
		return err
	}

	hosts, err := hostsFor(q.Store, q.details.Platform)
	if err != nil {
		return err
	}

	original, err := q.originalVM()
	if err != nil {
		return err
	}
	if original == nil {
		return q.beginNewVM(ctx, hosts)
	}

	if _, err := q.placeVM(original, q.restore, q.details.Platform); err != nil {
		return err
	}
	return q.Update(ctx, func(tx *store.Tx) error {
		v, err := vms.Claim(tx, original.ID, q.restore.ID)
		if err != nil {
			return err
		}

		q.restore.Start = v.State == model.VMStarted
		return q.storeVM(tx, v, quota.Set{})
	})
}

// originalVM returns nil if the restore makes a copy, or if neither the VM nor a restored one exists.
func (q *request) originalVM() (*model.VM, error) {
	all, _, err := store.VMs.List(q.Store, store.Query{Index: "projectId", Value: q.restore.ProjectID})
	for _, v := range slices.Backward(all) {
		if v.Identity() == q.details.VM.Identity() && !v.Deleting && !q.restore.Copy {
			return v, nil
		}
	}
	return nil, err
}

// beginNewVM leaves out the user data, because cloud-init sets the guest up for its new addresses, and would run it again.
func (q *request) beginNewVM(ctx context.Context, hosts []string) error {
	saved := q.details.VM
	spec := model.VMCreateSpec{
		Name: cmp.Or(q.spec.Name, saved.Name), Flavor: saved.Flavor, SourceImageID: saved.SourceImageID,
		Tags: saved.Tags, Metadata: saved.Metadata, Environment: saved.Environment, Affinities: q.spec.Affinities,
		AllowedSources: saved.AllowedSources,
	}

	for _, d := range saved.AttachedDisks {
		if d.Kind == model.FlavorEphemeralDisk {
			spec.AttachedDisks = append(spec.AttachedDisks,
				model.AttachedDiskCreateSpec{Name: d.Name, Kind: d.Kind, Flavor: d.Flavor, CapacityGB: d.CapacityGB, BootDisk: d.BootDisk})
		}
	}
	for _, n := range saved.Networks {
		if _, err := store.Subnets.Get(q.Store, n.SubnetID); err == nil && saved.ProjectID == q.restore.ProjectID {
			spec.Subnets = append(spec.Subnets, n.SubnetID)
		}
	}

	service := &vms.Service{Base: q.Base, Writer: q.Writer, Ledger: q.Ledger}
	return service.CreateLoading(ctx, vms.Loading{ProjectID: q.restore.ProjectID, Spec: spec, Hosts: hosts, Complete: q.completeNewVM})
}

func (q *request) completeNewVM(tx *store.Tx, v *model.VM) error {
	v.TaskID, q.restore.NewVM = q.restore.ID, true
	if saved := q.details.VM; !q.restore.Copy {
		v.Lineage, v.DeletionProtection, v.BackupSchedule = saved.Identity(), saved.DeletionProtection, saved.BackupSchedule
		q.restore.Start = saved.State == model.VMStarted
	}

	cost, err := quota.Parse("cost", v.Cost)
	if err != nil {
		return err
	}
	return q.storeVM(tx, v, cost)
}

func (q *request) storeVM(tx *store.Tx, v *model.VM, cost quota.Set) error {
	saved, err := q.chosen()
	if err != nil {
		return err
	}

	q.restore.VMID, q.restore.Parts, q.task.Entity = v.ID, nil, model.Entity{ID: v.ID, Kind: v.Kind}
	for _, p := range saved {
		part, err := q.planDisk(tx, p, v.ID)
		if err != nil {
			return err
		}

		switch {
		case q.restore.Copy:
			part.Target = fmt.Sprintf("%.31s-%.31s", v.Name, p.Name)
		case q.restore.NewVM && part.Replaces != "": // it has outlived the VM, and its data is newer
			part.FilledID, part.Done = part.Replaces, true
			part.Replaces = ""
		}
		q.restore.Parts = append(q.restore.Parts, part)
	}

	if err := databackups.CheckQuota(tx, q.restore.ProjectID, q.restore.Parts, cost); err != nil {
		return err
	}
	return q.store(tx, !q.restore.NewVM)
}

// placeVM returns what a VM needs of another host, or nil if it stays on its own.
func (c *Core) placeVM(v *model.VM, r *model.DataRestore, p databackups.Platform) (*placement.Request, error) {
	hosts, err := hostsFor(c.Store, p)
	if err != nil {
		return nil, err
	}

	staysHere := slices.Contains(r.Affinities, model.LocalitySpec{Kind: "host", ID: v.HostID}) || len(r.Affinities) == 0
	if r.HostID == v.HostID || r.HostID == "" && staysHere && slices.Contains(hosts, v.HostID) {
		return nil, nil
	}

	node, err := moves.NeedsOf(c.Store, v)
	if err != nil {
		return nil, err
	}
	node.Devices = v.Devices

	near := ledger.Locality{Store: c.Store, ProjectID: v.ProjectID, Node: &node}
	if err := near.Near(r.Affinities, "datastore", "host", "availabilityZone"); err != nil {
		return nil, err
	}
	if r.HostID != "" {
		hosts = []string{r.HostID}
	}
	if err := node.Restrict(hosts); err != nil {
		return nil, err
	}

	project, err := store.Lookup(c.Store, store.Projects, v.ProjectID, model.CodeProjectNotFound)
	if err != nil {
		return nil, err
	}
	return &placement.Request{Tenant: placement.Tenant{ID: project.TenantID}, Nodes: []placement.Node{node}}, nil
}
