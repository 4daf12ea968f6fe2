package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/pleiad/pleiad/internal/auth/idp/idptest"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/base/usage"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// users are the local users, each with a role on one object.
var users = []struct {
	name     string
	role     model.Role
	noun, of string
}{
	{"grace", model.RoleAdministrator, policy.System, "system"},
	{"otto", model.RoleOperator, policy.System, "system"},
	{"audrey", model.RoleAuditor, policy.System, "system"},
	{"olivia", model.RoleOwner, "tenant", "acme"},
	{"carl", model.RoleContributor, "project", "web"},
	{"vera", model.RoleViewer, "project", "web"},
	{name: "nora"},
}

// filler creates objects. Its first failure cancels the context, and so all later operations.
type filler struct {
	*world
	ctx  context.Context
	fail context.CancelCauseFunc
	ids  map[string]string // by name
}

func fill(ctx context.Context, w *world) error {
	f := &filler{world: w, ids: map[string]string{"system": deployment.ID}}
	f.ctx, f.fail = context.WithCancelCause(tasks.RequestedBy(ctx, "grace"))
	defer f.fail(nil)
	f.addHosts()
	f.addCatalog()
	f.addTenants()
	f.addUsers()
	if *demo {
		f.addWorkloads()
		f.addOrphan()
		f.measureDay()
	}
	f.addClusters(*clusters)
	f.check(f.Usage.Measure(ctx, time.Now()))
	return context.Cause(f.ctx)
}

func (f *filler) check(err error) (ok bool) {
	if err != nil {
		f.fail(err)
	}
	return err == nil
}

// done waits for a task, and returns the id of its object.
func (f *filler) done(t *model.Task, err error) string {
	if !f.check(err) {
		return ""
	}
	f.check(f.WatchTask(f.ctx, t.ID, func(t model.Task) error {
		if t.State == model.TaskError {
			return fmt.Errorf("%s failed: %+v", t.Operation, t.Steps)
		}
		return nil
	}))
	return t.Entity.ID
}

func (f *filler) addHosts() {
	for _, zone := range []string{"north", "south", "west"} {
		id := f.done(f.Hosts.CreateZone(f.ctx, model.ZoneCreateSpec{Name: zone}))
		for i := range 3 + (*clusters+14)/15 {
			name, facts := fmt.Sprintf("%s-%d", zone, i+1), sim.DefaultFacts(32, 64<<30, 1<<40)
			if i >= 3 {
				facts = sim.DefaultFacts(256, 512<<30, 4<<40)
			}
			facts.RestrictsSources = true
			f.fleet.AddHost(name, facts)
			f.done(f.Hosts.CreateHost(f.ctx, model.HostCreateSpec{Name: name, Address: name, AvailabilityZone: id, UsageTags: []string{model.UsageCloud}}))
		}
	}
}

func resources(vms, cpus, memoryGB float64) []model.QuotaLineItem {
	return []model.QuotaLineItem{
		{Key: "vm", Value: vms, Unit: model.UnitCount}, {Key: "vm.cpu", Value: cpus, Unit: model.UnitCount}, {Key: "vm.memory", Value: memoryGB, Unit: model.UnitGB},
	}
}

func (f *filler) addCatalog() {
	for _, version := range []string{"v1.37.0", "v1.37.1"} {
		if file, err := nodeImage(version); f.check(err) {
			f.ids[version] = f.done(f.Images.CreateImage(f.ctx, "kubernetes-"+version, "EAGER", file))
		}
	}
	if file, err := queueImage(); f.check(err) {
		f.done(f.Images.CreateImage(f.ctx, "queue-v2.1.0", "EAGER", file))
	}
	f.ids["debian"] = f.done(f.Images.CreateImage(f.ctx, "debian-12", "EAGER", plainImage()))
	f.done(f.Clusters.EnableClusterType(f.ctx, model.ClusterConfigurationSpec{Type: string(model.Kubernetes), ImageID: f.ids["v1.37.0"]}))
	for _, spec := range []model.FlavorCreateSpec{
		{Name: "medium", Kind: model.FlavorVM, Cost: resources(1, 2, 4)},
		{Name: "large", Kind: model.FlavorVM, Cost: resources(1, 4, 8)},
		{Name: "boot", Kind: model.FlavorEphemeralDisk, Cost: []model.QuotaLineItem{{Key: "ephemeral-disk", Value: 1, Unit: model.UnitCount}}},
		{Name: "ssd", Kind: model.FlavorPersistentDisk, Cost: []model.QuotaLineItem{{Key: "persistent-disk", Value: 1, Unit: model.UnitCount}}},
	} {
		f.done(f.Tenancy.CreateFlavor(f.ctx, spec))
	}
	cidr := "100.72.0.0/23"
	if *clusters > 0 {
		cidr = "100.72.0.0/16"
	}
	f.done(f.Subnets.CreateSubnet(f.ctx, model.SubnetCreateSpec{Name: "nodes", PortGroups: model.PortGroups{Names: []string{"vmnet"}}, CIDR: cidr, Gateway: "100.72.0.1"}))
}

