package admission

import (
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// hostsIn returns the hosts that have the network of a subnet.
func hostsIn(s *model.Subnet, all []*model.Host) []*model.Host {
	return slices.DeleteFunc(slices.Clone(all), func(h *model.Host) bool {
		return model.NetworkIn(s.PortGroups.Names, h.Facts.Networks) == ""
	})
}

// checkForwarded refuses a new cluster that names a forwarded address which it cannot have.
func checkForwarded(from store.Reader, r *Request) error {
	address := r.cluster.EndpointHost
	forwarders := ledger.Forwarders(r.Store, address)
	if len(forwarders) == 0 || r.cluster.State != model.ClusterCreating {
		return nil
	}

	near := hostsIn(r.subnet, forwarders)
	switch {
	case len(near) == 0:
		return model.Errorf(model.CodeInvalidNetworkConfig, "endpointHost: no host of subnet %s can forward %s", r.subnet.Name, address).
			WithAction("choose another subnet, or another endpoint")
	case ledger.IsTaken(from, address, r.cluster.ID):
		return model.Errorf(model.CodeInvalidNetworkConfig, "endpointHost: another cluster has the address %s", address).
			WithAction("%s", adviseForwarded(r.Store, near))
	}

	return nil
}

// requireForwarded refuses a new cluster without an endpointHost in a subnet that has only forwarded addresses.
// It does not choose one, because they are often open to the internet.
func requireForwarded(r *Request) error {
	if len(r.kind.Addresses(r.cluster)) == 0 {
		return nil
	}

	all, _, err := store.Hosts.List(r.Store, store.Query{})
	near := hostsIn(r.subnet, all)
	floats := slices.ContainsFunc(near, func(h *model.Host) bool { return h.Facts.Supports(model.CapabilityFloatingAddresses) })
	forwards := slices.ContainsFunc(near, func(h *model.Host) bool { return len(h.Facts.ForwardedAddresses) > 0 })
	if floats || !forwards {
		return err
	}

	return model.Errorf(model.CodeUnsupported, "a cluster in subnet %s needs an endpoint outside of it, because the network allows no floating address",
		r.subnet.Name).WithAction("%s", adviseForwarded(r.Store, near))
}

func adviseForwarded(from store.Reader, hosts []*model.Host) string {
	if free := ledger.FreeForwarded(from, hosts...); free != "" {
		return "pass --endpoint-host " + free + ", which the host forwards to the cluster; see /manual/hosts/openstack on the server"
	}

	return "ask an operator for more addresses that the host can forward, or pass a load balancer of your own as --endpoint-host"
}

// keepForwarded gives a deleted cluster that comes back another forwarded address if its own is taken, and one is free.
func keepForwarded(from store.Reader, cl *model.Cluster) {
	free := ledger.FreeForwarded(from, ledger.Forwarders(from, cl.EndpointHost)...)
	if free != "" && ledger.IsTaken(from, cl.EndpointHost, cl.ID) {
		cl.EndpointHost = free
	}
}

// controlHosts returns the ids of the hosts that can forward the cluster's endpoint, or nil if it is not forwarded.
func controlHosts(r *Request) (ids []string) {
	for _, h := range ledger.Forwarders(r.Store, r.cluster.EndpointHost) {
		ids = append(ids, h.ID)
	}

	return ids
}
