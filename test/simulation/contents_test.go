package simulation

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/control/cluster/databackups"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// A volume, a persistent disk and the root disk of a VM each hold a log. The simulated host has the number of its last
// entry, and copies that with the disk. So the rules see what a guest would find, whatever the records say.

// logs are by the id that their owner knows, which stays the same through a restore in place.
type logs map[string]*write

// contents is the truth about volumes, disks and VMs.
type contents struct {
	// entries are by their number, and snapshots by their id.
	entries, snapshots map[string]*write
	// written has the last write of each owner. replaced marks those that a restore has set, until the owner reads them.
	written  logs
	replaced map[string]bool
	// promised has what was written before each backup or restore began, by its id.
	promised map[string]logs
	// checked has the backups and the parts of restores that the rules have seen complete.
	checked map[string]bool
}

func newContents() contents {
	return contents{
		entries: logs{}, snapshots: logs{}, written: logs{},
		replaced: map[string]bool{}, promised: map[string]logs{}, checked: map[string]bool{},
	}
}

// writeTo checks what a guest finds on a disk, and adds an entry. It reports whether the guest has the disk.
func writeTo(w *world, owner string, v *model.VM, path string) bool {
	var found *write
	w.writes++
	entry := &write{number: w.writes}

	isMounted := sim.Edit(w.fleet.Host(v.Host), v.Instance(), path, func(data string) string {
		found = w.entries[data]
		return strconv.Itoa(entry.number)
	})
	if !isMounted {
		return false
	}

	switch want := w.written[owner]; {
	case found != want && w.replaced[owner]:
		fail(ruleContents, "%s finds write %d at %q after a restore, want %d from the backup", v.Name, found.latest(), path, want.latest())
	case found != want:
		fail(ruleContents, "%s finds write %d at %q, want %d", v.Name, found.latest(), path, want.latest())
	}

	entry.previous = found
	w.entries[strconv.Itoa(entry.number)], w.written[owner], w.replaced[owner] = entry, entry, false

	return true
}

// ownerOf returns the key of a disk's or a VM's log.
func ownerOf(w *world, id string) string {
	if d, err := store.Disks.Get(w.store, id); err == nil {
		return d.VolumeID()
	}
	if v, err := store.VMs.Get(w.store, id); err == nil {
		return v.Identity()
	}

	return id
}

// writeInVM is the guest of the standalone VM.
func writeInVM(w *world) {
	v := standalone(w)
	if v == nil || w.fleet.Boot(v.Host, v.Instance()) == 0 {
		return
	}

	writeTo(w, v.Identity(), v, "")
	for _, d := range v.AttachedDisks {
		if d.Kind == model.FlavorPersistentDisk {
			writeTo(w, ownerOf(w, d.ID), v, d.Path)
		}
	}
}

func all[T any](w *world, of *store.Collection[T]) []*T {
	found, _, err := of.List(w.store, store.Query{})
	check(err)

	return found
}

// checkContents follows the backups and restores of data. It is called after each move that has changed the store.
func checkContents(w *world) {
	for _, b := range all(w, store.DataBackups) {
		promise(w, b.ID)
		if !databackups.IsRunning(b) && !w.checked[b.ID] {
			checkBackup(w, b)
		}
	}

	for _, r := range all(w, store.DataRestores) {
		promise(w, r.ID)
		for _, p := range r.Parts {
			if isFetched := p.FilledID > r.ID; p.Done && isFetched { // ids grow with time
				noteReplacement(w, r, ownerOf(w, cmp.Or(p.Replaces, p.FilledID)), p.BackupPart, p.Replaces != "")
			}
		}

		if b, err := store.DataBackups.Get(w.store, r.BackupID); err == nil && r.VMID != "" && r.Replacing {
			noteReplacement(w, r, ownerOf(w, r.VMID), b.Parts[0], !r.NewVM)
		}
	}
}

func promise(w *world, id string) {
	if w.promised[id] == nil {
		w.promised[id] = maps.Clone(w.written)
	}
}

func checkBackup(w *world, b *model.DataBackup) {
	w.checked[b.ID] = true
	for _, p := range b.Saved() {
		if got, want := w.snapshots[p.Snapshot], w.promised[b.ID][ownerOf(w, p.DiskID)]; !got.includes(want) {
			fail(ruleContents, "backup %s has write %d of %s, want one that includes %d", b.Name, got.latest(), p.Name, want.latest())
		}
	}
}

// noteReplacement is called once a restore has given an owner the contents of a backup. inPlace is set if it had others.
func noteReplacement(w *world, r *model.DataRestore, owner string, part model.BackupPart, inPlace bool) {
	if w.checked[r.ID+owner] {
		return
	}
	w.checked[r.ID+owner], w.checked[r.ID] = true, true

	asked := func(a accepted) bool { return strings.HasSuffix(a.line, "--replace-volumes") }
	if inPlace && r.FollowsCluster && !slices.ContainsFunc(w.accepted, asked) {
		fail(ruleContents, "the restore of the cluster replaces %s, although nobody has asked for that", part.Name)
	}
	if lost := w.promised[r.ID][owner]; inPlace && !isRecoverable(w, lost) && !w.harmed && !w.delayed {
		fail(ruleLoss, "%s is replaced, and neither a backup nor a kept disk has its write %d", part.Name, lost.latest())
	}

	w.written[owner], w.replaced[owner] = w.snapshots[part.Snapshot], true
	for _, promised := range w.promised { // a backup that is running may save either contents
		delete(promised, owner)
	}
}

// isRecoverable reports whether a data backup has a write, or the replaced disk is kept.
func isRecoverable(w *world, entry *write) bool {
	hasEntry := func(p model.BackupPart) bool { return w.snapshots[p.Snapshot].includes(entry) }
	for _, b := range all(w, store.DataBackups) {
		if !databackups.IsRunning(b) && slices.ContainsFunc(b.Saved(), hasEntry) {
			return true
		}
	}

	return slices.ContainsFunc(all(w, store.Disks), func(d *model.Disk) bool { return d.Deleting && d.Undo.IsSet() })
}

// checkRestored is called when a task has succeeded.
func checkRestored(w *world, a accepted) {
	if a.task.Operation == model.OpRestoreData && !w.checked[a.task.ID] {
		fail(ruleOutcome, "%q has succeeded, but has restored nothing", a.line)
	}
}

// hasDataWork reports whether a backup or a restore of data runs, or has left something behind.
func hasDataWork(w *world) bool {
	isTaken := func(d *model.Disk) bool { return d.Scratch.JobID != "" || d.HeldBy != "" }

	return len(all(w, store.DataRestores)) > 0 || slices.ContainsFunc(all(w, store.DataBackups), databackups.IsRunning) ||
		slices.ContainsFunc(all(w, store.Disks), isTaken)
}

// auditBackups looks for a backup whose files are gone.
func auditBackups(w *world) {
	for _, b := range all(w, store.DataBackups) {
		if err := w.Repositories.Find(context.Background(), b); err != nil && !databackups.IsRunning(b) {
			fail(ruleAudit, "%v", err)
		}
	}
}
