package declared

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp/syntax"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Ids of the steps that a leader does for its group.
const (
	stepConfigure = "configure"
	stepTokens    = "tokens" // invite
	stepRotate    = "rotate" // revoke
	stepNodes     = "nodes"  // complete
	stepReach     = "reach"
)

func (p *planner) leaderSteps(n *node, in scope) (steps []plan.Step) {
	r, g := p.roleOf(n), p.groupOf(n)
	wanted := p.InCharge(g, p.Wanted)
	if r.Configure != nil || r.Invite == nil { // one of them marks the leader
		steps = append(steps, r.Configure.step(in, stepConfigure, "Configure "+r.kind.spec.Words.Cluster))
	}
	if g == p.Control {
		steps = slices.Concat(steps, p.restoreSteps(n, in), convertSteps(p.cluster, n))
	}
	if r.Invite != nil {
		steps = append(steps, nodestate.InLane(nodestate.LaneMembership, p.invitationStep(r, in, wanted))...)
	}
	steps = append(steps, p.removalSteps(n, in)...)
	if !wanted.Every(lifecycle.IsMember) {
		return steps
	}
	if r.Complete != nil {
		in.Roster = p.factsOf(wanted)
		steps = append(steps, r.Complete.probe(in, stepNodes, "Wait until all nodes are Ready"))
	}
	if p.needsReach(n) {
		steps = append(steps, plan.Step{ID: stepReach, Title: "Wait until the endpoint answers", LogUnits: []string{addressUnit},
			Probe: &plan.Probe{TCP: p.kind.spec.Endpoint.at(p.endpoint.String()), TimeoutSeconds: defaultTimeout}})
	}
	return steps
}

// needsReach reports whether a leader must confirm that some node holds the endpoint's address,
// which keepalived decides a moment after it has started. Each task ends with that.
func (p *planner) needsReach(n *node) bool {
	return n == p.Control.Leader && p.View.Cluster.TaskID != "" && len(p.Surplus) == 0
}

// invitationStep reads the invitation while a node has to join, and revokes it when all have joined.
// The step contains a hash of the nodes, so it runs again for new ones.
func (p *planner) invitationStep(r *role, in scope, wanted nodeList) plan.Step {
	step := r.Invite.step(in, stepTokens, "Invite the other nodes")
	step.Command.Report = true
	if r.Revoke != nil && wanted.Every(lifecycle.IsMember) && !wanted.Any(p.mustRejoin) {
		step = r.Revoke.step(in, stepRotate, "Revoke the invitation")
	}
	sum := sha256.New()
	for _, n := range wanted {
		if n.Node != nil {
			fmt.Fprintln(sum, n.Node.VM.ID)
		}
	}
	return nodestate.WithVariable(step, "NODES", hex.EncodeToString(sum.Sum(nil)[:8]))
}

// invitation returns the words that the leader of a group has printed for joining nodes. ok is
// false while they are missing.
func (p *planner) invitation(g *lifecycle.Group) (words []string, ok bool) {
	if !g.Up() {
		return nil, false
	}
	invite := p.roleOf(g.Leader).Invite
	if invite == nil {
		return nil, true
	}
	if !g.Leader.Done(stepTokens) {
		return nil, false
	}
	output := g.Leader.Node.Report.Result(stepTokens).Output
	return strings.Fields(output), invite.pattern.MatchString(output)
}

// SampleInvitation returns an output of the script invite that the kind accepts, for simulations.
func (k *Kind) SampleInvitation() string {
	if invite := k.control().Invite; invite != nil && invite.Pattern != "" {
		if re, err := syntax.Parse(invite.Pattern, syntax.Perl); err == nil {
			return sample(re.Simplify())
		}
	}
	return strings.Repeat("word ", 16)
}

// sample returns a short text that a simplified regular expression matches.
func sample(re *syntax.Regexp) (text string) {
	switch re.Op {
	case syntax.OpLiteral:
		return string(re.Rune)
	case syntax.OpCharClass:
		return string(min(re.Rune[len(re.Rune)-1], max(re.Rune[len(re.Rune)-2], 'x')))
	case syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return "x"
	case syntax.OpCapture, syntax.OpPlus, syntax.OpAlternate:
		return sample(re.Sub[0])
	case syntax.OpConcat:
		for _, part := range re.Sub {
			text += sample(part)
		}
	}
	return text
}
