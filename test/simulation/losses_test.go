package simulation

import (
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

func (l *ledger) announce(preview *model.ChangePreview) {
	for _, loss := range preview.Losses {
		for _, object := range loss.Objects {
			l.announced = append(l.announced, object.ID)
		}
	}
}

// checkLosses looks for a deletion that protection should have refused, or that no preview has named.
func checkLosses(w *world) {
	cl := w.cluster()
	switch {
	case cl == nil:
		return
	case cl.State == model.ClusterPendingDelete && cl.DeletionProtection:
		fail(ruleLoss, "a protected cluster is being deleted")
	case cl.State == model.ClusterPendingDelete:
		checkPrimaryGoesLast(w, cl)
		return
	case w.harmed || w.delayed:
		return
	}

	for _, n := range w.nodes {
		isGoing := n.proven && n.vm.Deleting && !n.deleted
		if isGoing && !slices.Contains(w.announced, n.vm.ID) && !joinedDuringATask(w, n) {
			fail(ruleLoss, "%s is deleted, although no preview has named it", n.name())
		}
	}
}

// checkPrimaryGoesLast looks for a server that could take over after the disk with the newest data has been chosen.
func checkPrimaryGoesLast(w *world, cl *model.Cluster) {
	hasNewest := func(n *node) bool { return slices.Contains(cl.Undo.Newest, n.volume()) }
	isGoing := slices.ContainsFunc(w.existing(), func(n *node) bool { return hasNewest(n) && n.vm.Deleting && n.wanted })
	if isGoing && slices.ContainsFunc(w.existing(), func(n *node) bool { return !hasNewest(n) }) {
		fail(ruleLoss, "the node with the newest data is deleted before another")
	}
}

// joinedDuringATask reports whether a node is younger than a request that is still running, whose preview could not know it.
func joinedDuringATask(w *world, n *node) bool {
	return slices.ContainsFunc(openTasks(w), func(t *model.Task) bool { return t.ID < n.vm.ID }) // ids grow with time
}

// checkLastBackup is called when a task has succeeded.
func checkLastBackup(w *world, a accepted) {
	if a.task.Operation != model.OpDeleteCluster && a.task.Operation != model.OpRestore {
		return
	}

	all, _, err := store.ClusterBackups.List(w.store, store.Query{})
	check(err)
	isSaved := slices.ContainsFunc(all, func(b *model.ClusterBackup) bool {
		return b.Precedes != "" && b.State == model.StateReady && w.saved[b.ID].includes(a.acknowledged)
	})
	if hasBackups := w.profile.clusterType != "SWARM"; hasBackups && a.wasSettled && !w.harmed && !w.delayed && !isSaved {
		fail(ruleLoss, "no last backup has the writes from before %q", a.line)
	}
}

// checkUndo restores a deleted cluster, whatever it was doing at its deletion. The rule for data then holds again.
func checkUndo(w *world) {
	kept, err := store.Remains.Get(w.store, w.clusterID)
	if err != nil {
		return
	}

	hasGivenUp := kept.Cluster.Restore != nil || kept.Cluster.Recovery != nil || w.destroyed
	if hasGivenUp || kept.Undo.Newest == nil {
		w.acknowledged = nil
	}

	task, err := w.Deleted.Restore(context.Background(), w.clusterID, model.DeletedRestoreSpec{})
	if err != nil {
		fail(ruleLoss, "the deletion cannot be undone: %v", err)
	}

	w.clusterID, w.voters, w.primary = task.Entity.ID, nil, nil
	w.accepted = []accepted{{line: "pleiad deleted restore db", task: task}}
	w.move(func() {})
	if w.wait(patience, isSettled); !isSettled(w) && !setsBadSetting(w) {
		fail(ruleProgress, "the restored cluster does not settle:\n%s", describe(w))
	}
	audit(w)
}

func setsBadSetting(w *world) bool {
	return w.profile.setting != "" && w.cluster().Settings[w.profile.setting] == w.profile.badValue()
}
