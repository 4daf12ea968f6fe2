package kindtest

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// CheckSpec checks that Default and Validate work with an arbitrary spec: the nodes of a
// valid spec have unique names, errors have a code and a message, and nothing panics.
func CheckSpec(t *testing.T, k kind.Kind, image *model.NodeImage, raw []byte) {
	t.Helper()
	c := &model.Cluster{}
	if json.Unmarshal(raw, c) != nil {
		return
	}
	k.Default(c)
	k.Steps(c)
	k.Removal(c)
	k.Addresses(c)
	view := kind.View{Cluster: c, Image: image, Subnet: &model.Subnet{CIDR: "100.64.0.0/16"}}
	err := k.Validate(c, image)
	if err != nil {
		if e := model.AsError(err); e.Code == model.CodeInternalError || e.Message == "" {
			t.Errorf("Validate: got %+v, want a code and a message", e)
		}
		return
	}
	again := *c
	if k.Default(&again); !reflect.DeepEqual(&again, c) {
		t.Errorf("applying Default again changed %+v to %+v", c, again)
	}
	nodes, names := k.Nodes(c), map[string]bool{}
	for _, n := range nodes {
		if names[n.Name] || n.Role == "" || n.Flavor == "" {
			t.Errorf("got node %+v, want a unique name, a role and a flavor", n)
		}
		names[n.Name] = true
	}
	if len(nodes) < c.ControlPlane.Count+c.Service.Count+c.WorkerCount {
		t.Errorf("got %d nodes, want at least %d masters, %d etcd nodes and %d workers", len(nodes), c.ControlPlane.Count, c.Service.Count, c.WorkerCount)
	}
	if d := k.Decide(view); d.Ready || d.Failed != nil {
		t.Errorf("without nodes: got decision %+v, want neither ready nor failed", d)
	}
}

// fuzzHistory applies the events that a fuzzer's input selects to a World.
type fuzzHistory struct {
	t     *testing.T
	world *World
	// input is the unread part of the fuzzer's input.
	input []byte
	// strays are the roles that unexpected nodes can have.
	strays []string
}

// choose consumes one byte and returns a number in [0, n), or 0 at the end of the input.
func (h *fuzzHistory) choose(n int) int {
	if len(h.input) == 0 || n == 0 {
		return 0
	}
	b := h.input[0]
	h.input = h.input[1:]
	return int(b) % n
}

// CheckHistory runs a cluster through an arbitrary history: decisions are carried out partly, late
// or never, nodes and reports disappear and return, unexpected nodes appear (with one of
// the roles in strays), and the cluster is resized. It must always be possible to carry out
// a decision, and the same view must give the same decision.
func CheckHistory(t *testing.T, w *World, input []byte, strays []string) {
	t.Helper()
	h := &fuzzHistory{t: t, world: w, input: input, strays: strays}
	for len(h.input) > 0 {
		h.step()
		w.Decide()
		h.check()
	}
	if again := w.Kind.Decide(w.View); len(input) > 0 && !reflect.DeepEqual(w.Last, again) {
		t.Fatalf("the same view gives different decisions:\n%v\n%v", w.Describe(w.Last), w.Describe(again))
	}
}

// step applies one event.
func (h *fuzzHistory) step() {
	t, w, d := h.t, h.world, h.world.Last
	node := func() *kind.Node {
		if len(w.View.Nodes) == 0 {
			return nil
		}
		return &w.View.Nodes[h.choose(len(w.View.Nodes))]
	}
	switch h.choose(10) {
	case 1: // issue all secrets that can be issued
		for _, r := range d.Issue {
			if r.Certificate == nil || w.View.Secrets[r.Certificate.Issuer].Certificate != nil {
				if err := w.Issue(r); err != nil {
					t.Fatal(err)
				}
			}
		}
	case 2: // create and start all wanted nodes, and replace those to be replaced
		for _, r := range d.Replace {
			if n := w.ByID(r.NodeID); n != nil {
				w.Replace(n)
			}
		}
		for _, s := range w.Kind.Nodes(w.View.Cluster) {
			if w.Node(s.Name) == nil {
				w.Create(s)
			}
			if vm := w.Node(s.Name).VM; vm.State == model.VMCreating {
				vm.State = model.VMStarted
			}
		}
	case 3: // send a plan to its node, or publish the cluster's properties
		w.Publish(d)
		for _, id := range slices.Sorted(maps.Keys(d.Apply)) {
			if w.ByID(id) != nil && h.choose(5) == 0 {
				if err := w.Apply(id, d.Apply[id]); err != nil {
					t.Fatal(err)
				}
			}
		}
	case 4: // a node runs its whole plan
		if n := node(); n != nil {
			w.Agents.RunSteps(n, plan.MaxSteps)
		}
	case 5: // a node runs some steps, and one fails
		if n := node(); n != nil && n.Plan != nil {
			w.Agents.RunSteps(n, h.choose(8))
			if n.Report != nil && len(n.Report.Results) < len(n.Plan.Steps) {
				s := n.Plan.Steps[len(n.Report.Results)]
				n.Report.Results = append(n.Report.Results, plan.StepResult{ID: s.ID, Hash: s.Hash(), State: plan.StepFailed,
					Attempts: h.choose(9), Error: "exit status 1"})
			}
		}
	case 6: // a VM is lost, stopped, deleted or loses its address
		if n := node(); n != nil {
			h.damage(n)
		}
	case 7: // an unexpected node appears
		role := h.strays[h.choose(len(h.strays))]
		if w.ByID("stray") == nil { // ids are unique
			w.View.Nodes = append(w.View.Nodes, kind.Node{VM: &model.VM{Meta: model.Meta{ID: "stray", Name: "stray"}, Role: role}})
		}
	case 8: // the cluster is resized
		pool, count := w.View.Cluster.Pools[0].Name, h.choose(7)
		switch h.choose(3) {
		case 1:
			pool, count = "", 1+2*h.choose(3)
		case 2:
			if w.View.Cluster.Service.Count > 0 {
				pool, count = model.ServiceGroup, 1+2*h.choose(3)
			}
		}
		w.Resize(pool, count)
		w.View.Cluster.ForceDrain = h.choose(2) == 1
		if h.choose(2) == 1 {
			w.View.Cluster.State, w.View.Cluster.TaskID = model.ClusterReady, ""
		}
	case 9: // removed nodes disappear, and time passes
		w.View.Now += int64(h.choose(256)) * 1000
		for _, id := range d.Remove {
			w.View.Nodes = slices.DeleteFunc(w.View.Nodes, func(o kind.Node) bool { return o.VM.ID == id })
		}
	}
}

