package declared

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kindtest"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// world is a simulated cluster, with the effects that steps have outside of their nodes.
type world struct {
	*kindtest.World
	// rotations is the number of times that the join tokens were rotated.
	rotations int
	// joined and raft have the nodes of the swarm and of its Raft group by VM id, in random
	// histories.
	joined, raft map[string]bool
}

func newWorld(t testing.TB, c *model.Cluster) *world {
	w := &world{World: kindtest.New(checked{swarm, t}, c, testImage())}
	w.Agents.Output, w.ReusesWorkers = w.output, true
	return w
}

func testImage() *model.NodeImage {
	return &model.NodeImage{ClusterType: "SWARM", Version: "v9.8.7"}
}

func tokenOf(role string, rotation int) string {
	return fmt.Sprintf("SWMTKN-1-%050d-%s", rotation, strings.Repeat(role[:1], 25))
}

func (w *world) output(s plan.Step) string {
	switch s.ID {
	case stepTokens:
		return tokenOf("manager", w.rotations) + "\n" + tokenOf("worker", w.rotations) + "\n"
	case stepRotate:
		w.rotations++
	}
	return ""
}

// trackEffects starts to track the effects of steps, for a random history.
func (w *world) trackEffects(t *testing.T) {
	w.joined, w.raft = map[string]bool{}, map[string]bool{}
	w.Agents.Effect = func(n *kind.Node, s plan.Step) bool { return w.effect(t, n, s) }
	w.Tolerates = func(n *kind.Node) bool {
		return !w.raft[n.VM.ID] || w.alive(n.VM.ID) > len(w.raft)/2 && w.alive("") == len(w.raft)
	}
}

// alive returns the number of managers that are running, other than except.
func (w *world) alive(except string) int {
	alive := 0
	for id := range w.raft {
		if n := w.ByID(id); id != except && n != nil && !n.Missing && n.VM.State == model.VMStarted {
			alive++
		}
	}
	return alive
}

// effect simulates the effect of a step on the swarm, and reports whether the step
// succeeds. A swarm does nothing without a quorum, and refuses changes that would cost it.
func (w *world) effect(t *testing.T, n *kind.Node, s plan.Step) bool {
	t.Helper()
	id := n.VM.ID
	quorum := w.alive("") > len(w.raft)/2
	named := func(prefix string) (string, bool) {
		name, ok := strings.CutPrefix(s.ID, prefix)
		if o := w.Node(name); ok && o != nil {
			return o.VM.ID, true
		}
		return "", ok
	}
	switch s.ID {
	case stepInit:
		if len(w.raft) > 0 && !w.raft[id] {
			t.Fatalf("%s creates a second swarm", n.VM.Name)
		}
		w.raft[id], w.joined[id] = true, true
		return true
	case stepJoin:
		var r struct {
			RemoteAddrs []string
			JoinToken   string
		}
		if err := json.Unmarshal(s.Command.Stdin, &r); err != nil {
			t.Fatal(err)
		}
		switch {
		case w.joined[id]:
			return true
		case !quorum || len(r.RemoteAddrs) == 0 || r.JoinToken != tokenOf(n.VM.Role, w.rotations):
			return false
		}
		w.joined[id] = true
		if n.VM.Role == roleManager {
			w.raft[id] = true
		}
		return true
	case stepLeave: // a manager demotes itself first
		if w.raft[id] && (!quorum || w.alive(id) <= (len(w.raft)-1)/2) {
			return false
		}
		delete(w.raft, id)
		delete(w.joined, id)
		return true
	case stepServe, stepTokens, stepRotate:
		return quorum && w.raft[id]
	case stepNodes:
		for _, name := range s.Probe.Exec[4:] {
			if o := w.Node(name); o == nil || !w.joined[o.VM.ID] {
				return false
			}
		}
		return quorum && w.raft[id]
	}
	if !lifecycle.IsRemovalStep(s.ID) {
		return true
	}
	if !quorum || !w.raft[id] {
		return false
	}
	if other, ok := named(lifecycle.Demote.Step("")); ok && w.raft[other] {
		if w.alive(other) <= (len(w.raft)-1)/2 {
			return false
		}
		delete(w.raft, other)
	}
	if other, ok := named(lifecycle.Remove.Step("")); ok {
		delete(w.joined, other)
		return !w.raft[other]
	}
	return true
}

// checked is the Kind, with checks of each decision.
type checked struct {
	*Kind
	t testing.TB
}

