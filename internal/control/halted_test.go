package control_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/vms"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// halt is a cluster of three masters and a worker, of which one node has lost its power.
type halt struct {
	*controltest.Stepper
	w       *controltest.World
	cluster string
	node    *model.VM
}

func haltNode(t *testing.T, name string) halt {
	t.Helper()
	w := controltest.New(t, nil)
	s := w.Start()
	w.SetUp(s, controltest.Memory(30), "h1", "h2", "h3")
	id := w.Done(s.Clusters.CreateCluster(t.Context(), w.Project, controltest.WithMasters("demo", 3, 1)))
	w.Stop()

	all := controltest.ListNodes(w, id)
	h := halt{w.Step(), w, id, all[slices.IndexFunc(all, func(v *model.VM) bool { return v.Name == name })]}
	h.pass(0)
	h.Nodes.Tracker.Heard(h.node.ID, w.Clock.Now().UnixMilli())
	w.Fleet.Host(h.node.Host).PowerOff(h.node.ID)
	return h
}

func refuseStarts(w *controltest.World, id string) {
	w.SetHook(func(_ context.Context, c sim.Call, m sim.Moment) error {
		if c.Op == "StartVM" && c.ID == id && m == sim.Before {
			return model.Errorf(model.CodeHypervisorError, "host 10.0.0.1 could not start VM %s: missing source /srv/extra", id)
		}
		return nil
	})
}

// pass lets time go by in which the other nodes report. It then reconciles the host, the node and the cluster.
func (h halt) pass(d time.Duration) {
	h.w.T.Helper()
	h.w.Clock.Advance(d + time.Millisecond)
	for _, v := range controltest.ListNodes(h.w, h.cluster) {
		if v.ID != h.node.ID {
			h.Nodes.Tracker.Heard(v.ID, h.w.Clock.Now().UnixMilli())
		}
	}

	for _, id := range h.w.Hosts {
		h.Check(id)
	}
	_, _ = h.Reconcile(h.w.T.Context(), "vm", h.node.ID) // its error is in a condition
	if _, err := h.Reconcile(h.w.T.Context(), "cluster", h.cluster); err != nil {
		h.w.T.Fatal(err)
	}
}

func (h halt) condition(name string) model.Condition {
	return model.ConditionOf(controltest.GetCluster(h.w, h.cluster).Conditions, name)
}

func (h halt) isReplaced() bool { return len(controltest.ListNodes(h.w, h.cluster)) > 4 }

func TestNodeThatCannotStart(t *testing.T) {
	t.Parallel()
	h := haltNode(t, "demo-master-0")
	refuseStarts(h.w, h.node.ID)
	want := "host " + h.node.Host + " cannot start demo-master-0: missing source /srv/extra"

	for range 4 {
		h.pass(20 * time.Second)
	}
	for object, got := range map[string]model.Condition{
		"VM":      model.ConditionOf(controltest.GetVM(h.w, h.node.ID).Conditions, vms.ConditionRunning),
		"cluster": h.condition(model.ConditionNodesRunning),
		"host":    model.ConditionOf(controltest.Fetch(h.w, store.Hosts, h.node.HostID).Conditions, model.ConditionProgressing),
	} {
		if got.Status != "False" || !strings.HasSuffix(got.Message, want) {
			t.Errorf("%s: got condition %+v, want %q", object, got, want)
		}
	}
	if leader := h.condition("ControlPlaneReady").ObserverID; leader == h.node.ID {
		t.Error("got the stopped node as the leader, want another")
	}

	other := controltest.ListNodes(h.w, h.cluster)[1]
	_, err := h.Servicing.Restart(t.Context(), h.cluster, other.ID, model.NodeRestartSpec{})
	if refusal := controltest.Refused(t, err, model.CodeStateError); !strings.Contains(refusal.Message, "quorum") {
		t.Errorf("got %v, want a refusal to restart a second master", refusal)
	}

	for range 12 {
		h.pass(20 * time.Second)
	}
	if !h.isReplaced() {
		t.Errorf("got no successor after five minutes; conditions: %+v", controltest.GetCluster(h.w, h.cluster).Conditions)
	}
}

func TestNodeStartsOnceTheCauseIsGone(t *testing.T) {
	t.Parallel()
	h := haltNode(t, "demo-worker-0")
	refuseStarts(h.w, h.node.ID)
	for range 4 {
		h.pass(20 * time.Second)
	}

	h.w.SetHook(func(context.Context, sim.Call, sim.Moment) error { return nil })
	h.pass(time.Second)
	if got := controltest.GetCluster(h.w, h.cluster).NotReadyNodes; !slices.Equal(got, []string{h.node.Name}) {
		t.Errorf("before its heartbeat: got the nodes %v not ready, want the one that boots", got)
	}

	h.Nodes.Tracker.Heard(h.node.ID, h.w.Clock.Now().UnixMilli())
	h.pass(time.Second)
	host := controltest.Fetch(h.w, store.Hosts, h.node.HostID)
	left := slices.Concat(controltest.GetVM(h.w, h.node.ID).Conditions, host.Conditions, controltest.GetCluster(h.w, h.cluster).Conditions)
	if i := slices.IndexFunc(left, func(c model.Condition) bool { return strings.Contains(c.Message, "cannot start") }); i >= 0 {
		t.Errorf("got condition %+v, want none about the start", left[i])
	}
	if n, err := reconcile.Failures.Count(h.w.Store, store.Query{}); n != 0 || err != nil {
		t.Errorf("got %d records of failures, %v; want none", n, err)
	}
}

