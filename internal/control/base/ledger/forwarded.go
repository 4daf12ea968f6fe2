package ledger

import (
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// A forwarded address has no lease, because it is in no subnet. It belongs to the cluster that has it as its endpointHost.

// Forwarders returns the hosts that can forward an address to their VMs.
func Forwarders(r store.Reader, address string) []*model.Host {
	if address == "" {
		return nil
	}

	all, _, _ := store.Hosts.List(r, store.Query{}) // fails only for an unknown index

	return slices.DeleteFunc(slices.Clone(all), func(h *model.Host) bool { return !slices.Contains(h.Facts.ForwardedAddresses, address) })
}

// IsTaken reports whether an address is the endpointHost of a cluster other than the one with that id.
func IsTaken(r store.Reader, address, clusterID string) bool {
	clusters, _, _ := store.Clusters.List(r, store.Query{Index: "endpointHost", Value: address}) // fails only for an unknown index

	return slices.ContainsFunc(clusters, func(cl *model.Cluster) bool { return cl.ID != clusterID })
}

// FreeForwarded returns an address that one of the hosts can forward and no cluster has, or "".
func FreeForwarded(r store.Reader, hosts ...*model.Host) string {
	for _, h := range hosts {
		for _, address := range h.Facts.ForwardedAddresses {
			if !IsTaken(r, address, "") {
				return address
			}
		}
	}

	return ""
}
