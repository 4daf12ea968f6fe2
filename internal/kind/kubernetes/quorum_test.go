package kubernetes

import (
	"maps"
	"math/rand/v2"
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

// history simulates a cluster whose nodes fail, and whose agents lose their connections, while it
// is resized and repaired. It keeps the real state separate from the view that decisions are based
// on. Etcd behaves as in reality: a member that does not run counts until it is removed.
type history struct {
	*world
	t       *testing.T
	r       *rand.Rand
	cut     map[*model.VM]bool // the agent has lost its connection, but the node works
	dead    map[*model.VM]bool
	heard   map[*model.VM]int64 // time of the last contact
	members map[*model.VM]bool  // members of etcd
	events  []string
}

// TestQuorum checks that no decision costs etcd its quorum, as long as the simulated
// failures leave it one, and that the cluster becomes ready when the failures end.
func TestQuorum(t *testing.T) {
	for run, r := range kindtest.Histories(t, 3) { // every third run has dedicated etcd nodes
		h := &history{t: t, r: r, cut: map[*model.VM]bool{}, dead: map[*model.VM]bool{}, heard: map[*model.VM]int64{},
			world: newWorld(&model.Cluster{Meta: model.Meta{Name: "demo"}, WorkerCount: r.IntN(3),
				ControlPlane: model.NodeGroup{Count: 1 + 2*r.IntN(3)}, Service: model.NodeGroup{Count: []int{0, 0, 3}[run%3]}})}
		h.Agents.Effect = h.etcdEffect
		for range 60 {
			h.turn(time.Second, 8)
		}
		for range 250 {
			h.damage()
			h.turn([]time.Duration{time.Second, 20 * time.Second, time.Minute, 200 * time.Second}[r.IntN(4)], 8)
		}
		h.cut = map[*model.VM]bool{}
		for range 300 {
			if h.turn(30*time.Second, plan.MaxSteps); h.Last.Ready && len(h.dead) == 0 {
				break
			}
		}
		if !h.Last.Ready {
			t.Fatalf("run %d: the cluster did not become ready: %v\n%s", run, h.Describe(h.Last), strings.Join(h.events[max(0, len(h.events)-40):], "\n"))
		}
	}
}

// running returns how many of the VMs are running.
func (h *history) running(vms map[*model.VM]bool) (count int) {
	for vm := range vms {
		exists := slices.ContainsFunc(h.View.Nodes, func(n kind.Node) bool { return n.VM == vm })
		if exists && !h.dead[vm] && vm.State == model.VMStarted && !vm.Deleting {
			count++
		}
	}
	return count
}

// turn advances the time, carries out a decision, and lets the nodes do some steps.
func (h *history) turn(d time.Duration, steps int) {
	h.t.Helper()
	h.pass(d)
	decided := h.Decide()
	if c := h.View.Cluster; c.TaskID != "" && (decided.Failed != nil || decided.Ready) {
		if c.State, c.TaskID = model.ClusterReady, ""; decided.Failed != nil {
			c.State = model.ClusterRecoverableError
		}
	}
	for what, ids := range map[string][]string{"is powered off": decided.Stop, "is removed": decided.Remove} {
		for _, id := range ids {
			h.events = append(h.events, h.ByID(id).VM.Name+" "+what)
		}
	}
	if err := h.CarryOut(); err != nil {
		h.t.Fatal(err)
	}
	h.View.Nodes = slices.DeleteFunc(h.View.Nodes, func(n kind.Node) bool { return n.VM.Deleting })
	if n := len(h.members); n > 0 && h.running(h.members) <= n/2 {
		h.t.Fatalf("only %d of %d members of etcd run, want a quorum\n%s", h.running(h.members), n, strings.Join(h.events[max(0, len(h.events)-40):], "\n"))
	}
	for i := range h.View.Nodes {
		n := &h.View.Nodes[i]
		if n.VM.State == model.VMCreating {
			n.VM.State = model.VMStarted
		}
		if n.VM.State == model.VMStarted && !h.cut[n.VM] && !h.dead[n.VM] {
			h.Agents.RunSteps(n, h.r.IntN(steps))
		}
	}
}

// pass advances the time. Connected nodes report, and Kubernetes notices those that are down.
func (h *history) pass(d time.Duration) {
	h.View.Now += d.Milliseconds()
	var unready []string
	for i := range h.View.Nodes {
		n := &h.View.Nodes[i]
		off := h.dead[n.VM] || n.VM.State == model.VMStopped
		if off {
			unready = append(unready, n.VM.Name)
		}
		if h.heard[n.VM] == 0 || !off && !h.cut[n.VM] {
			h.heard[n.VM] = h.View.Now
		}
		n.Silent = h.View.Now - h.heard[n.VM]
	}
	for i := range h.View.Nodes {
		observation := map[string]string{RoleMaster: observeNotReady, RoleEtcd: observeUnhealthy}
		if n := &h.View.Nodes[i]; observation[n.VM.Role] != "" && n.Report != nil && n.Silent == 0 {
			now := *n.Report
			now.Observed = []plan.Observed{{ID: observation[n.VM.Role], Output: strings.Join(unready, "\n")}}
			n.Report = &now
		}
	}
}

// damage lets a node fail, or resizes the cluster. At most two nodes have problems at once,
// and etcd keeps its quorum.
func (h *history) damage() {
	n := &h.View.Nodes[h.r.IntN(len(h.View.Nodes))]
	maps.DeleteFunc(h.dead, func(vm *model.VM, _ bool) bool { return h.ByID(vm.ID) == nil })
	maps.DeleteFunc(h.cut, func(vm *model.VM, _ bool) bool { return h.ByID(vm.ID) == nil })
	c, tolerates := h.View.Cluster, len(h.dead)+len(h.cut) < 2
	switch h.r.IntN(14) {
	case 0:
		if tolerates {
			h.cut[n.VM] = true
			h.events = append(h.events, n.VM.Name+"'s agent loses its connection")
		}
	case 1, 2:
		delete(h.cut, n.VM)
	case 3:
		left := maps.Clone(h.members)
		delete(left, n.VM)
		if !tolerates || h.dead[n.VM] || n.VM.State != model.VMStarted || c.Endpoint == "" ||
			h.members[n.VM] && (h.running(left) <= len(h.members)/2 || h.running(h.members) < len(h.members)) ||
			n.VM.Role == RoleMaster && !h.served(n) {
			return
		}
		h.dead[n.VM] = true
		h.events = append(h.events, n.VM.Name+" dies")
		h.pass(50 * time.Second) // if two nodes failed within a minute, no decision could be right
		n.Missing = h.r.IntN(2) == 0
	case 4:
		if c.TaskID != "" || c.Endpoint == "" {
			return
		}
		switch pool := []string{c.Pools[0].Name, "", model.ServiceGroup}[h.r.IntN(3)]; {
		case pool == c.Pools[0].Name:
			h.Resize(pool, h.r.IntN(4))
		case pool == "" || c.Service.Count > 0:
			h.Resize(pool, 1+2*h.r.IntN(3))
		}
		h.events = append(h.events, "the cluster is resized")
	}
}

// served reports whether the API remains available without this node, which is necessary to
// notice its failure.
func (h *history) served(without *kind.Node) bool {
	return slices.ContainsFunc(h.View.Nodes, func(n kind.Node) bool {
		return n.VM != without.VM && n.VM.Role == RoleMaster && !h.dead[n.VM] && n.VM.State == model.VMStarted &&
			(n.Report.Done(apiStep(n.Address())) || n.Report.Done(initStep()))
	})
}

// etcdEffect simulates the effect of a step on etcd. Like etcd, it refuses a new member while
// another one does not run, and a change that would cost the quorum.
func (h *history) etcdEffect(n *kind.Node, s plan.Step) bool {
	next := maps.Clone(h.members)
	leaves, isLeave := strings.CutPrefix(s.ID, lifecycle.RemoveMember.Step(""))
	switch {
	case s.ID == stepInit && len(h.members) == 0:
		next = map[*model.VM]bool{n.VM: true}
	case s.ID == stepServe && nodestate.HasStep(*n.Plan, stepFound) && !next[n.VM]:
		if next == nil {
			next = map[*model.VM]bool{}
		}
		next[n.VM], h.members = true, next
		return true
	case (s.ID == stepEtcd || s.ID == stepAdd) && !next[n.VM]:
		if h.running(h.members) < len(h.members) {
			return false
		}
		next[n.VM] = true
	case isLeave:
		maps.DeleteFunc(next, func(vm *model.VM, _ bool) bool { return vm.Name == leaves })
	}
	if len(next) != len(h.members) {
		if h.running(next) <= len(next)/2 {
			return false
		}
		h.events = append(h.events, n.VM.Name+" does "+s.ID)
	}
	h.members = next
	return true
}
