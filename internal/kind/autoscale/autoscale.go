// Package autoscale decides when the pools of a Kubernetes cluster grow and shrink. Like the
// cluster-autoscaler, it simulates the scheduler: a pool grows if pending pods would fit on its new
// nodes, and a node is removed once its pods have fit elsewhere for the pool's idle time.
//
// The cluster's leader runs Command, Parse reads its output, and Decide applies the rules. The
// package is pure. See docs/use/node-pools.md.
package autoscale

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

const (
	// maxStep is the most nodes that one decision adds or removes.
	maxStep = 20
	// maxPods is the kubelet's default limit.
	maxPods = 110
)

// Pool is a pool of the cluster, with or without a range. Its Labels are all labels of a new node.
type Pool struct {
	model.Pool
	Nodes []string
	// Capacity is that of the pool's flavor, without what users have reserved.
	Capacity model.Capacity
	// MaxPods is 0 for the default.
	MaxPods int
	// Shape changes when new nodes may offer other resources than earlier ones.
	Shape string
}

// decision holds the state of one call of Decide.
type decision struct {
	snapshot *Snapshot
	pools    []Pool
	cluster  scheduler
	daemons  map[objectName]*pod // one pod of each DaemonSet
	// incomplete is set if a node is missing or not Ready.
	incomplete bool
	// receivers are the nodes on which the simulation has placed pods. They must stay.
	receivers map[string]bool
	out       kind.Scaling
}

// Decide returns the next change of a pool, if any. now is in milliseconds since the Unix epoch.
func Decide(s *Snapshot, pools []Pool, memory kind.ScalingMemory, now int64) kind.Scaling {
	d := &decision{snapshot: s, pools: pools, daemons: map[objectName]*pod{}, receivers: map[string]bool{}}
	d.out.Memory = kind.ScalingMemory{IdleSince: map[string]int64{}, Allocatable: map[string]map[string]int64{}, Shapes: map[string]string{}}
	pending := d.load()
	for _, p := range pools {
		d.measure(p, memory)
		d.expect(p)
	}
	// A pod that fits already is about to be scheduled, or waits for something other than a node.
	pending = slices.DeleteFunc(pending, func(p *pod) bool {
		n := d.cluster.place(p, d.cluster.nodes)
		if n != nil {
			d.receivers[n.Name] = true
		}
		return n != nil
	})
	if d.grow(pending) {
		return d.out
	}
	d.report("Steady", "no pod is waiting for a node")
	problem := d.explain(pending)
	if !d.incomplete {
		d.shrink(memory.IdleSince, now)
	}
	if problem.Status != "" && d.out.Pool == "" {
		d.out.Condition = problem
	}
	return d.out
}

func condition(status, reason, format string, args ...any) model.Condition {
	return model.Condition{Type: model.ConditionAutoscaling, Status: status, Reason: reason, Message: fmt.Sprintf(format, args...)}
}

func (d *decision) report(reason, format string, args ...any) {
	d.out.Condition = condition("True", reason, format, args...)
}

// load puts the snapshot's pods on their nodes. It returns those without one, the largest first.
func (d *decision) load() (pending []*pod) {
	byNode := map[string][]*pod{}
	for _, p := range d.snapshot.pods {
		byNode[p.node] = append(byNode[p.node], p)
		if p.owner.Kind == "DaemonSet" && len(d.daemons) < maxPods {
			d.daemons[objectName{p.Namespace, p.owner.Name}] = p
		}
	}
	d.cluster = newScheduler(d.snapshot)
	for _, n := range d.snapshot.nodes {
		// Kubernetes removes this taint a moment after the node has become Ready.
		if n.ready && !slices.ContainsFunc(n.Spec.Taints, func(t corev1.Taint) bool { return t.Key == corev1.TaintNodeNotReady }) {
			n.pods = byNode[n.Name]
			d.cluster.nodes = append(d.cluster.nodes, n)
		}
	}
	return largestFirst(byNode[""])
}

func largestFirst(pods []*pod) []*pod {
	slices.SortStableFunc(pods, func(a, b *pod) int {
		return cmp.Or(cmp.Compare(b.requests["memory"], a.requests["memory"]), cmp.Compare(b.requests["cpu"], a.requests["cpu"]))
	})
	return pods
}