func (f *filler) addTenants() {
	roomFor := func(vms int) []model.QuotaLineItem { return resources(float64(vms), float64(3*vms), float64(6*vms)) }
	more := 10 * *clusters
	for _, p := range []struct {
		path string
		vms  int
	}{{"acme/web", 50 + more}, {"acme/sandbox", 2}, {"globex/data", 20}, {"initech/reports", 10}} {
		tenant, name, _ := strings.Cut(p.path, "/")
		if f.ids[tenant] == "" {
			f.ids[tenant] = f.done(f.Tenancy.CreateTenant(f.ctx, model.TenantCreateSpec{Name: tenant}))
			f.done(f.Tenancy.CreateResourceTicket(f.ctx, f.ids[tenant], model.ResourceTicketCreateSpec{Name: model.QuotaTicket, Limits: roomFor(p.vms + 20)}))
		}
		f.ids[name] = f.done(f.Tenancy.CreateProject(f.ctx, f.ids[tenant], model.ProjectCreateSpec{
			Name: name, ResourceTicket: model.ResourceTicketReservation{Name: model.QuotaTicket, Limits: roomFor(p.vms)},
		}))
	}
}

func (f *filler) addUsers() {
	grant := func(principal string, role model.Role, noun, name string) {
		f.done(f.Tenancy.SetRoles(f.ctx, "MODIFY_IAM_POLICY", noun, f.ids[name], func(all []model.RoleBinding) []model.RoleBinding {
			return append(all, policy.Bind(principal, role))
		}))
	}
	for _, u := range users {
		f.done(f.Accounts.CreateUser(f.ctx, model.UserCreateSpec{Name: u.name, Password: idptest.Password}))
		if u.role != "" {
			grant(u.name, u.role, u.noun, u.of)
		}
	}
	grant(policy.Group("sso", "developers"), model.RoleContributor, "project", "web")
}

func (f *filler) startCluster(project, name, flavor string, masters, workers int) (*model.Task, error) {
	return f.Clusters.CreateCluster(f.ctx, f.ids[project], model.ClusterCreateSpec{
		Name: name, Type: string(model.Kubernetes), ControlPlaneCount: &masters, WorkerCount: &workers, WorkerFlavor: flavor,
	})
}

func (f *filler) addWorkloads() {
	storefront := f.done(f.startCluster("web", "storefront", "large", 3, 5))
	f.done(f.Backups.CreateBackup(f.ctx, storefront, model.ClusterBackupCreateSpec{Name: "before-upgrade"}))
	f.done(f.startCluster("web", "staging", "medium", 1, 2))
	runners := f.done(f.startCluster("web", "ci-runners", "medium", 1, 4))
	cache := f.done(f.Disks.CreateDisk(f.ctx, f.ids["web"], model.DiskCreateSpec{Name: "build-cache", Kind: model.FlavorPersistentDisk, Flavor: "ssd", CapacityGB: 20}))
	f.done(f.Disks.AssignDisk(f.ctx, cache, model.DiskAssignOperation{ClusterID: runners}))
	f.done(f.startCluster("data", "analytics", "large", 3, 8))
	f.done(f.startCluster("reports", "billing", "medium", 1, 3))
	f.done(f.WarmPools.CreateWarmPool(f.ctx, model.WarmPoolCreateSpec{Size: 1, ClusterCreateSpec: model.ClusterCreateSpec{
		Name: "instant", Type: string(model.Kubernetes), WorkerFlavor: "large",
	}}))
	for _, path := range []string{"web/postgres", "web/bastion", "data/warehouse"} {
		project, name, _ := strings.Cut(path, "/")
		vm := f.done(f.VMs.CreateVM(f.ctx, f.ids[project], model.VMCreateSpec{
			Name: name, Flavor: "medium", SourceImageID: f.ids["debian"],
			AttachedDisks: []model.AttachedDiskCreateSpec{{Name: "root", Kind: model.FlavorEphemeralDisk, Flavor: "boot", BootDisk: true}},
		}))
		disk := f.done(f.Disks.CreateDisk(f.ctx, f.ids[project], model.DiskCreateSpec{
			Name: name + "-data", Kind: model.FlavorPersistentDisk, Flavor: "ssd", CapacityGB: 100, Affinities: []model.LocalitySpec{{Kind: "vm", ID: vm}},
		}))
		f.done(f.VMs.AttachDisk(f.ctx, vm, model.VMDiskOperation{DiskID: disk}))
		f.done(f.VMs.StartVM(f.ctx, vm))
	}
}

// addOrphan copies a VM behind the controller's back.
func (f *filler) addOrphan() {
	const host = "north-1"
	d, _, err := f.fleet.Connect(f.ctx, hypervisor.Target{Address: host})
	if vms := f.fleet.Host(host).Specs(); f.check(err) && len(vms) > 0 {
		_, err = d.CreateVM(f.ctx, hypervisor.VMSpec{ID: tasks.NewID(), Name: "legacy-worker-3", ImageID: vms[0].ImageID, Owner: vms[0].Owner})
		f.check(err)
		f.done(f.Hosts.SyncHosts(f.ctx))
	}
}

func (f *filler) measureDay() {
	now := time.Now()
	for ago := 24 * time.Hour; ago >= 0; ago -= usage.Interval {
		if ago <= time.Hour || ago%(5*time.Minute) == 0 {
			f.ago.Store(int64(ago))
			f.check(f.Usage.Measure(f.ctx, now.Add(-ago)))
		}
	}
}

func (f *filler) addClusters(n int) {
	var g errgroup.Group
	g.SetLimit(32)
	for i := range n {
		g.Go(func() error {
			f.done(f.startCluster("web", fmt.Sprintf("%s%04d", bulkPrefix, i), "", 1, 9))
			return nil
		})
	}
	f.check(g.Wait())
}
