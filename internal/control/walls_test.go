package control_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/placement"
	"github.com/pleiad/pleiad/internal/store"
)

// rivals is a world with a second tenant. Its hosts run containers, unless their name is "kvm".
type rivals struct {
	*controltest.World
	s                         *controltest.Server
	rivalTenant, rivalProject string
}

func newRivals(t *testing.T, hosts ...string) rivals {
	t.Parallel()
	w := rivals{World: controltest.New(t, nil)}
	for _, name := range append(hosts, "spare") {
		facts := sim.DefaultFacts(64, 64*controltest.GiB, 1<<40)
		if facts.Isolation = model.IsolationVM; name != "kvm" {
			facts.Isolation, facts.MachineIDs = model.IsolationContainer, []string{name}
			facts.CreatesNetworks, facts.Tunnels = true, name != "island"
		}
		w.Fleet.AddHost(name, facts)
	}
	w.s = w.Start()
	quota := controltest.Memory(100)
	w.SetUp(w.s, quota, hosts...)
	w.rivalTenant = w.Done(w.s.Tenancy.CreateTenant(t.Context(), model.TenantCreateSpec{Name: "rival"}))
	w.Done(w.s.Tenancy.CreateResourceTicket(t.Context(), w.rivalTenant, model.ResourceTicketCreateSpec{Name: "gold", Limits: quota}))
	w.rivalProject = w.Done(w.s.Tenancy.CreateProject(t.Context(), w.rivalTenant, model.ProjectCreateSpec{
		Name: "shop", ResourceTicket: model.ResourceTicketReservation{Name: "gold", Limits: quota}}))
	return w
}

func (w rivals) createOn(project, host string, subnets ...string) (*model.Task, error) {
	spec := controltest.VMSpec(w.World, "vm")
	spec.Affinities, spec.Subnets = []model.LocalitySpec{{Kind: "host", ID: host}}, subnets
	return w.s.VMs.CreateVM(tasks.ForStaff(w.T.Context()), project, spec)
}

// refusedOn checks that a host does not take a project's VM, and that the error names no tenant.
func (w rivals) refusedOn(project, host string) {
	w.T.Helper()
	_, err := w.createOn(project, host)
	got := fmt.Sprintf("%#v", err)
	reveals := slices.ContainsFunc([]string{"acme", "rival", w.Tenant, w.rivalTenant}, func(s string) bool { return strings.Contains(got, s) })
	if reveals || !strings.Contains(got, "not available to this tenant") {
		w.T.Errorf("got %s, want a host that is not available, and no tenant's name", got)
	}
}

// ledgerTakes reports whether the transaction accepts a placement that the fleet has not checked.
func (w rivals) ledgerTakes(tenant, host string) (ok bool) {
	_, _ = w.Store.Update(w.T.Context(), "", func(tx *store.Tx) error {
		ok = w.s.Ledger.TakeCapacity(tx, []placement.Placement{{HostID: host, TenantID: tenant, Resources: model.Capacity{Memory: 1}}}) == nil
		return context.Canceled // commit nothing
	})
	return ok
}

func (w rivals) nodes(cluster string) []*model.VM {
	all, _, err := store.VMs.List(w.Store, store.Query{Index: "clusterId", Value: cluster})
	if err != nil || len(all) == 0 {
		w.T.Fatalf("got %d nodes and error %v, want some", len(all), err)
	}
	return all
}