// measure remembers what a node of the pool really offers. Otherwise an empty pool would grow again
// and again for a pod that fits only the flavor.
func (d *decision) measure(p Pool, memory kind.ScalingMemory) {
	var last resources
	if cmp.Or(memory.Shapes[p.Name], p.Shape) == p.Shape {
		last = memory.Allocatable[p.Name]
	}
	for _, name := range p.Nodes {
		if i := d.cluster.index(name); i >= 0 {
			last = d.cluster.nodes[i].allocatable
		}
	}
	if last != nil {
		d.out.Memory.Allocatable[p.Name], d.out.Memory.Shapes[p.Name] = last, p.Shape
	}
}

// expect adds the nodes that are starting or being repaired, so that the pool does not grow twice
// for the same pods.
func (d *decision) expect(p Pool) {
	for _, name := range p.Nodes {
		if d.cluster.index(name) < 0 {
			d.cluster.nodes, d.incomplete = append(d.cluster.nodes, d.newNode(p, name)), true
		}
	}
}

// newNode returns a future node of a pool, with the daemons that will run on it.
func (d *decision) newNode(p Pool, name string) node {
	n := node{Node: nodeObject(name, map[string]string{corev1.LabelHostname: name}, nil), allocatable: d.out.Memory.Allocatable[p.Name]}
	for _, t := range p.Taints {
		n.Spec.Taints = append(n.Spec.Taints, corev1.Taint{Key: t.Key, Value: t.Value, Effect: corev1.TaintEffect(t.Effect)})
	}
	if len(d.snapshot.nodes) > 0 { // all nodes have the same image
		for _, key := range []string{corev1.LabelOSStable, corev1.LabelArchStable} {
			n.Labels[key] = d.snapshot.nodes[0].Labels[key]
		}
	}
	maps.Copy(n.Labels, p.Labels)
	if n.allocatable == nil {
		n.allocatable = resources{"cpu": p.Capacity.MilliCPU, "memory": p.Capacity.Memory * unit, "ephemeral-storage": p.Capacity.Disk * unit, "pods": int64(cmp.Or(p.MaxPods, maxPods)) * unit}
	}
	for _, daemon := range d.daemons {
		// A daemon's pod has an affinity only for its own node.
		if daemon.wantsLabelsOf(&n) && daemon.tolerates(&n) {
			n.pods = append(n.pods, daemon)
		}
	}
	return n
}

// try adds up to limit nodes of a pool to a copy of the cluster. It returns how many of them the
// pending pods need, and how many pods fit.
func (d *decision) try(p Pool, limit int, pending []*pod) (nodes, pods int) {
	s, first := d.cluster.fork(), len(d.cluster.nodes)
	for _, pod := range pending {
		if nodes < limit && len(s.nodes) == first+nodes {
			s.nodes = append(s.nodes, d.newNode(p, fmt.Sprint("new node ", nodes)))
		}
		if s.place(pod, s.nodes[first:first+nodes]) != nil {
			pods++
		} else if s.place(pod, s.nodes[first+nodes:]) != nil {
			nodes, pods = nodes+1, pods+1
		}
	}
	return nodes, pods
}

// grow chooses the pool that helps the most pods and, among equals, adds the least memory.
func (d *decision) grow(pending []*pod) bool {
	most, least := 0, int64(0)
	for _, p := range d.pools {
		nodes, pods := d.try(p, min(p.Autoscaling.Max-p.Count, maxStep), pending)
		if memory := int64(nodes) * p.Capacity.Memory; pods > most || pods == most && memory < least {
			most, least, d.out.Pool, d.out.Add = pods, memory, p.Name, nodes
			d.report("Growing", "adding %s to pool %s for %s", model.Count(nodes, "node"), p.Name, model.Count(pods, "pending pod"))
		}
	}
	return most > 0
}

// explain says why no pool grows for the pending pods. It returns nothing if there are none.
func (d *decision) explain(pending []*pod) model.Condition {
	if len(pending) == 0 {
		return model.Condition{}
	}
	waiting := fmt.Sprintf("%s, such as %s", model.Count(len(pending), "pending pod"), pending[0])
	if len(pending) == 1 {
		waiting = "pending pod " + pending[0].String()
	}
	for _, p := range d.pools {
		if nodes, _ := d.try(p, 1, pending); nodes > 0 && p.Autoscales() {
			return condition("False", "MaximumReached", "%s: pool %s has reached its maximum of %d", waiting, p.Name, p.Autoscaling.Max)
		}
	}
	if d.cluster.exhausted() {
		return condition("False", "TooManyPods", "%s: there are too many pods to simulate; resize the pools by hand", waiting)
	}
	return condition("False", "NoPoolFits", "%s: no pool with a range has nodes that fit; check requests, selectors and tolerations", waiting)
}

