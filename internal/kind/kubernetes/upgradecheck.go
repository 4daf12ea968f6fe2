package kubernetes

import (
	"cmp"
	_ "embed"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

//go:embed scripts/upgrade-check.sh
var upgradeCheckScript string

// checkAttempts is how often the script may fail before the check does.
const checkAttempts = 3

// upgradeCheckStep names the task, so that the result of an earlier check does not count.
func upgradeCheckStep(check *model.RunningUpgradeCheck) string {
	return "upgrade-check-" + check.TaskID
}

// appendUpgradeCheck adds the running check to the leader's plan. It shares the lane of repairs,
// because a plan has none to spare.
func appendUpgradeCheck(c *lifecycle.Cluster) {
	check := c.View.Cluster.UpgradeCheck
	if check == nil || !c.Control.Up() {
		return
	}
	var servers []string
	for _, n := range c.Control.Nodes.Where(lifecycle.IsMember).Where(lifecycle.HasAddress) {
		servers = append(servers, endpointURL(n.Address()))
	}
	c.Control.Leader.Append(nodestate.LaneRepair, plan.Step{
		ID: upgradeCheckStep(check), Title: "Look for removed APIs and disruption budgets",
		Command: &plan.Command{Argv: shell(upgradeCheckScript, servers...), Env: []string{asAdmin}, Report: true},
	})
}

// UpgradeCheckProgress implements kind.UpgradeChecker.
func (Kind) UpgradeCheckProgress(v kind.View) kind.Progress {
	cl := v.Cluster
	for _, n := range v.Nodes {
		switch r := n.Report.Result(upgradeCheckStep(cl.UpgradeCheck)); {
		case r == nil:
		case r.State == plan.StepDone:
			if err := upgradeObstacles(cl, r.Output); err != nil {
				return kind.Progress{State: model.TaskError, Error: err}
			}
			return kind.Progress{State: model.TaskCompleted, Message: "no removed API is in use, and no disruption budget blocks a drain"}
		case r.State == plan.StepFailed && r.Attempts >= checkAttempts:
			return kind.Progress{State: model.TaskError, Error: model.Errorf(model.CodeNodeStepFailed, "cannot check cluster %s: %s", cl.Name, r.Error).
				WithAction("see what is wrong with 'pleiad cluster check %s', or upgrade it with --skip-checks", cl.Name)}
		}
	}
	return kind.Progress{State: model.TaskStarted, Message: "looking for removed APIs and disruption budgets"}
}

// upgradeObstacles returns the error for what the script has found, or nil.
func upgradeObstacles(cl *model.Cluster, output string) *model.Error {
	var apis, budgets, actions []string
	for line := range strings.Lines(output) {
		if api := removedAPI(line, cl.UpgradeCheck.Version); api != "" && !slices.Contains(apis, api) {
			apis = append(apis, api)
		}
		var expected, healthy, desired int
		var name string
		if _, err := fmt.Sscanf(line, "budget %d %d %d %s", &expected, &healthy, &desired, &name); err == nil && !cl.UpgradeCheck.Spec.Force {
			budgets = append(budgets, fmt.Sprintf("the disruption budget %s allows no eviction (%d of %d pods are healthy, and it needs %d)",
				model.Clip(name), healthy, expected, desired))
		}
	}
	if len(apis) > 0 {
		actions = append(actions, "move those clients to newer APIs, and then upgrade with --skip-checks, because API servers remember past requests")
	}
	if len(budgets) > 0 {
		actions = append(actions, "add or mend pods, relax the budget, or upgrade with --force")
	}
	if len(actions) == 0 {
		return nil
	}
	return model.Errorf(model.CodeStateError, "cluster %s is not ready for %s: %s", cl.Name, cl.UpgradeCheck.Version, strings.Join(append(apis, budgets...), "; ")).
		With("id", cl.ID).With("kind", "cluster").WithAction("%s", strings.Join(actions, "; "))
}

var metricLabel = regexp.MustCompile(`(\w+)="([^"]*)"`)

// removedAPI describes the API in a line of the API server's metrics, or returns "" if a version still has it.
func removedAPI(line, version string) string {
	if !strings.HasPrefix(line, "apiserver_requested_deprecated_apis{") {
		return ""
	}
	labels := map[string]string{}
	for _, m := range metricLabel.FindAllStringSubmatch(line, -1) {
		labels[m[1]] = model.Clip(m[2])
	}
	removed := "v" + labels["removed_release"]
	if !semver.IsValid(removed) || semver.Compare(removed, semver.MajorMinor(version)) > 0 {
		return ""
	}
	return fmt.Sprintf("clients use %s of %s/%s, which %s removes", labels["resource"], cmp.Or(labels["group"], "core"), labels["version"], removed)
}
