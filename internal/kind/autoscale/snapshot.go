package autoscale

import (
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/pleiad/pleiad/internal/model"
)

// template makes kubectl print a line for each object, with tabs between the fields. It selects
// only what scheduling depends on, so no environment variable leaves the cluster. A field is either
// JSON or a name that Kubernetes has validated.
var template = line("node", `@.kind=="Node"`, ".metadata.name", ".metadata.labels", ".spec.taints", ".status.allocatable",
	`.status.conditions[?(@.type=="Ready")].status`) +
	line("pod", `@.kind=="Pod"`, ".metadata.namespace", ".metadata.name", ".metadata.labels", ".metadata.ownerReferences",
		".metadata.deletionTimestamp", ".status.phase", `.status.conditions[?(@.reason=="Unschedulable")].status`,
		".status.nominatedNodeName", ".spec.nodeName", ".spec.nodeSelector", ".spec.affinity", ".spec.tolerations",
		".spec.topologySpreadConstraints", ".spec.containers[*].resources.requests",
		`.spec.initContainers[?(@.restartPolicy=="Always")].resources.requests`, ".spec.initContainers[*].resources.requests",
		".spec.resources.requests", ".spec.overhead", ".spec.containers[*].ports[?(@.hostPort)]",
		".spec.volumes[*].persistentVolumeClaim", ".spec.volumes[?(@.hostPath)].name") +
	line("keep", annotation+`safe-to-evict=="false"`, ".metadata.namespace", ".metadata.name") +
	line("evict", annotation+`safe-to-evict=="true"`, ".metadata.namespace", ".metadata.name") +
	line("keep", annotation+`scale-down-disabled=="true"`, ".metadata.namespace", ".metadata.name") +
	line("budget", `@.kind=="PodDisruptionBudget"`, ".metadata.namespace", ".metadata.name", ".spec.selector", ".status.disruptionsAllowed") +
	line("volume", `@.spec.nodeAffinity`, ".spec.claimRef", ".spec.nodeAffinity.required")

const annotation = `@.metadata.annotations.cluster-autoscaler\.kubernetes\.io/`

func line(word, filter string, fields ...string) string {
	return `{range .items[?(` + filter + `)]}` + word + `{"\t"}{` + strings.Join(fields, `}{"\t"}{`) + `}{"\n"}{end}`
}

const script = `set -e
all=$(kubectl --kubeconfig "$1" --cache-dir /run/kubectl get nodes,pods,poddisruptionbudgets,persistentvolumes --all-namespaces --output "jsonpath=$2")
printf '%s\n' "$all" | gzip --no-name | base64 --wrap 0`

// Command returns the command whose output Parse reads.
func Command(kubeconfig string) []string {
	return []string{"sh", "-c", script, "sh", kubeconfig, template}
}

// These limit the decompressed size, because tenants control what their nodes report.
const (
	maxSnapshot = 16 << 20
	maxLine     = 32 << 10
)

// Snapshot is the state of a cluster's scheduling at one moment.
type Snapshot struct {
	nodes   []node
	pods    []*pod
	budgets []budget
	// keep has the annotations that allow or forbid evicting a pod or removing a node.
	keep map[objectName]bool
	// volumes has the nodes that can reach the volume of a claim, unless all can.
	volumes map[objectName]*nodeSelector
	// longest is the length of the longest line.
	longest int
}

type objectName struct{ Namespace, Name string }

func (n objectName) String() string { return model.Clip(n.Namespace) + "/" + model.Clip(n.Name) }

type node struct {
	// Node has only the name, the labels and the taints.
	*corev1.Node
	allocatable resources
	ready       bool
	pods        []*pod
}

func nodeObject(name string, labels map[string]string, taints []corev1.Taint) *corev1.Node {
	return &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels}, Spec: corev1.NodeSpec{Taints: taints}}
}

type pod struct {
	objectName
	labels       map[string]string
	owner        owner
	node         string
	requests     resources
	nodeSelector map[string]string
	affinity     affinity
	tolerations  []corev1.Toleration
	spread       []spreadConstraint
	ports        []port
	claims       []claim
	hostPath     bool
}

type owner struct {
	Kind, Name string
	Controller bool
}

type port struct {
	HostPort int
	Protocol string
}

type claim struct{ ClaimName string }

