package admission

import (
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

// carrierRange is that of RFC 6598, which Tailscale and the devbox use.
var carrierRange = netip.MustParsePrefix("100.64.0.0/10")

// AddressesOf returns the addresses at which a cluster's nodes reach its services, by name.
func AddressesOf(k kind.Kind, cl *model.Cluster) map[string]netip.Addr {
	all := map[string]netip.Addr{}
	if cl.EndpointHost != "" {
		all[kind.EndpointAddress] = model.InnerEndpoint
	}

	for _, name := range k.Addresses(cl) {
		if a, err := netip.ParseAddr(cl.ExtendedProperties[AddressProperty(name)]); err == nil {
			all[name] = a
		}
	}

	return all
}

// NetworkWarnings says so if the nodes of a cluster with the user's own endpoint will talk over a public network.
func (r *Request) NetworkWarnings() []model.Error {
	isPublic := func(s *model.Subnet) bool {
		a := netip.MustParsePrefix(s.CIDR).Addr()
		return !a.IsPrivate() && !carrierRange.Contains(a)
	}

	subnets := append([]*model.Subnet{r.subnet}, r.ofPools...)
	i := slices.IndexFunc(subnets, isPublic)
	if r.cluster.EndpointHost == "" || i < 0 {
		return nil
	}

	return []model.Error{*model.Errorf(model.CodeInvalidNetworkConfig,
		"subnet %s (%s) is public, and Pleiad does not encrypt the traffic between nodes: what pods, containers and jobs send without TLS can be read on its way",
		subnets[i].Name, subnets[i].CIDR).
		WithAction("use TLS in your applications, or put the machines on a private network or WireGuard; see /manual/hosts/routed-networks on the server")}
}
