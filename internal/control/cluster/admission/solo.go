package admission

import (
	"cmp"
	"context"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// SoloRole returns the solo role with a name, or nil.
func (c *Planner) SoloRole(name string) *kind.SoloRole {
	return input.Find(c.SoloRoles, name, func(r kind.SoloRole) string { return r.Name })
}

func narrowToSolo(r *Request, role kind.SoloRole) error {
	r.solo = &role
	return narrow(r, role.Name, role.Like)
}

// SoloOrder describes a node that belongs to no cluster.
type SoloOrder struct {
	Role         kind.SoloRole
	Name, Flavor string
	// Hosts are preferred, if they have room.
	Hosts []string
	// Complete is part of the transaction, and can change the VM before it is stored.
	Complete func(*store.Tx, *model.VM) error
}

// AddSolo stores a solo node in the project's default subnet, and returns it. It takes a spare if there is one.
func (c *Planner) AddSolo(ctx context.Context, w tasks.Writer, p *model.Project, o SoloOrder) (v *model.VM, _ error) {
	r := &Request{Planner: c, project: p}
	template := model.ClusterCreateSpec{Name: o.Name, Type: string(o.Role.Type), VMFlavor: o.Flavor, RoleCounts: map[string]int{o.Role.Like: 1}}
	if err := r.plan(template); err != nil || len(r.absent) > 0 {
		return nil, cmp.Or(r.absent.err(), err)
	}
	if err := narrowToSolo(r, o.Role); err != nil {
		return nil, err
	}
	// The transaction checks it again. A tenant over quota should not be told about the operator's hosts.
	if err := ledger.CheckQuota(p, r.cost); err != nil {
		return nil, err
	}
	r.nodes[0].Name = o.Name
	wanted := r.placement()
	if wanted.Nodes[0].Hosts = o.Hosts; len(o.Hosts) > 0 && c.Ledger.CheckCapacity(ctx, wanted) != nil {
		wanted.Nodes[0].Hosts = nil
	}
	err := c.Ledger.Place(ctx, wanted, func(places []placement.Placement) error {
		return w.UpdateLedgers(ctx, func(tx *store.Tx) error {
			v = r.newSolo(places)
			if err := reserveSolo(tx, r, v, places); err != nil {
				return err
			}
			if err := o.Complete(tx, v); err != nil {
				return err
			}
			return store.VMs.Put(tx, v)
		})
	})
	return v, err
}

// newSolo returns the record of the request's only node, without addresses.
func (r *Request) newSolo(places []placement.Placement) *model.VM {
	v := r.newVMs(places)[0]
	v.ClusterID, v.Tags, v.Hardened, v.Benchmark = "", nil, false, ""

	return v
}

func reserveSolo(tx *store.Tx, r *Request, v *model.VM, places []placement.Placement) error {
	p, err := store.Lookup(tx, store.Projects, r.project.ID, model.CodeProjectNotFound)
	if err != nil {
		return err
	}
	if err := cmp.Or(ledger.ReserveQuota(p, r.cost), checkExistence(tx, r)); err != nil {
		return err
	}
	fresh, err := takeSpares(tx, r, []*model.VM{v}, places)
	if err != nil {
		return err
	}
	if err := r.Ledger.TakeCapacity(tx, places); err != nil {
		return err
	}
	if err := leaseAddresses(tx, r, fresh); err != nil {
		return err
	}
	return store.Projects.Put(tx, p)
}
