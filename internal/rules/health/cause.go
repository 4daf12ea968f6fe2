package health

import (
	"cmp"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

// Failed reports whether a cluster's task has failed, so that it waits for a user.
func Failed(cl *model.Cluster) bool {
	return cl.State == model.ClusterRecoverableError || cl.State == model.ClusterFatalError
}

// NeverReady reports whether a cluster's creation has failed before its control plane came up. All that is wrong with it then has that one cause.
func NeverReady(cl *model.Cluster) bool { return Failed(cl) && cl.Endpoint == "" }

// followsFromFailure reports whether a cluster's failed task is the best explanation of a condition.
func followsFromFailure(cl *model.Cluster, c model.Condition) bool {
	hasOwnAdvice := c.Action != "" || cmp.Or(typeOf(c.Type).Action, actionNodes) != actionNodes
	return c.Status != True && (NeverReady(cl) || Failed(cl) && !hasOwnAdvice)
}

// Explain returns a cluster whose conditions have the advice of Check: that for a lost quorum, another
// condition or a failed task, where one of these is their cause. tasks are needed only if the cluster has Failed.
func Explain(cl model.Cluster, tasks []*model.Task) model.Cluster {
	lost, cause := slices.IndexFunc(cl.Conditions, lostQuorum), slices.IndexFunc(cl.Conditions, isCause)
	cl.Conditions = slices.Clone(cl.Conditions)
	for i, c := range cl.Conditions {
		switch {
		case c.Status == True || SeverityOf(c.Type) == Note:
		case lost >= 0:
			cl.Conditions[i].Action = ActionOf(&cl, cl.Conditions[lost])
		case cause >= 0 && followsFromCause(&cl, c):
			cl.Conditions[i].Action = cl.Conditions[cause].Action
		case followsFromFailure(&cl, c):
			failure := Facts{Cluster: &cl, Tasks: tasks}.failure()
			cl.Conditions[i].Message, cl.Conditions[i].Action = cmp.Or(c.Message, c.Reason)+"; the cluster's task "+failure.Message, failure.Action
		}
	}
	return cl
}

// withConsequences adds the conditions that a failure explains to its finding, in place of their own.
func withConsequences(cl *model.Cluster, failure Finding) Finding {
	var types []string
	for _, c := range cl.Conditions {
		if followsFromFailure(cl, c) && Watched(cl) && !NeverReady(cl) {
			types = append(types, c.Type+" is "+c.Status)
		}
	}
	if len(types) > 0 {
		failure.Message += "; " + strings.Join(types, ", ")
	}
	return failure
}

func isCause(c model.Condition) bool { return c.Status == False && typeOf(c.Type).IsCause }

// causes returns the findings that name why nodes do not work.
func (f Facts) causes() (all []Finding) {
	for _, c := range f.Cluster.Conditions {
		if isCause(c) {
			all = append(all, f.findingOf(c))
		}
	}
	return all
}

// followsFromCause reports whether a node that does not work can explain a condition. Without a control plane,
// that is true of nearly all. A lack of space or memory is never a result, and may be the deeper cause.
func followsFromCause(cl *model.Cluster, c model.Condition) bool {
	if isCause(c) || c.Status == False && (c.Type == "DiskSpace" || c.Type == "NodeResources") {
		return false
	}
	return strings.HasSuffix(c.Type, "Ready") || c.Status == Unknown || illness(cl) == model.HealthDown
}

// withResults returns the causes, of which the first names the problems that follow from them, and then the other findings.
func (f Facts) withResults(causes, others []Finding) []Finding {
	var results []string
	others = slices.DeleteFunc(others, func(o Finding) bool {
		follows := o.Severity == Problem && f.follows(o, causes)
		if follows && o.Kind != "node" {
			results = append(results, o.Subject)
		}
		return follows
	})

	if len(results) > 0 {
		causes[0].Message += "; that also affects " + strings.Join(results, ", ")
	}
	return append(causes, others...)
}

func (f Facts) follows(o Finding, causes []Finding) bool {
	isDown := illness(f.Cluster) == model.HealthDown
	switch o.Kind {
	case "condition":
		return followsFromCause(f.Cluster, model.ConditionOf(f.Cluster.Conditions, o.Subject))
	case "node":
		return isDown || slices.ContainsFunc(causes, func(c Finding) bool { return mentions(c.Message, o.Subject) })
	}
	return isDown || o.Kind == "add-on"
}

// oncePerNode merges the findings about a node that is down into the first condition that names it. That
// condition knows the symptom, and its advice is also the webhook's.
func oncePerNode(conditions, nodes []Finding) []Finding {
	var unexplained []Finding
	for _, node := range nodes {
		about := func(c Finding) bool { return countsNodes(c.Subject) && mentions(c.Message, node.Subject) }
		first := slices.IndexFunc(conditions, about)
		if first < 0 {
			unexplained = append(unexplained, node)
			continue
		}
		merged := conditions[first]
		for _, other := range conditions[first+1:] {
			if about(other) {
				merged.Message += "; " + other.Subject + " is " + other.Message
			}
		}
		if node.Message != notReady {
			merged.Message += "; " + node.Subject + " is " + node.Message
		}
		conditions = slices.Insert(slices.DeleteFunc(conditions, about), first, merged)
	}
	return append(conditions, unexplained...)
}

// countsNodes reports whether a type of condition fails whenever one of its nodes is down.
func countsNodes(conditionType string) bool { return typeOf(conditionType).Action == actionNodes }

// mentions reports whether a text has a name as a whole word.
func mentions(text, name string) bool {
	return slices.Contains(strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(" :;,()", r) }), name)
}