func TestDedicatedHosts(t *testing.T) {
	w := newRivals(t, "h1", "h2")
	ctx, own, shared := t.Context(), w.Hosts[0], w.Hosts[1]
	w.Done(w.createOn(w.rivalProject, shared))
	_, err := w.s.Hosts.UpdateHost(ctx, shared, model.HostUpdateSpec{TenantID: &w.Tenant})
	controltest.Refused(t, err, model.CodeHostHasVMs)
	w.Done(w.s.Hosts.UpdateHost(ctx, own, model.HostUpdateSpec{TenantID: &w.Tenant}))
	w.refusedOn(w.rivalProject, own)
	w.refusedOn(w.Project, shared)
	if w.ledgerTakes(w.rivalTenant, own) || w.ledgerTakes(w.Tenant, shared) || !w.ledgerTakes(w.Tenant, own) {
		t.Error("the ledger does not keep the tenant and its host together")
	}

	cluster := w.Done(w.s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 1)))
	w.Done(w.s.Clusters.ResizeCluster(ctx, cluster, controltest.Workers(2)))
	spec := controltest.HostSpec("spare")
	spec.TenantID = w.Tenant
	spare := w.Done(w.s.Hosts.CreateHost(ctx, spec))
	w.Done(w.s.Hosts.EnterMaintenance(ctx, own))
	for _, v := range w.nodes(cluster) {
		if v.HostID != spare {
			t.Errorf("%s is on %s after a resize and an evacuation, want the other dedicated host", v.Name, v.Host)
		}
		if n := v.Networks[0]; !n.Filtered || (len(n.Floating) == 1) != (v.Role == "master") {
			t.Errorf("%s: got %+v, want a filter with an exception only for a master", v.Name, n)
		}
	}
	w.Done(w.s.Hosts.UpdateHost(ctx, spare, model.HostUpdateSpec{TenantID: new("")}))
	w.Done(w.createOn(w.rivalProject, spare))
}

func TestSeparateTenants(t *testing.T) {
	w := newRivals(t, "h1", "h2", "kvm")
	mixed, empty, kvm := w.Hosts[0], w.Hosts[1], w.Hosts[2]
	w.Done(w.createOn(w.Project, mixed))
	neighbor := w.Done(w.createOn(w.rivalProject, mixed))
	w.Done(w.s.Deployment.UpdateDeployment(t.Context(), model.DeploymentUpdateSpec{SeparateTenants: new(true)}))
	w.refusedOn(w.Project, mixed)
	w.Done(w.createOn(w.Project, kvm))
	w.Done(w.createOn(w.rivalProject, kvm))

	first := w.Done(w.createOn(w.rivalProject, empty))
	w.refusedOn(w.Project, empty)
	if w.ledgerTakes(w.Tenant, empty) || !w.ledgerTakes(w.rivalTenant, empty) {
		t.Error("the ledger does not reserve the host for its occupant")
	}
	w.Done(w.s.VMs.DeleteVM(t.Context(), first))
	w.Done(w.createOn(w.Project, empty))

	w.Done(w.s.VMs.DeleteVM(t.Context(), neighbor))
	controltest.Await(w.World, ledger.HostUsages, "the remaining tenant to get the host", func() bool { return w.ledgerTakes(w.Tenant, mixed) })
	w.refusedOn(w.rivalProject, mixed)
}

func TestServerOnHost(t *testing.T) {
	w := newRivals(t, "h1")
	before := w.Done(w.createOn(w.Project, w.Hosts[0]))
	config := w.Config("b")
	config.MachineIDs = []string{"h1", "spare"}
	other := controltest.Run(control.New(config))
	await := func(state model.ReplicaState) {
		controltest.Await(w.World, store.Replicas, "the other replica to be "+string(state), func() bool {
			r, err := store.Replicas.Get(w.Store, "b")
			return err == nil && r.State == state && w.s.Ledger.Refresh() == nil
		})
	}
	await(model.ReplicaReady)
	w.refusedOn(w.Project, w.Hosts[0])
	w.Done(w.s.VMs.DeleteVM(t.Context(), before))
	report, err := w.s.Hosts.CheckHost(t.Context(), w.Hosts[0])
	task := w.Finished(w.s.Hosts.CreateHost(t.Context(), controltest.HostSpec("spare")))
	for _, got := range []string{fmt.Sprint(report, err), controltest.Describe(task)} {
		if !strings.Contains(got, "server b runs on the machine") {
			t.Errorf("got %s, want an error that names the server", got)
		}
	}
	if err := other.Halt(); err != nil {
		t.Fatal(err)
	}
	await(model.ReplicaGone)
	w.Done(w.createOn(w.Project, w.Hosts[0]))
}

