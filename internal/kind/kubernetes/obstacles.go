package kubernetes

import (
	"strings"
	"time"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// When a node takes unusually long to become Ready, the leader asks Kubernetes why.

const observeObstacles = "obstacles"

// usualJoin is how long a node may wait for one step before that is unusual.
const usualJoin = 30 * time.Second

// delayedNode returns the first node that is late in joining, or that Kubernetes has lost, or nil.
func delayedNode(c *lifecycle.Cluster) *node {
	return c.InCharge(c.Control, c.Wanted).First(func(n *node) bool {
		if n.Member {
			return n.Complaint.Text != "" && n.Symptoms.Cause == "" && n.Health.Responsive()
		}
		return n.Node != nil && (isLate(c, n, stepJoined) || isLate(c, n, stepReady))
	})
}

func isLate(c *lifecycle.Cluster, n *node, step string) bool {
	r := n.Node.Report.Result(step)
	return r != nil && r.State != plan.StepDone && (r.Error != "" || c.View.Now-r.Started >= usualJoin.Milliseconds())
}

func obstacleObservations(c *lifecycle.Cluster) []plan.Observation {
	if n := delayedNode(c); n != nil {
		return []plan.Observation{adminObservation(observeObstacles, obstaclesScript, n.Spec.Name)}
	}
	return nil
}

// obstacle returns what Kubernetes says about the delay, or "". That the API refuses the node says
// most, then that it refuses pods, then the latest other warning.
func obstacle(c *lifecycle.Cluster) string {
	n := delayedNode(c)
	if n == nil || !c.Control.Up() {
		return ""
	}
	since := time.UnixMilli(n.Node.VM.CreatedTime)
	if n.Member {
		since = time.UnixMilli(c.View.Now).Add(-n.TroubledFor() - 2*time.Minute)
	}
	var refusedPod, other string
	for line := range strings.Lines(c.Control.Leader.Look(observeObstacles).Output) {
		first, text, _ := strings.Cut(line, " ")
		if first == "refusal" {
			return "Kubernetes refuses to register " + n.Spec.Name + ": " + plan.Cause(text)
		}
		reason, event, _ := strings.Cut(text, " ")
		switch at, err := time.Parse(time.RFC3339, first); {
		case err != nil || at.Before(since):
		case reason == "FailedCreate":
			refusedPod = event
		default:
			other = event
		}
	}
	for _, event := range []string{refusedPod, other} {
		if event != "" {
			return "Kubernetes warns: " + plan.Cause(event)
		}
	}
	return ""
}