// damage causes a problem on a node.
func (h *fuzzHistory) damage(n *kind.Node) {
	w := h.world
	switch h.choose(9) {
	case 5:
		n.Missing = !n.Missing
	case 6:
		n.VM.Leaving = true
		if h.choose(3) == 0 {
			n.VM.SourceImageID, n.Image = "image-that-is-gone", nil
		}
	case 7:
		n.VM.State = model.VMStopped
	case 8:
		n.HostSilent, n.VM.PowerOff = true, true
	case 0:
		id := n.VM.ID
		w.View.Nodes = slices.DeleteFunc(w.View.Nodes, func(o kind.Node) bool { return o.VM.ID == id })
	case 1:
		n.VM.State = model.VMError
	case 2:
		n.VM.Deleting = true
	case 3:
		n.VM.Networks = nil
	case 4:
		n.Report, n.Silent = nil, int64(h.choose(256))*10_000
	}
}

// check checks the last decision, which was made for the current view.
func (h *fuzzHistory) check() {
	t, w, d := h.t, h.world, h.world.Last
	t.Helper()
	for id, p := range d.Apply {
		p.NodeID = id
		if err := p.Validate(); err != nil || w.ByID(id) == nil {
			t.Fatalf("invalid plan for node %s: %v", id, err)
		}
	}
	for _, id := range d.Remove {
		if n := w.ByID(id); n == nil || n.VM.Deleting {
			t.Fatalf("node %s is removed although it does not exist", id)
		}
	}
	wanted := map[string]bool{}
	for _, n := range w.Kind.Nodes(w.View.Cluster) {
		wanted[n.Name] = true
	}
	for _, r := range d.Replace {
		if n := w.ByID(r.NodeID); n == nil || !wanted[n.VM.Name] || r.Why == "" {
			t.Fatalf("%+v is replaced although it does not exist or is surplus", r)
		}
	}
	for _, id := range append(slices.Clone(d.Stop), d.Remove...) {
		if n := w.ByID(id); wanted[n.VM.Name] {
			t.Fatalf("node %s is removed although the spec asks for it", n.VM.Name)
		}
	}
	for _, r := range d.Issue {
		if _, have := w.View.Secrets[r.Name]; have || r.Name == "" {
			t.Fatalf("secret %q is requested again", r.Name)
		}
	}
	for _, c := range d.Conditions {
		if c.Type == "" || !slices.Contains([]string{"True", "False", "Unknown"}, c.Status) {
			t.Fatalf("invalid condition %+v", c)
		}
	}
	for op, p := range d.Progress {
		if op == "" || p.State == "" || (p.State == model.TaskError) != (p.Error != nil) {
			t.Fatalf("invalid progress of %q: %+v", op, p)
		}
	}
	if e := d.Failed; e != nil && (e.Code == "" || e.Code == model.CodeInternalError || e.Message == "") {
		t.Fatalf("got failure %+v, want a code and a message", e)
	}
	if d.Ready && (d.Failed != nil || len(d.Issue)+len(d.Remove)+len(d.Stop) > 0) {
		t.Fatalf("ready, but there is something to do: %v", w.Describe(d))
	}
	for id, p := range d.Apply { // a plan may lose steps that are no longer needed
		if d.Ready && !w.ByID(id).Report.AllDone(p) {
			t.Fatalf("ready, but a plan is not done: %v", w.Describe(d))
		}
	}
}
