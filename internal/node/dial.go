package node

import (
	"context"
	"net"
	"net/netip"

	"github.com/pleiad/pleiad/internal/model"
)

// dialWithFallback returns a DialFunc that asks further resolvers if a name leads nowhere. A plan can change
// the node's DNS, and a mistake there must not cut the agent off from the plan that corrects it.
func dialWithFallback(own *net.Resolver, others []*net.Resolver) DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		dialer := net.Dialer{Timeout: requestTimeout, Resolver: own}
		if _, err := netip.ParseAddrPort(address); err == nil || len(others) == 0 {
			return dialer.DialContext(ctx, network, address)
		}
		dialer.Timeout = requestTimeout / 3 // leaves time for the others
		conn, firstErr := dialer.DialContext(ctx, network, address)
		if firstErr == nil {
			return conn, nil
		}
		for _, dialer.Resolver = range others {
			if conn, err := dialer.DialContext(ctx, network, address); err == nil {
				return conn, nil
			}
		}
		return nil, firstErr
	}
}

// subnetResolvers returns a resolver for each DNS server that the node was created with.
func subnetResolvers(nics []model.VMNetwork) (all []*net.Resolver) {
	for _, nic := range nics {
		for _, server := range nic.DNS {
			all = append(all, &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
				return new(net.Dialer).DialContext(ctx, network, model.NameServer(server).String())
			}})
		}
	}
	return all
}