func TestOwnedSubnets(t *testing.T) {
	w := newRivals(t, "h1", "h2", "island", "kvm")
	ctx, gateway := t.Context(), w.Hosts[0]
	usesByDefault := func(project, want string) model.VMNetwork {
		t.Helper()
		got := controltest.GetVM(w.World, w.Done(w.createOn(project, gateway))).Networks[0]
		if got.SubnetID != want || !got.Filtered {
			t.Errorf("got %+v, want a filtered interface in subnet %s", got, want)
		}
		return got
	}
	ofTenant := w.Done(w.s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "acme", TenantID: w.Tenant, HostID: gateway, CIDR: "100.65.1.0/24"}))
	usesByDefault(w.Project, ofTenant)
	usesByDefault(w.rivalProject, w.Subnet)
	foreign := w.Done(w.s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "shop", ProjectID: w.rivalProject, HostID: gateway, CIDR: "100.65.2.0/24"}))
	own := w.Done(w.s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "web", ProjectID: w.Project, HostID: gateway, CIDR: "100.65.3.0/24"}))
	network := usesByDefault(w.Project, own).Network
	n := w.Fleet.Host("h1").Networks()[network]
	if got, want := fmt.Sprint(n.Gateway, n.DenyFrom, n.DenyTo), "100.65.3.1/24 [100.64.0.1-100.64.63.254 100.65.2.0/24] [100.65.2.0/24]"; got != want {
		t.Errorf("got gateway and rules %s, want %s", got, want)
	}

	refusals := func(id string) string {
		first, additional := controltest.ClusterSpec("a", 0), controltest.ClusterSpec("b", 0)
		first.SubnetID, additional.AdditionalSubnetIDs = id, []string{id}
		_, err1 := w.createOn(w.Project, gateway, id)
		_, err2 := w.s.Clusters.CreateCluster(ctx, w.Project, first)
		_, err3 := w.s.Clusters.CreateCluster(ctx, w.Project, additional)
		return strings.ReplaceAll(fmt.Sprint(err1, err2, err3), id, "ID")
	}
	if got, want := refusals(foreign), refusals("absent"); got != want {
		t.Errorf("got %s for another tenant's subnet, want %s", got, want)
	}
	vmnet := model.PortGroups{Names: []string{"vmnet"}}
	for _, spec := range []model.SubnetCreateSpec{
		{Name: "other-owner", PortGroups: vmnet, TenantID: w.Tenant},
		{Name: "other-filtering", PortGroups: vmnet, Unfiltered: true},
		{Name: "created-network", PortGroups: model.PortGroups{Names: []string{network}}, ProjectID: w.Project},
		{Name: "overlap", HostID: gateway, CIDR: "100.65.0.0/16"},
	} {
		_, err := w.s.Subnets.CreateSubnet(ctx, spec)
		controltest.Refused(t, err, model.CodeInvalidNetworkConfig)
	}
	_, err := w.s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "kvm", HostID: w.Hosts[3], CIDR: "100.65.4.0/24"})
	controltest.Refused(t, err, model.CodeUnsupported)
	_, err = w.s.Subnets.UpdateSubnet(ctx, own, model.SubnetUpdateSpec{HostID: w.Hosts[2]})
	controltest.Refused(t, err, model.CodeInvalidNetworkState)

	w.Done(w.s.Subnets.UpdateSubnet(ctx, own, model.SubnetUpdateSpec{HostID: w.Hosts[1]}))
	_, err = w.s.Hosts.DeleteHost(ctx, w.Hosts[1])
	controltest.Refused(t, err, model.CodeStateError)
	w.Done(w.s.Subnets.DeleteSubnet(ctx, foreign))
	// Each host handles this subnet after the earlier changes.
	w.SetHook(func(_ context.Context, c sim.Call, _ sim.Moment) error {
		if c.Op == "EnsureNetwork" && c.Host == "island" {
			return model.Errorf(model.CodeHypervisorError, "no bridges today")
		}
		return nil
	})
	for i, want := range []string{"COMPLETED false", "COMPLETED true", "ERROR false"} {
		task := w.Finished(w.s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: fmt.Sprint("last", i), HostID: w.Hosts[i], CIDR: fmt.Sprintf("100.66.%d.0/24", i)}))
		all := w.Fleet.Host([]string{"h1", "h2", "island"}[i]).Networks()
		if got := fmt.Sprintf("%s %t", task.State, all[network].Gateway.IsValid()); got != want || len(all) != []int{3, 4, 0}[i] {
			t.Errorf("host %d: got task and gateway %q with networks %v, want %q", i, got, all, want)
		}
	}
}

