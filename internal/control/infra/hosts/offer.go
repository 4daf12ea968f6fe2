package hosts

import (
	"net/url"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/setup"
	"github.com/pleiad/pleiad/internal/store"
)

// offer adds the host's own values to a report, and the subnets that would work on it.
func (s *Service) offer(r *report, h *model.Host) error {
	described := r.Networks
	r.Networks, r.Datastores = nil, h.Facts.Datastores
	for _, name := range h.Facts.Networks { // the host's settings can exclude some that the driver describes
		n := model.HostNetwork{Name: name}
		if i := slices.IndexFunc(described, func(n model.HostNetwork) bool { return n.Name == name }); i >= 0 {
			n = described[i]
		}
		r.Networks = append(r.Networks, n)
	}
	existing, _, err := store.Subnets.List(s.Store, store.Query{})
	if err != nil {
		return err
	}
	gatewayID := ""
	if h.IsRegistered() && h.Facts.CreatesNetworks {
		gatewayID = h.ID
	}
	servers, err := s.serverAddresses()
	networks := slices.Clone(r.Networks)
	for i, n := range networks { // a server can be a VM on one of them
		networks[i].UsedAddresses = slices.Concat(n.UsedAddresses, servers)
	}
	r.Subnets = setup.ProposeSubnets(networks, existing, gatewayID)
	return err
}

// serverAddresses returns the host parts of the replicas' endpoints.
func (s *Service) serverAddresses() (addresses []string, _ error) {
	replicas, _, err := store.Replicas.List(s.Store, store.Query{})
	for _, r := range replicas {
		for _, endpoint := range r.Endpoints {
			if u, err := url.Parse(endpoint); err == nil {
				addresses = append(addresses, u.Hostname())
			}
		}
	}
	return addresses, err
}
