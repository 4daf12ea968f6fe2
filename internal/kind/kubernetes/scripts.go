package kubernetes

import (
	_ "embed"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// These scripts run on the nodes of all released images, so they use only programs that those have.
var (
	//go:embed scripts/self-check.sh
	selfCheckScript string
	//go:embed scripts/nodes.sh
	nodesScript string
	//go:embed scripts/obstacles.sh
	obstaclesScript string
	//go:embed scripts/system.sh
	systemScript string
	//go:embed scripts/put-back.sh
	putBackScript string
	//go:embed scripts/revive.sh
	reviveScript string
	//go:embed scripts/drain.sh
	drainScript string
	//go:embed scripts/forget.sh
	forgetScript string
	//go:embed scripts/restart.sh
	restartScript string
	//go:embed scripts/register.sh
	registerScript string
	//go:embed scripts/rewire.sh
	rewireScript string
	//go:embed scripts/certificate.sh
	certificateScript string
	//go:embed scripts/preload.sh
	preloadScript string
	//go:embed scripts/workloads.sh
	workloadsScript string
)

// asAdmin makes kubectl use the administrator's credentials.
const asAdmin = "KUBECONFIG=" + adminConf

// shell returns the command that runs a script with arguments.
func shell(script string, args ...string) []string {
	return append([]string{"sh", "-c", script, "sh"}, args...)
}

// adminObservation returns an observation whose script uses kubectl as the administrator.
func adminObservation(id, script string, args ...string) plan.Observation {
	return plan.Observation{ID: id, IntervalSeconds: lifecycle.ObserveEvery, Argv: append([]string{"env", asAdmin}, shell(script, args...)...)}
}
