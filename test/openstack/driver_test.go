package openstack

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/uuid"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/conformance"
	driver "github.com/pleiad/pleiad/internal/hypervisor/openstack"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/test/lab"
)

// TestOpenStack gives each case a project in one cloud, which takes minutes to start.
func TestOpenStack(t *testing.T) {
	c := startCloud(t)
	for _, each := range []struct {
		name string
		test func(*testing.T, project)
		// floats is set if nodes get floating addresses, which only a network's owner may allow.
		floats bool
	}{
		{"bad-input", testBadInput, false}, {"quotas", testQuotas, false}, {"node", testNode, true}, {"faults", testFaults, false},
		{"shared-network", testSharedNetwork, false}, {"limits", testLimits, true}, {"outages", testOutages, false},
		{"proxy", testProxy, false}, {"conformance", testConformance, false}, {"cluster", testCluster, true},
		{"floating-ips", testFloatingIPs, false}, {"nat-cluster", testClusterBehindNAT, false},
	} {
		t.Run(each.name, func(t *testing.T) { each.test(t, c.addProject(t, each.name, each.floats)) })
	}
}

func connect(t *testing.T, target hypervisor.Target) *driver.Driver {
	t.Helper()
	d, _, err := driver.Connector{}.Connect(t.Context(), target)
	lab.Check(t, err)
	t.Cleanup(func() { lab.Check(t, d.Close()) })
	return d.(*driver.Driver)
}

func inspect(t *testing.T, target hypervisor.Target) string {
	t.Helper()
	report, err := driver.Connector{}.Inspect(t.Context(), target)
	lab.Check(t, err)
	return fmt.Sprint(report.Findings, report.Choices)
}

// emptyDisk is a valid image, because Glance looks into it.
func (c *cloud) emptyDisk(t *testing.T) func() (hypervisor.Payload, error) {
	content, err := base64.StdEncoding.DecodeString(c.Shell(t, "qemu-img create -q -f qcow2 empty.qcow2 1M; base64 empty.qcow2"))
	lab.Check(t, err)
	return func() (hypervisor.Payload, error) {
		return hypervisor.Payload{Parts: map[string]hypervisor.Part{"qcow2": {Reader: bytes.NewReader(content), Size: int64(len(content))}}}, nil
	}
}

// count returns the number of objects on the first page of a list, which has up to three.
func (p project) count(t *testing.T, service, path string) int {
	t.Helper()
	return len(ids(t, p.get(t, service, path)))
}

func (p project) isEmpty(t *testing.T) {
	t.Helper()
	for path, service := range map[string]string{"/servers": "nova", "/os-server-groups": "nova", "/ports": "neutron", "/volumes": "cinder"} {
		if p.count(t, service, path) > 0 {
			t.Errorf("got %s, want nothing left", p.get(t, service, path))
		}
	}
}

func testConformance(t *testing.T, p project) {
	conformance.Run(t, func(t *testing.T) conformance.Fixture {
		return conformance.Fixture{
			Driver: connect(t, p.target(t, "member")), Other: connect(t, p.target(t, "member")), Open: p.cloud.emptyDisk(t), Datastore: "volumes",
			Machines: &conformance.Machines{}, StartsNodes: true, NoGuests: true, DiskUnit: 1 << 30,
			Network: func(int) model.VMNetwork { return model.VMNetwork{Network: "nodes", Filtered: true} },
			Images:  func(t *testing.T) int { return p.count(t, "glance", "/images?limit=100") },
			Foreign: func(t *testing.T) func(*testing.T) {
				name := "pleiad-" + uuid.NewString()
				port := p.create(t, "neutron", "/ports", `{"port": {"name": %q, "network_id": %q}}`, name, p.network)
				volume := p.create(t, "cinder", "/volumes", `{"volume": {"name": %q, "size": 1}}`, name)
				group := p.create(t, "nova", "/os-server-groups", `{"server_group": {"name": %q, "policy": "affinity"}}`, name)
				return func(t *testing.T) {
					lab.Mentions(t, p.get(t, "neutron", "/ports")+p.get(t, "cinder", "/volumes")+p.get(t, "nova", "/os-server-groups"), port, volume, group)
				}
			},
		}
	})
}

