package subnets

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// An accepted subnet has a non-empty range inside its CIDR. A rejection names the invalid field.
func FuzzSubnet(f *testing.F) {
	f.Add("vmnet", "100.64.10.0/24", "100.64.10.1", "100.64.10.2", "100.64.10.9", "100.64.10.200")
	f.Add("vmnet", "", "", "", "", "")
	f.Add("a", "100.64.0.0/30", "", "::1", "", "")
	f.Add("", "0.0.0.0/0", "0.0.0.1", "", "", "255.255.255.254")
	f.Add("a", "255.255.255.252/30", "255.255.255.253", "x", "", "")
	f.Add("a", "::ffff:100.64.0.0/120", "100.64.0.1%eth0", "1.1.1.1", "", "")
	f.Fuzz(func(t *testing.T, portGroup, cidr, gateway, dns, start, end string) {
		s := model.SubnetCreateSpec{Name: "net", PortGroups: model.PortGroups{Names: []string{portGroup}}, CIDR: cidr, Gateway: gateway, RangeStart: start, RangeEnd: end}
		if dns != "" {
			s.DNS = []string{dns}
		}
		if err := complete(&s); err != nil {
			field, _, _ := strings.Cut(model.AsError(err).Message, " ")
			field, _, _ = strings.Cut(field, "[")
			if e := model.AsError(err); e.Code != model.CodeInvalidNetworkConfig || len(e.Message) > 1000 ||
				!strings.Contains("portGroups.names dnsServerAddresses privateIpCidr gateway lowIpStatic highIpStatic", field) {
				t.Errorf("got %v, want a short InvalidNetworkConfig error that names a field", err)
			}
			return
		}
		if s.CIDR == "" {
			return
		}
		p, first, last := netip.MustParsePrefix(s.CIDR), netip.MustParseAddr(s.RangeStart), netip.MustParseAddr(s.RangeEnd)
		if !p.Contains(first) || !p.Contains(last) || last.Less(first) || !first.Is4() || !last.Is4() || p.Addr() == first || Broadcast(p) == last {
			t.Errorf("subnet %s: got range %s to %s, want host addresses of the subnet", p, first, last)
		}
		// Validation is idempotent.
		again := s
		if err := complete(&again); err != nil || again.RangeStart != s.RangeStart || again.RangeEnd != s.RangeEnd {
			t.Errorf("completing %+v again: got %+v, %v; want the same range", s, again, err)
		}
	})
}
