package admission

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/control/infra/subnets"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// CheckPoolSubnet returns an error unless a new pool of a cluster can be in a subnet.
func (c *Planner) CheckPoolSubnet(cl *model.Cluster, id string) (err error) {
	if id == "" || id == cl.SubnetID {
		return nil
	}
	r := &Request{Planner: c, cluster: cl}
	if r.project, err = store.Lookup(c.Store, store.Projects, cl.ProjectID, model.CodeProjectNotFound); err != nil {
		return err
	}
	if r.subnet, err = store.Lookup(c.Store, store.Subnets, cl.SubnetID, model.CodeNetworkNotFound); err != nil {
		return err
	}
	if err := r.findAdditional(); err != nil {
		return err
	}
	if err := findPoolSubnets(r); err != nil {
		return err
	}
	_, err = poolSubnet(r, id)
	return err
}

// findPoolSubnets looks up the subnets of an existing cluster's pools. It does not validate them
// again, because that could hold up a repair.
func findPoolSubnets(r *Request) error {
	for _, id := range r.cluster.PoolSubnetIDs() {
		s, err := store.Lookup(r.Store, store.Subnets, id, model.CodeNetworkNotFound)
		if err != nil {
			return err
		}
		r.ofPools = append(r.ofPools, s)
	}
	return nil
}

// choosePoolSubnets is like findPoolSubnets for a new cluster.
func choosePoolSubnets(r *Request) error {
	for _, id := range r.cluster.PoolSubnetIDs() {
		s, err := poolSubnet(r, id)
		if err != nil {
			cause := model.AsError(err)
			return model.Errorf(cause.Code, "cannot recreate a pool of the backup: %s", cause.Message).
				WithAction("set the number of workers to create the cluster without the backup's pools")
		}
		r.ofPools = append(r.ofPools, s)
	}
	return nil
}

// poolSubnet returns a subnet if its nodes can work with those in the request's other subnets.
func poolSubnet(r *Request, id string) (*model.Subnet, error) {
	s, err := subnets.Lookup(r.Store, r.project, id)
	if err != nil {
		return nil, err
	}
	if err := checkRanges(r.cluster, s); err != nil {
		return nil, err
	}
	if why := whyApart(r, s); why != "" {
		return nil, model.Errorf(model.CodeInvalidNetworkConfig, "a pool in subnet %s cannot join a cluster in subnet %s: %s", s.Name, r.subnet.Name, why).
			With("subnet", s.ID).WithAction("choose another subnet, or leave it out")
	}
	return s, nil
}

// whyApart returns why nodes in a subnet could not reach the request's other nodes, or "".
func whyApart(r *Request, s *model.Subnet) string {
	for _, one := range []*model.Subnet{s, r.subnet} {
		switch {
		case one.HostID != "":
			return "Pleiad has created the network of " + one.Name + ", which is closed to other subnets"
		case !hasWayOut(one) && s.CIDR != r.subnet.CIDR:
			return one.Name + " has no gateway"
		}
	}
	if s.MTU != r.subnet.MTU {
		return "their MTUs differ, so large packets between containers would be lost"
	}
	for _, other := range allSubnets(r) {
		overlap := netip.MustParsePrefix(s.CIDR).Overlaps(netip.MustParsePrefix(other.CIDR))
		if overlap && (!sameNetwork(s, other) || slices.Contains(r.additional, other)) {
			return fmt.Sprintf("%s overlaps %s of subnet %s", s.CIDR, other.CIDR, other.Name)
		}
	}
	return ""
}

// hasWayOut reports whether a subnet's nodes have a route to others. Those on own machines keep the machine's routes.
func hasWayOut(s *model.Subnet) bool {
	isOfHypervisor := func(portGroup string) bool {
		_, err := netip.ParsePrefix(portGroup)
		return err != nil
	}

	return s.Gateway != "" || !slices.ContainsFunc(s.PortGroups.Names, isOfHypervisor)
}

// sameNetwork reports whether two subnets are ranges of one network.
func sameNetwork(a, b *model.Subnet) bool {
	return a.CIDR == b.CIDR && slices.ContainsFunc(a.PortGroups.Names, func(name string) bool { return slices.Contains(b.PortGroups.Names, name) })
}