type budget struct {
	objectName
	selector *labelSelector
	allowed  int
}

// tiedToNode reports whether the pod ends with its node, as daemons and static pods do.
func (p *pod) tiedToNode() bool { return p.owner.Kind == "DaemonSet" || p.owner.Kind == "Node" }

// Parse reads the output of Command.
func Parse(output string) (*Snapshot, error) {
	unzipped, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(output)))
	if err != nil {
		return nil, err
	}
	text, err := io.ReadAll(io.LimitReader(unzipped, maxSnapshot))
	if errors.Is(err, io.ErrUnexpectedEOF) || len(text) == maxSnapshot {
		return nil, errors.New("the list of pods does not fit into a node's report")
	} else if err != nil {
		return nil, err
	}
	return parseLines(string(text))
}

func parseLines(text string) (*Snapshot, error) {
	s := &Snapshot{keep: map[objectName]bool{}, volumes: map[objectName]*nodeSelector{}}
	for l := range strings.Lines(text) {
		f := &fields{rest: strings.TrimSuffix(l, "\n")}
		word := f.text()
		if s.longest = max(s.longest, len(l)); len(l) > maxLine {
			return nil, fmt.Errorf("%s %s has more than %d bytes of labels and constraints", model.Clip(word), f.name(), maxLine)
		}
		switch word {
		case "node":
			s.nodes = append(s.nodes, node{Node: nodeObject(f.text(), value[map[string]string](f), value[[]corev1.Taint](f)),
				allocatable: value[resources](f), ready: f.text() == "True"})
		case "pod":
			if p := parsePod(f); p != nil {
				s.pods = append(s.pods, p)
			}
		case "keep", "evict":
			s.keep[f.name()] = word == "keep"
		case "budget":
			s.budgets = append(s.budgets, budget{f.name(), value[*labelSelector](f), value[int](f)})
		case "volume":
			name := value[objectName](f)
			s.volumes[name] = value[*nodeSelector](f)
		}
		if f.err != nil {
			return nil, fmt.Errorf("invalid %s: %w", word, f.err)
		}
	}
	return s, nil
}

// parsePod returns nil for a pod that needs no room, or that the scheduler has not given up on.
func parsePod(f *fields) *pod {
	p := &pod{objectName: f.name(), labels: value[map[string]string](f), requests: resources{"pods": unit}}
	owners := value[[]owner](f)
	if i := slices.IndexFunc(owners, func(o owner) bool { return o.Controller }); i >= 0 {
		p.owner = owners[i]
	}
	deleted, phase, unschedulable, nominated := f.text() != "", f.text(), f.text() != "", f.text()
	if p.node = f.text(); p.node == "" {
		p.node = nominated
	}
	if deleted || phase == "Succeeded" || phase == "Failed" || p.node == "" && (!unschedulable || p.tiedToNode()) {
		return nil
	}
	p.nodeSelector, p.affinity = value[map[string]string](f), value[affinity](f)
	p.tolerations, p.spread = value[[]corev1.Toleration](f), value[[]spreadConstraint](f)
	containers, sidecars, inits, whole := values[resources](f), values[resources](f), values[resources](f), values[resources](f)
	for _, r := range slices.Concat(containers, sidecars) {
		p.requests.add(r)
	}
	for _, r := range slices.Concat(inits, whole) {
		p.requests.raise(r)
	}
	p.requests.add(value[resources](f))
	p.ports, p.claims, p.hostPath = values[port](f), values[claim](f), f.text() != ""
	return p
}

// fields reads a line from left to right, and remembers the first error.
type fields struct {
	rest string
	err  error
}

func (f *fields) text() (field string) {
	field, f.rest, _ = strings.Cut(f.rest, "\t")
	return field
}

func (f *fields) name() objectName { return objectName{f.text(), f.text()} }

// values decodes all JSON values in the next field.
func values[T any](f *fields) (all []T) {
	for d := json.NewDecoder(strings.NewReader(f.text())); f.err == nil && d.More(); {
		var v T
		f.err = d.Decode(&v)
		all = append(all, v)
	}
	return all
}

// value decodes the next field, which may be empty.
func value[T any](f *fields) (v T) {
	if text := f.text(); text != "" && f.err == nil {
		f.err = json.Unmarshal([]byte(text), &v)
	}
	return v
}
