package simulation

import (
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// The control plane of each kind is modeled as a replicated log. A new node votes once it has copied the data. A
// majority of the voters elects the one with the latest write, and a write is acknowledged once all working voters have it.

// write is the last entry of a log. Numbers grow with time, in all logs together.
type write struct {
	previous *write
	number   int
	// converted is set if the log has the format of nextMajor.
	converted bool
}

func (log *write) isConverted() bool { return log != nil && log.converted }

// includes reports whether a log, which may be empty, has an entry.
func (log *write) includes(entry *write) bool {
	for entry != nil && log != nil && log.number > entry.number {
		log = log.previous
	}
	return entry == nil || log == entry
}

func (log *write) latest() int {
	if log == nil {
		return 0
	}
	return log.number
}

// software is the state of the cluster's own programs.
type software struct {
	voters  []*node
	primary *node
	// data is by the id of a data disk, or of a VM that has none. saved is by the id of a backup.
	data, saved map[string]*write
	// shares has the ids of the disks with a share of sharded data.
	shares map[string]bool
	// acknowledged is the last write that a client was told is safe.
	acknowledged *write
	writes       int
	// events counts the changes that the store does not show.
	events   int
	followed store.Revision
}

// program is the state of the software on one node.
type program struct {
	// installed is set from the time that the node founds or joins until it leaves.
	installed bool
	// starting is set from a boot or a restart until the program has loaded its data.
	starting bool
	// copying is set while a node that has joined has no vote yet.
	copying bool
	// crashing is a fault, and misconfigured the effect of a bad setting.
	crashing, misconfigured bool
	// harmed is set once a fault has hit the node, and proven once a step has found that it serves.
	harmed, proven bool
	// released is set once a resize has let the node go. It may still leave if that resize is canceled.
	released bool
	// mayReturn is the same for a worker that a successor replaces. It joins again if the replacement is canceled.
	mayReturn bool
}

func (n *node) isControl() bool { return n.vm.Pool == "" }

func (n *node) hasVanished() bool { return !n.w.fleet.Host(n.vm.Host).Has(n.vm.Instance()) }

// volume returns the key of the node's data.
func (n *node) volume() string {
	for _, d := range n.vm.AttachedDisks {
		if d.Kind == model.FlavorPersistentDisk && !n.w.profile.isKubernetes() { // those are volumes
			return d.ID
		}
	}
	return n.vm.ID
}

func (n *node) works() bool {
	return n.boot != 0 && n.installed && !n.starting && !n.crashing && !n.misconfigured
}

// serves reports whether clients can use the node.
func (n *node) serves() bool {
	return n.works() && n.w.primary != nil && (!n.isControl() || slices.Contains(n.w.voters, n))
}

// startProgram ends the start of a program, if it can.
func (n *node) startProgram() {
	w := n.w
	if !n.starting || !n.installed || n.crashing || w.held["start"] || n.copying && w.primary == nil {
		return
	}

	if n.copying && n.isControl() {
		w.voters = append(w.voters, n)
	}
	if n.copying {
		w.data[n.volume()] = w.data[w.primary.volume()]
	}
	n.starting, n.copying = false, false
	w.events++
}

// quorum counts the voters, and those that work.
type quorum struct{ voters, working int }

func (q quorum) holds() bool { return 2*q.working > q.voters }

func (w *world) quorum() quorum {
	q := quorum{voters: len(w.voters)}
	for _, n := range w.voters {
		if n.works() {
			q.working++
		}
	}

	if w.profile.leaderless {
		return quorum{voters: 1, working: min(q.working, 1)}
	}
	return q
}

// elect keeps the primary while it works and has a quorum. The other voters then catch up with it.
func (w *world) elect() {
	if !w.quorum().holds() {
		w.primary = nil
		return
	}

	if w.primary == nil || !w.primary.serves() {
		working := slices.DeleteFunc(slices.Clone(w.voters), func(n *node) bool { return !n.works() })
		w.primary = slices.MaxFunc(working, func(a, b *node) int { return w.data[a.volume()].latest() - w.data[b.volume()].latest() })
	}
	if w.profile.sharded {
		w.data[w.primary.volume()] = w.acknowledged
	}

	for _, n := range w.voters {
		if n.works() {
			w.data[n.volume()] = w.data[w.primary.volume()]
		}
	}
}

// write is a client that keeps writing.
func (w *world) write() {
	if w.primary != nil && !discardsData(w) {
		w.acknowledged = w.extend(w.primary, w.data[w.primary.volume()])
	}
}

// extend gives a node a log with one more entry.
func (w *world) extend(n *node, log *write) *write {
	w.writes++
	w.data[n.volume()] = &write{previous: log, number: w.writes, converted: log.isConverted()}
	return w.data[n.volume()]
}

func (w *world) dropVoters(match func(*node) bool) { w.voters = slices.DeleteFunc(w.voters, match) }

// see returns the output of an observation.
func (n *node) see(observation string) string {
	w := n.w
	switch observation {
	case "self":
		if !w.profile.isKubernetes() && !n.serves() {
			return "unready"
		}
		if !n.isControl() && n.installed && !n.works() {
			return "stopped kubelet"
		}
	case "api":
		if !n.serves() {
			return "fails"
		}
	case "endpoint":
		if w.primary == nil {
			return "fails"
		}
	case "down", "not-ready":
		return strings.Join(w.downNodes(), "\n")
	case "duty":
		return n.duty()
	}
	return ""
}

func (n *node) duty() string {
	switch {
	case n == n.w.primary:
		return model.DutyPrimary
	case n.serves():
		return "standby"
	}
	return ""
}

// downNodes returns the names of the nodes that the cluster misses.
func (w *world) downNodes() (names []string) {
	for _, n := range w.nodes {
		if !n.deleted && n.installed && (n.boot == 0 || n.crashing) {
			names = append(names, n.name())
		}

		hasLostItsNode := w.profile.isKubernetes() && !n.isControl() && n.proven && !n.installed
		if n.wanted && hasLostItsNode {
			names = append(names, n.name()+" missing")
		}
	}
	return names
}
