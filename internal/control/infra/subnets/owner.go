package subnets

import (
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// owners returns the owners whose subnets a project may use, the closest first.
func owners(p *model.Project) []string { return []string{p.ID, p.Occupant(), model.SystemOwner} }

// MayUse reports whether a project may use a subnet.
func MayUse(p *model.Project, n *model.Subnet) bool { return slices.Contains(owners(p), n.Owner()) }

// Lookup returns a subnet that a project may use. One that belongs to others gets the same error
// as one that does not exist.
func Lookup(r store.Reader, p *model.Project, id string) (*model.Subnet, error) {
	n, err := store.Subnets.Get(r, id)
	if store.IgnoreNotFound(err) != nil {
		return nil, err
	}
	if err != nil || !MayUse(p, n) {
		return nil, model.Errorf(model.CodeNetworkNotFound, "project %s has no subnet %q", p.Name, model.Clip(id)).
			With("id", model.Clip(id)).WithAction("choose a subnet of the project, of its tenant or of the system")
	}
	if n.State == model.StateCreating {
		return nil, model.Errorf(model.CodeInvalidNetworkState, "subnet %s is %s", n.Name, n.State).With("id", n.ID).WithAction("wait until it is READY")
	}
	return n, nil
}

// CIDRs returns the ranges of the subnets with these ids.
func CIDRs(r store.Reader, ids []string) (cidrs []string, _ error) {
	for _, id := range ids {
		n, err := store.Lookup(r, store.Subnets, id, model.CodeNetworkNotFound)
		if err != nil {
			return nil, err
		}
		cidrs = append(cidrs, n.CIDR)
	}
	return cidrs, nil
}

// Default returns the default subnet of the closest owner that has subnets, so that a project with
// its own never gets a shared one by accident.
func Default(r store.Reader, p *model.Project) (*model.Subnet, error) {
	for _, owner := range owners(p) {
		all, _, err := store.Subnets.List(r, store.Query{Index: "owner", Value: owner})
		if err != nil {
			return nil, err
		}
		if i := slices.IndexFunc(all, func(n *model.Subnet) bool { return n.IsDefault }); i >= 0 {
			return Lookup(r, p, all[i].ID)
		}
		if len(all) > 0 {
			break
		}
	}
	return nil, model.Errorf(model.CodeNetworkNotFound, "no subnet is chosen, and there is no default subnet").
		WithAction("choose one that 'pleiad subnet list' shows, or ask an operator to run 'pleiad subnet create'")
}

// completeOwner verifies that the owner of a new subnet exists, and adds the tenant of a project.
func completeOwner(tx *store.Tx, n *model.Subnet) error {
	switch {
	case n.ProjectID != "":
		p, err := store.Lookup(tx, store.Projects, n.ProjectID, model.CodeProjectNotFound)
		if err != nil {
			return err
		}
		if n.TenantID != "" && n.TenantID != p.TenantID {
			return model.Errorf(model.CodeInvalidEntity, "tenantId: project %s belongs to another tenant", p.Name).WithAction("omit tenantId")
		}
		n.TenantID = p.TenantID
	case n.TenantID != "":
		_, err := store.Lookup(tx, store.Tenants, n.TenantID, model.CodeTenantNotFound)
		return err
	}
	return nil
}

// checkNeighbors refuses a subnet that cannot exist together with one of the others.
func (s *Service) checkNeighbors(tx *store.Tx, n *model.Subnet) error {
	// Make the transaction conflict if a subnet is created or claims one of these port groups.
	queries := []store.Query{{}}
	for _, p := range n.PortGroups.Names {
		queries = append(queries, store.Query{Index: "portGroup", Value: p})
	}
	for _, q := range queries {
		if _, err := store.Subnets.Count(tx, q); err != nil {
			return err
		}
	}
	others, _, err := store.Subnets.List(s.Store, store.Query{})
	if err != nil {
		return err
	}
	for _, o := range others {
		if err := conflict(n, o); err != nil {
			return err.With("id", o.ID)
		}
	}
	return checkOverlap(tx, n)
}

// conflict returns why there would be no wall between two subnets that need one, or nil.
func conflict(n, o *model.Subnet) *model.Error {
	created := n.HostID != "" || o.HostID != ""
	i := slices.IndexFunc(n.PortGroups.Names, func(p string) bool { return slices.Contains(o.PortGroups.Names, p) })
	switch {
	case n.ID == o.ID:
	case i >= 0 && (created || n.Owner() != o.Owner() || n.Unfiltered != o.Unfiltered):
		return model.Errorf(model.CodeInvalidNetworkConfig, "port group %s belongs to subnet %s", n.PortGroups.Names[i], o.Name).
			WithAction("choose another one; subnets can share only your own port groups, and only with the same owner and filtering")
	case created && n.CIDR != "" && o.CIDR != "" && netip.MustParsePrefix(n.CIDR).Overlaps(netip.MustParsePrefix(o.CIDR)):
		return model.Errorf(model.CodeInvalidNetworkConfig, "privateIpCidr (%s) overlaps with subnet %s (%s)", n.CIDR, o.Name, o.CIDR).
			WithAction("choose another range; hosts route the networks that Pleiad creates")
	}
	return nil
}
