package simulation

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Names of the rules. A script shrinks only to one that breaks the same rule.
const (
	ruleData      = "data"
	ruleContents  = "contents"
	ruleQuorum    = "quorum"
	ruleSuccessor = "successor"
	ruleReason    = "reason"
	ruleRefusal   = "refusal"
	ruleShards    = "shards"
	ruleTask      = "task"
	ruleProgress  = "progress"
	ruleOutcome   = "outcome"
	ruleLoss      = "loss"
	ruleKeys      = "keys"
	ruleAudit     = "audit"
	rulePanic     = "panic"
)

// violation is a broken rule. It ends the run.
type violation struct{ rule, text string }

func fail(rule, format string, args ...any) { panic(&violation{rule, fmt.Sprintf(format, args...)}) }

// ledger is what users have asked for.
type ledger struct {
	accepted []accepted
	// destroyed is set if a fault has taken the last copy of a write.
	destroyed bool
	// announced has the ids of the objects whose loss a preview has named.
	announced []string
}

// accepted is a request that has a task.
type accepted struct {
	line string
	// task is the last record that the store had.
	task *model.Task
	// acknowledged and wasSettled describe the cluster at the time of the request.
	acknowledged *write
	wasSettled   bool
}

func openTasks(w *world) (open []*model.Task) {
	for _, a := range w.accepted {
		if !a.task.State.Finished() {
			open = append(open, a.task)
		}
	}
	return open
}

// discardsData reports whether a user has given up the cluster's present data.
func discardsData(w *world) bool {
	cl := w.cluster()
	return cl == nil || cl.State == model.ClusterPendingDelete || cl.Restore != nil || cl.Recovery != nil
}

// isStored reports whether a disk that exists has a write.
func isStored(w *world, entry *write) bool {
	for id, log := range w.data {
		if d, err := store.Disks.Get(w.store, id); err == nil && !d.Deleting && log.includes(entry) {
			return true
		}
	}
	return entry == nil || slices.ContainsFunc(w.nodes, func(n *node) bool {
		return w.data[n.vm.ID].includes(entry) && !n.hasVanished()
	})
}

// checkMove applies the rules that hold after each move.
func checkMove(w *world, before quorum) {
	checkTasks(w)
	checkLosses(w)
	if discardsData(w) {
		return
	}

	if w.primary != nil && !w.data[w.primary.volume()].includes(w.acknowledged) {
		fail(ruleData, "%s serves without an acknowledged write", w.primary.name())
	}
	if w.primary == nil && !isStored(w, w.acknowledged) {
		fail(ruleData, "no disk has the last acknowledged write")
	}

	checkReasons(w)
	checkFormat(w)
	checkKeys(w)
	checkShares(w)

	after := w.quorum()
	founding := after.voters > before.voters
	if before.voters >= 3 && before.holds() && !after.holds() && !founding && !w.faultIsRecent() {
		fail(ruleQuorum, "%d of %d voters worked, and now %d of %d do", before.working, before.voters, after.working, after.voters)
	}
}

// checkFormat looks for converted data that Pleiad takes for unconverted, or the other way round.
func checkFormat(w *world) {
	cl := w.cluster()
	if w.profile.name != "postgresql" || w.primary == nil {
		return
	}

	isConverted := w.data[w.primary.volume()].isConverted()
	if isConverted != (cl.Version == nextMajor) && !cl.Conversion.Is(model.ConversionConverting) {
		fail(ruleData, "the cluster has version %s, but its data has another", cl.Version)
	}
	if isConverted && cl.ImageID != w.imageID(nextMajor) {
		fail(ruleData, "the cluster's image cannot read its data")
	}

	b, err := store.ClusterBackups.Get(w.store, w.newestBackup())
	if err == nil && w.saved[b.ID].isConverted() != (b.Version == nextMajor) {
		fail(ruleData, "backup %s has version %s, but its data has another", b.Name, b.Version)
	}
}