// shrink records which nodes are unneeded, and removes those of one pool whose idle time is over.
func (d *decision) shrink(idleSince map[string]int64, now int64) {
	evicted := map[objectName]int{}
	var idle []string
	var blocked string
	for _, p := range d.pools {
		spare := p.Count - p.Autoscaling.Min
		for _, name := range d.underused(p, idleSince, now) {
			if spare <= 0 || d.receivers[name] {
				continue
			}
			if why := d.drain(name, evicted); why != "" {
				blocked = cmp.Or(blocked, fmt.Sprintf("; %s stays because %s", name, why))
				continue
			}
			since := cmp.Or(idleSince[name], now)
			spare, idle, d.out.Memory.IdleSince[name] = spare-1, append(idle, name), since
			if now-since >= int64(p.Autoscaling.IdleSeconds)*1000 && cmp.Or(d.out.Pool, p.Name) == p.Name && len(d.out.Remove) < maxStep {
				d.out.Pool, d.out.Remove = p.Name, append(d.out.Remove, name)
			}
		}
	}
	switch {
	case d.out.Pool != "":
		d.report("Shrinking", "removing idle nodes: %s", strings.Join(d.out.Remove, ", "))
	case len(idle) > 0:
		d.report("NodesIdle", "%s will be removed after the idle time", model.Count(len(idle), "unneeded node"))
	}
	d.out.Condition.Message += blocked
}

// underused returns the nodes of a pool with a range whose pods request less than half of their CPU
// and memory. Those that have been idle longest come first, then those with the fewest pods.
func (d *decision) underused(p Pool, idleSince map[string]int64, now int64) (names []string) {
	if !p.Autoscales() {
		return nil
	}
	count := map[string]int{}
	for _, name := range slices.Backward(p.Nodes) {
		n := d.cluster.nodes[d.cluster.index(name)]
		pods := n.workload()
		if 2*requested(pods, "cpu") < n.allocatable["cpu"] && 2*requested(pods, "memory") < n.allocatable["memory"] {
			names, count[name] = append(names, name), len(pods)
		}
	}
	slices.SortStableFunc(names, func(a, b string) int {
		return cmp.Or(cmp.Compare(cmp.Or(idleSince[a], now), cmp.Or(idleSince[b], now)), cmp.Compare(count[a], count[b]))
	})
	return names
}

// workload returns the pods that must move if the node is removed.
func (n *node) workload() []*pod { return slices.DeleteFunc(slices.Clone(n.pods), (*pod).tiedToNode) }

// drain removes a node from the simulation and counts its pods against their disruption budgets in
// evicted. If that is not possible, it changes nothing and returns the reason.
func (d *decision) drain(name string, evicted map[objectName]int) (why string) {
	if d.snapshot.keep[objectName{Name: name}] {
		return "it has the annotation scale-down-disabled"
	}
	s, i := d.cluster.fork(), d.cluster.index(name)
	pods := largestFirst(s.nodes[i].workload())
	s.nodes = slices.Delete(s.nodes, i, i+1)
	evictions, receivers := maps.Clone(evicted), map[string]bool{}
	for _, p := range pods {
		switch keep, annotated := d.snapshot.keep[p.objectName]; {
		case keep:
			return fmt.Sprintf("pod %s is not safe to evict", p)
		case !p.owner.Controller:
			return fmt.Sprintf("pod %s has no controller", p)
		case p.hostPath && !annotated:
			return fmt.Sprintf("pod %s has a hostPath volume", p)
		}
		*s.effort += len(d.snapshot.budgets)
		for _, b := range d.snapshot.budgets {
			if b.Namespace != p.Namespace || !b.selector.matches(p.labels) {
				continue
			}
			if evictions[b.objectName]++; evictions[b.objectName] > b.allowed {
				return fmt.Sprintf("disruption budget %s protects pod %s", b.objectName, p)
			}
		}
		n := s.place(p, s.nodes)
		if n == nil {
			return fmt.Sprintf("pod %s fits on no other node", p)
		}
		receivers[n.Name] = true
	}
	d.cluster = s
	maps.Copy(evicted, evictions)
	maps.Copy(d.receivers, receivers)
	return ""
}
