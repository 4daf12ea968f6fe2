package admission

import (
	"cmp"
	"context"
	"net/netip"
	"slices"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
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

// checkServers refuses the user's own endpoint while a server runs that does not know it.
func checkServers(ctx context.Context, r *Request) error {
	if r.cluster.EndpointHost == "" {
		return nil
	}

	return r.RequireUpgraded(ctx, "would drop the endpointHost")
}

// NetworkWarnings says so if the nodes of a new cluster will talk through the routers of a public network.
func NetworkWarnings(r *Request) []model.Error {
	if r.cluster.EndpointHost == "" && len(r.ofPools) == 0 {
		return nil
	}

	return publicWarning(append([]*model.Subnet{r.subnet}, r.ofPools...))
}

// PoolWarnings is like NetworkWarnings for a cluster that gets a pool in another subnet.
func PoolWarnings(r store.Reader, cl *model.Cluster, pools []model.Pool) []model.Error {
	i := slices.IndexFunc(pools, func(p model.Pool) bool {
		return cl.Pool(p.Name) == nil && cmp.Or(p.SubnetID, cl.SubnetID) != cl.SubnetID
	})
	if i < 0 {
		return nil
	}

	var subnets []*model.Subnet
	for _, id := range []string{pools[i].SubnetID, cl.SubnetID} {
		if s, err := store.Subnets.Get(r, id); err == nil { // otherwise the request fails by itself
			subnets = append(subnets, s)
		}
	}

	return publicWarning(subnets)
}

func publicWarning(subnets []*model.Subnet) []model.Error {
	i := slices.IndexFunc(subnets, func(s *model.Subnet) bool {
		p, err := netip.ParsePrefix(s.CIDR)
		return err == nil && !p.Addr().IsPrivate() && !carrierRange.Contains(p.Addr())
	})
	if i < 0 {
		return nil
	}

	return []model.Error{*model.Errorf(model.CodeInvalidNetworkConfig,
		"subnet %s (%s) is public, and Pleiad does not encrypt the traffic between nodes: what pods, containers and jobs send without TLS can be read on its way",
		subnets[i].Name, subnets[i].CIDR).
		WithAction("use TLS in your applications, or put the machines on a private network or WireGuard; see /manual/hosts/routed-networks on the server")}
}
