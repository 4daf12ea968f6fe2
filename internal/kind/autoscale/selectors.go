package autoscale

import (
	"slices"
	"strconv"

	"github.com/pleiad/pleiad/internal/model"
)

// The types in this file are those of the Kubernetes API, without preferences.

type affinity struct {
	NodeAffinity                 required[*nodeSelector]
	PodAffinity, PodAntiAffinity required[[]podTerm]
}

type required[T any] struct {
	Required T `json:"requiredDuringSchedulingIgnoredDuringExecution"`
}

type requirement struct {
	Key, Operator string
	Values        []string
}

func (r requirement) matches(labels map[string]string) bool {
	v, exists := labels[r.Key]
	switch r.Operator {
	case "In":
		return exists && slices.Contains(r.Values, v)
	case "NotIn":
		return !exists || !slices.Contains(r.Values, v)
	case "Exists":
		return exists
	case "DoesNotExist":
		return !exists
	}
	if len(r.Values) != 1 {
		return false
	}
	have, err1 := strconv.Atoi(v)
	limit, err2 := strconv.Atoi(r.Values[0])
	return err1 == nil && err2 == nil && (r.Operator == "Gt" && have > limit || r.Operator == "Lt" && have < limit)
}

func matchAll(requirements []requirement, labels map[string]string) bool {
	return !slices.ContainsFunc(requirements, func(r requirement) bool { return !r.matches(labels) })
}

func hasLabels(labels, wanted map[string]string) bool {
	for key, want := range wanted {
		if v, ok := labels[key]; !ok || v != want {
			return false
		}
	}
	return true
}

// A nil labelSelector matches nothing.
type labelSelector struct {
	MatchLabels      map[string]string
	MatchExpressions []requirement
}

func (s *labelSelector) matches(labels map[string]string) bool {
	return s != nil && hasLabels(labels, s.MatchLabels) && matchAll(s.MatchExpressions, labels)
}

// A nil nodeSelector matches every node.
type nodeSelector struct{ NodeSelectorTerms []nodeTerm }

type nodeTerm struct{ MatchExpressions, MatchFields []requirement }

func (s *nodeSelector) matches(n *node) bool {
	return s == nil || slices.ContainsFunc(s.NodeSelectorTerms, func(t nodeTerm) bool {
		return len(t.MatchExpressions)+len(t.MatchFields) > 0 &&
			matchAll(t.MatchExpressions, n.labels) && matchAll(t.MatchFields, map[string]string{"metadata.name": n.name})
	})
}

type podTerm struct {
	LabelSelector, NamespaceSelector *labelSelector
	Namespaces                       []string
	TopologyKey                      string
}

// selects reports whether a term of the pod p applies to another pod. A snapshot has no
// namespaces, so a namespace selector counts as all of them.
func (t podTerm) selects(p, other *pod) bool {
	inScope := t.NamespaceSelector != nil || slices.Contains(t.Namespaces, other.Namespace) ||
		len(t.Namespaces) == 0 && p.Namespace == other.Namespace
	return inScope && t.LabelSelector.matches(other.labels)
}

// joins reports whether two nodes are in the same topology domain.
func (t podTerm) joins(a, b *node) bool {
	domain, ok := a.labels[t.TopologyKey]
	return ok && b.labels[t.TopologyKey] == domain
}

type spreadConstraint struct {
	podTerm
	MaxSkew, MinDomains                 int
	WhenUnsatisfiable, NodeTaintsPolicy string
}

type toleration struct{ Key, Operator, Value, Effect string }

func (t toleration) tolerates(taint model.Taint) bool {
	return (t.Effect == "" || t.Effect == taint.Effect) && (t.Key == "" || t.Key == taint.Key) && (t.Operator == "Exists" || t.Value == taint.Value)
}

func (p *pod) tolerates(n *node) bool {
	for _, taint := range n.taints {
		if taint.Effect != "PreferNoSchedule" && !slices.ContainsFunc(p.tolerations, func(t toleration) bool { return t.tolerates(taint) }) {
			return false
		}
	}
	return true
}

func (p *pod) selects(n *node) bool {
	return hasLabels(n.labels, p.nodeSelector) && p.affinity.NodeAffinity.Required.matches(n)
}
