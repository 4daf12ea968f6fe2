package control_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// newObservedWorld waits until the plans have observations, which nodes report only after observeAll.
func newObservedWorld(t *testing.T, servers int) *updateWorld {
	w := newUpdateWorld(t, servers)
	for _, v := range controltest.ListNodes(w.World, w.id) {
		controltest.Await(w.World, nodes.Plans, "observations in the plan", func() bool {
			p, err := nodes.Plans.Get(w.Store, v.ID)
			return err == nil && len(p.Observe) > 0
		})
	}
	return w
}

func (w *updateWorld) restart(node string, force bool) (*model.Task, error) {
	return w.s.Servicing.Restart(w.T.Context(), w.id, node, model.NodeRestartSpec{Force: force})
}

func (w *updateWorld) replace(node string) (*model.Task, error) {
	return w.s.Servicing.Replace(w.T.Context(), w.id, node, model.NodeReplaceSpec{})
}

// awaitProgress waits until the first step of a task says something.
func (w *updateWorld) awaitProgress(task *model.Task, want string) {
	w.T.Helper()
	controltest.Await(w.World, store.Tasks, want, func() bool {
		now, err := store.Tasks.Get(w.Store, task.ID)
		return err == nil && strings.Contains(now.Steps[0].Progress, want)
	})
}

// observeAll makes the nodes report a result for each observation in their plans.
func (w *updateWorld) observeAll() {
	var all []plan.Observed
	for _, v := range controltest.ListNodes(w.World, w.id) {
		p, err := nodes.Plans.Get(w.Store, v.ID)
		if err != nil {
			w.T.Fatal(err)
		}
		for _, o := range p.Observe {
			if !slices.Contains(all, plan.Observed{ID: o.ID}) {
				all = append(all, plan.Observed{ID: o.ID})
			}
		}
	}
	w.observed.Store(&all)
	w.Nodes.ReportAll()
}

func TestRestartWaitsUntilTheNodeWorks(t *testing.T) {
	w := newObservedWorld(t, 3)
	calls := make(chan string, 8)
	w.SetHook(func(_ context.Context, call sim.Call, m sim.Moment) error {
		if m == sim.Before && (call.Op == "StopVM" || call.Op == "StartVM") {
			calls <- call.Op
		}
		return nil
	})
	_, err := w.restart("other", false)
	checkRefusal(t, err, "pleiad node list db")

	task, err := w.restart("DB-server-1", false)
	if err != nil {
		t.Fatal(err)
	}
	w.awaitProgress(task, "checking its services")
	if got := <-calls + " " + <-calls; got != "StopVM StartVM" {
		t.Errorf("got the calls %s, want a stop and a start", got)
	}
	_, err = w.restart("db-server-0", true)
	checkRefusal(t, err, task.ID)
	_, err = w.replace("db-server-0")
	checkRefusal(t, err, task.ID)
	_, err = w.resize(w.id, "server", 5)
	checkRefusal(t, err, task.ID)

	w.observeAll()
	w.Done(task, nil)
	if cl := controltest.GetCluster(w.World, w.id); cl.Restart != nil || cl.State != model.ClusterReady {
		t.Errorf("got the state %s and the restart %+v, want a ready cluster", cl.State, cl.Restart)
	}
}

func TestRestartThatDoesNotEnd(t *testing.T) {
	w := newObservedWorld(t, 1)
	canceled, err := w.restart("db-server-0", false)
	if err != nil {
		t.Fatal(err)
	}
	w.awaitProgress(canceled, "checking its services")
	w.Done(w.s.CancelTask(t.Context(), canceled.ID))

	overdue, err := w.restart("db-server-0", false)
	if err != nil {
		t.Fatal(err)
	}
	w.awaitProgress(overdue, "checking its services")
	w.Clock.Advance(11 * time.Minute)
	checkFailure(t, w.Finished(overdue, nil), "does not work 10 minutes after its restart", "pleiad node logs db-server-0")
}

func TestQuorumIsKeptFromRestartAndReplacement(t *testing.T) {
	w := newUpdateWorld(t, 3)
	broken := controltest.ListNodes(w.World, w.id)[2]
	w.Update(func(tx *store.Tx) error {
		v, err := store.VMs.Get(tx, broken.ID)
		if err != nil {
			return err
		}
		v.State = model.VMStopped
		return store.VMs.Put(tx, v)
	})
	healthy := controltest.ListNodes(w.World, w.id)[0].Name
	_, err := w.restart(healthy, false)
	checkRefusal(t, err, "would lose its quorum while "+healthy+" restarts, because "+broken.Name+" does not work")
	_, err = w.replace(healthy)
	checkRefusal(t, err, "restart or replace that node first")
	if _, err := w.restart(healthy, true); err != nil {
		t.Errorf("got %v, want a restart by force", err)
	}
}

func TestOldAgentIsNotCalled(t *testing.T) {
	w := newUpdateWorld(t, 1)
	node := controltest.ListNodes(w.World, w.id)[0]
	w.Fleet.Close() // the node would report its own revision again
	w.Update(func(tx *store.Tx) error {
		return nodes.Reports.Put(tx, &plan.Report{NodeID: node.ID, Facts: plan.Facts{Revision: model.CallRevision - 1}})
	})
	checkRefusal(t, w.s.NodeAccess.Logs(t.Context(), w.id, node.Name, model.NodeLogQuery{}, nil), "cluster change-version")
}

func TestReplaceKeepsTheDataDisk(t *testing.T) {
	w := newUpdateWorld(t, 3)
	disks, quota := w.diskIDs(), controltest.GetCluster(w.World, w.id).Reserved
	w.Done(w.replace("db-server-1"))
	all, err := w.s.Servicing.Nodes(w.id)
	var names []string
	for _, n := range all {
		names = append(names, n.Name)
	}
	if want := []string{"db-server-0", "db-server-2", "db-server-3"}; err != nil || !slices.Equal(names, want) {
		t.Errorf("got the nodes %v, %v; want %v", names, err, want)
	}
	if cl := controltest.GetCluster(w.World, w.id); cl.State != model.ClusterReady ||
		!slices.Equal(cl.Reserved, quota) || !slices.Equal(w.diskIDs(), disks) {
		t.Errorf("got %s with the quota %v and the disks %v, want READY with %v and %v", cl.State, cl.Reserved, w.diskIDs(), quota, disks)
	}
}