func testBadInput(t *testing.T, p project) {
	for _, c := range []struct {
		text   string
		change func(*hypervisor.Target)
		code   model.Code
	}{
		{"rejected the application credential", func(t *hypervisor.Target) { t.Password = "wrong" }, model.CodeHostUnauthorized},
		{"rejected the application credential", func(t *hypervisor.Target) { t.Username = "admin" }, model.CodeHostUnauthorized},
		{"requires an application credential", func(t *hypervisor.Target) { t.Username = "" }, model.CodeHostUnauthorized},
		{"unknown certificate", func(t *hypervisor.Target) { t.Fingerprint = "" }, model.CodeHostCertificate},
		{"unexpected certificate", func(t *hypervisor.Target) { t.Fingerprint = strings.Repeat("ab", 32) }, model.CodeHostCertificate},
		{"like Keystone", func(t *hypervisor.Target) { t.Address = p.cloud.fronts["nova"].Listener.Addr().String() }, model.CodeHostDriver},
		{"like Keystone at /keystone/", func(t *hypervisor.Target) { t.Metadata["identity-path"] = "keystone" }, model.CodeHostDriver},
		{"needs HTTPS", func(t *hypervisor.Target) { t.Metadata["interface"] = "internal" }, model.CodeHostDriver},
		{`regions ["one"]`, func(t *hypervisor.Target) { t.Metadata["region"] = "two" }, model.CodeHostDriver},
		{"is for project bad-input", func(t *hypervisor.Target) { t.Metadata["project"] = "admin" }, model.CodeHostDriver},
	} {
		target := p.target(t, "member")
		c.change(&target)
		d, _, err := driver.Connector{}.Connect(t.Context(), target)
		if err == nil {
			_, err = d.Facts(t.Context())
			lab.Check(t, d.Close())
		}
		lab.Refused(t, err, c.code, c.text)
	}

	target := p.target(t, "member")
	good := inspect(t, target)
	if lab.Mentions(t, good, "credential OK", "4 flavors", "network nodes has the addresses", "quota OK"); strings.Contains(good, "ERROR") {
		t.Errorf("got %s, want no error", good)
	}
	for _, key := range []string{"compute-zone", "networks", "flavors", "volume-type", "security-group"} {
		target.Metadata = map[string]string{key: "typo"}
		lab.Mentions(t, inspect(t, target), "ERROR", "typo", "correct", key)
	}
	lab.Mentions(t, inspect(t, p.target(t, "reader")), "credential ERROR it has only the role reader")

	d := connect(t, target)
	p.request(t, http.MethodDelete, "keystone", "/users/"+p.userID+"/application_credentials/"+target.Username, "")
	p.cloud.once(t, http.MethodGet, "/ports", expire)
	_, err := d.VMs(t.Context())
	lab.Refused(t, err, model.CodeHostUnauthorized, "expired or been deleted")
}

// withImage returns a driver whose host has the image of newSpec.
func (p project) withImage(t *testing.T) *driver.Driver {
	t.Helper()
	d := connect(t, p.target(t, "member"))
	lab.Check(t, d.EnsureImage(t.Context(), hypervisor.Image{ID: "image"}, p.cloud.emptyDisk(t)))
	return d
}

func newSpec() *hypervisor.VMSpec {
	return &hypervisor.VMSpec{
		ID: uuid.NewString(), Name: "node", Owner: "here", ImageID: "image", Size: "a-small", Node: true,
		Networks: []model.VMNetwork{{Network: "nodes", Filtered: true, HostAssigned: true}},
	}
}

func create(t *testing.T, d *driver.Driver, spec *hypervisor.VMSpec) error {
	networks, err := d.AssignAddresses(t.Context(), *spec)
	if err == nil {
		spec.Networks = networks
		_, err = d.CreateVM(t.Context(), *spec)
	}
	return err
}

func testQuotas(t *testing.T, p project) {
	admin, d := p.cloud.admin, p.withImage(t)
	admin.request(t, http.MethodPut, "nova", "/os-quota-sets/"+p.id, `{"quota_set": {"instances": 1, "cores": 3, "ram": -1}}`)
	admin.request(t, http.MethodPut, "neutron", "/quotas/"+p.id, `{"quota": {"port": 2}}`)
	admin.request(t, http.MethodPut, "cinder", "/os-quota-sets/"+p.id, `{"quota_set": {"gigabytes": 5}}`)
	p.create(t, "cinder", "/volumes", `{"volume": {"name": "of-another-user", "size": 2}}`)
	lab.Check(t, errors.Join(create(t, d, newSpec()), d.CreateDisk(t.Context(), hypervisor.DiskSpec{ID: uuid.NewString(), Size: 3 << 30})))
	facts, err := d.Facts(t.Context())
	if lab.Check(t, err); facts.MaxVMs != 1 || facts.Capacity.MilliCPU != 3000 || facts.Capacity.Disk != 3<<30 {
		t.Errorf("got %d VMs and %+v, want the quota less what others use", facts.MaxVMs, facts.Capacity)
	}
	lab.Refused(t, create(t, d, newSpec()), model.CodeInsufficientCapacity, "Quota exceeded for instances")
	lab.Refused(t, create(t, d, newSpec()), model.CodeInsufficientCapacity, "port")
	lab.Refused(t, d.CreateDisk(t.Context(), hypervisor.DiskSpec{ID: uuid.NewString(), Size: 1}), model.CodeInsufficientCapacity, "gigabytes")
	lab.Mentions(t, inspect(t, p.target(t, "member")), "1 of 1 servers", "2 of 2 ports", "5 of 5 GB of volumes")
}

