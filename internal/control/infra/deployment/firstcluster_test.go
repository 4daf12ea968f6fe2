package deployment_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

func TestOnlyNodeImageEnablesItsType(t *testing.T) {
	t.Parallel()
	w, ctx := controltest.New(t, nil), t.Context()
	s := w.Start()
	expect := func(when, want string) {
		t.Helper()
		d, err := store.Deployments.Get(w.Store, deployment.ID)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, c := range d.ClusterConfigurations {
			got += c.ImageID
		}
		if got != want {
			t.Fatalf("%s: got the type enabled with image %q, want %q", when, got, want)
		}
	}
	first := w.NewImage(s, "first", controltest.Version)
	expect("first image", first)
	w.Done(s.Tenancy.CreateFlavor(ctx, controltest.VMFlavor(nodespec.DefaultMasterFlavor, 3)))
	_, err := s.Tenancy.CreateFlavor(ctx, controltest.VMFlavor(nodespec.DefaultMasterFlavor, 4))
	_ = controltest.Refused(t, err, model.CodeNameTaken)
	if n, err := store.Flavors.Count(w.Store, store.Query{}); n != 3 || err != nil {
		t.Errorf("got %d flavors (%v), want the 3 of the type", n, err)
	}
	second := w.NewImage(s, "second", controltest.NewerVersion)
	expect("second image", first)
	w.Done(s.Images.DeleteImage(ctx, first))
	expect("first image deleted", second)

	spec := model.ClusterConfigurationSpec{Type: "KUBERNETES", ImageID: second}
	w.Done(s.Clusters.EnableClusterType(ctx, spec)) // as scripts do after an upload
	_, err = s.Images.DeleteImage(ctx, second)
	_ = controltest.Refused(t, err, model.CodeInvalidImageState)
	w.Done(s.Clusters.DisableClusterType(ctx, spec))
	w.Done(s.Images.DeleteImage(ctx, second))
	w.NewImage(s, "third", controltest.Version)
	expect("disabled on purpose", "")
}

func TestPreviewListsEverythingThatIsMissing(t *testing.T) {
	t.Parallel()
	w, ctx := controltest.New(t, nil), t.Context()
	s, staff := w.Start(), tasks.ForStaff(ctx)
	tenant := w.Done(s.Tenancy.CreateTenant(ctx, model.TenantCreateSpec{Name: "acme"}))
	w.Done(s.Tenancy.CreateResourceTicket(ctx, tenant, model.ResourceTicketCreateSpec{Name: "gold", Limits: controltest.Memory(5)}))
	project := w.Done(s.Tenancy.CreateProject(ctx, tenant, model.ProjectCreateSpec{Name: "web",
		ResourceTicket: model.ResourceTicketReservation{Name: "gold", Limits: controltest.Memory(5)}}))
	spec := controltest.ClusterSpec("demo", 20)

	p, err := s.Clusters.PreviewCluster(staff, project, spec)
	var got []string
	for _, e := range p.Shortages {
		command := strings.Fields(e.Data["command"])
		got = append(got, strings.Join(append([]string{string(e.Code)}, command[:min(3, len(command))]...), " "))
	}
	want := []string{"NoSuchResource pleiad host create", "NetworkNotFound pleiad subnet create", "ImageNotFound pleiad image create",
		"ClusterTypeNotConfigured pleiad deployment enable-cluster-type", "QuotaError"}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
	_, err = s.Clusters.CreateCluster(staff, project, spec)
	if e := controltest.Refused(t, err, model.CodeClusterTypeNotConfigured); !strings.HasPrefix(e.Message, "4 requirements") || strings.Contains(e.Action, "ask") {
		t.Errorf("got %v, want four requirements with their commands", e)
	}
	p, err = s.Clusters.PreviewCluster(ctx, project, spec)
	if err != nil || len(p.Shortages) != 4 || slices.ContainsFunc(p.Shortages, func(e model.Error) bool { return e.Data["command"] != "" }) {
		t.Errorf("for a tenant: got %v, %v; want type, subnet, quota and host without commands", p.Shortages, err)
	}

	// The host's own values are enough for the rest.
	w.Manager.Report.Networks = []model.HostNetwork{{Name: "vmnet", Address: "100.64.0.1/24", Gateway: "100.64.0.1"}, {Name: "excluded", Address: "100.65.0.1/24"}}
	w.Host("h1", 64*controltest.GiB, nil)
	host := model.HostCreateSpec{Address: "sim://manager", Driver: "managed", UsageTags: []string{model.UsageCloud}, Metadata: map[string]string{"cluster": "h1"}}
	report, err := s.Hosts.CheckNewHost(ctx, host)
	if err != nil || len(report.Networks) != 1 || len(report.Datastores) != 1 || len(report.Subnets) != 1 {
		t.Fatalf("got %+v, %v; want a network, a datastore and a subnet", report, err)
	}
	w.Done(s.Hosts.CreateHost(ctx, host))
	w.Done(s.Subnets.CreateSubnet(ctx, report.Subnets[0].Spec))
	w.NewImage(s, "k8s", controltest.Version)
	w.Done(s.Clusters.CreateCluster(ctx, project, controltest.ClusterSpec("demo", 0)))
}

