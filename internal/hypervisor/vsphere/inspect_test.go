package vsphere

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/vmware/govmomi/object"
	"github.com/vmware/govmomi/pbm"
	"github.com/vmware/govmomi/simulator"
	"github.com/vmware/govmomi/vim25/types"

	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/vsphere/vspheretest"
	"github.com/pleiad/pleiad/internal/model"
)

// finds checks that the findings other than OK match the patterns, in order.
func (l *lab) finds(target hypervisor.Target, patterns ...string) model.HostReport {
	l.Helper()
	report, err := l.connector.Inspect(l.ctx, target)
	l.ok(err)
	var got []string
	for _, f := range report.Findings {
		if f.Severity != model.SeverityOK {
			got = append(got, fmt.Sprintf("%s %s: %s", f.Severity, f.Check, f.Message))
			l.equal("has an action: "+f.Message, f.Action != "", true)
		}
	}
	if !slices.EqualFunc(got, patterns, func(text, pattern string) bool { return regexp.MustCompile(pattern).MatchString(text) }) {
		l.Errorf("got findings %q, want %q", got, patterns)
	}
	return report
}

func TestSettings(t *testing.T) {
	l := startLab(t, vspheretest.Options{Clusters: 2, Machines: 2, Datastores: 3})
	const first, second = "cluster=DC0_C0", "cluster=DC0_C1"
	admin := l.connect(first)
	for _, d := range []*Driver{admin, l.connect(second)} {
		pool := must(object.NewResourcePool(d.vim, d.pool.ref).Create(l.ctx, "k8s", types.DefaultResourceConfigSpec()))
		l.Edit(func(objects *simulator.Registry) {
			limits := &objects.Get(pool.Reference()).(*simulator.ResourcePool).Runtime
			limits.Cpu.MaxUsage, limits.Memory.MaxUsage = 8000, 10<<30
		})
	}
	top := must(admin.datacenter.Folders(l.ctx))
	must(top.VmFolder.CreateFolder(l.ctx, "team"))
	pod := must(top.DatastoreFolder.CreateStoragePod(l.ctx, "gold"))
	member := must(must(admin.recent(l.ctx)).datastore("LocalDS_1"))
	must(pod.MoveInto(l.ctx, []reference{member.Self}))

	l.run("wrong names are refused with the candidates", func(l *lab) {
		for settings, want := range map[string]string{
			"datacenter=DC9":               `datacenter "DC9" does not exist; the candidates are: DC0$`,
			"":                             `cluster is not set.*: DC0_C0, DC0_C1$`,
			"resource-pool=k8s":            `"k8s" is ambiguous.*: /DC0/host/DC0_C0/Resources/k8s, /DC0/host/DC0_C1/Resources/k8s$`,
			first + " resource-pool=x":     `does not exist.*: Resources, k8s$`,
			first + " folder=x":            `does not exist.*: team, vm$`,
			first + " datastore-cluster=x": `does not exist.*: gold$`,
			first + " storage-policy=x":    `does not exist.*` + vspheretest.Policy,
			first + " clone=x":             `does not exist.*: full, instant, linked$`,
		} {
			target := l.target(strings.Fields(settings)...)
			report := l.finds(target, "^ERROR settings: .*"+want)
			_, err := l.tryConnect(target)
			l.refused(err, model.CodeHypervisorError, report.Findings[0].Message)
		}
		target := l.target(first, "datastore=LocalDS_0;x", "networks=y; VM Network")
		l.finds(target, `ERROR.*datastore "x".*LocalDS_2$`, `ERROR.*network "y".*: DC0_DVPG0, VM Network$`)
		l.equal("notes of a registered host", len(must(must(l.tryConnect(target)).Facts(l.ctx)).Notes), 2)
	})

	l.run("missing settings are offered", func(l *lab) {
		l.equal("choices", l.finds(l.Target(), "cluster").Choices, []model.HostChoice{{HostSetting: settingCluster, Values: []string{"DC0_C0", "DC0_C1"}, Required: true}})
		var got []string
		report := l.finds(l.target(first, "unknown=ignored"))
		for _, c := range report.Choices {
			got = append(got, c.Key)
		}
		l.equal("choices", got, "[resource-pool folder datastore-cluster storage-policy datastore networks]")
		l.equal("has a time and no role", report.Time > 0 && report.Role == nil, true)
	})

	l.run("capacity is what the pool may use", func(l *lab) {
		whole, pool := must(admin.Facts(l.ctx)), must(l.connect(first, "resource-pool=k8s").Facts(l.ctx))
		l.equal("cluster", whole.Capacity, model.Capacity{MilliCPU: 32000, Memory: 128 << 30, Disk: 6 << 40})
		l.equal("pool", pool.Capacity, model.Capacity{MilliCPU: 8000, Memory: 10 << 30, Disk: 6 << 40})
		l.equal("largest VM", whole.LargestVM, model.Capacity{MilliCPU: 16000, Memory: 64 << 30})
		l.equal("machines and HA", []any{whole.Machines, whole.RestartsVMs}, "[2 true]")
		l.equal("identity by another name", l.connect("resource-pool=DC0_C0/Resources/k8s").identity, pool.Identity)
	})

	l.run("storage settings select datastores", func(l *lab) {
		set(l, func(m *simulator.HostSystem) *reference { return &m.Datastore[0] }, member.Self)
		for setting, want := range map[string]string{
			"":                                     "[LocalDS_1 LocalDS_2]", // only one machine has LocalDS_0
			"datastore=LocalDS_2;LocalDS_0":        "[LocalDS_0 LocalDS_2]",
			"datastore-cluster=gold":               "[LocalDS_1]",
			"storage-policy=" + vspheretest.Policy: "[LocalDS_2]",
		} {
			var got []string
			for _, ds := range must(l.connect(first, setting).Facts(l.ctx)).Datastores {
				got = append(got, ds.Name)
			}
			l.equal(setting, got, want)
		}
		l.finds(l.target(first, "datastore=LocalDS_0"), "WARNING.*LocalDS_0 is missing on DC0_C0_H0$")
		l.finds(l.target(first, "datastore=LocalDS_0", "datastore-cluster=gold"), "ERROR.*no datastore")
	})

	l.run("a read-only datastore is not used", func(l *lab) {
		set(l, func(ds *simulator.Datastore) *[]types.DatastoreHostMount { return &ds.Host },
			[]types.DatastoreHostMount{{MountInfo: types.HostMountInfo{AccessMode: "readOnly"}}})
		l.equal("first datastore", must(admin.Facts(l.ctx)).Datastores[0].Name, "LocalDS_1")
	})

	l.run("clones are linked across datastores only on VMFS and NFS", func(l *lab) {
		set(l, func(ds *simulator.Datastore) *string { return &ds.Summary.Type }, "OTHER")
		l.ready(first, "datastore=LocalDS_0")
		spec := l.spec("elsewhere")
		spec.Datastore = "LocalDS_2"
		l.equal("parent", l.create(l.connect(first), spec).Disks[0].Parent, "")
	})

	l.run("clones get the storage policy", func(l *lab) {
		d, spec := l.ready(first, "storage-policy="+vspheretest.Policy), l.spec("gold")
		spec.Datastore = "LocalDS_2"
		want := must(must(pbm.NewClient(l.ctx, d.vim)).ProfileIDByName(l.ctx, vspheretest.Policy))
		l.equal("policy", l.create(d, spec).Policy, want)
	})

	l.run("missing privileges are named", func(l *lab) {
		l.Revoke("Folder.Create", "Network.Assign", "InventoryService.Tagging.CreateTag")
		defer l.Revoke()
		report := l.finds(l.target(first, "folder=team", "networks=VM Network"),
			"ERROR.*Folder /DC0/vm/team: Folder.Create$", "ERROR.*VM Network: Network.Assign$", "WARNING.*CreateTag$")
		must(object.NewAuthorizationManager(admin.vim).AddRole(l.ctx, "Pleiad", strings.Fields(report.Role.Command)[3:]))
	})

	l.run("a read-only account is an error", func(l *lab) {
		target := l.target(first)
		target.Username = vspheretest.ReadOnlyUsername
		f := must(l.connector.Inspect(l.ctx, target)).Findings[1]
		l.equal("finding", []any{f.Check, f.Severity, strings.Contains(f.Message, "VirtualMachine.Inventory.Create")}, "[privileges ERROR true]")
		l.refused(must(l.tryConnect(target)).EnsureImage(l.ctx, l.image, tinyOVA), model.CodeHypervisorError, "privilege Folder.Create", "host check")
	})

	l.run("problems of the cluster are found", func(l *lab) {
		defer l.fill(vspheretest.Datastore)()
		l.finds(l.target(first, "datastore=LocalDS_0"), "ERROR.*LocalDS_0 is full")
		l.turnOffDRS()
		l.SetClocks(-time.Hour)
		defer l.SetClocks(0)
		set(l, func(m *simulator.HostSystem) *[]reference { return &m.Network }, nil)
		l.finds(l.target(first, "networks=DC0_DVPG0"), "WARNING.*DRS is off", "WARNING.*LocalDS_0 is full",
			"WARNING.*DC0_DVPG0 is missing on DC0_C0_H0$", "ERROR.*clock of DC0_C0_H0 is off", "ERROR.*clock of DC0_C0_H1 is off")
	})

	l.run("clocks that are slightly off are a warning", func(l *lab) {
		l.SetClocks(time.Minute)
		defer l.SetClocks(0)
		l.finds(l.target(first), "WARNING.*clock of DC0_C0_H0 is off", "WARNING.*clock of DC0_C0_H1 is off")
	})

	l.run("hosts share disks, but not VMs or images", func(l *lab) {
		outer, inner := l.ready(first), l.ready(first, "resource-pool=k8s", "folder=team")
		l.equal("templates", len(l.having("^vm ")), 2)
		disk := l.createDisk(outer)
		vm := l.create(inner, l.spec("inner"))
		l.equal("VMs in the folder", len(l.having("^vm /DC0/vm/team/pleiad/inner-")), 1)
		l.equal("VMs of the parent pool", must(outer.VMs(l.ctx)), "[]")
		l.ok(outer.DeleteVM(l.ctx, vm.ID))
		l.ok(inner.AttachDisk(l.ctx, vm.ID, disk))
		other := l.connect(second)
		serial := must(inner.Disks(l.ctx))[0].Serial
		l.equal("disks of another cluster", must(other.Disks(l.ctx)), []hypervisor.Disk{{ID: disk.ID, Owner: "us", VMs: []string{vm.ID}, Serial: serial}})
		l.refused(other.DeleteDisk(l.ctx, disk.ID), model.CodeHypervisorError, vm.ID)
		a, b := must(inner.Facts(l.ctx)).Datastores, must(other.Facts(l.ctx)).Datastores
		l.equal("shared IDs identify datastores", a[0].SharedID == b[0].SharedID && a[0].SharedID != a[1].SharedID, true)
	})
}