func testNode(t *testing.T, p project) {
	d, spec := p.withImage(t), newSpec()
	spec.UserData, spec.Apart, spec.StrictlyApart = []byte("abcd"), "masters", true // it looks like base64
	spec.Networks[0].Floating = []string{p.subnet + ".200"}
	lab.Check(t, create(t, d, spec))
	server := ids(t, p.get(t, "nova", "/servers"))[0]
	lab.Mentions(t, p.cloud.admin.get(t, "nova", "/servers/"+server), `user_data": "YWJjZA=="`, `"config_drive": "True"`, spec.Networks[0].IPAddress)
	lab.Mentions(t, p.get(t, "nova", "/os-server-groups"), server, `"anti-affinity"`)
	lab.Mentions(t, p.get(t, "neutron", "/ports"), p.subnet+".200", `"port_security_enabled":true`)
	spec.Networks[0].Floating = []string{p.subnet + ".201"}
	lab.Check(t, d.SetFloating(t.Context(), spec.ID, spec.Networks[0]))
	if ports := p.get(t, "neutron", "/ports"); strings.Contains(ports, p.subnet+".200") || !strings.Contains(ports, p.subnet+".201") {
		t.Errorf("got %s, want only the new floating address", ports)
	}

	peer := newSpec()
	peer.Apart, peer.StrictlyApart = spec.Apart, true
	lab.Refused(t, create(t, d, peer), model.CodeInsufficientCapacity, "a hypervisor for each node")
	made := []*hypervisor.VMSpec{spec, peer}
	for range 4 { // more than a page
		soft := newSpec()
		soft.Apart, made = "workers", append(made, soft)
		lab.Check(t, create(t, d, soft))
	}
	vms, err := d.VMs(t.Context())
	if lab.Check(t, err); len(vms) != 6 || strings.Count(fmt.Sprint(vms), string(hypervisor.Running)) != 5 {
		t.Errorf("got %+v, want five that run, and the ports of another", vms)
	}

	p.request(t, http.MethodPost, "nova", "/servers/"+server+"/action", `{"lock": null}`)
	lab.Refused(t, d.DeleteVM(t.Context(), spec.ID), model.CodeHypervisorError, "server unlock")
	p.request(t, http.MethodPost, "nova", "/servers/"+server+"/action", `{"unlock": null}`)
	for _, each := range made {
		lab.Check(t, d.DeleteVM(t.Context(), each.ID))
	}
	p.isEmpty(t)
}

// once applies a fault to the next request whose path ends like that.
func (c *cloud) once(t *testing.T, method, path string, f fault) {
	var hit atomic.Bool
	c.fault.Store(new(fault(func(w http.ResponseWriter, r *http.Request, service http.Handler) {
		if r.Method == method && strings.HasSuffix(r.URL.Path, path) && !hit.Swap(true) {
			f(w, r, service)
		} else {
			service.ServeHTTP(w, r)
		}
	})))
	t.Cleanup(func() {
		if c.fault.Store(nil); !hit.Load() {
			t.Errorf("got no request %s %s", method, path)
		}
	})
}

func expire(w http.ResponseWriter, r *http.Request, service http.Handler) {
	r.Header.Set("X-Auth-Token", "expired")
	service.ServeHTTP(w, r)
}

func testFaults(t *testing.T, p project) {
	c, d, ctx := p.cloud, p.withImage(t), t.Context()
	throttle := func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		w.Header().Set("Retry-After", "1")
		w.WriteHeader(http.StatusTooManyRequests)
	}
	loseAnswer := func(w http.ResponseWriter, r *http.Request, service http.Handler) {
		service.ServeHTTP(httptest.NewRecorder(), r)
		w.WriteHeader(http.StatusGatewayTimeout)
	}
	for _, f := range []fault{expire, throttle} {
		spec := newSpec()
		c.once(t, http.MethodPost, "/servers", f)
		lab.Check(t, errors.Join(create(t, d, spec), d.DeleteVM(ctx, spec.ID)))
	}

	spec, disk := newSpec(), hypervisor.DiskSpec{ID: uuid.NewString(), Size: 1}
	for _, step := range []struct {
		service, path string
		do            func() error
	}{
		{"neutron", "/ports", func() error { _, err := d.AssignAddresses(ctx, *spec); return err }},
		{"nova", "/servers", func() error { return create(t, d, spec) }},
		{"cinder", "/volumes", func() error { return d.CreateDisk(ctx, disk) }},
	} {
		c.once(t, http.MethodPost, step.path, loseAnswer)
		lab.Refused(t, step.do(), model.CodeHostUnreachable, "Gateway Timeout")
		if lab.Check(t, step.do()); p.count(t, step.service, step.path) != 1 {
			t.Errorf("got %s after a lost answer, want one", p.get(t, step.service, step.path))
		}
	}
	lab.Check(t, errors.Join(d.DeleteVM(ctx, spec.ID), d.DeleteDisk(ctx, disk.ID)))
	p.isEmpty(t)

	c.once(t, http.MethodPut, "/file", expire)
	if err := d.EnsureImage(ctx, hypervisor.Image{ID: "second"}, c.emptyDisk(t)); err == nil || p.count(t, "glance", "/images") != 1 {
		t.Errorf("got error %v and %s, want no image after its upload lost the token", err, p.get(t, "glance", "/images"))
	}
	lab.Check(t, d.EnsureImage(ctx, hypervisor.Image{ID: "second"}, c.emptyDisk(t)))
}
