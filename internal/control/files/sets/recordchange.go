package sets

import (
	"cmp"
	"fmt"

	"github.com/pleiad/pleiad/internal/control/base/applied"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// adopts reports whether an existing object becomes one that the set has created. That lets --prune delete it,
// so it takes the right to delete.
func (p *planner) adopts(it *item, t *target) bool {
	isOurs := t.record.Creator == p.set.Name
	return p.set.Adopt && !it.leaves && t.Exists() && !isOurs && p.view.May(policy.Delete, t.Entity)
}

// noteRecord says how an apply changes what the set remembers of an existing object.
func (p *planner) noteRecord(it *item, t *target) {
	it.Record, it.DecidesDeletion = nil, false
	isRecorded := it.Action == model.ActionTrack || it.Action == model.ActionUpdate
	if !isRecorded || p.set.Mode == model.ModeCompare {
		return
	}

	it.Record = deletionChanges(t.record, it.document)
	if it.Adopts {
		it.Record = append(it.Record, "the set adopts it, so --prune deletes it once it has left the files")
	}
	it.DecidesDeletion = len(it.Record) > 0

	was, unless := t.record, ""
	if was.Creator != p.set.Name && !it.Adopts {
		unless = ", which will not prune it without --adopt"
	}

	switch {
	case was.Set == "":
		it.Record = append(it.Record, "it joins the set "+p.set.Name+unless)
	case was.Set != p.set.Name:
		it.Record = append(it.Record, fmt.Sprintf("it moves from the set %s to the set %s%s", was.Set, p.set.Name, unless))
	case was.Origin.File != it.Origin.File && was.Origin.File != "" && it.Origin.File != "":
		it.Record = append(it.Record, fmt.Sprintf("its document moves from %s to %s", was.Origin.File, it.Origin.File))
	case was.Document != it.public && it.Action == model.ActionTrack && !it.DecidesDeletion:
		it.Record = append(it.Record, "its document has changed, without an effect on it")
	}
}

// deletionChanges compares the fields of a document that only a later deletion reads.
func deletionChanges(was applied.Record, d manifest.Document) (changes []string) {
	wanted, isCluster := d.(*manifest.Cluster)
	if !isCluster {
		return nil
	}

	earlier, _ := was.Decode() // without a record, the defaults apply
	before, _ := earlier.(*manifest.Cluster)
	before = cmp.Or(before, &manifest.Cluster{})

	if before.DeleteVolumes != wanted.DeleteVolumes {
		changes = append(changes, fmt.Sprintf("deleteVolumes: %t -> %t", before.DeleteVolumes, wanted.DeleteVolumes))
	}
	if before.SkipLastBackup != wanted.SkipLastBackup {
		changes = append(changes, fmt.Sprintf("skipLastBackup: %t -> %t", before.SkipLastBackup, wanted.SkipLastBackup))
	}
	return changes
}

// noteLeftover lists an object that the set has created, and that its files no longer name.
func (p *planner) noteLeftover(r *applied.Record) {
	d, err := r.Decode()
	if err != nil {
		p.failure = err
		return
	}

	if t, err := locate(p.view, d, ""); err == nil && t.record.Creator == p.set.Name {
		p.plan.Leftovers = append(p.plan.Leftovers, d.Key().String())
	}
}