// checkReasons looks for a node that is down although nothing has failed, and for a reason that users do not see.
func checkReasons(w *world) {
	cl := w.cluster()
	for _, n := range w.nodes {
		departure := cl.Disruptions.Departure(n.vm.ID)
		n.released = n.released || departure.Granted() && departure.Successor == ""
		n.mayReturn = n.mayReturn || departure.Granted() && !n.isControl()

		isDown := n.proven && !n.deleted && !n.vm.Deleting && !n.works()
		isExplained := departure != nil || cl.Disruptions.Interruption(n.vm.ID) != nil || n.released || n.mayReturn
		if isDown && !isExplained && !w.harmed && !w.delayed && !w.upgraded {
			fail(ruleReason, "%s is down without a reason:\n%s", n.name(), describe(w))
		}
	}

	if len(cl.Disruptions) == 0 {
		return
	}
	running := w.Observer.Observe(cl).Operations
	for _, d := range cl.Disruptions {
		if !slices.ContainsFunc(running, func(o model.ClusterOperation) bool { return slices.Contains(o.Nodes, d.Node) }) {
			fail(ruleReason, "%s, but the operations are %v", &d, running)
		}
	}
}

// checkDrain is called when a node loses its work.
func checkDrain(w *world, n *node) {
	heir := n.successor
	for heir != nil && !heir.wanted {
		heir = heir.successor
	}
	if heir == nil || n.wanted || n.released || n.harmed || !n.proven || !n.serves() || discardsData(w) {
		return
	}

	needsDisk := n.volume() != n.vm.ID
	switch {
	case heir != n.successor: // the first one may have been ready
	case !heir.registered:
		fail(ruleSuccessor, "%s is drained, although its successor %s has not booted", n.name(), heir.name())
	case !heir.installed && !needsDisk && !w.harmed:
		fail(ruleSuccessor, "%s is drained, although its successor %s has not joined", n.name(), heir.name())
	}
}

// checkTasks follows the users' tasks. Only a fault, a bad value or another request may make one fail.
func checkTasks(w *world) {
	for i, a := range w.accepted {
		if a.task.State.Finished() {
			continue
		}

		t := must(store.Tasks.Get(w.store, a.task.ID))
		w.accepted[i].task = t
		if t.State == model.TaskError && !w.harmed && !w.delayed && !isExcused(w, a.line, t) {
			fail(ruleTask, "%q has failed without a fault: %s", a.line, controltest.Describe(t))
		}
		if t.State == model.TaskCompleted {
			checkLastBackup(w, w.accepted[i])
			checkRestored(w, w.accepted[i])
		}
	}
}

func isExcused(w *world, line string, t *model.Task) bool {
	if setsBadValue(w, line) || t.Operation == model.OpCheckUpgrade || hasLostItsSource(w, t) {
		return true
	}
	return slices.ContainsFunc(t.Steps, func(s model.Step) bool {
		return len(s.Errors) > 0 && slices.Contains([]model.Code{model.CodeTaskCanceled, model.CodeConcurrentTask}, s.Errors[0].Code)
	})
}

// hasLostItsSource reports whether a user has taken from a backup or a restore of data what it needs: the claim, the cluster, or a backup.
func hasLostItsSource(w *world, t *model.Task) bool {
	takers := []string{"DELETE_DATA_BACKUP"}
	if w.app.claims > 0 {
		takers = append(takers, model.OpRestore, model.OpDeleteCluster)
	}

	takes := func(a accepted) bool {
		return slices.Contains(takers, a.task.Operation) && (a.task.ID > t.ID || !a.task.State.Finished())
	}
	isData := t.Operation == model.OpBackUpData || t.Operation == model.OpRestoreData

	return isData && (w.app.claims > 1 || slices.ContainsFunc(w.accepted, takes))
}

func setsBadValue(w *world, line string) bool {
	return strings.HasSuffix(line, w.profile.setting+"="+w.profile.badValue())
}
