package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// patience is how long an operator waits for the cluster before they act.
const patience = time.Hour

// finish ends the faults, and applies the rules that hold afterwards.
func finish(w *world) {
	heal(w)
	reopenHosts(w)
	w.wait(patience, isSettled)

	// After a fault, an operator does what the cluster's conditions advise.
	advice := []string{"cluster resume db", "cluster recover db", "cluster resume db", "cluster recover db --backup newest", "cluster resume db"}
	for _, command := range advice {
		if (w.harmed || w.delayed) && !isSettled(w) && follow(w, "pleiad "+command) == nil {
			w.wait(patience, isSettled)
		}
	}

	if !isSettled(w) && isBeyondRepair(w) {
		_ = send(w, "pleiad cluster unprotect db")
		_ = send(w, "pleiad cluster delete db") // it may be under way
		w.wait(patience, isSettled)
	}
	if !isSettled(w) { // a volume that has lost its node or its claim stays on its host
		reopenHosts(w)
		w.wait(patience, isSettled)
	}
	if !isSettled(w) {
		fail(ruleProgress, "the cluster does not settle:\n%s", describe(w))
	}

	checkOutcomes(w)
	audit(w)
	checkUndo(w)
}

// follow sends a request. If its refusal advises a smaller control plane instead, it sends that.
func follow(w *world, line string) error {
	const shrink = "pleiad cluster resize db --control-plane 1"

	err := send(w, line)
	if err != nil && strings.Contains(model.AsError(err).Action, shrink) {
		return send(w, shrink)
	}

	return err
}

// reopenHosts cancels evacuations that leave too little room, or that wait for a disk which was set aside.
func reopenHosts(w *world) {
	w.wait(10*time.Minute, isSettled)
	for _, name := range hosts {
		if h := must(store.Hosts.Get(w.store, w.in.ids[name])); h.State != model.HostReady && !mustLeave(w, name) {
			check(send(w, "pleiad host exit-maintenance "+name))
		}
	}
}

// mustLeave reports whether an evacuation has yet to move a node, and has room for it.
func mustLeave(w *world, host string) bool {
	hasRoom := slices.ContainsFunc(hosts, func(name string) bool {
		return must(store.Hosts.Get(w.store, w.in.ids[name])).State == model.HostReady
	})
	return hasRoom && slices.ContainsFunc(w.existing(), func(n *node) bool { return n.vm.Host == host })
}

// isBeyondRepair reports whether faults have taken a majority of the voters for good, and there is no backup.
func isBeyondRepair(w *world) bool {
	lost := 0
	for _, n := range w.voters {
		if n.harmed && n.hasVanished() && n.volume() == n.vm.ID {
			lost++
		}
	}
	return w.newestBackup() == "" && (w.destroyed || lost > 0 && 2*lost >= len(w.voters))
}

// isSettled reports whether no task runs, and the cluster is deleted or has exactly the wanted nodes, which all serve.
func isSettled(w *world) bool {
	cl := w.cluster()
	if isBusy := len(openTasks(w)) > 0 || hasDataWork(w); isBusy || cl == nil {
		return !isBusy
	}

	isAmiss := func(n *node) bool { return !n.wanted || !n.serves() }
	isIdle := cl.State == model.ClusterReady && len(w.Observer.Observe(cl).Operations) == 0 && w.app.isSettled()
	return isIdle && len(w.voters) == cl.ControlPlane.Count && !slices.ContainsFunc(w.existing(), isAmiss)
}

// checkOutcomes compares the cluster with the last request of each sort.
func checkOutcomes(w *world) {
	cl := w.cluster()
	if cl == nil {
		return
	}

	checkDropped(w)
	if size, ok := lastCompleted(w, "pleiad cluster resize db --control-plane"); ok && size != strconv.Itoa(cl.ControlPlane.Count) {
		fail(ruleOutcome, "got %d control plane nodes, want %s", cl.ControlPlane.Count, size)
	}
	if version, ok := lastCompleted(w, "pleiad cluster upgrade db --skip-checks --image-id"); ok && !hasChecked(w) {
		if slices.ContainsFunc(w.existing(), func(n *node) bool { return n.vm.SourceImageID != w.imageID(version) }) {
			fail(ruleOutcome, "got a node of another image, want %s", version)
		}
	}

	want := ""
	for _, a := range w.accepted {
		if value, ok := strings.CutPrefix(a.line, "pleiad cluster update db --set "+w.profile.setting+"="); ok && hasChanged(a.task) {
			want = value
		}
	}
	got := cl.Settings[w.profile.setting]
	if got != want && slices.Contains(w.profile.values, got) && !w.harmed && !w.delayed {
		fail(ruleOutcome, "got %s=%s, want %s", w.profile.setting, got, cmp.Or(want, "the default"))
	}
}

// hasChanged is false for an update that has failed, or that has found the values that it asks for.
func hasChanged(t *model.Task) bool {
	return t.State == model.TaskCompleted && t.Steps[0].Options != nil
}

// hasChecked reports whether a check may have started an upgrade of its own.
func hasChecked(w *world) bool {
	return slices.ContainsFunc(w.accepted, func(a accepted) bool { return a.task.Operation == model.OpCheckUpgrade })
}

// lastCompleted returns the argument of the last request with a command, if that has succeeded.
func lastCompleted(w *world, command string) (string, bool) {
	for _, a := range slices.Backward(w.accepted) {
		if args, ok := strings.CutPrefix(a.line, command); ok {
			return strings.Fields(args)[0], a.task.State == model.TaskCompleted
		}
	}
	return "", false
}

// auditor turns the complaints of an audit into a violation.
type auditor struct{ testing.TB }

func (auditor) Error(args ...any) { fail(ruleAudit, "%s", fmt.Sprint(args...)) }

func audit(w *world) {
	w.wait(time.Minute, nil)

	audited := &controltest.World{T: auditor{w.in.T}, Store: w.store}
	audited.Audit()
	auditBackups(w)
	if open := audited.Unfinished(); open != "" {
		fail(ruleAudit, "tasks that no user has started are still open: %s", open)
	}
}

// describe shows the cluster as Pleiad sees it, and its nodes as they are.
func describe(w *world) string {
	var b strings.Builder
	if cl := w.cluster(); cl != nil {
		fmt.Fprintln(&b, cl.State, cl.ErrorReason)
		for _, c := range cl.Conditions {
			if c.Status != "True" || strings.Contains(c.Message, "; ") {
				fmt.Fprintf(&b, "%s %s: %s\n", c.Type, c.Status, c.Message)
			}
		}
	}

	if cl := w.cluster(); cl != nil {
		fmt.Fprintf(&b, "%+v\n", cl.Disruptions)
	}
	for _, t := range all(w, store.Tasks) {
		if !t.State.Finished() {
			fmt.Fprintln(&b, controltest.Describe(t))
		}
	}
	if w.app.claims > 0 {
		fmt.Fprintf(&b, "the application: %+v, runs %t, frozen %t\n", w.app.objects, w.app.runs(), w.app.frozen)
	}
	for _, d := range all(w, store.Disks) {
		fmt.Fprintf(&b, "disk %s (%s) on %s: %s, of %q, held by %q\n", d.Name, d.VolumeID(), d.Host, d.State, d.ClusterName, d.HeldBy)
	}
	for _, n := range w.existing() {
		fmt.Fprintf(&b, "%s on %s: %s, wanted %t, boot %d, votes %t, %+v\n",
			n.name(), n.vm.Host, n.vm.State, n.wanted, n.boot, slices.Contains(w.voters, n), n.program)
	}
	return b.String()
}