func TestInspectESXi(t *testing.T) {
	l := startLab(t, vspheretest.Options{ESXi: true})
	l.finds(l.Target())
	set(l, func(m *simulator.HostSystem) *string { return &m.Summary.ManagementServerIp }, "100.64.0.9")
	l.finds(l.Target(), "ERROR.*vCenter at 100.64.0.9")
}

func TestInspectPortGroups(t *testing.T) {
	l := startLab(t, vspheretest.Options{})
	l.Edit(func(objects *simulator.Registry) {
		for _, m := range vspheretest.All[*simulator.HostSystem](objects) {
			m.Config.Network.Portgroup[0].ComputedPolicy.Security = &types.HostNetworkSecurityPolicy{ForgedTransmits: new(true), MacChanges: new(false)}
		}
		for _, g := range vspheretest.All[*simulator.DistributedVirtualPortgroup](objects) {
			g.Config.DefaultPortConfig = &types.VMwareDVSPortSetting{
				MacManagementPolicy: &types.DVSMacManagementPolicy{AllowPromiscuous: new(true)},
				SecurityPolicy:      &types.DVSSecurityPolicy{MacChanges: &types.BoolPolicy{Value: new(true)}},
			}
		}
	})
	l.finds(l.target("networks=VM Network"), "WARNING.*VM Network allows forged transmits$")
	l.finds(l.target("networks=DC0_DVPG0"), "WARNING.*DC0_DVPG0 allows MAC address changes, promiscuous mode$")
}
