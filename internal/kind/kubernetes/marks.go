package kubernetes

import (
	_ "embed"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// A node's marks are the labels and taints of its pool. A kubelet registers with them, but cannot change
// them later, or give itself a role. The leader does that.

//go:embed scripts/marks.sh
var marksScript string

const stepMarks = "marks"

var registrationFlag = regexp.MustCompile(`--(?:node-labels|register-with-taints)=([^ "]+)`)

// appendMarks adds the step to the leader's plan, unless all workers have registered with their marks. New marks
// wait for the settings of the same update, which the nodes may refuse.
func appendMarks(c *lifecycle.Cluster) {
	leader := c.Control.Leader
	if leader == nil || len(leader.Plan.Steps) == 0 || released(leader) {
		return
	}
	if c.Reconfiguring {
		leader.Append(nodestate.LaneMembership, toldSteps(leader, stepMarks)...)
		return
	}
	var lines []byte
	needed := leader.ToldTo(stepMarks)
	for _, g := range markedGroups(c) {
		registered, wanted := registeredMarks(g.flags), marksOf(*c.View.Cluster.Pool(g.pool), g.first)
		lines, needed = fmt.Appendf(lines, "%s;%s;%s\n", strings.Join(g.nodes, " "), registered, wanted), needed || registered != wanted
	}
	if needed {
		leader.Append(nodestate.LaneMembership, plan.Step{ID: stepMarks, Title: "Set the labels and taints of the pools",
			Command: &plan.Command{Argv: shell(marksScript), Env: []string{asAdmin}, Stdin: lines, TimeoutSeconds: 600}})
	}
}

// markedGroup has the workers of a pool whose kubelets have the same flags for their registration.
type markedGroup struct {
	pool, flags string
	nodes       []string
	first       *node
}

// markedGroups leaves out a worker while Kubernetes has no Node for it, so that the step runs again for the new one.
func markedGroups(c *lifecycle.Cluster) (groups []markedGroup) {
	for _, n := range c.Workers {
		if !n.Completed(stepJoined) || n.Complaint.Reason == lifecycle.ReasonMissing {
			continue
		}
		_, flags, _ := strings.Cut(string(n.ToldFile(stepKubeletFiles, kubeletFlags)), "--node-ip="+n.Address().String())
		i := slices.IndexFunc(groups, func(g markedGroup) bool { return g.pool == n.Spec.Pool && g.flags == flags })
		if i < 0 {
			i, groups = len(groups), append(groups, markedGroup{pool: n.Spec.Pool, flags: flags, first: n})
		}
		groups[i].nodes = append(groups[i].nodes, n.Spec.Name)
	}
	return groups
}

func registeredMarks(flags string) string {
	var marks []string
	for _, found := range registrationFlag.FindAllStringSubmatch(flags, -1) {
		marks = append(marks, strings.Split(found[1], ",")...)
	}
	return joinMarks(marks)
}

func marksOf(p model.Pool, n *node) string {
	return joinMarks(slices.Concat(labelTexts(workerLabels(p, n)), taintTexts(p.Taints)))
}

// joinMarks returns "-" for none, because the script cannot tell an empty annotation from a missing one.
func joinMarks(marks []string) string {
	if len(marks) == 0 {
		return "-"
	}
	return strings.Join(slices.Sorted(slices.Values(marks)), " ")
}

func labelTexts(labels map[string]string) (texts []string) {
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		texts = append(texts, key+"="+labels[key])
	}
	return texts
}

func taintTexts(taints []model.Taint) (texts []string) {
	for _, t := range taints {
		texts = append(texts, t.String())
	}
	return texts
}
