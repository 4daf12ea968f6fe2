package simulation

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"slices"
	"strconv"
	"time"

	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/control/simnode"
	"github.com/pleiad/pleiad/internal/hypervisor"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

// errBlocked means that a step waits for something, and fails once its time is up. errHeld has no limit.
var (
	errBlocked = errors.New("timed out")
	errHeld    = errors.New("held")
)

// bootMoves makes a boot take longer than a few steps of another node, as it does in reality.
const bootMoves = 6

// node is the truth about a VM of the cluster, and its agent.
type node struct {
	w *world
	// vm is the last record that the store had.
	vm *model.VM
	// boot identifies the present run of the VM, and is 0 while it is off. agent is the boot for which the agent runs.
	boot, agent int
	// booting counts the moves until the agent starts.
	booting int
	// deleted is set once the store has forgotten the VM.
	deleted, registered, wanted bool
	// successor is the node that was created to replace this one.
	successor *node
	program
	keys keys

	plan     *plan.Plan
	hashes   []string
	planHash string
	results  map[string]plan.StepResult
	observed []plan.Observed
	serial   int64
}

func (n *node) name() string { return n.vm.Name }

func (n *node) reports() bool { return n.boot != 0 && n.agent == n.boot }

// followVMs brings the nodes up to date with the store and the hosts.
func (w *world) followVMs() {
	if revision := w.store.Revision(); revision != w.followed {
		w.followed = revision
		w.followRecords()
	}

	for _, n := range w.nodes {
		if boot := w.fleet.Boot(n.vm.Host, n.vm.Instance()); boot != n.boot {
			n.boot, n.starting, n.booting = boot, true, bootMoves
			n.keys.loaded = n.keys.written
			w.events++
		}
	}
}

func (w *world) followRecords() {
	all, _, err := store.VMs.List(w.store, store.Query{Index: "clusterId", Value: w.clusterID})
	check(err)

	var added, dropped []*node
	for _, v := range all {
		i := slices.IndexFunc(w.nodes, func(n *node) bool { return n.vm.ID == v.ID })
		if i < 0 {
			i, w.nodes = len(w.nodes), append(w.nodes, &node{w: w, results: map[string]plan.StepResult{}})
			added = append(added, w.nodes[i])
		}

		n, group := w.nodes[i], w.cluster().Group(v.Pool)
		wanted := group != nil && group.Has(v.Number)
		if n.wanted && !wanted {
			dropped = append(dropped, n)
		}
		n.vm, n.wanted = v, wanted
	}

	if len(added) == 1 && len(dropped) == 1 && added[0].vm.Pool == dropped[0].vm.Pool {
		dropped[0].successor = added[0]
	}
	for _, n := range w.nodes {
		if !slices.Contains(all, n.vm) {
			n.deleted, n.wanted = true, false
		}
	}
}

func (n *node) heartbeat() {
	if n.reports() {
		_ = n.w.Nodes.Heartbeat(context.Background(), n.vm.ID) // a deleted node is refused
	}
}

// work does the next thing that the node has to do.
func (n *node) work() {
	switch {
	case n.boot == 0:
	case n.booting > 0:
		n.booting--
		n.w.events++
	case !n.reports():
		n.startAgent()
	default:
		n.startProgram()
		changed := n.fetchPlan()
		if n.runSteps() || changed {
			n.report()
		}
	}
}

func (n *node) startAgent() {
	if n.w.held["boot"] || n.w.held["reboot"] && n.registered || n.deleted {
		return
	}

	if !n.registered {
		specs := n.w.fleet.Host(n.vm.Host).Specs()
		spec := specs[slices.IndexFunc(specs, func(s hypervisor.VMSpec) bool { return s.ID == n.vm.Instance() })]
		request, _, err := pki.NewRequest()
		check(err)
		if _, _, err := n.w.Nodes.Register(context.Background(), must(bootstrap.ParseUserData(spec.UserData)).Token, request); err != nil {
			return
		}
	}

	n.registered, n.agent, n.observed = true, n.boot, nil
	n.report()
}

