package declared

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/kind/firewall"
	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/programs"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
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

	slowestStart = 8 * time.Minute

	adviceWorking = "wait: Pleiad leaves the node alone while it makes progress"
)

func (p *planner) observations(n *node, in scope) []plan.Observation {
	r := p.roleOf(n)
	mayInheritDamage := r.canReset() && n.Did(stepJoin)
	if !p.Observing() || p.restoring() || !r.hasServed(n) && !mayInheritDamage {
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
	all := []plan.Observation{{ID: observeSelf, IntervalSeconds: lifecycle.ObserveEvery, Argv: append(shell(firewall.WithCheck(selfScript), strings.Join(units, " ")), own...)}}
	if n == p.groupOf(n).Leader {
		all = append(all, plan.Observation{ID: observeDown, IntervalSeconds: lifecycle.ObserveEvery, Argv: r.survey(in)})
		all = append(all, r.reviewObservations(in)...)
		all = append(all, fewestObservations(r, in)...)
	}
	return append(all, pressureObservation)
}

func (r *role) hasServed(n *node) bool { return n.Member && (n.Up || !r.hasLeader()) }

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
	// symptomSpec is what said means, if the role declares it.
	symptomSpec
	declared bool
	// progress is what follows the name of a working symptom.
	progress string
}

func (s software) findingOf(n *node) (f finding) {
	for line := range strings.Lines(n.Look(observeSelf).Output) {
		line = strings.TrimSpace(line)
		if unit, ok := strings.CutPrefix(line, seenStopped); ok && unitFormat.pattern.MatchString(unit) {
			f.stopped = append(f.stopped, unit)
		} else if line != "" {
			f.said = line
		}
	}
	symptoms := s.roleOf(n).Symptoms
	if name, progress, _ := strings.Cut(f.said, " "); symptoms[name].Working {
		f.said, f.progress = name, model.Clip(progress)
	}
	f.symptomSpec, f.declared = symptoms[f.said]
	return f
}

func (s software) Symptoms(n *node) lifecycle.Symptoms {
	r, f := s.roleOf(n), s.findingOf(n)
	out := lifecycle.Symptoms{Cause: model.Clip(f.said), Unhealthy: isDependedOn(r)}
	switch {
	case f.declared:
		return f.symptoms(r)
	case len(f.stopped) > 0 && (f.said == "" || !isAuxiliary(f.stopped[0])):
		out.Cause = strings.TrimSuffix(f.stopped[0], ".service") + " is not running"
		out.Unhealthy = out.Unhealthy && !isAuxiliary(f.stopped[0])
	case f.said == seenUnready:
		out.Cause = "it does not serve"
	case f.said == "":
		return lifecycle.Symptoms{}
	}
	return out
}

func (s software) Programs(n *node) (all []programs.Program) {
	r := s.roleOf(n)
	keepsData := r.hasLeader() && r.Disk == nil // a role with a data disk names its damage with a symptom
	for _, service := range r.Services {
		all = append(all, programs.Program{Name: strings.TrimSuffix(unitName(service.Unit), ".service"), KeepsData: keepsData})
	}
	return append(all, programs.Program{Name: strings.TrimSuffix(addressUnit, ".service")})
}

// isAuxiliary reports whether a node can serve without a unit.
func isAuxiliary(unit string) bool { return unit == addressUnit || unit == firewall.Unit }

// symptoms describes a finding that the role declares.
func (f finding) symptoms(r *role) lifecycle.Symptoms {
	serves := f.Degraded && len(f.stopped) == 0
	out := lifecycle.Symptoms{Cause: cmp.Or(f.Cause, f.said), Advice: f.Advice, Permanent: f.Permanent, Working: f.Working}
	out.Unhealthy = isDependedOn(r) && !serves

	switch {
	case f.Working:
		out.Phase, out.Advice = f.said+" "+f.progress, cmp.Or(f.Advice, adviceWorking)
	case f.Remedy == remedyReset:
		out.Phase, out.Advice = f.said, cmp.Or(f.Advice, adviceDamaged)
	case serves:
		out.Phase = f.said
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
	f := p.findingOf(n)
	return len(f.stopped) == 0 && (f.Remedy == remedyRejoin || n.Complaint.Reason == lifecycle.ReasonMissing && f.Remedy != remedyRestart)
}

// remedy returns the cheapest command that may mend a troubled node, or nil. A restart stops the
// node's work, so it is only for a node that the cluster cannot use anyway, or can spare.
func (p *planner) remedy(n *node) *lifecycle.Remedy {
	r, in, f := p.roleOf(n), p.scopeOf(n), p.findingOf(n)
	systemctl := func(title, verb string, units []string) *lifecycle.Remedy {
		return &lifecycle.Remedy{Step: plan.Step{Title: title + " " + strings.Join(units, ", "), LogUnits: in.logs,
			Command: &plan.Command{Argv: slices.Concat([]string{"systemctl", verb}, units), TimeoutSeconds: defaultTimeout}}}
	}
	g := p.groupOf(n)
	dispensable := p.Budget.CanLose(n) || len(g.Nodes) == 1 && (f.said == seenUnready || f.Working)
	unexplained := !f.declared || f.Working && f.Remedy == "" // a working node gets here once it has stalled
	switch units := r.units(in); {
	case (p.restarting(n) || applying(n)) && len(f.stopped) == 0, n.Planned(stepReset), acting(n):
		return nil
	case p.mustRejoin(n):
		join, invited := p.joinStep(n, in)
		if !invited {
			return nil
		}
		step := r.Rejoin.step(in, "", join.Title+" again")
		step.Command.Stdin = join.Command.Stdin
		return &lifecycle.Remedy{Step: step}
	case len(f.stopped) > 0 && n.TroubledFor() < slowestStart: // a unit that is still starting counts as stopped
		return systemctl("Start", "start", f.stopped)
	case len(f.stopped) > 0:
		return systemctl("Start", "restart", f.stopped)
	case len(units) > 0 && (f.Remedy == remedyRestart || unexplained && dispensable):
		step := systemctl("Restart", "restart", units)
		step.Restarts = true
		if r.MayRestart != nil {
			step.Command.Argv = shell("("+r.MayRestart.execLine(in)+`) || exit 0; exec "$@"`, step.Command.Argv...)
		}
		return step
	}
	return nil
}
