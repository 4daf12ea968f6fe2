package sets

import (
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/applied"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// leftOut returns an item for each object that must be pruned, because it has left the files.
func (p *planner) leftOut(ctx context.Context, items []*item) (pruned []*item) {
	records, _, err := applied.Records.List(p.view.Store, store.Query{Index: "set", Value: p.set.Name})
	if err != nil {
		p.failure = err
		return nil
	}
	described := map[string]bool{}
	for _, it := range items {
		described[it.document.Key().Folded()] = true
	}
	// Two teams may choose the same name, and an administrator could then prune the objects of both.
	isOurs := func(r *applied.Record) bool { return described[r.ID] || r.User == tasks.UserOf(ctx) }
	switch {
	case len(p.set.Documents) == 0 && p.set.Mode == model.ModePrune:
		p.report(&p.plan.Problems, &item{}, model.Errorf(model.CodeInvalidEntity, "the files describe no object, so nothing is pruned").
			WithAction("check that these are the right files"))
		return nil
	case len(records) > 0 && !slices.ContainsFunc(records, isOurs):
		p.report(&p.plan.Problems, &item{}, model.Errorf(model.CodeNameTaken, "other users have applied a set %s that shares no object with these files", p.set.Name).
			WithAction("give yours another name, or apply all files of that set together"))
		return nil
	case p.set.Mode != model.ModePrune:
		return nil
	}
	for _, r := range records {
		if !described[r.ID] && seesRecord(p.view, r) {
			pruned = append(pruned, p.prune(r)...)
		}
	}
	return pruned
}

// prune deletes only the very object that the set has created, and not one that has its name now.
func (p *planner) prune(r *applied.Record) []*item {
	d, err := r.Decode()
	if err != nil {
		p.failure = err
		return nil
	}
	it := &item{ObjectChange: model.ObjectChange{Object: d.Key().String(), Current: r.Document}, document: d, leaves: true}
	if t, err := locate(p.view, d, ""); err != nil || t.record.Creator != p.set.Name {
		it.Action = model.ActionRelease
	}
	return []*item{it}
}

// forget releases an object from whichever set has applied it. A user who may not see the record learns nothing of it.
func (p *planner) forget(it *item) error {
	switch r := recordOf(p.view.Store, it.document.Key()); {
	case r.ID == "":
	case managesRecord(p.view, &r):
		it.Action = model.ActionRelease
	case seesRecord(p.view, &r):
		return p.view.Require(policy.Change, r.Object)
	}
	return nil
}