// fetchPlan reports whether there is a new plan. The results of unchanged steps stay valid.
func (n *node) fetchPlan() bool {
	p, err := nodes.Plans.Get(n.w.store, n.vm.ID)
	if err != nil || p == n.plan {
		return false
	}

	results := map[string]plan.StepResult{}
	n.hashes = nil
	for _, s := range p.Steps {
		hash := s.Hash()
		n.hashes = append(n.hashes, hash)
		if r := n.results[s.ID]; r.Hash == hash && (r.State == plan.StepDone || n.plan.Retry == p.Retry) {
			results[s.ID] = r
		}
	}

	n.plan, n.planHash, n.results = p, p.Hash(), results
	n.observed = slices.DeleteFunc(n.observed, func(seen plan.Observed) bool {
		return !slices.ContainsFunc(p.Observe, func(o plan.Observation) bool { return o.ID == seen.ID })
	})
	return true
}

// runSteps runs each lane up to the first step that has an effect in the model, and reports whether a result has changed.
func (n *node) runSteps() (changed bool) {
	if n.plan == nil {
		return false
	}

	busy := map[string]bool{}
	for i, s := range n.plan.Steps {
		was := n.results[s.ID]
		if was.State == plan.StepDone || busy[s.Lane] {
			continue
		}

		result := n.attempt(s, n.hashes[i], was)
		n.results[s.ID], changed = result, changed || result != was
		busy[s.Lane] = result.State != plan.StepDone || effectOf(s) != nil
	}
	return changed
}

func (n *node) attempt(s plan.Step, hash string, r plan.StepResult) plan.StepResult {
	now := n.w.now.UnixMilli()
	if pause := min(r.Attempts, 30) * 1000; r.State == plan.StepFailed && now-r.Ended < int64(pause) {
		return r
	}
	if r.State != plan.StepRunning {
		r = plan.StepResult{ID: s.ID, Hash: hash, State: plan.StepRunning, Started: now, Attempts: r.Attempts + 1, Error: r.Error}
	}

	err := n.run(s)
	switch {
	case err == nil:
		n.noteKeys(s)
		r.State, r.Ended, r.Error, r.Output = plan.StepDone, now, "", n.output(s)
	case errors.Is(err, errHeld):
	case errors.Is(err, errBlocked) && now-r.Started < timeoutOf(s).Milliseconds():
	default:
		r.State, r.Ended, r.Error = plan.StepFailed, now, err.Error()
	}
	return r
}

func timeoutOf(s plan.Step) time.Duration {
	seconds := 0
	if s.Command != nil {
		seconds = s.Command.TimeoutSeconds
	} else if s.Probe != nil {
		seconds = s.Probe.TimeoutSeconds
	}
	return time.Duration(cmp.Or(seconds, 60)) * time.Second
}

// observe is a move of its own, so the controller learns the truth with a delay.
func (n *node) observe() {
	if !n.reports() || n.plan == nil {
		return
	}

	var seen []plan.Observed
	for _, o := range n.plan.Observe {
		if o.ID == addon.Observation {
			seen = append(seen, simnode.ObserveAddOns(*n.plan)...)
		} else {
			seen = append(seen, plan.Observed{ID: o.ID, Output: n.see(o.ID)})
		}
	}
	if !reflect.DeepEqual(seen, n.observed) && len(seen)+len(n.observed) > 0 {
		n.observed = seen
		n.report()
	}
}

func (n *node) report() {
	n.serial++
	r := plan.Report{
		Agent: strconv.Itoa(n.agent), Serial: n.serial, PlanHash: n.planHash, Observed: slices.Clone(n.observed),
		Facts: plan.Facts{AgentVersion: "sim", Revision: model.NodeRevision, Hostname: n.name()},
	}
	if n.plan != nil {
		for _, s := range n.plan.Steps {
			if result, ok := n.results[s.ID]; ok {
				r.Results = append(r.Results, result)
			}
		}
	}
	_ = n.w.Nodes.Report(context.Background(), n.vm.ID, r) // a deleted node is refused
}
