package admission

import (
	"cmp"
	"context"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// trialRole is the role of a trial node.
const trialRole = "trial"

// TrialOrder describes the node with which an operator tries a host. It has the name of its project.
type TrialOrder struct {
	request *Request
	host    *model.Host
}

// Trial returns the order for a solo node like the first one of the cluster that a spec describes.
func (c *Planner) Trial(p *model.Project, h *model.Host, spec model.ClusterCreateSpec) (TrialOrder, error) {
	r := &Request{Planner: c, project: p}
	if err := r.plan(spec); err != nil || len(r.absent) > 0 {
		return TrialOrder{}, cmp.Or(r.absent.err(), err)
	}

	if err := narrowToSolo(r, kind.SoloRole{Name: trialRole, Like: r.nodes[0].Role}); err != nil {
		return TrialOrder{}, err
	}
	r.nodes[0].Name = p.Name

	return TrialOrder{r, h}, nil
}

func (o TrialOrder) placement() placement.Request {
	wanted := o.request.placement()
	wanted.Trial = true
	wanted.Nodes[0].Hosts, wanted.Nodes[0].Needs = []string{o.host.ID}, nil

	return wanted
}

// Check returns an error if the host or the subnet has no room for the node.
func (o TrialOrder) Check(ctx context.Context) error {
	if err := o.request.Ledger.CheckCapacity(ctx, o.placement()); err != nil {
		return err
	}

	return o.request.checkAddresses()
}

// Add stores the node, with a floating address if its host supports one. The transaction ends with commit.
// The caller must release that address.
func (o TrialOrder) Add(ctx context.Context, w tasks.Writer, commit func(*store.Tx, *model.VM) error) error {
	r := o.request

	return r.Ledger.Place(ctx, o.placement(), func(places []placement.Placement) error {
		return w.UpdateLedgers(ctx, func(tx *store.Tx) error {
			v := r.newSolo(places)
			if err := reserveSolo(tx, r, v, places); err != nil {
				return err
			}
			if err := o.leaseFloating(tx, v); err != nil {
				return err
			}
			if err := store.VMs.Put(tx, v); err != nil {
				return err
			}

			return commit(tx, v)
		})
	})
}

func (o TrialOrder) leaseFloating(tx *store.Tx, v *model.VM) error {
	if !o.host.Facts.Supports(model.CapabilityFloatingAddresses) {
		return nil
	}

	leased, err := o.request.Ledger.Lease(tx, o.request.subnet, ledger.Holder{}, []string{v.ID})
	if err != nil {
		return err
	}
	v.Networks[0].Floating = []string{leased[0].String()}

	return nil
}
