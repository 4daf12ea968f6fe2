package admission

import (
	"context"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/infra/subnets"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// Again returns the request for a new cluster that has the spec of a deleted one. It gets the old endpoint if that address is free,
// and the project's default subnet if it cannot have its own. The caller must call Adopt.
func (c *Planner) Again(p *model.Project, cl *model.Cluster) (*Request, error) {
	property := AddressProperty(kind.EndpointAddress)
	address := cl.ExtendedProperties[property]
	delete(cl.ExtendedProperties, property)
	keepForwarded(c.Store, cl)

	subnet, err := subnets.Lookup(c.Store, p, cl.SubnetID)
	if err != nil {
		if subnet, err = subnets.Default(c.Store, p); err != nil {
			return nil, err
		}
		cl.SubnetID, address = subnet.ID, ""
	}
	if err := checkRanges(cl, subnet); err != nil {
		return nil, err
	}

	r, err := c.MissingNodes(p, cl, nil)
	if err != nil {
		return nil, err
	}
	if address != "" && ledger.CheckGiven(c.Store, subnet, address) == nil {
		return r, r.chooseEndpoint(address, false)
	}
	return r, nil
}

// Adopt gives nodes, by name, disks that exist, and checks the request.
func (r *Request) Adopt(ctx context.Context, disks map[string]*model.Disk) error {
	if err := r.Disks.Adopt(r.Store, disks); err != nil {
		return err
	}
	if err := r.Check(ctx); err != nil {
		return err
	}

	r.Disks.AllowCopies(r.nodes, func() bool { return r.Ledger.CheckCapacity(ctx, r.placement()) == nil })
	return nil
}
