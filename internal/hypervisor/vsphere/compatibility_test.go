package vsphere

import (
	"slices"
	"strings"
	"testing"

	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/vsphere/vspheretest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/testutil/porttest"
)

func TestClosedPortIsNoRefusedLogin(t *testing.T) {
	_, _, err := new(Connector).Connect(t.Context(), hypervisor.Target{Address: porttest.Loopback(t), Username: "ada", Password: "secret"})
	if e := model.AsError(err); e.Code != model.CodeHostUnreachable || strings.Contains(e.Message, "login") {
		t.Errorf("got error %v, want HostUnreachable without a word about the login", err)
	}
}

func TestOtherSetups(t *testing.T) {
	l := startLab(t, vspheretest.Options{Machines: 3, Datastores: 3})

	l.run("a switch that the account may not read is found", func(l *lab) {
		l.Edit(func(objects *simulator.Registry) {
			for _, g := range vspheretest.All[*simulator.DistributedVirtualPortgroup](objects) {
				old := g.Config.DistributedVirtualSwitch
				g.Config.DistributedVirtualSwitch = nil
				l.Cleanup(func() { l.Edit(func(*simulator.Registry) { g.Config.DistributedVirtualSwitch = old }) })
			}
		})
		l.finds(l.target("networks=DC0_DVPG0"), "ERROR.*DC0_DVPG0.*System.Read")
		l.finds(l.target(), "WARNING.*DC0_DVPG0.*System.Read")
		l.finds(l.target("networks=VM Network"))
	})

	l.run("a storage policy needs another privilege in vSphere 8", func(l *lab) {
		const apply = "StorageProfile.Apply"
		l.Revoke(apply)
		defer l.Revoke()
		l.finds(l.target())
		report := l.finds(l.target("storage-policy="+vspheretest.Policy), "WARNING.*"+apply)
		l.equal("in the proposed role", report.Role != nil && slices.Contains(report.Role.Privileges, apply), true)
		l.equal("in the role for vSphere 7", slices.Contains(Role(true).Privileges, apply), false)
	})

	l.run("with manual DRS, the driver spreads a group", func(l *lab) {
		set(l, func(c *simulator.ClusterComputeResource) *types.DrsBehavior {
			return &c.ConfigurationEx.(*types.ClusterConfigInfoEx).DrsConfig.DefaultVmBehavior
		}, types.DrsBehaviorManual)
		d, used := l.ready(), map[string]bool{}
		for range 3 {
			d.turn.Store(0) // as if other VMs were created in between
			spec := l.spec("master")
			spec.Apart = "prod/master"
			used[l.create(d, spec).Machine] = true
		}
		l.equal("machines", len(used), 3)
	})
}
