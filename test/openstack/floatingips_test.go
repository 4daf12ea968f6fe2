package openstack

import (
	"context"
	"encoding/json"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/base/retry"
	"github.com/pleiad/pleiad/internal/hypervisor"
	driver "github.com/pleiad/pleiad/internal/hypervisor/openstack"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/test/lab"
)

// floatingIP is one of Neutron.
type floatingIP struct {
	ID      string
	Address string `json:"floating_ip_address"`
	Fixed   string `json:"fixed_ip_address"`
}

func (p project) floatingIP(t *testing.T, id string) floatingIP {
	t.Helper()
	var answer struct{ FloatingIP floatingIP }
	lab.Check(t, json.Unmarshal([]byte(p.get(t, "neutron", "/floatingips/"+id)), &answer))

	return answer.FloatingIP
}

// outside returns the first three numbers of the addresses in the project's external network.
func (p project) outside() string { return strings.Replace(p.subnet, "100.64.", "100.66.", 1) }

// allocate gives the project a floating IP of a new external network. The administrator's router joins the networks after connect.
func (p project) allocate(t *testing.T) (_ floatingIP, connect func()) {
	t.Helper()
	admin := p.cloud.admin
	external := admin.create(t, "neutron", "/networks", `{"network": {"name": "outside", "router:external": true}}`)
	admin.create(t, "neutron", "/subnets", `{"subnet": {"network_id": %q, "ip_version": 4, "cidr": "%s.0/24", "enable_dhcp": false}}`,
		external, p.outside())

	id := p.create(t, "neutron", "/floatingips", `{"floatingip": {"floating_network_id": %q}}`, external)

	return p.floatingIP(t, id), func() {
		router := admin.create(t, "neutron", "/routers", `{"router": {"external_gateway_info": {"network_id": %q}}}`, external)
		inside := ids(t, admin.get(t, "neutron", "/subnets?network_id="+p.network))[0]
		admin.request(t, http.MethodPut, "neutron", "/routers/"+router+"/add_router_interface", `{"subnet_id": %q}`, inside)
	}
}

// testFloatingIPs moves one between VMs in another project's network, under Neutron's default policy.
func testFloatingIPs(t *testing.T, p project) {
	ip, connectRouter := p.allocate(t)
	target := p.target(t, "member")
	target.Metadata["floating-ips"] = "public"
	_, _, err := driver.Connector{}.Connect(t.Context(), target)
	lab.Refused(t, err, model.CodeHostDriver, "must list IPv4 addresses")

	target.Metadata["floating-ips"] = "100.66.0.1"
	lab.Mentions(t, inspect(t, target), "floating IPs ERROR", ip.Address)

	target.Metadata["floating-ips"] = ip.Address
	lab.Mentions(t, inspect(t, target), "floating IPs OK")

	d := connect(t, target)
	facts, err := d.Facts(t.Context())
	if lab.Check(t, err); facts.Supports(model.CapabilityFloatingAddresses) || len(facts.ForwardedAddresses) != 1 {
		t.Errorf("got %+v, want a forwarded address in place of floating ones", facts)
	}

	a, b, stranger := newSpec(), newSpec(), newSpec()
	stranger.Owner = "elsewhere"
	for _, spec := range []*hypervisor.VMSpec{a, b, stranger} {
		spec.Networks, err = d.AssignAddresses(t.Context(), *spec)
		lab.Check(t, err)
	}

	route := func(to *hypervisor.VMSpec) error {
		return d.RouteFloating(t.Context(), to.ID, netip.MustParseAddr(ip.Address))
	}
	expectAt := func(want string) {
		t.Helper()
		if got := p.floatingIP(t, ip.ID).Fixed; got != want {
			t.Errorf("got the floating IP at %q, want %q", got, want)
		}
	}

	lab.Refused(t, route(a), model.CodeHypervisorError, "has no router")
	connectRouter()
	for _, to := range []*hypervisor.VMSpec{a, a, b} {
		lab.Check(t, route(to))
		expectAt(to.Networks[0].IPAddress)
	}
	lab.Refused(t, route(stranger), model.CodeHypervisorError, "already uses")
	lab.Refused(t, connect(t, p.target(t, "member")).RouteFloating(t.Context(), a.ID, netip.MustParseAddr(ip.Address)),
		model.CodeHypervisorError, "for Pleiad")

	lab.Check(t, d.DeleteVM(t.Context(), b.ID))
	expectAt("")

	own := p.create(t, "neutron", "/ports", `{"port": {"network_id": %q}}`, p.network)
	p.request(t, http.MethodPut, "neutron", "/floatingips/"+ip.ID, `{"floatingip": {"port_id": %q}}`, own)
	lab.Refused(t, route(a), model.CodeHypervisorError, "floating ip unset")
	lab.Mentions(t, inspect(t, target), "floating IPs ERROR", own)
}

// translate does the work of Neutron's router for connections from this machine, until the test ends.
func (p project) translate(t *testing.T, ip floatingIP) {
	c := p.cloud
	c.Shell(t, `ip address add $2.1/24 dev $1
		nft "table ip $1 { chain out { type nat hook output priority -100; }; }"`, bridge, p.outside())

	ctx, stop := context.WithCancel(t.Context())
	var following sync.WaitGroup
	t.Cleanup(func() {
		stop()
		following.Wait()
		c.Shell(t, "nft delete table ip $1", bridge)
	})

	following.Go(func() {
		for fixed := ""; retry.Pause(ctx, time.Second); {
			var answer struct{ FloatingIP floatingIP }
			if p.read(ctx, "neutron", "/floatingips/"+ip.ID, &answer) != nil || answer.FloatingIP.Fixed == fixed {
				continue
			}

			fixed = answer.FloatingIP.Fixed
			_, err := c.Try(`nft flush chain ip $1 out; [ -z "$3" ] || nft add rule ip $1 out ip daddr $2 dnat to $3`, bridge, ip.Address, fixed)
			if err != nil {
				t.Error(err)
			}
		}
	})
}

// testClusterBehindNAT is like testCluster in another project's network, where the endpoint is a floating IP.
func testClusterBehindNAT(t *testing.T, p project) {
	ip, connectRouter := p.allocate(t)
	connectRouter()

	c := p.startPleiad(t, "--metadata", "floating-ips="+ip.Address)
	p.translate(t, ip)
	lab.Mentions(t, c.TryHost(t, "cloud", "cloud", "floating address", "deletion"), "has reached the node at "+ip.Address)

	refusal := c.Shell(t, "! pleiad -n cluster create demo --type postgresql -v node --subnet-id cloud 2>&1")
	lab.Mentions(t, refusal, "--endpoint-host "+ip.Address)

	c.UseDatabase(t, "cloud", "--endpoint-host", ip.Address)
	lab.Mentions(t, c.Shell(t, "pleiad -o json cluster show demo"), "the host routes "+ip.Address)

	c.DeleteCluster(t)
	if left := p.floatingIP(t, ip.ID); left.Fixed != "" {
		t.Errorf("got %+v after the deletion, want a free floating IP", left)
	}
}