// Each start works, but the node powers off again before it has reported.
func TestNodeGetsTimeToBootOnce(t *testing.T) {
	t.Parallel()
	h := haltNode(t, "demo-worker-0")
	h.pass(time.Minute)
	first := controltest.GetVM(h.w, h.node.ID).RestartedTime

	h.w.Fleet.Host(h.node.Host).PowerOff(h.node.ID)
	h.pass(time.Minute)
	if got := controltest.GetVM(h.w, h.node.ID).RestartedTime; first == 0 || got != first {
		t.Errorf("got the times of boot %d and %d, want only the first", first, got)
	}
	if got := h.condition("NodesReady"); got.Status == "True" || !strings.Contains(got.Message, "has not reported for 2 minutes") {
		t.Errorf("got condition %+v, want the node's whole silence", got)
	}
}

func TestSilenceOutlastsTheServer(t *testing.T) {
	t.Parallel()
	h := haltNode(t, "demo-worker-0")
	h.pass(2 * time.Minute)

	next := h.w.Controller("stepper")
	t.Cleanup(next.Sessions.Close)
	v, err := next.Clusters.View(controltest.GetCluster(h.w, h.cluster))
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range v.Nodes {
		if isSilent := n.Silent >= time.Minute.Milliseconds(); isSilent != (n.VM.ID == h.node.ID) {
			t.Errorf("%s: got a silence of %d ms; want a minute only for %s", n.VM.Name, n.Silent, h.node.Name)
		}
	}
}

func TestStandaloneVMThatCannotStart(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1")
	id := w.Done(s.VMs.CreateVM(t.Context(), w.Project, controltest.VMSpec(w, "box")))
	w.Done(s.VMs.StartVM(t.Context(), id))
	w.Stop()

	stepper := w.Step()
	w.Fleet.Host("h1").PowerOff(id)
	refuseStarts(w, id)
	stepper.Check(w.Hosts[0])
	w.Clock.Advance(vms.WorkDeadline)
	if _, err := stepper.Reconcile(t.Context(), "work", id); err != nil {
		t.Fatal(err)
	}

	got := model.ConditionOf(controltest.GetVM(w, id).Conditions, vms.ConditionRunning)
	if got.Message != "host h1 cannot start box: missing source /srv/extra" || got.Time == 0 {
		t.Errorf("got condition %+v, want the host's error", got)
	}
}

// failing is a reconciler of any object that returns one error.
type failing struct {
	reconcile.Noun
	err  *error
	gone *bool
}

func (failing) Name() string                     { return "test-work" }
func (f failing) Place(id string) (string, bool) { return id, !*f.gone }

func (f failing) Reconcile(context.Context, *reconcile.Writer, string) (time.Duration, error) {
	return 0, *f.err
}

func TestRepeatedErrorsAreShown(t *testing.T) {
	t.Parallel()
	w, s := controltest.SetUpForVMs(t, "h1")
	vm := w.Done(s.VMs.CreateVM(t.Context(), w.Project, controltest.VMSpec(w, "box")))
	w.Stop()

	stepper, cause, gone := w.Step(), errors.New("write /srv/secret: no space left"), false
	stepper.Replicas.Register(failing{err: &cause, gone: &gone})
	try := func(id string, times int, pause time.Duration) {
		for range times {
			w.Clock.Advance(pause)
			_, _ = stepper.Reconcile(t.Context(), "test-work", id)
		}
	}
	shown := func() model.Condition {
		return model.ConditionOf(controltest.GetVM(w, vm).Conditions, model.ConditionProgressing)
	}
	status := func() string {
		s, err := stepper.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return s.Status + ": " + s.Components[len(s.Components)-1].Message
	}

	try(vm, 10, time.Second)
	if got := shown(); got.Type != "" {
		t.Errorf("after ten seconds: got condition %+v, want none yet", got)
	}

	try(vm, 1, reconcile.RepeatedFor)
	if got := shown(); got.Status != "False" || !strings.Contains(got.Message, "(test work) keeps failing") || strings.Contains(got.Message, "/srv") {
		t.Errorf("got condition %+v, want the work and a reference to the internal error", got)
	}

	before := w.Store.Revision()
	try(vm, 10, time.Minute)
	if writes := w.Store.Revision() - before; writes > 0 {
		t.Errorf("got %d writes for the same error, want none", writes)
	}

	cause = nil
	try(vm, 1, 0)
	if got := shown(); got.Type != "" || !strings.HasPrefix(status(), "READY") {
		t.Errorf("after a success: got condition %+v and status %s, want neither", got, status())
	}

	cause = model.Errorf(model.CodeStateError, "the bucket is gone")
	try("an object without conditions", 3, reconcile.RepeatedFor)
	if got := status(); !strings.HasPrefix(got, "PARTIAL_ERROR") || !strings.Contains(got, "the bucket is gone") {
		t.Errorf("got status %s, want the error", got)
	}

	gone = true
	try("an object without conditions", 1, 0)
	if got := status(); !strings.HasPrefix(got, "READY") {
		t.Errorf("after the object's deletion: got status %s, want READY", got)
	}
}
