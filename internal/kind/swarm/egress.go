package swarm

import (
	"net/url"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/egress"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
)

// The Engine must restart to use new certificates or another proxy, and that restarts the
// node's tasks. So nodes restart it one after the other, and managers only if the swarm
// keeps its quorum meanwhile.

// rejoinedScript succeeds when a node has rejoined its swarm, if it has one, and a manager has
// a quorum.
const rejoinedScript = `[ -e ` + daemonConfig + ` ] || exit 0
state=$(docker info --format '{{.Swarm.LocalNodeState}} {{.Swarm.ControlAvailable}}') || exit 1
case $state in
  "inactive "*|"active false") exit 0 ;;
  "active true") docker node ls --quiet >/dev/null; exit ;;
esac
echo "the node is $state" >&2
exit 1`

// rollOut adds the settings for outbound access to the plans of the nodes.
func (p *planner) rollOut() []model.Condition {
	var nodes []*nodestate.State
	managers := map[*nodestate.State]*node{}
	for _, n := range p.All {
		if len(n.Plan.Steps) == 0 || n.Planned(stepLeave) {
			continue
		}
		nodes = append(nodes, &n.State)
		if n.Spec.Role == RoleManager {
			managers[&n.State] = n
		}
	}
	runtime := egress.Runtime{Unit: engineUnit, ReadyScript: rejoinedScript, MaxRestarts: 1}
	return egress.RollOut(*p.View, runtime, nodes, func(n *nodestate.State) bool {
		if !p.Control.Responsive() { // only a leader can restart stopped tasks
			return false
		}
		manager := managers[n]
		return manager == nil || p.Control.MayRestart(manager)
	})
}

// dockerHub is the only registry for which the Engine supports mirrors.
const dockerHub = "docker.io"

// mirrors returns the mirrors that the Engine supports. The deployment may have others for
// other cluster types.
func mirrors(e model.Egress) []string {
	for _, r := range e.RegistryMirrors {
		if r.Registry == dockerHub {
			return slices.DeleteFunc(slices.Clone(r.Endpoints), hasPath)
		}
	}
	return nil
}

func hasPath(endpoint string) bool {
	u, err := url.Parse(endpoint)
	return err != nil || strings.Trim(u.Path, "/") != ""
}

// mirrorsStep makes a running Engine reload its mirrors, which does not interrupt anything.
func mirrorsStep(endpoints []string) plan.Step {
	return plan.Step{ID: egress.StepMirrors, Title: "Reload the Engine's registry mirrors", LogUnits: engineUnits,
		Command: &plan.Command{Argv: []string{"systemctl", "reload", engineUnit}, Env: []string{"MIRRORS=" + strings.Join(endpoints, " ")}}}
}

// validateEgress returns an error for mirrors that the Engine does not support.
func validateEgress(e model.Egress) error {
	for _, r := range e.RegistryMirrors {
		if r.Registry != dockerHub {
			return model.Errorf(model.CodeUnsupported, "egress.registryMirrors: the Docker Engine supports mirrors only for %s, not for %s", dockerHub, r.Registry).
				WithAction("omit it, and use the mirror's name in image names")
		}
		if slices.ContainsFunc(r.Endpoints, hasPath) {
			return model.Errorf(model.CodeUnsupported, "egress.registryMirrors of %s: the Docker Engine does not support mirrors with a path", dockerHub).
				WithAction("use a separate host or port for the mirror")
		}
	}
	return nil
}
