package declared

import (
	"slices"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// A node's files change when a certificate is renewed, or when the nodes that they list change.
// Services that have started must then read them again. A reload happens on all nodes at once. A
// restart happens on one node at a time, and the others keep their old files until it is their turn.

const (
	stepReload  = "reload"
	stepRecover = "recover"
)

var filesClaim = lifecycle.Claim{
	Operation: model.OpReconfigureNode, Reason: "it restarts with new files", Steps: []string{stepReload, stepRecover}, Vital: true,
}

// fileUpdate has the steps that write a node's files, make its services read them, and wait until it
// works again. Each may be empty.
type fileUpdate struct{ files, reload, recovery []plan.Step }

// updateFiles decides which files each node has.
func (c *cluster) updateFiles() map[*node]fileUpdate {
	nodes, updates := c.All.Where(hasAddress), map[*node]fileUpdate{}
	busy, waiting := nodes.Any(c.restarting), false
	for _, n := range nodes {
		r, in := c.roleOf(n), c.scopeOf(n)
		files := filesStep(c, n, in)
		u := fileUpdate{reload: told(n, stepReload), recovery: told(n, stepRecover)}
		was := n.Told(stepFiles)
		switch {
		case len(files.Files) == 0:
			updates[n] = u
			continue
		case was == nil || nodestate.SameWork(*was, files) || !r.rereads() || !mayHaveStarted(n):
		case r.Restart != nil && !n.Wanted:
			files = *was
		case r.Restart != nil && c.works(n) && !c.restarting(n) && (busy || !c.mayRestartWithFiles(n)):
			files, waiting = *was, waiting || n.Health.Responsive()
		default:
			u, busy = rereadSteps(r, in, files.Hash()), busy || r.Restart != nil && n.Health.Responsive()
			if r.Restart != nil && n.Member {
				c.Budget.Grant(n, filesClaim)
			}
		}
		u.files = []plan.Step{files}
		updates[n] = u
	}
	for _, n := range c.Surplus {
		isNamed := (busy || waiting) && c.works(n) && !n.Exit.Granted() // by the old files
		n.Unsettled = c.roleOf(n).hasLeader() && (isNamed || mayBeJoining(n))
	}
	return updates
}

func filesStep(c *cluster, n *node, in scope) plan.Step {
	r := c.roleOf(n)
	return plan.Step{ID: stepFiles, Title: "Write certificates and configuration", Files: slices.Concat(c.certificateFiles(n), r.files(in, false), authFiles(r, c.View))}
}

// rereadSteps returns the steps that apply a version of the files. They run again for another one.
func rereadSteps(r *role, in scope, version string) (u fileUpdate) {
	if r.Restart == nil {
		return fileUpdate{reload: []plan.Step{nodestate.WithVariable(r.Reload.step(in, stepReload, "Reload the configuration"), "FILES", version)}}
	}
	u.reload = []plan.Step{nodestate.WithVariable(r.Restart.step(in, stepReload, "Restart with the new configuration"), "FILES", version)}
	if r.Ready != nil {
		u.recovery = []plan.Step{r.servesAgain(in, stepRecover, "FILES="+version)}
	}
	return u
}

// servesAgain returns a step that waits for a node after an interruption. It runs again for another
// value of the variable, which has the form NAME=VALUE.
func (r *role) servesAgain(in scope, id, variable string) plan.Step {
	title := "Wait until the " + r.Name + " serves again"
	if r.Ready == nil {
		const code = `for unit; do systemctl is-active "$unit" || exit; done`
		return plan.Step{ID: id, Title: title, LogUnits: in.logs, Probe: &plan.Probe{Exec: append([]string{"env", variable}, shell(code, r.units(in)...)...)}}
	}
	step := r.Ready.probe(in, id, title)
	step.Probe = &plan.Probe{Exec: append([]string{"env", variable}, r.Ready.test(in)...), IntervalMillis: 500, TimeoutSeconds: step.Probe.TimeoutSeconds}
	return step
}

func told(n *node, id string) []plan.Step {
	if step := n.Told(id); step != nil {
		return []plan.Step{*step}
	}
	return nil
}

// mayHaveStarted reports whether a service may have read the files that a node was last sent.
func mayHaveStarted(n *node) bool {
	return lifecycle.HasReported(n) && n.Node.Plan != nil && (admitted(n) || slices.ContainsFunc(n.Node.Plan.Steps, isStart))
}

// restarting reports whether a node that still answers has not finished its restart.
func (c *cluster) restarting(n *node) bool {
	unfinished := func(id string) bool { return n.ToldTo(id) && !n.Did(id) }
	return c.roleOf(n).Restart != nil && n.Member && !n.Health.Gone() && !n.Health.LongSilent() && (unfinished(stepReload) || unfinished(stepRecover))
}

func (c *cluster) mayRestartWithFiles(n *node) bool {
	return n.Health.Responsive() && !c.serviceChangesHands() && c.Budget.Allows(n, filesClaim)
}

// serviceChangesHands reports whether none of the service's wanted nodes is up yet, so that new
// files would name no node that works.
func (c *cluster) serviceChangesHands() bool {
	return len(c.Service.Wanted) > 0 && !c.Service.Wanted.Any(func(n *node) bool { return n.Up })
}