// The floating address passes the filters, so a tenant must not choose that of another machine.
func TestEndpointOutsideRange(t *testing.T) {
	w := newRivals(t, "h1")
	spec := controltest.ClusterSpec("demo", 0)
	spec.SubnetID = w.Done(w.s.Subnets.CreateSubnet(t.Context(), model.SubnetCreateSpec{
		Name: "office", PortGroups: model.PortGroups{Names: []string{"vmnet"}}, CIDR: "100.65.0.0/24", RangeStart: "100.65.0.100"}))
	spec.EndpointIP, spec.EndpointInRange = "100.65.0.99", true
	_, err := w.s.Clusters.CreateCluster(t.Context(), w.Project, spec)
	controltest.Refused(t, err, model.CodeInvalidNetworkConfig)
	spec.EndpointIP = "100.65.0.100"
	w.Done(w.s.Clusters.CreateCluster(t.Context(), w.Project, spec))
}

func TestRefusalsConcealHosts(t *testing.T) {
	w := newRivals(t, "h1")
	w.Done(w.s.Tenancy.CreateFlavor(t.Context(), model.FlavorCreateSpec{Name: "ssd", Kind: model.FlavorPersistentDisk,
		Cost: []model.QuotaLineItem{{Key: "persistent-disk", Value: 1, Unit: model.UnitCount}}}))
	_, err := w.s.Disks.CreateDisk(t.Context(), w.Project, controltest.DiskSpec("huge", 1<<15))
	e := controltest.Refused(t, err, model.CodeNotEnoughDatastore)
	if got := fmt.Sprint(e, e.Data); strings.ContainsAny(got, "0123456789") {
		t.Errorf("got %s, want no figures about hosts", got)
	}
}

func TestChangesCommitWithTheirAuditEntry(t *testing.T) {
	w := newRivals(t, "h1")
	entry := model.AuditEntry{User: "ada"}
	w.Done(w.s.Tenancy.CreateTenant(w.s.Audit.Begin(t.Context(), &entry), model.TenantCreateSpec{Name: "new"}))
	expect := func(when string) {
		t.Helper()
		if got, _, _ := store.AuditEntries.List(w.Store, store.Query{}); len(got) != 1 || got[0].User != "ada" || got[0].Status != entry.Status {
			t.Errorf("%s: got entries %+v, want only %+v", when, got, entry)
		}
	}
	expect("before the answer")
	entry.Status = 201
	if err := w.s.Audit.Record(t.Context(), entry); err != nil {
		t.Fatal(err)
	}
	expect("after the answer")
}

func TestImagesOfProjects(t *testing.T) {
	w, ctx := newRivals(t, "h1", "h2"), t.Context()
	limits := []model.QuotaLineItem{{Key: "image.capacity", Value: 1, Unit: model.UnitGB}}
	w.Done(w.s.Tenancy.CreateResourceTicket(ctx, w.Tenant, model.ResourceTicketCreateSpec{Name: "images", Limits: limits}))
	project := w.Done(w.s.Tenancy.CreateProject(ctx, w.Tenant, model.ProjectCreateSpec{
		Name: "bakery", ResourceTicket: model.ResourceTicketReservation{Name: "images", Limits: limits}}))
	vm := w.Done(w.createOn(project, "h1"))
	create := func() (*model.Task, error) {
		return w.s.VMs.ImageOfVM(ctx, vm, model.ImageCreateSpec{Name: "golden", ReplicationType: "EAGER"})
	}
	id := w.Done(create())
	for e := range store.Images.Watch(ctx, w.Store, store.WatchOptions{Present: true}) {
		if e.ID == id && e.New.State != model.StateCreating {
			if len(e.New.Hosts) > 0 {
				t.Errorf("got copies %v, want none on hosts that do not run the image", e.New.Hosts)
			}
			break
		}
	}
	if got := fmt.Sprint(w.Finished(create()).Steps); !strings.Contains(got, "image.capacity") {
		t.Errorf("got steps %s for a second image, want it to exceed the quota", got)
	}
	w.Done(w.s.Images.DeleteImage(ctx, id))
	w.Done(create())
	w.Audit()
}
