package openstack

import (
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/gophercloud/gophercloud/v2/openstack/networking/v2/ports"

	"github.com/pleiad/pleiad/internal/hypervisor/cloudkit"
	"github.com/pleiad/pleiad/internal/model"
)

// maxPairs is the default of Neutron's max_allowed_address_pair, which a project cannot read.
const maxPairs = 10

// pairsOf returns the floating addresses as Neutron lets them pass. If they are too many, it joins neighbors into prefixes.
func pairsOf(n model.VMNetwork) []ports.AddressPair {
	allowed := n.Floating
	if len(allowed) > maxPairs {
		allowed = prefixesOf(allowed)
	}

	pairs := []ports.AddressPair{}
	for _, address := range allowed {
		pairs = append(pairs, ports.AddressPair{IPAddress: address})
	}

	return pairs
}

// prefixesOf returns the fewest prefixes that have exactly the addresses.
func prefixesOf(addresses []string) (texts []string) {
	var sorted []netip.Addr
	for _, text := range addresses {
		address, err := netip.ParseAddr(text)
		if err != nil {
			return addresses // Neutron says what is wrong with it
		}
		sorted = append(sorted, address)
	}
	slices.SortFunc(sorted, netip.Addr.Compare)

	var joined []netip.Prefix
	for _, address := range slices.Compact(sorted) {
		last := netip.PrefixFrom(address, address.BitLen())
		for len(joined) > 0 && areHalves(joined[len(joined)-1], last) {
			joined, last = joined[:len(joined)-1], parentOf(last)
		}
		joined = append(joined, last)
	}

	for _, prefix := range joined {
		if prefix.IsSingleIP() {
			texts = append(texts, prefix.Addr().String())
		} else {
			texts = append(texts, prefix.String())
		}
	}

	return texts
}

func parentOf(p netip.Prefix) netip.Prefix { return netip.PrefixFrom(p.Addr(), p.Bits()-1).Masked() }

func areHalves(a, b netip.Prefix) bool { return parentOf(a) == parentOf(b) }

func addressesOf(pairs []ports.AddressPair) (sorted []string) {
	for _, pair := range pairs {
		sorted = append(sorted, pair.IPAddress)
	}
	slices.Sort(sorted)

	return sorted
}

const ownNetwork = "use a network of the project, give clusters one of the host's floating-ips or a load balancer as their --endpoint-host, " +
	"or run only workers in this one; see /manual/hosts/openstack on the server"

// explainPort names what to change if Neutron refuses the way in which a port filters. Another attempt would not help.
func (api neutron) explainPort(n model.VMNetwork, err error) error {
	answer := cloudkit.Answer(err)
	mentions := func(text string) bool { return strings.Contains(string(answer.Body), text) }
	forbidden := answer.Actual == http.StatusForbidden

	switch {
	case mentions("AllowedAddressPairExhausted"):
		return api.host.Errorf(model.CodeUnsupported, "cannot give a port %d floating addresses: %s", len(n.Floating), faultOf(err)).
			WithAction("lower load-balancer.addresses, or ask the cloud's administrator to raise max_allowed_address_pair")
	case forbidden && mentions(":port_security_enabled"):
		return api.host.Errorf(model.CodeUnsupported, "does not let the project choose port security in network %s: %s", n.Network, faultOf(err)).
			WithAction("ask an operator for a subnet that has --unfiltered only if the network has no port security")
	case forbidden && mentions(":allowed_address_pairs"):
		return api.host.Errorf(model.CodeUnsupported, "does not allow floating addresses in network %s: %s", n.Network, faultOf(err)).
			WithAction(ownNetwork)
	}

	return err
}
