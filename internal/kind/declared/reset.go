package declared

import (
	_ "embed"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// A node whose data is damaged starts over from the others. That includes a node that is still
// joining, because it may have inherited the damage with its disk.

//go:embed scripts/reset.sh
var resetScript string

const (
	stepReset    = "reset"
	resetTimeout = 600 // seconds, without the role's own script

	adviceDamaged = "wait: Pleiad sets the node's files aside once a healthy node has the data; if none has it, " +
		"create a new cluster with 'pleiad cluster create --from-backup BACKUP'"
)

// canReset reports whether the role can tell that a node's data is damaged.
func (r *role) canReset() bool {
	for _, s := range r.Symptoms {
		if s.Remedy == remedyReset {
			return true
		}
	}
	return false
}

func (s software) damaged(n *node) bool { return s.findingOf(n).Remedy == remedyReset }

func resetting(n *node) bool { return n.ToldTo(stepReset) && !n.Did(stepReset) }

// resetDamaged lets one damaged node at a time start over. The step stays in the node's plan as long
// as the finding does, so a finding that is out of date cannot set the new copy aside too.
func (p *planner) resetDamaged() {
	nodes := p.Wanted.Where(func(n *node) bool { return len(n.Plan.Steps) > 0 })
	busy := nodes.Any(func(n *node) bool { return (resetting(n) || n.Planned(stepAction)) && n.Health.Responsive() })
	for _, n := range nodes {
		switch {
		case n.ToldTo(stepReset):
			if resetting(n) || p.damaged(n) || !n.Look(observeSelf).Current() {
				n.Append(nodestate.LaneRepair, *n.Told(stepReset))
			}
		case !busy && p.damaged(n) && hasSource(p.cluster, n):
			n.Append(nodestate.LaneRepair, p.roleOf(n).resetStep(p.scopeOf(n)))
			p.Budget.Grant(n, lifecycle.Claim{Operation: model.OpRepairNode, Reason: "its data is damaged", Steps: []string{stepReset}})
			busy = true
		}
	}
}

// hasSource reports whether a healthy node has the data that a damaged one needs. That is a node of
// the same role, or for a worker also one of the control plane.
func hasSource(c *cluster, n *node) bool {
	own := c.roleOf(n)
	return c.Wanted.Any(func(o *node) bool {
		r := c.roleOf(o)
		sharesData := o != n && r.Disk != nil && (r.Name == own.Name || !own.hasLeader() && r.Group == model.GroupControlPlane)
		return sharesData && c.works(o) && !o.Troubled() && o.Look(observeSelf).Current()
	})
}

func (r *role) resetStep(in scope) plan.Step {
	step := r.Reset.step(in, stepReset, "Set the damaged data aside")
	step.Command.Argv = slices.Concat(shell(resetScript, r.Disk.Path, strings.Join(r.units(in), " ")), step.Command.Argv)
	step.Command.TimeoutSeconds += resetTimeout
	return step
}