func (k checked) Decide(v kind.View) kind.Decision {
	d := k.Kind.Decide(v)
	if again := k.Kind.Decide(v); !reflect.DeepEqual(d, again) {
		k.t.Fatalf("the same view gives different decisions: %+v and %+v", d, again)
	}
	for id, p := range d.Apply {
		if err := p.Validate(); err != nil || p.NodeID != id {
			k.t.Fatalf("plan of %s for %s: %v", p.NodeID, id, err)
		}
		if at := showsToken(p); at != "" {
			k.t.Fatalf("step %s of %s exposes a token", at, id)
		}
	}
	wanted := map[string]bool{}
	for _, n := range k.Nodes(v.Cluster) {
		wanted[n.Name] = true
	}
	for i := range v.Nodes {
		n := &v.Nodes[i]
		demote := func(p *plan.Plan) bool { return p != nil && nodestate.HasStep(*p, lifecycle.Demote.Step(n.VM.Name)) }
		stops, goes := slices.Contains(d.Stop, n.VM.ID), false
		for _, o := range v.Nodes {
			p := d.Apply[o.VM.ID]
			goes = goes || (demote(&p) && !demote(o.Plan) && !toldTo(n, stepLeave))
		}
		if (stops || goes || slices.Contains(d.Remove, n.VM.ID)) && wanted[n.VM.Name] {
			k.t.Fatalf("%s is removed although the spec asks for it", n.VM.Name)
		}
		goes = goes || slices.ContainsFunc(d.Replace, func(r kind.Replacement) bool {
			return r.NodeID == n.VM.ID && served(n) && !n.VM.Leaving && n.VM.SourceImageID == v.Cluster.ImageID
		})
		voters, serving := otherManagers(v, n)
		if goes && n.VM.Role == roleManager && serving <= voters/2 {
			k.t.Fatalf("%s is removed although the swarm needs it for its quorum", n.VM.Name)
		}
		demoted := toldTo(n, stepLeave) || nodestate.HasStep(d.Apply[n.VM.ID], stepLeave)
		if stops && n.VM.Role == roleManager && !n.Missing && !n.HostSilent && !demoted && serving <= (voters+1)/2 {
			k.t.Fatalf("%s is powered off although the swarm would lose its quorum", n.VM.Name)
		}
	}
	return d
}

// showsToken returns the id of a step that exposes a token to other processes of the node
// or to users, or "".
func showsToken(p plan.Plan) string {
	for _, o := range p.Observe {
		if strings.Contains(fmt.Sprint(o), "SWMTKN") {
			return o.ID
		}
	}
	for _, s := range p.Steps {
		at := s.ID
		if s.Command != nil { // the only place where a token may be
			c := *s.Command
			c.Stdin = nil
			s.Command = &c
		}
		if raw, err := json.Marshal(s); err != nil || strings.Contains(string(raw), "SWMTKN") {
			return at
		}
	}
	return ""
}

func toldTo(n *kind.Node, step string) bool { return n.Plan != nil && nodestate.HasStep(*n.Plan, step) }

func did(n *kind.Node, step string) bool {
	return n.Plan != nil && slices.ContainsFunc(n.Plan.Steps, func(s plan.Step) bool { return s.ID == step && n.Report.Done(s) })
}

func served(n *kind.Node) bool { return did(n, stepServe) }

// otherManagers calculates from the view how many other managers there may be, and how many of
// them work.
func otherManagers(v kind.View, except *kind.Node) (voters, serving int) {
	for i := range v.Nodes {
		n := &v.Nodes[i]
		if n == except || n.VM.Role != roleManager || n.VM.Deleting {
			continue
		}
		if (toldTo(n, stepInit) || toldTo(n, stepJoin) || toldTo(n, stepLeave)) && !did(n, stepLeave) {
			voters++
		}
		silence := min(n.Silent, v.Now-n.VM.CreatedTime)
		if served(n) && silence < (45*time.Second).Milliseconds() && n.VM.State == model.VMStarted {
			serving++
		}
	}
	return voters, serving
}

// plans returns all steps of the nodes' plans, by node and step.
func (w *world) plans() map[string]plan.Step {
	out := map[string]plan.Step{}
	for _, n := range w.View.Nodes {
		if n.Plan != nil {
			for _, s := range n.Plan.Steps {
				out[n.VM.Name+" "+s.ID] = s
			}
		}
	}
	return maps.Clone(out)
}
