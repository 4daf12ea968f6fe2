package declared

import (
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/egress"
	"github.com/pleiad/pleiad/internal/kind/firewall"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// protect adds the firewall to the finished plans.
func (p *planner) protect() {
	byRole := map[*role]firewall.Admission{}
	var overlay firewall.Rules
	if o := p.kind.spec.Overlay; o != nil {
		overlay = firewall.New(*p.View, o.Port)
	}
	sources := firewall.Restrict(*p.View)
	for _, n := range p.All.Where(hasAddress) {
		r := p.roleOf(n)
		if _, known := byRole[r]; !known && !slices.Contains(r.Ports, allPorts) {
			byRole[r] = firewall.Admit(*p.View, append(r.openPorts(), r.checkPort(p.View.Cluster)...))
		}
		overlay.ProtectWith(&n.State, byRole[r].And(sources))
	}
}

// checkPort returns the port at which the user's own load balancer asks for a node's health, if there is one.
func (r *role) checkPort(c *model.Cluster) []firewall.Ports {
	if c.EndpointHost == "" || r.Group != model.GroupControlPlane {
		return nil
	}

	return []firewall.Ports{{First: model.TargetCheckPort, Last: model.TargetCheckPort}}
}

func (r *role) openPorts() (open []firewall.Ports) {
	for _, text := range r.Ports {
		if ports, err := firewall.ParsePorts(text); err == nil {
			open = append(open, ports)
		}
	}
	return open
}

// surveyPort returns the port that shows whether a node is up, or 0.
func (r *role) surveyPort() int {
	if open := r.openPorts(); len(open) > 0 && !open[0].UDP {
		return open[0].First
	}
	return 0
}

// rollOutEgress adds the company's certificates and proxy to the plans. Services must restart to
// use them, so nodes take turns.
func (p *planner) rollOutEgress() []model.Condition {
	var states []*nodestate.State
	nodes := map[*nodestate.State]*node{}
	for _, n := range p.All {
		if len(n.Plan.Steps) > 0 && !n.Planned(stepLeave) {
			states, nodes[&n.State] = append(states, &n.State), n
		}
	}
	spec := p.kind.spec.Egress
	runtime := egress.Runtime{MaxRestarts: 1}
	if spec.Runtime != "" {
		runtime.Unit = unitName(spec.Runtime)
	}
	for _, unit := range spec.Services {
		runtime.Services = append(runtime.Services, unitName(unit))
	}
	if spec.Ready != nil {
		runtime.ReadyScript = spec.Ready.code(p.shared(p.kind))
	}
	return egress.RollOut(*p.View, runtime, states, func(s *nodestate.State) bool {
		return p.Control.Responsive() && p.Budget.Take(nodes[s], lifecycle.EgressClaim) // only a leader can restart stopped work
	})
}

// mirrorsStep makes a running Docker Engine reload its mirrors, which does not interrupt anything.
func mirrorsStep(in scope, unit string) plan.Step {
	return plan.Step{ID: egress.StepMirrors, Title: "Reload the Engine's registry mirrors", LogUnits: in.logs,
		Command: &plan.Command{Argv: []string{"systemctl", "reload", unit}, Env: []string{"MIRRORS=" + strings.Join(in.Cluster.Mirrors, " ")}}}
}

// mirrors refuses mirrors that the cluster could not use.
func (v validator) mirrors() error {
	for _, r := range v.c.Egress.RegistryMirrors {
		switch {
		case v.spec.Egress.Runtime == "":
			return v.unsupported("egress.registryMirrors")
		case r.Registry != model.DockerHub:
			return model.Errorf(model.CodeUnsupported, "egress.registryMirrors: the Docker Engine supports mirrors only for %s, not for %s", model.DockerHub, r.Registry).
				WithAction("omit it, and use the mirror's name in image names")
		case slices.ContainsFunc(r.Endpoints, egress.HasPath):
			return model.Errorf(model.CodeUnsupported, "egress.registryMirrors of %s: the Docker Engine does not support mirrors with a path", model.DockerHub).
				WithAction("use a separate host or port for the mirror")
		}
	}
	return nil
}
