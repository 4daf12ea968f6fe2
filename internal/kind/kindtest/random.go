package kindtest

import (
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/simulation"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// randomHistory applies random events to a World, but only those that a cluster can recover from.
type randomHistory struct {
	t     *testing.T
	world *World
	rand  *rand.Rand
}

// CheckConvergence carries out random parts of random decisions, some of them outdated, loses
// reports and nodes, and then checks that the cluster becomes ready. Decisions must not
// depend on the order of nodes, and the same view must give the same decision.
func CheckConvergence(t *testing.T, w *World, r *rand.Rand) {
	t.Helper()
	h := randomHistory{t: t, world: w, rand: r}
	for range 400 {
		h.step()
	}
	if w.View.Image.Version == simulation.BadVersion {
		w.ChangeImage("v9.9.1")
	}
	for range 400 {
		if h.advance(); settled(w.Last) {
			break
		}
	}
	if !settled(w.Last) {
		t.Fatalf("the cluster does not become ready: %v", w.Describe(w.Last))
	}
	for _, c := range w.Last.Conditions {
		if c.Type == "EgressCurrent" && c.Status != "True" {
			t.Fatalf("not all nodes have the current settings: %v", w.Describe(w.Last))
		}
	}
}

// settled reports whether the cluster is ready and there is nothing to do.
func settled(d kind.Decision) bool { return d.Ready && d.Failed == nil && Idle(d) }

// step performs a random action, possibly only in part.
func (h randomHistory) step() {
	t, w, r := h.t, h.world, h.rand
	t.Helper()
	d := w.Last
	switch r.IntN(10) {
	case 0, 1:
		h.decideTwice()
	case 2:
		for _, req := range d.Issue {
			if _, have := w.View.Secrets[req.Name]; !have && r.IntN(2) == 0 {
				// A certificate may be requested together with its issuer, which comes first.
				if c := req.Certificate; c != nil {
					if _, ok := w.View.Secrets[c.Issuer]; !ok {
						continue
					}
				}
				if err := w.Issue(req); err != nil {
					t.Fatal(err)
				}
			}
		}
	case 3:
		w.Publish(d)
		if w.View.Cluster.Endpoint != "" && w.View.Cluster.TaskID != "" && r.IntN(4) == 0 {
			w.View.Cluster.State, w.View.Cluster.TaskID = model.ClusterReady, "" // the task has ended for some reason
		}
	case 4:
		for _, id := range slices.Sorted(maps.Keys(d.Apply)) {
			if w.ByID(id) != nil && r.IntN(2) == 0 {
				if err := w.Apply(id, d.Apply[id]); err != nil {
					t.Fatal(err)
				}
			}
		}
	case 5:
		w.Decide()
		w.Last.Issue = nil
		if err := w.CarryOut(); err != nil {
			t.Fatal(err)
		}
	case 6:
		n := &w.View.Nodes[r.IntN(len(w.View.Nodes))]
		if !n.Missing && n.VM.State != model.VMStopped {
			n.VM.State = model.VMStarted
			w.Agents.RunSteps(n, r.IntN(4))
		}
	case 7:
		if r.IntN(3) == 0 {
			w.View.Nodes[r.IntN(len(w.View.Nodes))].VM.Leaving = true
		}
		h.loseNode()
	case 8:
		if c := w.View.Cluster; c.State == model.ClusterReady && r.IntN(3) == 0 {
			pool, count := c.Pools[0].Name, r.IntN(4)
			switch r.IntN(3) {
			case 0:
				pool, count = "", 1+2*r.IntN(3)
			case 1:
				if c.Service.Count > 0 {
					pool, count = model.ServiceGroup, 1+2*r.IntN(3)
				}
			}
			w.Resize(pool, count)
		}
	case 9:
		if c := w.View.Cluster; c.Endpoint != "" && c.State != model.ClusterCreating && r.IntN(4) == 0 {
			w.ChangeImage([]string{"v9.8.7", "v9.8.8", "v9.9.0", simulation.BadVersion}[r.IntN(4)])
		}
		if r.IntN(5) == 0 {
			w.View.Egress = egress([][]string{nil, {"trust=one"}, {"trust=one,two", "proxy=http://proxy"}, {"docker.io=https://mirror"}}[r.IntN(4)])
		}
	}
	w.FinishDeletions()
}

// loseNode makes a node disappear if the cluster tolerates it.
func (h randomHistory) loseNode() {
	w, r := h.world, h.rand
	n := &w.View.Nodes[r.IntN(len(w.View.Nodes))]
	if w.View.Cluster.Endpoint == "" || n.VM.State != model.VMStarted || n.Missing || r.IntN(3) > 0 || (w.Tolerates != nil && !w.Tolerates(n)) {
		return
	}
	n.Missing, n.Silent = true, w.View.Now
}

// advance carries out a whole decision, and lets all nodes finish their plans.
func (h randomHistory) advance() {
	t, w := h.t, h.world
	t.Helper()
	w.Decide()
	if err := w.CarryOut(); err != nil {
		t.Fatal(err)
	}
	w.FinishDeletions()
	for i := range w.View.Nodes {
		n := &w.View.Nodes[i]
		if !n.Missing && n.VM.State != model.VMStopped {
			n.VM.State = model.VMStarted
			w.Agents.RunSteps(n, plan.MaxSteps)
		}
	}
	if c := w.View.Cluster; w.Decide().Failed != nil && c.TaskID != "" {
		c.State, c.TaskID = model.ClusterRecoverableError, ""
	}
}

// decideTwice checks that the order of nodes does not change the decision.
func (h randomHistory) decideTwice() {
	t, w := h.t, h.world
	t.Helper()
	first := w.Decide()
	h.rand.Shuffle(len(w.View.Nodes), func(i, j int) {
		w.View.Nodes[i], w.View.Nodes[j] = w.View.Nodes[j], w.View.Nodes[i]
	})
	if again := w.Decide(); !reflect.DeepEqual(first, again) {
		t.Fatalf("the order of nodes changes the decision:\n%v\n%v", w.Describe(first), w.Describe(again))
	}
}
