package floating

import (
	"encoding/json"

	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Ids of the steps of a cluster that has the user's own endpoint.
const (
	StepTargets = "endpoint-targets"
	StepFollow  = "endpoint-follow"
	// StepWithdraw makes a node fail its health check, and StepLeft waits until clients no longer need it.
	StepWithdraw = "endpoint-withdraw"
	StepLeft     = "endpoint-left"
)

const (
	agent      = "/usr/local/bin/pleiad-agent"
	followUnit = "pleiad-endpoint.service"
	// leftTimeout allows for a name with the usual time to live of five minutes.
	leftTimeout = 15 * 60
)

const followService = `[Unit]
Description=Way to the cluster's control plane
StartLimitIntervalSec=0

[Service]
ExecStart=` + agent + ` endpoint serve
RuntimeDirectory=pleiad-endpoint
Restart=always
RestartSec=1
OOMScoreAdjust=-900
`

// followScript does not run an older agent to find out, because some would ignore the arguments.
const followScript = `set -e
if ! grep -qF pleiad-endpoint/state ` + agent + `; then
  echo "error: an image from before v0.7.0 needs a floating address; build a new one" >&2
  exit 1
fi
systemctl add-wants --quiet --no-reload multi-user.target ` + followUnit + `
systemctl start ` + followUnit

// Follow returns the steps that let a node reach the inner endpoint, and a target answer health checks.
func Follow(e plan.Endpoint) (targets, follow plan.Step) {
	content, _ := json.Marshal(e) // it has only texts and numbers

	targets = plan.Step{ID: StepTargets, Title: "List the control plane's addresses", Files: []plan.File{
		{Path: plan.EndpointFile, Mode: "0644", Content: content},
		{Path: "/etc/systemd/system/" + followUnit, Mode: "0644", Content: []byte(followService)},
	}}
	follow = plan.Step{
		ID: StepFollow, Title: "Follow the control plane", LogUnits: []string{followUnit},
		Command: &plan.Command{Argv: []string{"sh", "-c", followScript}},
	}

	return targets, follow
}

// ReleaseSlowly is like Release, but ends only when the user's own endpoint serves without the node.
func ReleaseSlowly() []plan.Step {
	withdraw := Release()
	withdraw.ID, withdraw.Title = StepWithdraw, "Fail the endpoint's health check"

	left := plan.Step{
		ID: StepLeft, Title: "Wait until the endpoint serves without this node",
		Probe: &plan.Probe{Exec: []string{agent, "endpoint", "left"}, IntervalMillis: 2000, TimeoutSeconds: leftTimeout},
	}

	return []plan.Step{withdraw, left, Release()}
}
