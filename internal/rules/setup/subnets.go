package setup

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// leastAddresses is the smallest range that is worth proposing: a small cluster with its add-ons.
const leastAddresses = 8

// How far an operator can trust a proposal, the best first.
const (
	managed = iota // the host is the gateway, and nothing else hands out the range
	sharedWithDHCP
	external // other machines are on the network
	unrouted
)

// ProposeSubnets returns a subnet for each network whose addresses the host knows and that has no
// subnet yet, the best first. If gatewayID is not empty, the last proposal has Pleiad create a
// network on that host.
func ProposeSubnets(networks []model.HostNetwork, existing []*model.Subnet, gatewayID string) []model.SubnetProposal {
	var byRank [unrouted + 1][]model.SubnetProposal
	for _, n := range networks {
		if slices.ContainsFunc(existing, func(s *model.Subnet) bool { return slices.Contains(s.PortGroups.Names, n.Name) }) {
			continue
		}
		if p, rank, ok := propose(n); ok {
			byRank[rank] = append(byRank[rank], p)
		}
	}
	all := slices.Concat(byRank[:]...)
	if cidr := unusedPrefix(networks, existing); gatewayID != "" && cidr != "" {
		all = append(all, model.SubnetProposal{
			Spec: model.SubnetCreateSpec{Name: "nodes", HostID: gatewayID, CIDR: cidr},
			Note: "Pleiad creates this network on the host; other machines need a route through the host to reach its clusters",
		})
	}
	taken := map[string]bool{}
	for _, s := range existing {
		taken[s.Name] = true
	}
	for i := range all {
		name := all[i].Spec.Name
		for n := 2; taken[all[i].Spec.Name]; n++ {
			all[i].Spec.Name = fmt.Sprintf("%s-%d", name, n)
		}
		taken[all[i].Spec.Name] = true
	}
	return all
}

func propose(n model.HostNetwork) (_ model.SubnetProposal, rank int, ok bool) {
	own, err := netip.ParsePrefix(n.Address)
	if err != nil || !own.Addr().Is4() || model.ReservedRange(own.Masked()) != "" {
		return model.SubnetProposal{}, 0, false
	}
	prefix := own.Masked()
	first := number(prefix.Addr())
	usable := span{first + 1, first + 1<<(32-prefix.Bits()) - 2}
	spec := model.SubnetCreateSpec{Name: subnetName(n.Name), PortGroups: model.PortGroups{Names: []string{n.Name}}, CIDR: prefix.String()}
	if gateway, ok := spanOf(n.Gateway, n.Gateway); ok && usable.first <= gateway.first && gateway.last <= usable.last {
		spec.Gateway = n.Gateway
	}
	for _, server := range n.DNS { // a resolver on the host's loopback is of no use to nodes
		if a, err := netip.ParseAddr(server); err == nil && a.Is4() && a.IsGlobalUnicast() && len(spec.DNS) < 8 {
			spec.DNS = append(spec.DNS, server)
		}
	}

	var fixed, leased []span
	for _, a := range slices.Concat([]string{own.Addr().String(), n.Gateway}, n.DNS, n.UsedAddresses) {
		if s, ok := spanOf(a, a); ok {
			fixed = append(fixed, s)
		}
	}
	for _, r := range n.DHCPRanges {
		if s, ok := spanOf(r.Start, r.End); ok {
			leased = append(leased, s)
		}
	}
	var notes []string
	free := usable.largestWithout(slices.Concat(fixed, leased))
	if free.size() < leastAddresses {
		free, rank = usable.largestWithout(fixed).top(2), sharedWithDHCP
		notes = append(notes, "the host's DHCP server also hands out these addresses; limit its range if other machines use this network")
	} else if spec.Gateway != own.Addr().String() {
		free, rank = free.top(4), external
		notes = append(notes, "the host does not know all machines on this network; make sure that none of them, and no DHCP server, uses this range")
	}
	if spec.Gateway == "" {
		rank, notes = unrouted, append(notes, "the host knows no gateway; add one, or nodes reach only this network")
	}
	if len(spec.DNS) == 0 {
		notes = append(notes, "the host knows no DNS server; add one")
	}
	spec.RangeStart, spec.RangeEnd = address(free.first), address(free.last)
	return model.SubnetProposal{Spec: spec, Note: strings.Join(notes, "; ")}, rank, free.size() >= leastAddresses
}

var notInNames = regexp.MustCompile(`[^a-z0-9]+`)

// subnetName derives a valid name from a network's, and leaves room for a number.
func subnetName(network string) string {
	name := strings.Trim(notInNames.ReplaceAllString(strings.ToLower(network), "-"), "-")
	if len(name) > model.NameLimit-8 || model.ValidateName("name", name) != nil {
		return "nodes"
	}
	return name
}

// unusedPrefix returns a /24 of the shared address space (RFC 6598) that overlaps nothing known, or "".
func unusedPrefix(networks []model.HostNetwork, existing []*model.Subnet) string {
	var known []string
	for _, n := range networks {
		known = append(known, n.Address)
	}
	for _, s := range existing {
		known = append(known, s.CIDR)
	}
	for i := range 256 {
		candidate := netip.PrefixFrom(netip.AddrFrom4([4]byte{100, 96, byte(i), 0}), 24)
		overlaps := func(cidr string) bool {
			p, err := netip.ParsePrefix(cidr)
			return err == nil && p.Overlaps(candidate)
		}
		if !slices.ContainsFunc(known, overlaps) {
			return candidate.String()
		}
	}
	return ""
}

// span is a range of IPv4 addresses as numbers, including both ends.
type span struct{ first, last int64 }

func number(a netip.Addr) int64 { return int64(binary.BigEndian.Uint32(a.AsSlice())) }

func address(n int64) string {
	return netip.AddrFrom4([4]byte(binary.BigEndian.AppendUint32(nil, uint32(n)))).String()
}

func spanOf(first, last string) (span, bool) {
	a, err1 := netip.ParseAddr(first)
	b, err2 := netip.ParseAddr(last)
	if err1 != nil || err2 != nil || !a.Is4() || !b.Is4() {
		return span{}, false
	}
	return span{min(number(a), number(b)), max(number(a), number(b))}, true
}

func (s span) size() int64 { return s.last - s.first + 1 }

// top returns the last of n equal parts, but at least leastAddresses if the span has them.
func (s span) top(n int64) span {
	return span{max(s.first, s.last+1-max(s.size()/n, leastAddresses)), s.last}
}

// largestWithout returns the largest part of the span that overlaps none of the others.
func (s span) largestWithout(others []span) span {
	others = slices.SortedFunc(slices.Values(others), func(a, b span) int { return cmp.Compare(a.first, b.first) })
	best, next := span{s.first, s.first - 1}, s.first
	for _, o := range append(others, span{s.last + 1, s.last + 1}) {
		if gap := (span{next, min(o.first-1, s.last)}); gap.size() > best.size() {
			best = gap
		}
		next = max(next, o.last+1)
	}
	return best
}
