package control_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/control/infra/hosts"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

func getDeployment(w *controltest.World) *model.Deployment {
	w.T.Helper()
	d, err := store.Deployments.Get(w.Store, deployment.ID)
	if err != nil {
		w.T.Fatal(err)
	}
	return d
}

func TestPauses(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	c := w.Controller("a")
	for _, step := range []struct {
		do     func(context.Context) (*model.Task, error)
		state  model.State
		paused bool
	}{
		{c.Deployment.PauseBackgroundTasks, model.StateBackgroundPaused, true},
		{c.Deployment.PauseSystem, model.StatePaused, true}, {c.Deployment.PauseBackgroundTasks, model.StatePaused, true}, // a background pause does not lift a full pause
		{c.Deployment.ResumeSystem, model.StateReady, false}, {c.Deployment.ResumeSystem, model.StateReady, false},
	} {
		w.Done(step.do(t.Context()))
		paused, err := deployment.BackgroundPaused(w.Store)
		if state := getDeployment(w).State; state != step.state || paused != step.paused || err != nil {
			t.Errorf("got state %s, background paused %v, %v; want %s, %v", state, paused, err, step.state, step.paused)
		}
	}
}

// Expired tasks are not pruned while background tasks are paused.
func TestPausePruning(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	c := w.Controller("a")
	w.Done(c.Deployment.PauseBackgroundTasks(t.Context()))
	w.Clock.Advance(deployment.TaskRetention + time.Hour)
	stepper := w.Step()
	tasks := func() int {
		n, err := store.Tasks.Count(w.Store, store.Query{})
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	if _, err := stepper.Reconcile(t.Context(), deployment.PruneTasks, ""); err != nil || tasks() != 1 {
		t.Fatalf("while paused: got %d tasks, %v; want 1", tasks(), err)
	}
	w.Done(c.Deployment.ResumeSystem(t.Context()))
	if _, err := stepper.Reconcile(t.Context(), deployment.PruneTasks, ""); err != nil || tasks() != 1 {
		t.Errorf("after resuming: got %d tasks, %v; want only the resume task", tasks(), err)
	}
}

func TestImageDatastores(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	_, err := s.Deployment.SetImageDatastores(t.Context(), []string{"default", "nowhere"})
	controltest.Refused(t, err, model.CodeDatastoreNotFound)
	_, err = s.Deployment.SetImageDatastores(t.Context(), nil)
	controltest.Refused(t, err, model.CodeInvalidEntity)
	w.Done(s.Deployment.SetImageDatastores(t.Context(), []string{"default"}))
	if got := getDeployment(w).ImageDatastores; !slices.Equal(got, []string{"default"}) {
		t.Errorf("got image datastores %v, want [default]", got)
	}
}

// Entering maintenance and syncing both check a host immediately, without waiting for the next
// periodic check.
func TestHostsAreCheckedOnRequest(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1", "h2")
	w.Done(s.Hosts.SuspendHost(t.Context(), w.Hosts[0]))
	controltest.Await(w, store.Hosts, "the check triggered by the suspension", func() bool {
		h, err := store.Hosts.Get(w.Store, w.Hosts[0])
		return err == nil && !hosts.CheckRequested(h)
	})
	w.Done(s.Hosts.EnterMaintenance(t.Context(), w.Hosts[0]))
	for _, sync := range []func() (*model.Task, error){
		func() (*model.Task, error) { return s.Hosts.SyncHosts(t.Context()) },
		func() (*model.Task, error) { return s.Hosts.SyncHost(t.Context(), w.Hosts[1]) },
	} {
		w.Done(sync())
		controltest.Await(w, store.Hosts, "the requested host check", func() bool {
			h, err := store.Hosts.Get(w.Store, w.Hosts[1])
			return err == nil && !hosts.CheckRequested(h) && model.ConditionOf(h.Conditions, model.ConditionReachable).Status == "True"
		})
	}
	_, err := s.Hosts.SyncHost(t.Context(), "nothing")
	controltest.Refused(t, err, model.CodeHostNotFound)
}

func TestHostZone(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	zone := w.Done(s.Hosts.CreateZone(t.Context(), model.ZoneCreateSpec{Name: "east"}))
	_, err := s.Hosts.SetHostZone(t.Context(), w.Hosts[0], model.HostSetAvailabilityZoneOperation{AvailabilityZoneID: "nowhere"})
	controltest.Refused(t, err, model.CodeAvailabilityZoneNotFound)
	w.Done(s.Hosts.SetHostZone(t.Context(), w.Hosts[0], model.HostSetAvailabilityZoneOperation{AvailabilityZoneID: zone}))
	_, err = s.Hosts.SetHostZone(t.Context(), w.Hosts[0], model.HostSetAvailabilityZoneOperation{AvailabilityZoneID: zone})
	controltest.Refused(t, err, model.CodeHostZoneAlreadySet)
	_, err = s.Hosts.DeleteZone(t.Context(), zone)
	controltest.Refused(t, err, model.CodeContainerNotEmpty)
}

func TestSubnetChanges(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	c := w.Controller("a")
	subnet := func(name, group string) string {
		return w.Done(c.Subnets.CreateSubnet(t.Context(), model.SubnetCreateSpec{Name: name, PortGroups: model.PortGroups{Names: []string{group}}, CIDR: "100.64.0.0/24"}))
	}
	one, two := subnet("one", "br0"), subnet("two", "br1")
	_, err := c.Subnets.SetPortGroups(t.Context(), two, []string{"br2", "br0"})
	controltest.Refused(t, err, model.CodeInvalidNetworkConfig)
	_, err = c.Subnets.SetPortGroups(t.Context(), two, nil)
	controltest.Refused(t, err, model.CodeInvalidNetworkConfig)
	w.Done(c.Subnets.SetPortGroups(t.Context(), one, []string{"br3", "br0"}))
	w.Done(c.Subnets.SetPortGroups(t.Context(), one, []string{"br3"}))
	w.Done(c.Subnets.SetPortGroups(t.Context(), two, []string{"br0"})) // br0 is free now
	_, err = c.Subnets.UpdateSubnet(t.Context(), two, model.SubnetUpdateSpec{Name: "one"})
	controltest.Refused(t, err, model.CodeNameTaken)
	w.Done(c.Subnets.UpdateSubnet(t.Context(), two, model.SubnetUpdateSpec{Name: "three"}))
	if s, err := store.Subnets.Get(w.Store, two); err != nil || s.Name != "three" || !slices.Equal(s.PortGroups.Names, []string{"br0"}) {
		t.Errorf("got subnet %+v, %v; want name three on br0", s, err)
	}

	// Photon clients create subnets without an address range. An operator can add one later.
	plain := w.Done(c.Subnets.CreateSubnet(t.Context(), model.SubnetCreateSpec{Name: "plain", PortGroups: model.PortGroups{Names: []string{"br3"}}}))
	_, err = c.Subnets.UpdateSubnet(t.Context(), plain, model.SubnetUpdateSpec{CIDR: "100.64.0.0/16"}) // overlaps subnet one on br3
	controltest.Refused(t, err, model.CodeInvalidNetworkConfig)
	_, err = c.Subnets.UpdateSubnet(t.Context(), plain, model.SubnetUpdateSpec{Gateway: "100.64.1.1"})
	controltest.Refused(t, err, model.CodeInvalidNetworkConfig)
	w.Done(c.Subnets.UpdateSubnet(t.Context(), plain, model.SubnetUpdateSpec{CIDR: "100.64.1.0/24", Gateway: "100.64.1.1"}))
	if s, err := store.Subnets.Get(w.Store, plain); err != nil || s.Name != "plain" || s.RangeEnd != "100.64.1.254" {
		t.Errorf("got subnet %+v, %v; want name plain and a range ending at 100.64.1.254", s, err)
	}
	_, err = c.Subnets.UpdateSubnet(t.Context(), plain, model.SubnetUpdateSpec{CIDR: "100.64.2.0/24"})
	controltest.Refused(t, err, model.CodeInvalidNetworkConfig)
}

// A port group in use cannot be removed from its subnet, or its addresses could be leased twice.
func TestPortGroupInUse(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1")
	ctx := t.Context()
	id := w.Done(s.VMs.CreateVM(ctx, w.Project, controltest.VMSpec(w, "box")))
	_, err := s.Subnets.SetPortGroups(ctx, w.Subnet, []string{"other"})
	controltest.Refused(t, err, model.CodeInvalidNetworkState)
	w.Done(s.Subnets.SetPortGroups(ctx, w.Subnet, []string{"vmnet", "other"}))
	w.Done(s.VMs.DeleteVM(ctx, id))
	w.Done(s.Subnets.SetPortGroups(ctx, w.Subnet, []string{"other"}))
}

// Concurrent updates cannot put two overlapping subnets on the same port group.
func TestPortGroupsContend(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	c, other := w.Controller("a"), w.Controller("b")
	var ids []string
	for _, name := range []string{"one", "two"} {
		ids = append(ids, w.Done(c.Subnets.CreateSubnet(t.Context(), model.SubnetCreateSpec{Name: name, PortGroups: model.PortGroups{Names: []string{name}}, CIDR: "100.64.0.0/24"})))
	}
	for _, name := range []string{"three", "four"} { // same port group, no addresses yet
		ids = append(ids, w.Done(c.Subnets.CreateSubnet(t.Context(), model.SubnetCreateSpec{Name: name, PortGroups: model.PortGroups{Names: []string{"br1"}}})))
	}
	for i, change := range []func(c *control.Controller, id string) (*model.Task, error){
		func(c *control.Controller, id string) (*model.Task, error) {
			return c.Subnets.SetPortGroups(context.Background(), id, []string{"br0"})
		},
		func(c *control.Controller, id string) (*model.Task, error) {
			return c.Subnets.UpdateSubnet(context.Background(), id, model.SubnetUpdateSpec{CIDR: "100.64.0.0/24"})
		},
	} {
		results := make(chan error, 2)
		go func() { _, err := change(c, ids[2*i]); results <- err }()
		go func() { _, err := change(other, ids[2*i+1]); results <- err }()
		if a, b := <-results, <-results; (a == nil) == (b == nil) {
			t.Errorf("got errors %v and %v, want exactly one update to succeed", a, b)
		}
	}
}

func TestTriggerMaintenance(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(10), "h1")
	id := w.Done(s.Clusters.CreateCluster(t.Context(), w.Project, controltest.ClusterSpec("web", 1)))
	w.Done(s.Clusters.TriggerMaintenance(t.Context(), id))
	cl, err := store.Clusters.Get(w.Store, id)
	if err != nil || cl.MaintenanceTime == 0 || cl.State != model.ClusterReady {
		t.Errorf("got cluster %+v, %v; want READY with a maintenance time", cl, err)
	}
	_, err = s.Clusters.TriggerMaintenance(t.Context(), "nothing")
	controltest.Refused(t, err, model.CodeClusterNotFound)
}
