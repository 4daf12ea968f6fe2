package declared

import (
	_ "embed"
	"fmt"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/diskspace"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/addon"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Nodes send their metrics to the project's monitoring store themselves, so they need no open port.

//go:embed scripts/metrics.sh
var metricsScript string

const (
	stepMetrics, observeMetrics = "metrics", "metrics"
	metricsEvery                = 30 // seconds
	conditionMetrics            = "MetricsSent"

	metricsOptionsFile = "/etc/pleiad-metrics/curl"
	metricsCAFile      = "/etc/pleiad-metrics/ca.pem"
	metricsOptions     = `url = "%s/api/v1/import/prometheus/metrics/job/%s/node/%s"
header = "Authorization: Bearer %s"
cacert = "%s"
`
)

// sendMetrics adds the metrics to the finished plans, and returns the condition about them. A cluster
// that has never had a store has none.
func sendMetrics(c *cluster) []model.Condition {
	store := c.View.AddOnInputs[addon.Monitoring].Data
	cond := model.Condition{Type: conditionMetrics, Status: "True", Reason: "NoStore", Message: "the nodes send no metrics"}
	if store == nil {
		if model.ConditionOf(c.View.Cluster.Conditions, conditionMetrics).Type == "" {
			return nil
		}
		return []model.Condition{cond}
	}

	senders := c.Wanted.Where(func(n *node) bool { return n.Member && c.roleOf(n).Metrics != nil })
	for _, n := range senders {
		options := fmt.Appendf(nil, metricsOptions, store["url"], strings.ToLower(string(c.kind.Type())), n.Spec.Name, store["token"], metricsCAFile)
		n.Append(nodestate.LaneSystem, plan.Step{ID: stepMetrics, Title: "Connect to the monitoring store", Files: []plan.File{
			{Path: metricsOptionsFile, Mode: "0600", Content: options}, {Path: metricsCAFile, Mode: "0644", Content: []byte(store["ca"])},
		}})
		collect := diskspace.WithMetrics(n.Spec.DataDisk.Path, c.roleOf(n).Metrics.exec(c.scopeOf(n)))
		if n.Completed(stepMetrics) {
			n.Plan.Observe = append(n.Plan.Observe, plan.Observation{
				ID: observeMetrics, IntervalSeconds: metricsEvery, Argv: append(shell(metricsScript, metricsOptionsFile), collect...)})
		}
	}
	if len(senders) == 0 {
		return nil
	}
	return c.Observed(conditionMetrics, senders.WorstSight(observeMetrics), func(string) model.Condition {
		cond.Reason, cond.Message = "AllNodes", "the nodes send their metrics to "+store["url"]
		if n := senders.First(func(n *node) bool { return n.Look(observeMetrics).Output != "" }); n != nil {
			cause, _, _ := strings.Cut(n.Look(observeMetrics).Output, "\n")
			cond.Status, cond.Reason, cond.Message = "False", "NotSent", n.Spec.Name+": "+model.Clip(cause)
			cond.Action = "a store admits a new cluster within three minutes; after that, see /manual/use/monitoring on the server"
		}
		return cond
	})
}
