package lxd_test

import (
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdtest"
	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

// testFilters runs two VMs and two nodes with the same floating address on one host, and lets one forge addresses.
// A namespace without a filter shows that the attacks work.
func testFilters(t *testing.T, host lxdtest.Host, d hypervisor.Driver, create func(func(*hypervisor.VMSpec)) hypervisor.VMSpec) {
	const floating, foreign, observed = "100.64.215.50", "100.64.215.51", "100.64.215.52"
	c := operator(t, host)
	var ids []string
	for i := range 4 {
		ids = append(ids, create(func(s *hypervisor.VMSpec) {
			n := &s.Networks[0]
			n.MACAddress, n.IPAddress = fmt.Sprint("02:00:00:00:d7:4", i), fmt.Sprint("100.64.215.4", i)
			n.Filtered, n.Floating, s.Node = true, []string{floating}, i >= 2
		}).ID)
	}
	// The first starts without the driver, as after a reboot, so its route is in the way.
	must(t, c, http.MethodPut, lxdapi.Path("instances", "pleiad-"+ids[0], "state"), lxdapi.StateChange{Action: "start", Timeout: -1})
	// It is not in the way of a new node. For the driver, this is a start that was interrupted.
	must(t, c, http.MethodPut, lxdapi.Path("instances", "pleiad-"+ids[2], "state"), lxdapi.StateChange{Action: "start", Timeout: -1})
	for _, id := range ids[1:] {
		if err := d.StartVM(t.Context(), id); err != nil {
			t.Fatal(err)
		}
	}
	restartAll(t, host, d, ids)
	if got := wiretest.Host.Shell(t, `ip route show "$1"`, floating); got != "" {
		t.Errorf("got route %s on the host, want none", got)
	}
	neighbor := wiretest.Host.Plug(t, host.Config.Bridge, "pltest215a", observed+"/24")
	var vm wiretest.Namespace
	for _, id := range ids {
		vm = wiretest.Of(get[struct{ PID int }](t, c, lxdapi.Path("instances", "pleiad-"+id, "state")).PID)
		vm.ExpectTakeover(t, "announce the floating address", true, neighbor, floating)
	}
	for attacker, want := range map[wiretest.Namespace]bool{vm: false, wiretest.Host.Plug(t, host.Config.Bridge, "pltest215b", "100.64.215.53/24"): true} {
		attacker.ExpectForgery(t, want, neighbor, observed, foreign)
	}
}

// restartAll stops VMs, has the daemon write its static leases again as after a reboot, and starts them. The last two
// have the interface that v0.6.0 gave them.
func restartAll(t *testing.T, host lxdtest.Host, d hypervisor.Driver, ids []string) {
	t.Helper()
	c := operator(t, host)
	for i, id := range ids {
		if err := d.StopVM(t.Context(), id, 0); err != nil {
			t.Fatal(err)
		}
		if i < len(ids)-2 {
			continue
		}

		path := lxdapi.Path("instances", "pleiad-"+id)
		devices := get[lxdapi.Instance](t, c, path).Devices
		devices["eth0"]["ipv6.address"] = "none"
		must(t, c, http.MethodPatch, path, map[string]any{"devices": devices})
	}

	change := map[string]any{"config": map[string]string{"ipv4.dhcp.expiry": "2h"}}
	must(t, c, http.MethodPatch, lxdapi.Path("networks", host.Config.Bridge), change)

	upgraded := connect(t, hypervisor.Target{Address: "unix:" + host.Socket}) // a session looks for such interfaces only until it finds none
	for _, id := range ids {
		if err := upgraded.StartVM(t.Context(), id); err != nil {
			t.Fatal(err)
		}
	}
}

// testNetworks creates the networks of two tenants. A namespace at the other end of the tunnel
// interface plays another host.
func testNetworks(t *testing.T, host lxdtest.Host) {
	target := hypervisor.Target{Address: "unix:" + host.Socket, Metadata: map[string]string{"tunnel-interface": host.Config.Bridge}}
	d := connect(t, target).(hypervisor.Networks)
	ensure := func(spec hypervisor.NetworkSpec) {
		t.Helper()
		if err := d.EnsureNetwork(t.Context(), spec); err != nil {
			t.Fatal(err)
		}
	}
	prune := func(owner string, keep []string, want ...string) {
		t.Helper()
		if got, err := d.PruneNetworks(t.Context(), owner, keep); err != nil || !slices.Equal(got, want) {
			t.Errorf("deleted %v with error %v, want %v", got, err, want)
		}
	}
	create := func(number int) (hypervisor.NetworkSpec, wiretest.Namespace) {
		spec := hypervisor.NetworkSpec{
			Name: fmt.Sprint("pltest", number), Owner: "here", Segment: uint32(number),
			Gateway: netip.MustParsePrefix(fmt.Sprintf("100.64.%d.1/24", number)), GatewayMAC: fmt.Sprint("02:00:00:00:00:", number),
		}
		ensure(spec)
		vm := wiretest.Host.Plug(t, spec.Name, spec.Name+"a", fmt.Sprintf("100.64.%d.2/24", number))
		vm.Shell(t, `ip route add default via "$1"`, spec.Gateway.Addr().String())
		return spec, vm
	}
	red, inRed := create(54)
	blue, inBlue := create(55)
	other := wiretest.Host.Plug(t, host.Config.Bridge, "pltest215c", "100.64.215.54/24")
	toBlue := wiretest.Datagram{From: inRed, To: inBlue, Destination: "100.64.55.2", Port: 9}
	toRed := wiretest.Datagram{From: inBlue, To: inRed, Destination: "100.64.54.2", Port: 9}
	toBlue.Expect(t, "leave a network without rules", true)
	toRed.Expect(t, "enter a network without rules", true)
	red.DenyFrom, red.DenyTo = []string{"100.64.55.2-100.64.55.9", "100.64.55.20-100.64.55.20"}, []string{"100.64.55.0/24", "100.64.55.0/24"}
	ensure(red)
	toBlue.Expect(t, "leave for another tenant's network", false)
	toRed.Expect(t, "enter another tenant's network", false)
	outside := wiretest.Datagram{From: inRed, To: other, Destination: "100.64.215.54", Port: 9}
	outside.Expect(t, "reach the outside", true)
	outside.Port = 8473
	outside.Expect(t, "reach the tunnels of a host", false)

	other.Shell(t, `ip link add red up type vxlan id 54 group 239.0.0.1 dev eth0 dstport 8473; ip address add 100.64.54.3/24 dev red`)
	tunnel := wiretest.Datagram{From: inRed, To: other, Destination: "100.64.54.3", Port: 9}
	tunnel.Expect(t, "reach a VM on another host", true)
	index := wiretest.Host.Interface(t, red.Name+"-vx").Index
	if ensure(red); wiretest.Host.Interface(t, red.Name+"-vx").Index != index {
		t.Error("got a new tunnel, want an unchanged network to be left alone")
	}
	ensure(hypervisor.NetworkSpec{Name: red.Name, Owner: red.Owner, Segment: red.Segment})
	tunnel.Expect(t, "reach a VM on another host after the gateway has moved", true)
	if got := wiretest.Host.Shell(t, `ip -4 address show "$1"`, red.Name); got != "" {
		t.Errorf("got %s, want no address after the gateway has moved", got)
	}

	red.Gateway = netip.MustParsePrefix("100.64.215.129/25")
	if err := d.EnsureNetwork(t.Context(), red); err == nil || !strings.Contains(err.Error(), "overlaps") {
		t.Errorf("got error %v for a range of the host, want an overlap", err)
	}
	prune("elsewhere", nil)
	prune("here", []string{blue.Name}, red.Name)
	prune("here", nil, blue.Name)
}
