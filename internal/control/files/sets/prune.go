package sets

import (
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/applied"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/files/objects"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// leftOut returns an item for each object that must be pruned, because it has left the files. It also gives the
// items of the documents their origin.
func (p *planner) leftOut(ctx context.Context, items []*item) (pruned []*item) {
	records, _, err := applied.Records.List(p.view.Store, store.Query{Index: "set", Value: p.set.Name})
	if err != nil {
		p.failure = err
		return nil
	}

	f := p.familyOf(tasks.UserOf(ctx), items, records)
	for _, it := range items {
		it.Origin.Family = f.id()
		if p.set.Layout != nil {
			it.Origin.File = p.set.Layout.Files[*it.Document]
		}
	}

	switch {
	case len(p.set.Documents) == 0 && p.set.Mode == model.ModePrune:
		p.report(&p.plan.Problems, &item{}, model.Errorf(model.CodeInvalidEntity, "the files describe no object, so nothing is pruned").
			WithAction("check that these are the right files"))
		return nil
	case p.isTaken(f, records):
		p.report(&p.plan.Problems, &item{}, model.Errorf(model.CodeNameTaken, "other users have applied a set %s that shares no object with these files", p.set.Name).
			WithAction("give yours another name, or apply all files of that set together"))
		return nil
	case p.set.Mode != model.ModePrune && p.set.Layout == nil: // Terraform plans one object of a set at a time
		return nil
	}

	strangers := 0
	for _, r := range records {
		switch {
		case f.described[r.ID] || !seesRecord(p.view, r):
		case f.has(r) && p.set.Mode != model.ModePrune:
			p.noteLeftover(r)
		case f.has(r):
			pruned = append(pruned, p.prune(r)...)
		default:
			strangers++
		}
	}

	if strangers > 0 && f.unnamed && p.set.Mode == model.ModePrune {
		p.report(&p.plan.Warnings, &item{}, model.Errorf(model.CodeNameTaken, "other files at the same path, which share no object with these, have applied %s; --prune leaves that alone",
			model.Count(strangers, "object")).WithAction("name each set in a document of kind Set, and delete by hand what you no longer need"))
	}
	return pruned
}

// isTaken reports whether only other users have applied a set of the same name, where the files would meet it.
// A tenant learns nothing of the sets of another.
func (p *planner) isTaken(f *family, records []*applied.Record) bool {
	isOperator := f.outsideTenants && p.view.May(policy.View, objects.System)
	met := slices.DeleteFunc(slices.Clone(records), func(r *applied.Record) bool { return !isOperator && !f.tenants[r.TenantID] })
	isOurs := func(r *applied.Record) bool { return f.described[r.ID] || r.User == f.user }
	return len(met) > 0 && !slices.ContainsFunc(records, isOurs)
}

// prune deletes only the very object that the set has created, and not one that has its name now.
func (p *planner) prune(r *applied.Record) []*item {
	d, err := r.Decode()
	if err != nil {
		p.failure = err
		return nil
	}
	change := model.ObjectChange{Object: d.Key().String(), Current: r.Document, Origin: r.Origin}
	it := &item{ObjectChange: change, document: d, leaves: true}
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
