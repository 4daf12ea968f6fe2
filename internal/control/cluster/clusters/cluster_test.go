package clusters_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

func TestClusterCreateAndDelete(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1", "h2")
	before := w.Dump()
	ctx := context.Background()

	created := w.Finished(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 2)))
	checkTask(t, created, append([]string{"RESERVE_RESOURCE", "CREATE_VM"}, kubernetes.Kind{}.Steps(&model.Cluster{})...))
	cl := controltest.GetCluster(w, created.Entity.ID)
	if cl.State != model.ClusterReady || cl.TaskID != "" || cl.ErrorReason != "" || cl.Endpoint == "" ||
		cl.ExtendedProperties["cluster_version"] != controltest.Version {
		t.Errorf("got cluster %+v, want READY with an endpoint and version, and no task or error", cl)
	}
	for _, c := range cl.Conditions {
		if c.Status != "True" {
			t.Errorf("got condition %+v, want True", c)
		}
	}
	w.AuditHosts()
	for _, h := range []string{"h1", "h2"} {
		if n := len(w.Fleet.Host(h).Specs()); n < 1 || n > 2 {
			t.Errorf("got %d of 3 nodes on host %s, want 1 or 2", n, h)
		}
	}
	workers := map[string]int{}
	for _, v := range controltest.ListNodes(w, cl.ID) {
		if v.State != model.VMStarted {
			t.Errorf("VM %s: got %s, want STARTED", v.Name, v.State)
		}
		if v.Role == kubernetes.RoleWorker {
			workers[v.Host]++
		}
	}
	if workers["h1"] != 1 || workers["h2"] != 1 {
		t.Errorf("got workers by host %v, want one on each", workers)
	}
	p, err := store.Projects.Get(w.Store, w.Project)
	if err != nil || !controltest.Equal(controltest.Parse(w, p.ResourceTicket.Usage), controltest.Parse(w, cl.Reserved)) || controltest.Parse(w, cl.Reserved)["vm.memory"].String() != "4 GB" {
		t.Errorf("got usage %v, reserved %v, %v; want them equal, with 4 GB of memory", p.ResourceTicket.Usage, cl.Reserved, err)
	}

	deleted := w.Finished(s.Clusters.DeleteCluster(ctx, cl.ID))
	checkTask(t, deleted, []string{"DELETE_CLUSTER_DELETE_VMS", "DELETE_CLUSTER_DOCUMENT"})
	if got := deleted.Steps[0].Progress; got != "" {
		t.Errorf("got progress %q after the deletion, want none", got)
	}
	w.AuditHosts()
	controltest.Same(t, before, w.Dump())
	for _, h := range []string{"h1", "h2"} {
		if used := w.Fleet.Host(h).Used(); used != (model.Capacity{}) {
			t.Errorf("host %s: got usage %+v, want none", h, used)
		}
	}
	again := w.Done(s.Clusters.CreateCluster(ctx, w.Project, controltest.ClusterSpec("demo", 0)))
	if again == cl.ID {
		t.Error("the new cluster reuses the deleted cluster's ID")
	}
}

// checkTask checks that a task and its steps are COMPLETED, with times in order.
func checkTask(t *testing.T, task *model.Task, steps []string) {
	t.Helper()
	var got []string
	if task.State != model.TaskCompleted || task.QueuedTime == 0 || task.StartedTime < task.QueuedTime || task.EndTime < task.StartedTime {
		t.Errorf("got task\n%s\nwant COMPLETED with times in order", controltest.Describe(task))
	}
	for i, s := range task.Steps {
		got = append(got, s.Operation)
		if s.State != model.TaskCompleted || s.Sequence != i || s.QueuedTime == 0 || s.StartedTime < s.QueuedTime || s.EndTime < s.StartedTime || len(s.Errors) > 0 {
			t.Errorf("got step %+v, want step %d COMPLETED with times in order", s, i)
		}
	}
	if !slices.Equal(got, steps) {
		t.Errorf("got steps %v, want %v", got, steps)
	}
}

// A request can choose the API's floating address with EndpointIP or Photon's master_ip. Deleting the
// cluster frees the address.
func TestEndpointAddress(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(20), "h1")
	ctx := context.Background()
	with := func(name, address string) model.ClusterCreateSpec {
		spec := controltest.ClusterSpec(name, 0)
		spec.EndpointIP = address
		return spec
	}
	for address, wantText := range map[string]string{
		"api.example":   "must be an IP address",
		"100.65.0.9":    "cannot be the address of a node in subnet net",
		"100.64.0.0":    "cannot be the address of a node",
		"100.64.63.255": "cannot be the address of a node",
		"100.64.0.1":    "gateway 100.64.0.1",
		"100.64.0.2":    "cannot be the address of a node", // the DNS server
	} {
		if _, err := s.Clusters.CreateCluster(ctx, w.Project, with("demo", address)); err == nil || !strings.Contains(err.Error(), wantText) {
			t.Errorf("%s: got %v, want an error containing %q", address, err, wantText)
		}
	}
	first := w.Done(s.Clusters.CreateCluster(ctx, w.Project, with("first", "100.64.9.9")))
	if cl := controltest.GetCluster(w, first); cl.Endpoint != "https://100.64.9.9:6443" {
		t.Errorf("got endpoint %s, want https://100.64.9.9:6443", cl.Endpoint)
	}
	photon := controltest.ClusterSpec("second", 0)
	photon.ExtendedProperties = map[string]string{"master_ip": "100.64.9.9"}
	_, err := s.Clusters.CreateCluster(ctx, w.Project, photon)
	if e := controltest.Refused(t, err, model.CodeInsufficientCapacity); !strings.Contains(e.Message, "100.64.9.9 of subnet net is taken") {
		t.Errorf("got %v, want it to say that the address is taken", e)
	}
	_, err = s.Clusters.CreateCluster(ctx, w.Project, with("second", controltest.ListNodes(w, first)[0].Networks[0].IPAddress))
	controltest.Refused(t, err, model.CodeInsufficientCapacity)
	w.Done(s.Clusters.DeleteCluster(ctx, first))
	second := w.Done(s.Clusters.CreateCluster(ctx, w.Project, photon))
	if cl := controltest.GetCluster(w, second); cl.Endpoint != "https://100.64.9.9:6443" {
		t.Errorf("got endpoint %s, want https://100.64.9.9:6443", cl.Endpoint)
	}
	w.AuditHosts()
}
