package autoscale

import (
	"maps"
	"slices"
)

// maxEffort limits how many pods and nodes one decision examines, so that a huge cluster cannot
// occupy the server. After that nothing fits anywhere, which neither adds nodes nor moves pods.
const maxEffort = 20_000_000

// scheduler places pods as the filters of kube-scheduler would.
type scheduler struct {
	nodes   []node
	volumes map[objectName]*nodeSelector
	effort  *int // shared with all forks
	limit   int
}

func newScheduler(s *Snapshot) scheduler {
	size := 1 + s.longest/4096 // comparing two objects takes up to the product of their sizes
	return scheduler{volumes: s.volumes, effort: new(int), limit: maxEffort / (size * size)}
}

// fork returns a copy for trying out a change.
func (s scheduler) fork() scheduler {
	s.nodes = slices.Clone(s.nodes)
	return s
}

func (s scheduler) index(name string) int {
	return slices.IndexFunc(s.nodes, func(n node) bool { return n.Name == name })
}

func (s scheduler) exhausted() bool { return *s.effort > s.limit }

// place puts a pod on the first of the candidates that it fits on, and returns that node or nil.
// The candidates must be a part of s.nodes.
func (s scheduler) place(p *pod, candidates []node) *node {
	for i := 0; i < len(candidates) && !s.exhausted(); i++ {
		n := &candidates[i]
		*s.effort += 1 + len(n.pods)
		if p.selects(n) && p.tolerates(n) && n.hasRoom(p) && s.reachesVolumes(p, n) && s.keepsAffinity(p, n) && s.keepsSpread(p, n) {
			n.pods = append(slices.Clip(n.pods), p) // forks share the array
			return n
		}
	}
	return nil
}

func (n *node) hasRoom(p *pod) bool {
	for name, amount := range p.requests {
		if amount > 0 && requested(n.pods, name)+amount > n.allocatable[name] {
			return false
		}
	}
	for _, port := range p.ports {
		if slices.ContainsFunc(n.pods, func(o *pod) bool { return slices.Contains(o.ports, port) }) {
			return false
		}
	}
	return true
}

func (s scheduler) reachesVolumes(p *pod, n *node) bool {
	return !slices.ContainsFunc(p.claims, func(c claim) bool { return !s.volumes[objectName{p.Namespace, c.ClaimName}].matches(n) })
}

// placed yields every pod that has a node.
func (s scheduler) placed(yield func(*node, *pod) bool) {
	for i := range s.nodes {
		for _, p := range s.nodes[i].pods {
			if *s.effort++; !yield(&s.nodes[i], p) {
				return
			}
		}
	}
}

func (s scheduler) keepsAffinity(p *pod, n *node) bool {
	for at, other := range s.placed {
		repels := func(a, b *pod) bool {
			return slices.ContainsFunc(a.affinity.PodAntiAffinity.Required, func(t podTerm) bool { return t.joins(n, at) && t.selects(a, b) })
		}
		if repels(p, other) || repels(other, p) {
			return false
		}
	}
	for _, t := range p.affinity.PodAffinity.Required {
		// The first of a group of pods that attract each other may go anywhere.
		near, first := false, t.selects(p, p) && t.joins(n, n)
		for at, other := range s.placed {
			if t.selects(p, other) {
				near, first = near || t.joins(n, at), false
			}
		}
		if !near && !first || s.exhausted() {
			return false
		}
	}
	return true
}

func (s scheduler) keepsSpread(p *pod, n *node) bool {
	for _, c := range p.spread {
		if c.WhenUnsatisfiable != "DoNotSchedule" {
			continue
		}
		domain, ok := n.Labels[c.TopologyKey]
		if !ok || s.exhausted() {
			return false
		}
		counts, fewest := s.countByDomain(p, c), 0
		if len(counts) >= c.MinDomains {
			fewest = slices.Min(slices.Collect(maps.Values(counts)))
		}
		if c.selects(p, p) {
			counts[domain]++
		}
		if counts[domain]-fewest > c.MaxSkew {
			return false
		}
	}
	return true
}

// countByDomain counts the pods that a constraint of p selects, in each domain that p could use.
func (s scheduler) countByDomain(p *pod, c spreadConstraint) map[string]int {
	counts := map[string]int{}
	for i := range s.nodes {
		n := &s.nodes[i]
		*s.effort += 1 + len(n.pods)
		domain, ok := n.Labels[c.TopologyKey]
		if !ok || !p.selects(n) || c.NodeTaintsPolicy == "Honor" && !p.tolerates(n) {
			continue
		}
		count := counts[domain]
		for _, other := range n.pods {
			if c.selects(p, other) {
				count++
			}
		}
		counts[domain] = count
	}
	return counts
}
