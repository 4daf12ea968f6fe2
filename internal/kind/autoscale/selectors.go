package autoscale

import (
	"encoding/json"
	"slices"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	scheduling "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
)

// The types in this file are those of the Kubernetes API, without preferences. Selectors are compiled
// when they are decoded, and the scheduler's own libraries match them.

type affinity struct {
	NodeAffinity                 required[*nodeSelector]
	PodAffinity, PodAntiAffinity required[[]podTerm]
}

type required[T any] struct {
	Required T `json:"requiredDuringSchedulingIgnoredDuringExecution"`
}

// A nil or invalid labelSelector matches nothing.
type labelSelector struct{ compiled labels.Selector }

func (s *labelSelector) UnmarshalJSON(data []byte) error {
	var selector metav1.LabelSelector
	if err := json.Unmarshal(data, &selector); err != nil {
		return err
	}
	s.compiled = labels.Nothing()
	if compiled, err := metav1.LabelSelectorAsSelector(&selector); err == nil {
		s.compiled = compiled
	}
	return nil
}

func (s *labelSelector) matches(set labels.Set) bool { return s != nil && s.compiled.Matches(set) }

// A nil nodeSelector matches every node, and an invalid term none.
type nodeSelector struct {
	compiled *nodeaffinity.LazyErrorNodeSelector
}

func (s *nodeSelector) UnmarshalJSON(data []byte) error {
	var selector corev1.NodeSelector
	if err := json.Unmarshal(data, &selector); err != nil {
		return err
	}
	s.compiled = nodeaffinity.NewLazyErrorNodeSelector(&selector)
	return nil
}

func (s *nodeSelector) matches(n *node) bool {
	if s == nil {
		return true
	}
	matches, err := s.compiled.Match(n.Node)
	return matches && err == nil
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
	domain, ok := a.Labels[t.TopologyKey]
	return ok && b.Labels[t.TopologyKey] == domain
}

type spreadConstraint struct {
	podTerm
	MaxSkew, MinDomains                 int
	WhenUnsatisfiable, NodeTaintsPolicy string
}

func (p *pod) tolerates(n *node) bool {
	// A pod has the operators Gt and Lt only if its cluster has their feature gate.
	const comparisons = true
	_, repelled := scheduling.FindMatchingUntoleratedTaint(logr.Discard(), n.Spec.Taints, p.tolerations, keepsPodsOff, comparisons)
	return !repelled
}

func keepsPodsOff(t *corev1.Taint) bool { return t.Effect != corev1.TaintEffectPreferNoSchedule }

// wantsLabelsOf reports whether a node has the labels in the pod's nodeSelector.
func (p *pod) wantsLabelsOf(n *node) bool {
	return labels.ValidatedSetSelector(p.nodeSelector).Matches(labels.Set(n.Labels))
}

func (p *pod) selects(n *node) bool {
	return p.wantsLabelsOf(n) && p.affinity.NodeAffinity.Required.matches(n)
}
