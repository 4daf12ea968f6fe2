package declared

import (
	"slices"
	"strconv"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// planner sets the plans of the nodes.
type planner struct {
	*cluster
	updates map[*node]fileUpdate
	// leaving are the nodes that their leaders remove now.
	leaving nodeList
}

// setPlans sets the plans of all nodes, and returns the conditions about outbound access and metrics,
// if there are any.
func (c *cluster) setPlans(d *kind.Decision) []model.Condition {
	p := &planner{cluster: c, updates: c.updateFiles()}
	for _, g := range p.groups() {
		leaving := p.Leaving(g)
		p.leaving = append(p.leaving, leaving[:min(len(leaving), lifecycle.MaxLeaving)]...)
	}
	isLeader := func(n *node) bool { return n == p.groupOf(n).Leader }
	for _, n := range p.All.Where(isLeader) { // first, because the other plans depend on their progress
		p.plan(n)
	}
	for _, n := range p.All {
		if hasAddress(n) && !isLeader(n) {
			p.plan(n)
		}
	}
	conditions := p.rollOutEgress()
	p.protect()
	p.rekey(d)
	appendAction(c)
	appendRehearsal(c)
	p.resetDamaged()
	p.Mend(p.remedy)
	p.appendBackup()
	conditions = append(conditions, sendMetrics(c)...)
	appendMend(c)
	appendRestoreTest(c)
	if c.ListsWorkloads && c.Control.Up() {
		lifecycle.CheckWorkloads(c.Cluster, d, c.kind.control().Workloads.exec(p.scopeOf(c.Control.Leader)))
	}
	return conditions
}

func (p *planner) plan(n *node) {
	out, r, in := plan.Plan{NodeID: n.Node.VM.ID}, p.roleOf(n), p.scopeOf(n)
	switch {
	case p.mayLeave(n):
		if r.Group == model.GroupControlPlane {
			out.Steps = lifecycle.Release(p.Cluster, n)
		}
		out.Steps = append(out.Steps, shedSteps(p.cluster, n, in)...)
		out.Steps = append(out.Steps, n.Once(r.leaveStep(in)))
	case !n.Wanted && !p.founds(n) && !n.ToldTo(stepJoin) && n != p.groupOf(n).Leader: // it was never part of the cluster
		return
	case p.awaitsDisk(n):
		record, _ := p.rollout.steps(n, in)
		out.Steps = append(record, (*script)(nil).step(in, "await-disk", "Wait for the data disk"))
	default:
		out.Steps, out.Observe = p.ownSteps(n, r, in), append(p.observations(n, in), r.dutyObservations(n, in)...)
		if n == p.groupOf(n).Leader {
			out.Steps = append(out.Steps, p.leaderSteps(n, in)...)
		}
		out.Steps = append(out.Steps, p.restoredSteps(n, in)...)
		if guardsEssentials(p.cluster, n) {
			r.guardEssentials(n, in, &out)
		}
	}
	n.SetPlan(out)
}

// ownSteps set up a node as far as the cluster is ready for it.
func (p *planner) ownSteps(n *node, r *role, in scope) []plan.Step {
	u := p.updates[n]
	apply, confirm := p.rollout.steps(n, in)
	steps := slices.Concat(r.kind.mend.fileSteps(), mountSteps(n, r), growSteps(n, r), u.files, r.guardSteps(in))
	if r.Prepare != nil {
		steps = append(steps, r.Prepare.step(in, stepPrepare, "Prepare the node"))
	}
	steps = append(steps, startSteps(n, r, in, true)...)
	late := startSteps(n, r, in, false)
	if len(late) == 0 { // joining may need the new files
		steps, apply, u.reload = slices.Concat(steps, apply, u.reload), nil, nil
	}
	entry := p.entryStep(n, r, in)
	if entry == nil {
		return append(steps, apply...)
	}
	steps = slices.Concat(steps, onceSteps(n, r, in), []plan.Step{n.Once(*entry)}, late, apply, u.reload)
	for _, serve := range r.serveSteps(in, stepServe) {
		steps = append(steps, n.Once(serve))
	}
	return slices.Concat(steps, u.recovery, confirm, p.addressSteps(n, r, in))
}

// entryStep returns the step with which a node founds or joins its group, or nil if it must wait.
func (p *planner) entryStep(n *node, r *role, in scope) *plan.Step {
	if in.Node.Founder {
		if !n.ToldTo(stepInit) && !p.mayFound(n) {
			return nil
		}
		return new(r.Found.step(in, stepInit, "Create "+r.kind.spec.Words.Cluster))
	}
	if n.Did(stepJoin) || !n.Wanted || !p.mayJoin(n) {
		return n.Told(stepJoin)
	}
	if step, invited := p.joinStep(n, in); invited {
		return &step
	}
	return n.Told(stepJoin)
}

// mayFound reports whether a founder has what it needs: the service, and the other founders.
func (p *planner) mayFound(n *node) bool {
	g := p.groupOf(n)
	if len(p.Retired) > 0 || g == p.Control && len(p.Service.Wanted) > 0 && !p.configured(p.Service) {
		return false
	}
	return !p.roleOf(n).Together || g.Wanted.Every(func(o *node) bool { return hasAddress(o) && !p.awaitsDisk(o) })
}

func (p *planner) mayJoin(n *node) bool {
	r, g := p.roleOf(n), p.groupOf(n)
	hasNothingToCopy := g == p.Control && p.awaitsData() && !p.joinsBeforeLoad()
	if !p.configured(g) || hasNothingToCopy || !hasTurnToJoin(p.cluster, n) {
		return false
	}
	return !r.StopFirst || admitted(n) || !p.Predecessors(n).Any(func(o *node) bool { return o.Known })
}

// configured reports whether a group has a leader that has set up the cluster.
func (p *planner) configured(g *lifecycle.Group) bool {
	return g.Up() && (p.roleOf(g.Leader).Configure == nil || g.Leader.Completed(stepConfigure))
}

// joinStep returns the step with which a node joins, unless the leader's invitation is missing.
func (p *planner) joinStep(n *node, in scope) (step plan.Step, invited bool) {
	if in.Invitation, invited = p.invitation(p.groupOf(n)); invited {
		step = p.roleOf(n).Join.step(in, stepJoin, "Join "+in.kind.spec.Words.Cluster)
	}
	return step, invited
}

// addressSteps let a control plane node hold the endpoint's address.
func (p *planner) addressSteps(n *node, r *role, in scope) []plan.Step {
	switch {
	case r.Group != model.GroupControlPlane || !n.Up || p.awaitsData():
		return nil
	case slices.Contains(p.leaving, n) && p.drained(n): // until then it may be the only one that can take writes
		return lifecycle.Release(p.Cluster, n)
	case !p.Holders().Admits(&n.State, p.endpoint):
		return nil
	}
	check := "exec bash -c ': </dev/tcp/" + in.Node.Address + "/" + strconv.Itoa(r.kind.spec.Endpoint.Port) + "'"
	if own := r.kind.spec.Endpoint.Check; own != nil {
		check = own.code(in)
	}
	switch quorum := r.kind.spec.Endpoint.Quorum; {
	case quorum == nil:
	case floating.IsRouted(*n.Node, p.endpoint):
		check = floating.RequireQuorum(check, quorum.code(in))
	default:
		check = floating.YieldToQuorum(check, quorum.code(in), in.Node.Address, p.endpoint.String())
	}
	return p.Holders().Hold(&n.State, p.endpoint, p.View.Subnet, "#!/bin/sh\n"+check+"\n")
}
