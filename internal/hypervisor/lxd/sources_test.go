package lxd_test

import (
	"net/http"
	"os/exec"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdapi"
	"github.com/pleiad/pleiad/internal/hypervisor/lxd/lxdtest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/testutil/wiretest"
)

func bridgesTrackConnections(t *testing.T) bool {
	const rule = "table bridge t { chain c { type filter hook forward priority 0; ct state established accept; }; }"
	return exec.CommandContext(t.Context(), "unshare", "--net", "nft", rule).Run() == nil
}

func succeed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// testSources changes who may reach a running VM. A host that cannot enforce that must say so.
func testSources(t *testing.T, host lxdtest.Host, d hypervisor.Driver, create func(func(*hypervisor.VMSpec)) hypervisor.VMSpec) {
	c := operator(t, host)
	facts, err := d.Facts(t.Context())
	succeed(t, err)
	if strings.HasPrefix(facts.Hypervisor, "lxd") && facts.RestrictsSources {
		t.Errorf("got %s that restricts sources, want only Incus to", facts.Hypervisor)
	}
	if !facts.RestrictsSources {
		return
	}

	const address, friendly, strange = "100.64.215.60", "100.64.215.61", "100.64.215.62"
	spec := create(func(s *hypervisor.VMSpec) {
		n := &s.Networks[0]
		n.MACAddress, n.IPAddress, n.Filtered = "02:00:00:00:d7:60", address, true
	})
	succeed(t, d.StartVM(t.Context(), spec.ID))
	allow := func(restricted bool, sources ...string) error {
		n := spec.Networks[0]
		n.Restricted, n.Sources = restricted, sources
		return d.(hypervisor.Firewall).SetSources(t.Context(), spec.ID, []model.VMNetwork{n})
	}

	if !bridgesTrackConnections(t) {
		if err := allow(true); err == nil {
			t.Error("got success on a kernel without nf_conntrack_bridge, want an error")
		}
		succeed(t, allow(false))
		return
	}

	friend := wiretest.Host.Plug(t, host.Config.Bridge, "pltest215f", friendly+"/24")
	stranger := wiretest.Host.Plug(t, host.Config.Bridge, "pltest215s", strange+"/24")
	expect := func(when string, ofFriend, ofOthers bool) {
		t.Helper()
		vm := wiretest.Of(get[struct{ PID int }](t, c, lxdapi.Path("instances", "pleiad-"+spec.ID, "state")).PID)
		vm.Shell(t, `ip address replace "$1/24" dev eth0; ip link set eth0 up`, address)
		for from, want := range map[wiretest.Namespace]bool{friend: ofFriend, stranger: ofOthers, wiretest.Host: ofOthers} {
			wiretest.Datagram{From: from, To: vm, Destination: address, Port: 9}.Expect(t, when+": reach the VM", want)
		}
		wiretest.Datagram{From: vm, To: stranger, Destination: strange, Port: 9}.Expect(t, when+": the VM reaches out", true)
	}

	succeed(t, allow(true, friendly+"/32"))
	succeed(t, allow(true, friendly+"/32"))
	expect("with one source", true, false)

	must(t, c, http.MethodPut, lxdapi.Path("instances", "pleiad-"+spec.ID, "state"), lxdapi.StateChange{Action: "restart", Force: true, Timeout: -1})
	expect("after a restart", true, false)

	succeed(t, allow(true))
	expect("with none", false, false)
	succeed(t, allow(false))
	expect("without a list", true, true)

	succeed(t, allow(true))
	succeed(t, d.DeleteVM(t.Context(), spec.ID))
	for _, acl := range get[[]string](t, c, lxdapi.Path("network-acls")) {
		if strings.Contains(acl, "pleiad-02000000d760") {
			t.Errorf("got the ACL %s of a deleted VM, want none", acl)
		}
	}
}