func TestNewInstallationCanCreateADisk(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	w.Update(func(tx *store.Tx) error { return deployment.Create(tx, 1) })
	s := w.Start()
	w.SetUp(s, controltest.Memory(8), "h1")
	w.Done(s.Disks.CreateDisk(t.Context(), w.Project, model.DiskCreateSpec{Name: "data", Kind: model.FlavorPersistentDisk, Flavor: deployment.DefaultDiskFlavor, CapacityGB: 1}))
}

func TestSubnetsInReservedRangesAreRefused(t *testing.T) {
	t.Parallel()
	w, ctx := controltest.New(t, nil), t.Context()
	c, groups := w.Controller("a"), model.PortGroups{Names: []string{"vmnet"}}
	plain := w.Done(c.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "plain", PortGroups: groups}))
	for _, cidr := range []string{"127.9.0.0/24", "169.254.1.0/24", "239.1.0.0/16", "0.0.0.0/24", "126.0.0.0/7"} {
		_, err := c.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{Name: "net", PortGroups: groups, CIDR: cidr})
		_ = controltest.Refused(t, err, model.CodeInvalidNetworkConfig)
		_, err = c.Subnets.UpdateSubnet(ctx, plain, model.SubnetUpdateSpec{CIDR: cidr})
		_ = controltest.Refused(t, err, model.CodeInvalidNetworkConfig)
	}
	w.Update(func(tx *store.Tx) error {
		return store.Subnets.Put(tx, &model.Subnet{Meta: model.Meta{ID: "old", Name: "old"}, PortGroups: groups, CIDR: "127.9.0.0/24", RangeStart: "127.9.0.2", RangeEnd: "127.9.0.9"})
	})
	w.Done(c.Subnets.UpdateSubnet(ctx, "old", model.SubnetUpdateSpec{Name: "renamed"}))
	w.Done(c.Subnets.DeleteSubnet(ctx, "old"))
}

// oneCPU makes hosts report a single CPU, because the simulator itself refuses overcommitment.
type oneCPU struct{ *sim.Fleet }

type oneCPUDriver struct{ hypervisor.Driver }

func (c oneCPU) Connect(ctx context.Context, t hypervisor.Target) (hypervisor.Driver, string, error) {
	d, fingerprint, err := c.Fleet.Connect(ctx, t)
	return oneCPUDriver{d}, fingerprint, err
}

func (d oneCPUDriver) Facts(ctx context.Context) (model.HostFacts, error) {
	facts, err := d.Driver.Facts(ctx)
	facts.Capacity.MilliCPU = 1000
	return facts, err
}

func TestCPUOvercommitment(t *testing.T) {
	t.Parallel()
	w, ctx := controltest.New(t, nil), tasks.ForStaff(t.Context())
	host := w.Fleet.AddHost("h1", sim.DefaultFacts(8, 64*controltest.GiB, 1<<40))
	w.Update(func(tx *store.Tx) error { return deployment.Create(tx, 1) })
	config := w.Config("a")
	config.Connectors["sim"] = oneCPU{Fleet: w.Fleet}
	s, other := controltest.Run(control.New(config)), w.Controller("b") // the other replica follows no changes
	w.Serve(s)
	w.SetUp(s, controltest.Memory(64), "h1")
	expect := func(when string, nodes int) {
		t.Helper()
		for _, n := range []int{nodes, nodes + 1} {
			p, err := s.Clusters.PreviewCluster(ctx, w.Project, controltest.ClusterSpec("probe", n-1))
			refused := len(p.Shortages) == 1 && strings.Contains(p.Shortages[0].Action, "--cpu-overcommit")
			if err != nil || refused != (n > nodes) {
				t.Errorf("%s, %d nodes: got %v, %v; want room for %d", when, n, p.Shortages, err, nodes)
			}
		}
	}
	setHost := func(factor float64) {
		w.Done(s.Hosts.UpdateHost(ctx, w.Hosts[0], model.HostUpdateSpec{CPUOvercommit: &factor}))
	}
	setAll := func(factor float64) {
		w.Done(s.Deployment.UpdateDeployment(ctx, model.DeploymentUpdateSpec{CPUOvercommit: &factor}))
	}
	expect("default", 4)
	setAll(6)
	expect("deployment", 6)
	setHost(2.5)
	expect("host", 2)
	setHost(0)
	expect("host unset", 6)
	if err := other.Ledger.Refresh(); err != nil {
		t.Fatal(err)
	}
	w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 4)))

	setAll(0)
	_, err := other.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("more", 0))
	_ = controltest.Refused(t, err, model.CodeNotEnoughCPU)
	w.Done(s.Disks.CreateDisk(ctx, w.Project, model.DiskCreateSpec{Name: "data", Kind: model.FlavorPersistentDisk, Flavor: deployment.DefaultDiskFlavor, CapacityGB: 1}))
	if n := len(host.Specs()); n != 5 {
		t.Errorf("got %d VMs after lowering the overcommitment, want 5", n)
	}
	for _, factor := range []float64{-1, 0.5, 65} {
		_, err := s.Deployment.UpdateDeployment(ctx, model.DeploymentUpdateSpec{CPUOvercommit: &factor})
		_ = controltest.Refused(t, err, model.CodeInvalidEntity)
		_, err = s.Hosts.UpdateHost(ctx, w.Hosts[0], model.HostUpdateSpec{CPUOvercommit: &factor})
		_ = controltest.Refused(t, err, model.CodeInvalidEntity)
	}
}
