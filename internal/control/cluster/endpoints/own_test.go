package endpoints_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/webhook"
	"github.com/pleiad/pleiad/internal/store"
)

func TestClusterWithTheUsersOwnEndpoint(t *testing.T) {
	t.Parallel()
	w, ctx := controltest.New(t, nil), t.Context()
	facts := sim.DefaultFacts(64, 64*controltest.GiB, 1<<40)
	facts.Unsupported = []model.Capability{model.CapabilityFloatingAddresses}
	w.Fleet.AddHost("rented", facts)
	s := w.Start()
	w.SetUp(s, controltest.Memory(40), "rented")

	spec := controltest.ClusterSpec("demo", 1)
	spec.SubnetID = w.Done(s.Subnets.CreateSubnet(ctx, model.SubnetCreateSpec{
		Name: "public", PortGroups: model.PortGroups{Names: []string{"vmnet"}}, CIDR: "203.0.113.0/24", Gateway: "203.0.113.1",
	}))
	for host, want := range map[string]string{"": "--endpoint-host", "https://k8s.example": "without a scheme", "k8s.example:6443": "or a port"} {
		spec.EndpointHost = host
		_, err := s.Clusters.CreateCluster(ctx, w.Project, spec)
		if err == nil || !strings.Contains(err.Error()+model.AsError(err).Action, want) {
			t.Errorf("%q: got error %v, want %q in it", host, err, want)
		}
	}

	spec.EndpointHost = "k8s.example"
	task := w.Finished(s.Clusters.CreateCluster(ctx, w.Project, spec))
	if warnings := task.Steps[0].Warnings; len(warnings) != 1 || !strings.Contains(warnings[0].Message, "does not encrypt") {
		t.Errorf("got the warnings %v, want one about the public network", warnings)
	}

	cl, err := store.Clusters.Get(w.Store, task.Entity.ID)
	if err != nil || cl.Endpoint != "https://k8s.example:6443" || len(cl.EndpointTargets) != 1 {
		t.Fatalf("got %+v and error %v, want the user's endpoint with one target", cl, err)
	}
	if leases, _, _ := ledger.Leases.List(w.Store, store.Query{}); len(leases) != 2 {
		t.Errorf("got the leases %+v, want only those of the two nodes", leases)
	}
	if e := firstEvent(w, s); e.Type != webhook.TypeTargets || e.Targets[0].HealthCheck != "http://"+cl.EndpointTargets[0].Address+":9446/serves" {
		t.Errorf("got the event %+v, want the target with its health check", e)
	}

	pool := w.Finished(s.Pools.CreatePool(ctx, cl.ID, model.PoolCreateSpec{Name: "home", SubnetID: w.Subnet}))
	if warnings := pool.Steps[0].Warnings; len(warnings) != 1 || !strings.Contains(warnings[0].Message, "does not encrypt") {
		t.Errorf("got the warnings %v for a pool, want one about the public network", warnings)
	}

	change := func(host string) (*model.Task, error) {
		var update model.ClusterUpdateSpec
		update.EndpointHost = &host
		return s.Clusters.UpdateCluster(ctx, cl.ID, update)
	}
	_, err = change("")
	_ = controltest.Refused(t, err, model.CodeUnsupported)
	w.Done(change("198.51.100.1"))
	controltest.Await(w, store.Clusters, "the new endpoint", func() bool {
		now, err := store.Clusters.Get(w.Store, cl.ID)
		return err == nil && now.Endpoint == "https://198.51.100.1:6443"
	})

	w.Done(s.Clusters.DeleteCluster(ctx, cl.ID))
	w.AuditHosts()
}

// firstEvent creates a webhook for the project, and returns what it gets first.
func firstEvent(w *controltest.World, s *controltest.Server) webhook.Event {
	events := make(chan webhook.Event, 1)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var e webhook.Event
		if json.NewDecoder(r.Body).Decode(&e) == nil && len(events) == 0 {
			events <- e
		}
	}))
	w.T.Cleanup(receiver.Close)

	w.Done(s.Deployment.UpdateDeployment(w.T.Context(), model.DeploymentUpdateSpec{WebhookNetworks: &[]string{"127.0.0.1"}}))
	w.Done(s.Webhooks.CreateProjectWebhook(w.T.Context(), w.Project, model.WebhookCreateSpec{Name: "dns", URL: receiver.URL}))

	select {
	case e := <-events:
		return e
	case <-time.After(controltest.Timeout):
		w.T.Fatal("got no event")
		return webhook.Event{}
	}
}
