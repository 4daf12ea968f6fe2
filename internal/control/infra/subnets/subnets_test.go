package subnets_test

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
)

func TestSubnetRefusals(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	ctx := context.Background()
	w.Done(s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "first", PortGroups: model.PortGroups{Names: []string{"vmnet", "lab"}},
		CIDR: "100.65.0.0/24", RangeStart: "100.65.0.50", RangeEnd: "100.65.0.99"}))
	before, tasks := w.Dump(), controltest.CountTasks(w)
	for name, c := range map[string]struct {
		change   func(*model.SubnetCreateSpec)
		wantText string
	}{
		"no port group":             {func(s *model.SubnetCreateSpec) { s.PortGroups.Names = nil }, "portGroups.names must name at least one"},
		"empty port group":          {func(s *model.SubnetCreateSpec) { s.PortGroups.Names = []string{"vmnet", ""} }, "portGroups.names[1] must have 1 to 255"},
		"long port group":           {func(s *model.SubnetCreateSpec) { s.PortGroups.Names[0] = strings.Repeat("x", 256) }, "portGroups.names[0] must have 1 to 255"},
		"DNS server by name":        {func(s *model.SubnetCreateSpec) { s.DNS = []string{"100.66.0.2", "dns"} }, `dnsServerAddresses[1] is not an IP address (was "dns")`},
		"gateway without CIDR":      {func(s *model.SubnetCreateSpec) { s.CIDR, s.Gateway = "", "100.66.0.1" }, "privateIpCidr is required"},
		"start without CIDR":        {func(s *model.SubnetCreateSpec) { s.CIDR, s.RangeStart = "", "100.66.0.1" }, "privateIpCidr is required"},
		"end without CIDR":          {func(s *model.SubnetCreateSpec) { s.CIDR, s.RangeEnd = "", "100.66.0.1" }, "privateIpCidr is required"},
		"invalid CIDR":              {func(s *model.SubnetCreateSpec) { s.CIDR = "vlan 7" }, `privateIpCidr must be an IPv4 network of /30 or larger, like 100.64.10.0/24 (was "vlan 7")`},
		"IPv6":                      {func(s *model.SubnetCreateSpec) { s.CIDR = "fd00::/64" }, "must be an IPv4 network"},
		"CIDR too small":            {func(s *model.SubnetCreateSpec) { s.CIDR = "100.66.0.0/31" }, "/30 or larger"},
		"host bits set":             {func(s *model.SubnetCreateSpec) { s.CIDR = "100.66.0.1/24" }, `was "100.66.0.1/24"`},
		"gateway outside CIDR":      {func(s *model.SubnetCreateSpec) { s.Gateway = "100.67.0.1" }, "gateway must be an address in 100.66.0.0/24"},
		"gateway by name":           {func(s *model.SubnetCreateSpec) { s.Gateway = "router" }, `was "router"`},
		"gateway at network":        {func(s *model.SubnetCreateSpec) { s.Gateway = "100.66.0.0" }, "gateway must not be the network or broadcast address"},
		"start outside CIDR":        {func(s *model.SubnetCreateSpec) { s.RangeStart = "100.65.255.255" }, "lowIpStatic must be an address in"},
		"start at network":          {func(s *model.SubnetCreateSpec) { s.RangeStart = "100.66.0.0" }, "lowIpStatic must not be the network or broadcast address"},
		"end outside CIDR":          {func(s *model.SubnetCreateSpec) { s.RangeEnd = "100.66.1.0" }, "highIpStatic must be an address in"},
		"end at broadcast":          {func(s *model.SubnetCreateSpec) { s.RangeEnd = "100.66.0.255" }, "highIpStatic must not be the network or broadcast address (was 100.66.0.255"},
		"end before start":          {func(s *model.SubnetCreateSpec) { s.RangeStart, s.RangeEnd = "100.66.0.9", "100.66.0.8" }, "must not be before lowIpStatic (100.66.0.9 to 100.66.0.8)"},
		"same range":                {func(s *model.SubnetCreateSpec) { s.CIDR = "100.65.0.0/24" }, "(100.65.0.1 to 100.65.0.254) overlaps with subnet first (100.65.0.50 to 100.65.0.99) on port group vmnet"},
		"overlap at first address":  {func(s *model.SubnetCreateSpec) { s.CIDR, s.RangeEnd = "100.65.0.0/24", "100.65.0.50" }, "subnet first"},
		"overlap at last address":   {func(s *model.SubnetCreateSpec) { s.CIDR, s.RangeStart = "100.65.0.0/24", "100.65.0.99" }, "subnet first"},
		"overlap with other prefix": {func(s *model.SubnetCreateSpec) { s.CIDR, s.PortGroups.Names = "100.65.0.64/26", []string{"new", "lab"} }, "on port group lab"},
	} {
		t.Run(name, func(t *testing.T) {
			spec := model.SubnetCreateSpec{Name: "second", PortGroups: model.PortGroups{Names: []string{"vmnet"}}, CIDR: "100.66.0.0/24"}
			c.change(&spec)
			_, err := s.Subnets.CreateSubnet(ctx, spec)
			if e := controltest.Refused(t, err, model.CodeInvalidNetworkConfig); !strings.Contains(e.Message, c.wantText) {
				t.Errorf("got message %q, want it to contain %q", e.Message, c.wantText)
			}
			controltest.Same(t, before, w.Dump())
			if n := controltest.CountTasks(w); n != tasks {
				t.Errorf("got %d new tasks, want 0", n-tasks)
			}
		})
	}

	// Adjacent ranges are allowed, and so is the same range on another port group.
	for _, spec := range []model.SubnetCreateSpec{
		{Name: "below", PortGroups: model.PortGroups{Names: []string{"vmnet"}}, CIDR: "100.65.0.0/24", RangeEnd: "100.65.0.49"},
		{Name: "above", PortGroups: model.PortGroups{Names: []string{"vmnet"}}, CIDR: "100.65.0.0/24", RangeStart: "100.65.0.100"},
		{Name: "apart", PortGroups: model.PortGroups{Names: []string{"island"}}, CIDR: "100.65.0.0/24", Gateway: "100.65.0.1"},
		{Name: "small", PortGroups: model.PortGroups{Names: []string{"vmnet"}}, CIDR: "100.66.0.0/30", RangeStart: "100.66.0.1", RangeEnd: "100.66.0.2"},
		{Name: "dhcp", PortGroups: model.PortGroups{Names: []string{"vmnet"}}, DNS: []string{"fd00::1"}},
	} {
		w.Done(s.Subnets.CreateSubnet(ctx, spec))
	}
}

