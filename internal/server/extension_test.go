package server

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/nodespec"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/nodeimage/archive"
)

// mainframe is a driver that exists only in this test. Its hosts are simulated, and take
// an image format that no other driver takes.
type mainframe struct{ *sim.Fleet }

const mainframeFormat = "sim"

func (mainframe) Describe() hypervisor.Description {
	return hypervisor.Description{ImageFormats: []string{mainframeFormat}, Default: true}
}

// batch is a kind that exists only in this test: workers that are ready once they run.
type batch struct{}

func (batch) Type() model.ClusterType           { return "BATCH" }
func (batch) Flavors() []model.FlavorCreateSpec { return nodespec.Flavors() }
func (batch) Default(c *model.Cluster)          { nodespec.Default(c) }
func (batch) Nodes(c *model.Cluster) []kind.NodeSpec {
	return nodespec.Workers(c, model.WorkloadPrograms)
}
func (batch) Addresses(*model.Cluster) []string { return nil }
func (batch) Steps(*model.Cluster) []string     { return nil }
func (batch) Removal(*model.Cluster) []string   { return nil }

func (k batch) Validate(c *model.Cluster, image *model.NodeImage) error {
	return nodespec.ValidateImage(c, image, k.Type())
}

func (batch) ValidateChange(c *model.Cluster, from, to *model.NodeImage) error {
	return nodespec.ValidateChange(c, from, to)
}

func (batch) Decide(v kind.View) kind.Decision {
	starting := func(n kind.Node) bool { return n.VM.State != model.VMStarted }
	return kind.Decision{
		Issue: v.Missing([]kind.Request{{Name: "ca", CA: &kind.CARequest{CommonName: "batch"}}}), Endpoint: "queue://" + v.Cluster.Name,
		Ready: len(v.Nodes) == v.Cluster.WorkerCount && !slices.ContainsFunc(v.Nodes, starting),
	}
}

func (batch) Access(_ kind.View, user model.ClusterUser) (kind.Access, error) {
	return kind.Access{CA: "ca", Name: user.Subject, Lifetime: time.Hour}, nil
}

// TestExtension proves that a driver and a kind each need only their own code and one line
// that registers them.
func TestExtension(t *testing.T) {
	t.Parallel()
	fleet := sim.New()
	t.Cleanup(fleet.Close)
	host := fleet.AddHost("basement", sim.DefaultFacts(16, 64<<30, 1<<40))
	c := serve(t, Options{
		Kinds:      kind.NewRegistry(batch{}),
		Connectors: hypervisor.Connectors{"mainframe": mainframe{fleet}},
	}).client(t)
	ctx, finish := t.Context(), finisher(t, c)

	info, err := c.System.Version(ctx)
	if err != nil || !slices.Equal(info.Drivers, []string{"mainframe"}) || !slices.Equal(info.ClusterTypes, []string{"BATCH"}) {
		t.Fatalf("info: got %+v, %v; want driver mainframe and cluster type BATCH", info, err)
	}
	finish(c.Hosts.Create(ctx, "default", types.HostCreateSpec{Name: "big-iron", Address: host.Name, UsageTags: []string{types.UsageCloud}}))
	finish(c.Subnets.Create(ctx, types.SubnetCreateSpec{Name: "nodes", PortGroups: types.PortGroups{Names: []string{"vmnet"}}, CIDR: "100.72.0.0/24"}))
	image := finish(c.Images.Create(ctx, "batch", "EAGER", batchImage(t, mainframeFormat)))
	finish(c.Deployments.EnableClusterType(ctx, "default", types.ClusterConfigurationSpec{Type: "BATCH", ImageID: image}))
	tenant := finish(c.Tenants.Create(ctx, types.TenantCreateSpec{Name: "acme"}))
	limits := []types.QuotaLineItem{{Key: "vm", Value: 10, Unit: types.UnitCount}}
	finish(c.ResourceTickets.Create(ctx, tenant, types.ResourceTicketCreateSpec{Name: "all", Limits: limits}))
	project := finish(c.Projects.Create(ctx, tenant, types.ProjectCreateSpec{
		Name: "payroll", ResourceTicket: types.ResourceTicketReservation{Name: "all", Limits: limits},
	}))

	// The controller refuses what the kind and the driver did not declare.
	_, err = c.Clusters.Create(ctx, project, types.ClusterCreateSpec{Name: "nightly", Type: "BATCH", EtcdCount: 3})
	if !errors.Is(err, types.ErrorOf(types.CodeUnsupported)) {
		t.Errorf("cluster with etcd nodes: got %v, want Unsupported", err)
	}
	foreign := finish(c.Images.Create(ctx, "foreign", "ON_DEMAND", batchImage(t, archive.LXDSquashfs)))
	_, err = c.Clusters.Create(ctx, project, types.ClusterCreateSpec{Name: "nightly", Type: "BATCH", ImageID: foreign})
	if !errors.Is(err, types.ErrorOf(types.CodeNoSuchResource)) {
		t.Errorf("cluster from an image in another format: got %v, want NoSuchResource", err)
	}

	cluster := finish(c.Clusters.Create(ctx, project, types.ClusterCreateSpec{Name: "nightly", Type: "BATCH", WorkerCount: new(2)}))
	finish(c.Clusters.Resize(ctx, cluster, types.ClusterResizeOperation{NewWorkerCount: new(3)}))
	vms, err := c.Clusters.VMs(ctx, cluster)
	if err != nil || len(vms) != 3 || vms[0].Host != "big-iron" || len(host.Specs()) != 3 {
		t.Errorf("got VMs %+v, %v; want 3 on host big-iron", vms, err)
	}
	if got, err := c.Clusters.Credential(ctx, cluster); err != nil || got.Endpoint != "queue://nightly" || got.Certificate == "" {
		t.Errorf("got credential %+v, %v; want a certificate for the queue", got, err)
	}
	finish(c.Clusters.Delete(ctx, cluster))
	if left := host.Specs(); len(left) > 0 {
		t.Errorf("got %d VMs on the host after the deletion, want none", len(left))
	}
}

// finisher returns a function that waits for a task to complete and returns its entity's id.
func finisher(t *testing.T, c *client.Client) func(*types.Task, error) string {
	return func(task *types.Task, err error) string {
		t.Helper()
		if err == nil {
			task, err = c.Tasks.Wait(t.Context(), task.ID, nil)
		}
		if err != nil {
			t.Fatal(err)
		}
		return task.Entity.ID
	}
}

// batchImage returns a node image for batch clusters with one payload.
func batchImage(t *testing.T, format archive.Format) *bytes.Buffer {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "disk"), []byte("content"), 0o600); err != nil {
		t.Fatal(err)
	}
	payload, err := archive.Describe(filepath.Join(dir, "disk"), "disk", format)
	if err != nil {
		t.Fatal(err)
	}
	var file bytes.Buffer
	err = archive.Write(&file, &archive.Manifest{
		FormatVersion: archive.FormatVersion, Kind: "BATCH", Version: "v1.0.0", Architecture: "amd64",
		Created: time.Now().UTC(), Payloads: []archive.Payload{payload},
	}, dir)
	if err != nil {
		t.Fatal(err)
	}
	return &file
}
