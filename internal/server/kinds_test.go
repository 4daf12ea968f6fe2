package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/simnode"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
)

// TestKindFromImage adds a cluster type to a running server with nothing but an upload.
func TestKindFromImage(t *testing.T) {
	t.Parallel()
	var controller *control.Controller
	fleet, auditLog := sim.New(), filepath.Join(t.TempDir(), "audit.log")
	t.Cleanup(fleet.Close)
	fleet.Agent = (&simnode.Nodes{Dial: func(context.Context) (simnode.Controller, error) { return controller.Nodes, nil }}).Run
	r := startWith(t, fleet, Options{Advertise: []string{"127.0.0.1"}, AuditLog: auditLog, Started: func(c *control.Controller) { controller = c }})
	c, host := r.client(t), fleet.AddHost("h", sim.DefaultFacts(64, 1<<40, 1<<50))
	ctx, finish := t.Context(), finisher(t, c)
	finish(c.Hosts.Create(ctx, "default", convert.To[types.HostCreateSpec](controltest.HostSpec(host.Name))))
	finish(c.Subnets.Create(ctx, types.SubnetCreateSpec{Name: "nodes", PortGroups: types.PortGroups{Names: []string{"vmnet"}}, CIDR: "100.72.0.0/24"}))
	tenant, limits := finish(c.Tenants.Create(ctx, types.TenantCreateSpec{Name: "acme"})), convert.To[[]types.QuotaLineItem](controltest.Memory(100))
	finish(c.ResourceTickets.Create(ctx, tenant, types.ResourceTicketCreateSpec{Name: "all", Limits: limits}))
	project := finish(c.Projects.Create(ctx, tenant, types.ProjectCreateSpec{Name: "web", ResourceTicket: types.ResourceTicketReservation{Name: "all", Limits: limits}}))
	finish(c.Tenants.SetRoleBindings(ctx, tenant, []types.RoleBinding{{Principal: "ada", Roles: []types.Role{types.RoleOwner}}}))
	ada := r.clientOf(t, "ada")

	if _, err := ada.Images.Create(ctx, "queue", "EAGER", controltest.KindImage(t, "QUEUE", "v1.0.0", controltest.Queue)); !errors.Is(err, types.ErrorOf(types.CodeAccessForbidden)) {
		t.Fatalf("upload by a tenant's owner: got %v, want AccessForbidden", err)
	}
	image := finish(c.Images.Create(ctx, "queue", "EAGER", controltest.KindImage(t, "QUEUE", "v1.0.0", controltest.Queue)))
	withoutDefinition := false
	for got, err := range client.Each[model.Image](ctx, ada, "/v1/images") { // the client's own type has no such field
		check(t, err)
		withoutDefinition = got.ID == image && got.Node.Definition == nil
	}
	if !withoutDefinition {
		t.Error("got no image or one with its definition, want it without")
	}
	if got, err := ada.System.Version(ctx); err != nil || !slices.Equal(got.ClusterTypes, []string{"KUBERNETES", "QUEUE"}) {
		t.Errorf("got info %+v, %v; want KUBERNETES and QUEUE", got, err)
	}
	if got, err := ada.ClusterTypes(ctx); err != nil || len(got) != 1 || got[0].Role("broker") == nil {
		t.Errorf("got enabled types %+v, %v; want only QUEUE with its roles", got, err)
	}
	if got, err := c.SetupStatus(ctx, "queue"); err != nil || !strings.Contains(fmt.Sprint(got), "cluster type QUEUE is enabled") {
		t.Errorf("got setup steps %+v, %v; want QUEUE enabled", got, err)
	}

	id := finish(ada.Clusters.Create(ctx, project, types.ClusterCreateSpec{Name: "orders", Type: "QUEUE", RoleCounts: map[string]int{"broker": 1, "consumer": 0}}))
	finish(ada.Clusters.Resize(ctx, id, types.ClusterResizeOperation{Role: "consumer", NewCount: new(1)}))
	vms, err := ada.Clusters.VMs(ctx, id)
	check(t, err)
	var tagged []string
	for _, v := range vms {
		tagged = append(tagged, strings.TrimPrefix(v.Tags[1], "cluster:"+id+":"))
	}
	if got, want := fmt.Sprint(controltest.Sorted(tagged)), "[QueueConsole QueueMaster QueueWorker QueueZookeeper]"; got != want {
		t.Errorf("got nodes tagged %s, want %s", got, want)
	}

	credential, err := ada.Clusters.Credential(ctx, id)
	check(t, err)
	env := map[string]string{}
	for _, v := range credential.Environment.Variables {
		env[v.Name] = v.Value
	}
	if env["QUEUE_URL"] != credential.Endpoint || len(env["QUEUE_PASSWORD"]) != 32 {
		t.Fatalf("got variables %v, want the endpoint and the password", env)
	}

	newer := finish(c.Images.Create(ctx, "newer", "EAGER", controltest.KindImage(t, "QUEUE", "v1.1.0", controltest.Queue+"title: Newer\n")))
	finish(ada.Clusters.ChangeVersion(ctx, id, types.ClusterChangeVersionOperation{NewImageID: newer}))
	if got, err := ada.ClusterKind(ctx, id); err != nil || got.Title != "Newer" {
		t.Errorf("got type %+v, %v after the change of version; want that of the new image", got, err)
	}
	finish(ada.Clusters.Delete(ctx, id))
	if left := host.Specs(); len(left) > 0 {
		t.Errorf("got %d VMs on the host after the deletion, want none", len(left))
	}

	check(t, r.stop())
	audited, err := os.ReadFile(auditLog)
	check(t, err)
	for text, want := range map[string]bool{credential.ID: true, env["QUEUE_PASSWORD"]: false, "queue ping": false} {
		if got := bytes.Contains(audited, []byte(text)); got != want {
			t.Errorf("%q in the audit log: got %t, want %t", text, got, want)
		}
	}
}

// clientOf returns a client of a user who has only the roles that the test grants.
func (r *running) clientOf(t *testing.T, subject string) *client.Client {
	t.Helper()
	admin := r.person(t)
	admin.does("target login --token-file "+filepath.Join(r.dir, "admin.token"), "")
	token := strings.TrimSpace(admin.does("-n auth token create --subject "+subject, ""))
	c, err := client.New(client.Options{Endpoints: []string{r.url}, Token: token, CAFingerprint: r.fingerprint})
	check(t, err)
	t.Cleanup(c.Close)
	return c
}
