// Package webhook decides what a webhook is told, when a delivery is retried, and which
// addresses it may reach.
package webhook

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/health"
)

// Headers of a request.
const (
	HeaderTimestamp = "Pleiad-Timestamp"
	HeaderSignature = "Pleiad-Signature"
)

// Types of events.
const (
	TypeCondition = "condition"
	TypeTargets   = "targets"
	TypeTest      = "test"
)

// maxText bounds each text of a condition, and so the size of an outbox.
const maxText = 600

// Event is the body of a request. docs/use/health.md describes the fields.
type Event struct {
	ID       string `json:"id"`
	Type     string `json:"type"`
	Time     int64  `json:"time"`
	Text     string `json:"text"`
	Sequence int64  `json:"sequence,omitempty"`

	Cluster        Cluster         `json:"cluster,omitzero"`
	Condition      model.Condition `json:"condition,omitzero"`
	PreviousStatus string          `json:"previousStatus,omitempty"`
	Severity       health.Severity `json:"severity,omitempty"`

	Targets []model.EndpointTarget `json:"targets,omitempty"`
}

// Cluster identifies the cluster of an event.
type Cluster struct {
	ID        string `json:"id"`
	Name      string `json:"name"`
	ProjectID string `json:"projectId"`
	// Project is "TENANT/PROJECT", because the names of clusters are unique only in a project.
	Project string `json:"project"`
	// Health is the verdict at the time of the event.
	Health model.HealthStatus `json:"health,omitempty"`
}

// Sign returns the signature of a body that is sent at a time, in seconds since the Unix epoch.
func Sign(secret string, timestamp int64, body []byte) string {
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write(fmt.Appendf(nil, "%d.%s", timestamp, body))
	return fmt.Sprintf("sha256=%x", mac.Sum(nil))
}

// Changes returns the conditions of an observed cluster whose status differs from the announced
// one. A condition that has not been announced counts as True, so a healthy cluster has no changes.
//
// While a server is settling, a stale condition is no news: its observer has not had the time to report.
func Changes(announced map[string]string, cl *model.Cluster, settling bool) (changed []model.Condition) {
	if cl.Warm || cl.State == model.ClusterCreating || cl.State == model.ClusterPendingDelete {
		return nil
	}

	conditions := withVerdict(cl, announced[conditionHealthy] != "")
	for _, c := range conditions {
		if c.Status == cmp.Or(announced[c.Type], health.True) || settling && health.Stale(c) {
			continue
		}
		if c.Status != health.True {
			if health.NeverReady(cl) && (len(announced)+len(changed) > 0 || health.SeverityOf(c.Type) == health.Note) {
				continue // one event has the cause of all
			}
			c.Action = health.ActionOf(cl, c)
		}
		c.Message, c.Action = model.ClipBytes(c.Message, maxText), model.ClipBytes(c.Action, maxText)
		changed = append(changed, c)
	}
	for _, gone := range slices.Sorted(maps.Keys(announced)) {
		if model.ConditionOf(conditions, gone).Type == "" {
			changed = append(changed, model.Condition{Type: gone, Status: health.True, Reason: "Removed", Message: "the condition no longer applies"})
		}
	}
	return changed
}

// conditionHealthy stands for the problems that are no conditions, such as a task that waits or an add-on that fails.
const conditionHealthy = "Healthy"

// withVerdict returns a cluster's conditions. Unless one of them is a problem, it adds one for the verdict,
// which then stays until the cluster is healthy.
func withVerdict(cl *model.Cluster, isAnnounced bool) []model.Condition {
	isProblem := func(c model.Condition) bool { return c.Status != health.True && health.Rate(c) == health.Problem }
	if cl.Health == nil || !isAnnounced && slices.ContainsFunc(cl.Conditions, isProblem) {
		return cl.Conditions
	}

	verdict := model.Condition{Type: conditionHealthy, Status: health.True, Reason: "NoProblem", Message: "the cluster is healthy"}
	if h := cl.Health; h.Status != model.HealthHealthy {
		verdict.Status, verdict.Reason, verdict.Message, verdict.Action = health.False, "Problem", h.Problem, h.Action
	}
	return append(slices.Clip(cl.Conditions), verdict)
}

// chatEscaper keeps a cluster's messages from making links and mentions in a chat.
var chatEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

func textOf(cl Cluster, c model.Condition) string {
	text := fmt.Sprintf("Cluster %s in %s: %s is %s", cl.Name, cl.Project, c.Type, c.Status)
	if why := cmp.Or(c.Message, c.Reason); why != "" {
		text += ": " + why
	}
	if c.Action != "" {
		text += "\nNext: " + c.Action
	}
	return chatEscaper.Replace(text)
}

func textOfTargets(cl Cluster, targets []model.EndpointTarget) string {
	var each []string
	for _, t := range targets {
		each = append(each, t.String())
	}

	return chatEscaper.Replace(fmt.Sprintf("Cluster %s in %s has these targets for its endpoint: %s", cl.Name, cl.Project, strings.Join(each, "; ")))
}
