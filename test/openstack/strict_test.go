package openstack

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/test/lab"
)

// testSharedNetwork uses networks of another project, under Neutron's default policy.
func testSharedNetwork(t *testing.T, p project) {
	admin := p.cloud.admin
	for i, name := range []string{"provider", "open"} {
		id := admin.create(t, "neutron", "/networks", `{"network": {"name": %q, "shared": true, "port_security_enabled": %t}}`, name, name != "open")
		admin.create(t, "neutron", "/subnets", `{"subnet": {"network_id": %q, "ip_version": 4, "cidr": "100.65.%d.0/24", "enable_dhcp": false}}`, id, i)
		defer admin.request(t, http.MethodDelete, "neutron", "/networks/"+id, "")
	}

	d := p.withImage(t)
	try := func(n model.VMNetwork) error {
		spec := newSpec()
		spec.Networks = []model.VMNetwork{n}
		err := create(t, d, spec)
		lab.Check(t, d.DeleteVM(t.Context(), spec.ID))
		return err
	}

	lab.Check(t, try(model.VMNetwork{Network: "provider", Filtered: true}))
	lab.Check(t, try(model.VMNetwork{Network: "open", Floating: []string{"100.65.1.200"}}))
	lab.Refused(t, try(model.VMNetwork{Network: "provider", Filtered: true, Floating: []string{"100.65.0.200"}}), model.CodeUnsupported, "only workers")
	lab.Refused(t, try(model.VMNetwork{Network: "provider"}), model.CodeUnsupported, "--unfiltered")
	lab.Refused(t, try(model.VMNetwork{Network: "open", Filtered: true}), model.CodeUnsupported, "--unfiltered")
	lab.Mentions(t, inspect(t, p.target(t, "member")), "network provider belongs to another project", "--trial")
	p.isEmpty(t)
}

func testLimits(t *testing.T, p project) {
	floating := func(count, step int) (addresses []string) {
		for i := range count {
			addresses = append(addresses, fmt.Sprint(p.subnet, ".", 101+i*step))
		}
		return addresses
	}

	d, spec := p.withImage(t), newSpec()
	spec.Apart, spec.Networks[0].Floating = "workers", floating(65, 1)
	lab.Check(t, create(t, d, spec))
	lab.Mentions(t, p.get(t, "neutron", "/ports"), p.subnet+".128/27")

	spec.Networks[0].Floating = floating(11, 2)
	lab.Refused(t, d.SetFloating(t.Context(), spec.ID, spec.Networks[0]), model.CodeUnsupported, "max_allowed_address_pair")

	lab.Mentions(t, inspect(t, p.target(t, "member")), "a group can have 10 servers", "9 workers")
	p.cloud.admin.request(t, http.MethodPut, "nova", "/os-quota-sets/"+p.id, `{"quota_set": {"server_group_members": 1}}`)
	peer := newSpec()
	peer.Apart = spec.Apart
	lab.Refused(t, create(t, d, peer), model.CodeInsufficientCapacity, "server_group_members")

	lab.Check(t, d.DeleteVM(t.Context(), peer.ID))
	lab.Check(t, d.DeleteVM(t.Context(), spec.ID))
	p.isEmpty(t)
}

// testOutages begins a session, and creates a node, while Cinder is down.
func testOutages(t *testing.T, p project) {
	cinder := p.cloud.fronts["cinder"].Listener.Addr().String()
	p.cloud.fault.Store(new(fault(func(w http.ResponseWriter, r *http.Request, service http.Handler) {
		if r.Host == cinder {
			w.WriteHeader(http.StatusBadGateway)
		} else {
			service.ServeHTTP(w, r)
		}
	})))
	defer p.cloud.fault.Store(nil)

	d, spec := p.withImage(t), newSpec()
	facts, err := d.Facts(t.Context())
	if !errors.As(err, new(*hypervisor.QuotaError)) || len(facts.Sizes) == 0 || len(facts.Networks) == 0 {
		t.Errorf("got %+v and error %v, want all facts but the quota", facts, err)
	}

	lab.Check(t, create(t, d, spec))
	lab.Check(t, d.DeleteVM(t.Context(), spec.ID))
}

// testProxy reaches Keystone at 0.0.0.0, which is this machine too. Go uses no proxy for a loopback address.
func testProxy(t *testing.T, p project) {
	target := p.target(t, "member")
	keystone := target.Address
	target.Address = strings.Replace(keystone, "127.0.0.1", "0.0.0.0", 1)

	var refuses atomic.Bool
	var requests atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		if refuses.Load() {
			w.WriteHeader(http.StatusForbidden)
			return
		}

		if err := tunnel(w, r, keystone); err != nil {
			t.Error(err)
		}
	}))
	t.Cleanup(proxy.Close)
	t.Setenv("HTTPS_PROXY", proxy.URL)
	t.Setenv("NO_PROXY", "example.invalid")

	for _, refusing := range []bool{false, true} {
		refuses.Store(refusing)
		requests.Store(0)

		_, err := connect(t, target).Facts(t.Context())
		if lab.Check(t, err); requests.Load() == 0 {
			t.Errorf("got no request at a proxy that refuses: %t, want it to be tried first", refusing)
		}
	}
}

// tunnel answers CONNECT, and returns when either side hangs up.
func tunnel(w http.ResponseWriter, r *http.Request, address string) error {
	server, err := new(net.Dialer).DialContext(r.Context(), "tcp", address)
	if err != nil {
		return err
	}

	client, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return errors.Join(err, server.Close())
	}
	_, err = io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")

	var both sync.WaitGroup
	for _, ends := range [][2]net.Conn{{client, server}, {server, client}} {
		both.Go(func() {
			_, _ = io.Copy(ends[0], ends[1])
			_ = ends[0].Close()
		})
	}
	both.Wait()

	return err
}