// Exactly one of several concurrent requests for the same address range succeeds.
func TestConcurrentOverlappingSubnets(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	// Create the default subnet first, so that the requests conflict only on the range.
	w.Done(s.Subnets.CreateSubnet(context.Background(), model.SubnetCreateSpec{Name: "first", PortGroups: model.PortGroups{Names: []string{"vmnet"}}}))
	var made atomic.Int32
	var wg sync.WaitGroup
	for i := range 16 {
		wg.Go(func() {
			_, err := s.Subnets.CreateSubnet(context.Background(), model.SubnetCreateSpec{
				Name: "net-" + string(rune('a'+i)), PortGroups: model.PortGroups{Names: []string{"vmnet"}}, CIDR: "100.66.0.0/24"})
			if err == nil {
				made.Add(1)
			} else if e := model.AsError(err); e.Code != model.CodeInvalidNetworkConfig {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	if n := made.Load(); n != 1 {
		t.Errorf("got %d subnets with the same range, want 1", n)
	}
}

// A VM that reuses a static IP address gets the same MAC address, even on another host, so ARP caches
// stay valid. MAC addresses on DHCP subnets are unique.
func TestHardwareAddresses(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1", "h2")
	ctx := context.Background()
	narrow := w.Done(s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "narrow", PortGroups: model.PortGroups{Names: []string{"vmnet"}},
		CIDR: "100.66.0.0/24", RangeStart: "100.66.0.7", RangeEnd: "100.66.0.7"}))
	dhcp := w.Done(s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "dhcp", PortGroups: model.PortGroups{Names: []string{"vmnet"}}}))
	var seen []string
	for i, host := range w.Hosts {
		spec := controltest.VMSpec(w, "on-h"+strconv.Itoa(i))
		spec.Subnets = []string{narrow, dhcp, dhcp}
		spec.Affinities = []model.LocalitySpec{{Kind: "host", ID: host}}
		id := w.Done(s.VMs.CreateVM(ctx, w.Project, spec))
		networks := controltest.GetVM(w, id).Networks
		if got := networks[0]; got.IPAddress != "100.66.0.7" || got.MACAddress != "02:50:64:42:00:07" {
			t.Errorf("%s: got MAC %s and IP %s, want 02:50:64:42:00:07 and 100.66.0.7", spec.Name, got.MACAddress, got.IPAddress)
		}
		for _, n := range networks[1:] {
			if n.IPAddress != "" || !strings.HasPrefix(n.MACAddress, "12:") || slices.Contains(seen, n.MACAddress) {
				t.Errorf("%s: got MAC %q and IP %q, want no IP and a MAC with prefix 12: that is not in %q", spec.Name, n.MACAddress, n.IPAddress, seen)
			}
			seen = append(seen, n.MACAddress)
		}
		w.Done(s.VMs.DeleteVM(ctx, id))
	}
}
