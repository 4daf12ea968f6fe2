package declared

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
)

// Each node checks itself, and a leader surveys the nodes in its charge.

var (
	//go:embed scripts/self.sh
	selfScript string
	//go:embed scripts/survey.sh
	surveyScript string
	//go:embed scripts/knock.sh
	knockScript string
)

const (
	observeSelf = "self"
	observeDown = "down"

	// Lines that selfScript and surveyScript print.
	seenStopped    = "stopped "
	seenUnready    = "unready"
	seenNoEndpoint = "-endpoint"

	addressUnit = "keepalived.service"
)

func (p *planner) observations(n *node, in scope) []plan.Observation {
	r := p.roleOf(n)
	if !p.Observing() || p.restoring() || !n.Member || r.hasLeader() && !n.Up {
		return nil
	}
	units := r.units(in)
	if n.Completed(floating.StepHold) {
		units = append(units, addressUnit)
	}
	own := []string{"none"}
	switch {
	case r.Check != nil:
		own = append([]string{"check"}, r.Check.exec(in)...)
	case r.Ready != nil:
		own = append([]string{"ready"}, r.Ready.test(in)...)
	}
	all := []plan.Observation{{ID: observeSelf, IntervalSeconds: lifecycle.ObserveEvery, Argv: append(shell(selfScript, strings.Join(units, " ")), own...)}}
	if n == p.groupOf(n).Leader {
		all = append(all, plan.Observation{ID: observeDown, IntervalSeconds: lifecycle.ObserveEvery, Argv: r.survey(in)})
	}
	return all
}

func (r *role) survey(in scope) []string {
	endpoint := ""
	if r.Group == model.GroupControlPlane {
		endpoint = fmt.Sprint(in.Cluster.Endpoint, "/", r.kind.spec.Endpoint.Port)
	}
	if r.Survey != nil {
		return append(shell(surveyScript, endpoint), r.Survey.exec(in)...)
	}
	return append(shell(surveyScript, endpoint), shell(knockScript, in.Roster.each(func(n nodeFacts) string {
		return fmt.Sprint(n.Name, "=", n.Address, "/", r.kind.role(n.Role).surveyPort())
	})...)...)
}

// finding is what a node has observed about itself.
type finding struct {
	// stopped are the units that do not run, and said is the output of the role's own script.
	stopped []string
	said    string
}

func findingOf(n *node) (f finding) {
	for line := range strings.Lines(n.Look(observeSelf).Output) {
		line = strings.TrimSpace(line)
		if unit, ok := strings.CutPrefix(line, seenStopped); ok && unitFormat.pattern.MatchString(unit) {
			f.stopped = append(f.stopped, unit)
		} else if line != "" {
			f.said = line
		}
	}
	return f
}

func (s software) Symptoms(n *node) lifecycle.Symptoms {
	r, f := s.roleOf(n), findingOf(n)
	known, declared := r.Symptoms[f.said]
	out := lifecycle.Symptoms{Cause: model.Clip(f.said), Unhealthy: r.hasLeader()}
	switch {
	case declared:
		out.Cause, out.Advice, out.Permanent = cmp.Or(known.Cause, f.said), known.Advice, known.Permanent
	case len(f.stopped) > 0 && (f.said == "" || f.stopped[0] != addressUnit):
		out.Cause = strings.TrimSuffix(f.stopped[0], ".service") + " is not running"
		out.Unhealthy = out.Unhealthy && f.stopped[0] != addressUnit
	case f.said == seenUnready:
		out.Cause = "it does not serve"
	case f.said == "":
		return lifecycle.Symptoms{}
	}
	return out
}

func (s software) Complaints(leader *node) (map[string]lifecycle.Complaint, lifecycle.Sight) {
	sight, complaints, cluster := leader.Look(observeDown), map[string]lifecycle.Complaint{}, s.kind.spec.Words.Cluster
	for line := range strings.Lines(sight.Output) {
		name, missing := strings.CutSuffix(strings.TrimSpace(line), " missing")
		complaints[name] = lifecycle.Complaint{Reason: lifecycle.ReasonDown, Text: cluster + " reports it as down"}
		if missing {
			complaints[name] = lifecycle.Complaint{Reason: lifecycle.ReasonMissing, Text: cluster + " does not have it"}
		}
	}
	return complaints, sight
}

// mustRejoin reports whether a node whose services run is no longer in the cluster, and can join again.
func (p *planner) mustRejoin(n *node) bool {
	r := p.roleOf(n)
	if !n.Member || r.Rejoin == nil || !n.Health.Responsive() {
		return false
	}
	f := findingOf(n)
	remedy := r.Symptoms[f.said].Remedy
	return len(f.stopped) == 0 && (remedy == remedyRejoin || n.Complaint.Reason == lifecycle.ReasonMissing && remedy != remedyRestart)
}

// remedy returns the cheapest command that may mend a troubled node, or nil. A restart stops the
// node's work, so it is only for a node that the cluster cannot use anyway, or can spare.
func (p *planner) remedy(n *node) *plan.Step {
	r, in, f := p.roleOf(n), p.scopeOf(n), findingOf(n)
	known, declared := r.Symptoms[f.said]
	systemctl := func(title, verb string, units []string) *plan.Step {
		return &plan.Step{Title: title + " " + strings.Join(units, ", "), LogUnits: in.logs,
			Command: &plan.Command{Argv: slices.Concat([]string{"systemctl", verb}, units), TimeoutSeconds: defaultTimeout}}
	}
	g := p.groupOf(n)
	dispensable := !r.hasLeader() || g.HoldsWithout(n) || len(g.Nodes) == 1 && f.said == seenUnready
	switch units := r.units(in); {
	case p.restarting(n) && len(f.stopped) == 0:
		return nil
	case p.mustRejoin(n):
		join, invited := p.joinStep(n, in)
		if !invited {
			return nil
		}
		step := r.Rejoin.step(in, "", join.Title+" again")
		step.Command.Stdin = join.Command.Stdin
		return &step
	case len(f.stopped) > 0:
		return systemctl("Start", "restart", f.stopped)
	case len(units) > 0 && (known.Remedy == remedyRestart || !declared && dispensable):
		return systemctl("Restart", "restart", units)
	}
	return nil
}
