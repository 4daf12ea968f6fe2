package setup

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestProposedRange(t *testing.T) {
	dhcp := func(start, end string) []model.AddressRange { return []model.AddressRange{{Start: start, End: end}} }
	for name, c := range map[string]struct {
		network    model.HostNetwork
		want, note string
	}{
		"next to DHCP": {model.HostNetwork{Address: "10.0.0.1/24", Gateway: "10.0.0.1", DNS: []string{"10.0.0.1"}, DHCPRanges: dhcp("10.0.0.100", "10.0.0.254")},
			"10.0.0.0/24 10.0.0.1 [10.0.0.1] 10.0.0.2-10.0.0.99", ""},
		"used addresses": {model.HostNetwork{Address: "10.0.0.254/24", Gateway: "10.0.0.254", DNS: []string{"9.9.9.9"}, UsedAddresses: []string{"10.0.0.50", "fe80::1", "10.0.0.7"}},
			"10.0.0.0/24 10.0.0.254 [9.9.9.9] 10.0.0.51-10.0.0.253", ""},
		"DHCP everywhere": {model.HostNetwork{Address: "10.0.0.1/24", Gateway: "10.0.0.1", DNS: []string{"10.0.0.1"}, DHCPRanges: dhcp("10.0.0.0", "10.0.0.255")},
			"10.0.0.0/24 10.0.0.1 [10.0.0.1] 10.0.0.129-10.0.0.254", "DHCP server also hands out"},
		"office network": {model.HostNetwork{Address: "192.168.1.20/24", Gateway: "192.168.1.1", DNS: []string{"127.0.0.53", "192.168.1.1"}},
			"192.168.1.0/24 192.168.1.1 [192.168.1.1] 192.168.1.197-192.168.1.254", "does not know all machines"},
		"gateway elsewhere": {model.HostNetwork{Address: "10.0.0.1/28", Gateway: "10.9.0.1"}, "10.0.0.0/28  [] 10.0.0.7-10.0.0.14", "no gateway"},
		"too small":         {network: model.HostNetwork{Address: "10.0.0.1/29", Gateway: "10.0.0.1"}},
		"single address":    {network: model.HostNetwork{Address: "10.0.0.1/32"}},
		"no address":        {},
		"IPv6":              {network: model.HostNetwork{Address: "fd00::1/64"}},
		"loopback":          {network: model.HostNetwork{Address: "127.0.0.1/8"}},
	} {
		var got, note string
		for _, p := range ProposeSubnets([]model.HostNetwork{c.network}, nil, "") {
			got, note = fmt.Sprintf("%s %s %v %s-%s", p.Spec.CIDR, p.Spec.Gateway, p.Spec.DNS, p.Spec.RangeStart, p.Spec.RangeEnd), p.Note
		}
		if got != c.want || !strings.Contains(note, c.note) || (note == "") != (c.note == "") {
			t.Errorf("%s: got %q with note %q, want %q with %q", name, got, note, c.want, c.note)
		}
	}
}

func TestOrderAndNamesOfProposals(t *testing.T) {
	networks := []model.HostNetwork{
		{Name: "VM Network", Address: "100.96.0.9/24", Gateway: "100.96.0.1"},
		{Name: "br0", Address: "10.0.0.1/24", Gateway: "10.0.0.1"},
		{Name: "7", Address: "10.0.7.1/24", Gateway: "10.0.7.1"},
	}
	existing := []*model.Subnet{{Meta: model.Meta{Name: "nodes"}, CIDR: "100.96.1.0/24", PortGroups: model.PortGroups{Names: []string{"br0"}}}}
	var got []string
	for _, p := range ProposeSubnets(networks, existing, "h1") {
		got = append(got, p.Spec.Name+" "+p.Spec.CIDR+" "+p.Spec.HostID)
	}
	if want := []string{"nodes-2 10.0.7.0/24 ", "vm-network 100.96.0.0/24 ", "nodes-3 100.96.2.0/24 h1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
