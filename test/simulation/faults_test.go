package simulation

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

const (
	// noticeWithin is how long Pleiad may act as if a fault had not happened.
	noticeWithin = 90 * time.Second
	// harmlessDelay is how long a step can be held before that is a fault.
	harmlessDelay = 40 * time.Second
)

// holds are the points at which nodes can be held: any boot, a later boot, the start of their program, and the verbs of steps.
var holds = []string{"boot", "reboot", "start", "join", "drain", "demote", "leave", "remove", "settings", "save", "load", "action",
	"rehearse", "convert"}

// dataHolds are those of backups and restores of data: their calls to nodes, their calls to hosts, and restic on the server.
var dataHolds = []string{"call", "host", "restic"}

// faults is what a script has done to the cluster.
type faults struct {
	held    map[string]bool
	heldFor time.Duration
	// refusesStarts makes the hosts fail to start VMs. dying ends the server after its next write.
	refusesStarts, dying bool
	// harmed is set once something has broken, and delayed once something has taken long enough to fail.
	harmed, delayed bool
	lastFault       time.Time
	// upgraded is set once the reasons of disruptions have been lost.
	upgraded bool
}

func (w *world) onHostCall(ctx context.Context, call sim.Call, moment sim.Moment) error {
	if w.refusesStarts && call.Op == "StartVM" && moment == sim.Before {
		w.harm()
		return model.Errorf(model.CodeHypervisorError, "the VM cannot start")
	}
	if moment == sim.Before && call.Op != "Connect" { // other reconcilers would wait for the session
		return pause(ctx, w, "host")
	}
	return nil
}

// harm records a fault, and the nodes that it hits.
func (w *world) harm(nodes ...*node) {
	w.harmed, w.lastFault = true, w.now
	for _, n := range nodes {
		n.harmed = true
	}
}

// noteDelay counts the time for which steps are held. A step that was held may be based on what Pleiad knew before a fault.
func (w *world) noteDelay(d time.Duration) {
	if len(w.held) == 0 {
		return
	}

	w.heldFor += d
	w.delayed = w.delayed || w.heldFor > harmlessDelay
	if w.harmed || w.delayed {
		w.lastFault = w.now
	}
}

func (w *world) faultIsRecent() bool { return w.now.Sub(w.lastFault) < noticeWithin }

// vanish deletes a VM behind Pleiad's back. Its data disk stays.
func vanish(w *world, n *node) {
	w.harm(n)
	w.fleet.Host(n.vm.Host).Remove(n.vm.Instance())
	delete(w.data, n.vm.ID)
	if !isStored(w, w.acknowledged) {
		w.acknowledged, w.destroyed = nil, true
	}
}

func crashHost(w *world, name string) {
	w.harm()
	w.fleet.Host(name).Crash()
	for _, n := range w.nodes {
		if n.vm.Host == name {
			w.harm(n)
		}
	}
}

// upgradeServer starts a server on what v0.6.0 would have stored.
func upgradeServer(w *world) {
	must(w.store.Update(context.Background(), "", func(tx *store.Tx) error {
		cl, err := store.Clusters.Get(tx, w.clusterID)
		if err != nil {
			return store.IgnoreNotFound(err)
		}

		isAction := func(d model.Disruption) bool { return d.Operation == model.OpRunAction }
		if cl.Action != nil && cl.Disruptions.First(isAction) == nil { // that release had no action that waits for its turn
			return nil
		}

		cl.Disruptions, cl.NodesToEvacuate = nil, nil
		return store.Clusters.Put(tx, cl)
	}))

	w.upgraded, w.lastFault = true, w.now
	w.startServer()
}

// release ends the named holds, or else all.
func (w *world) release(names ...string) {
	maps.DeleteFunc(w.held, func(name string, _ bool) bool { return len(names) == 0 || slices.Contains(names, name) })
	if len(w.held) == 0 {
		w.heldFor = 0
	}
}

// heal ends all faults that can end.
func heal(w *world) {
	w.release()
	w.refusesStarts, w.dying = false, false
	for _, name := range hosts {
		w.fleet.Host(name).SetDown(false)
	}
	for _, n := range w.nodes {
		n.crashing = false
	}
}
