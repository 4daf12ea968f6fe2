package sets

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/pleiad/pleiad/internal/control/files/objects"
	"github.com/pleiad/pleiad/internal/control/files/rehearsal"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/store"
)

// item is an object in a plan.
type item struct {
	model.ObjectChange
	document manifest.Document
	// public is the result of manifest.Public.
	public string
	// leaves is set if the object must be deleted or released.
	leaves bool
	// created is set once a step has created the object.
	created bool
	// err is why its last attempt has stopped.
	err error
}

// planner makes one plan.
type planner struct {
	set model.FileSet
	// user and view change to those of the fork at the first operation, so that equal files need none.
	user  User
	view  objects.View
	world *rehearsal.World
	// projects are as they were at that time.
	projects []*model.Project

	plan model.FilePlan
	// failure is an error that is not about the files.
	failure error
}

// Plan returns what applying a set would do. What is wrong with the files is in the plan, and is not an error.
func (s *Service) Plan(ctx context.Context, u User, set model.FileSet) (model.FilePlan, error) {
	if err := model.ValidateName("name", set.Name); err != nil {
		return model.FilePlan{}, err
	}
	if err := checkLayout(set); err != nil {
		return model.FilePlan{}, err
	}
	p := &planner{set: set, user: u, view: s.view(u), plan: model.FilePlan{Changes: []model.ObjectChange{}}}
	items := p.read()
	if set.Mode == model.ModePrune || set.Mode == "" {
		items = append(items, p.leftOut(ctx, items)...)
	}
	slices.SortStableFunc(items, byRank)
	done, failed := p.rehearse(ctx, items)
	if len(failed) == 0 && p.world != nil {
		p.checkResult(done)
	}
	p.reportFailures(failed)
	p.summarize(done)
	if set.AskHosts && len(p.plan.Problems) == 0 {
		p.askHosts(ctx, s.Hosts, s.view(u), done)
	}
	return p.plan, cmp.Or(ctx.Err(), p.failure)
}

func byRank(a, b *item) int { return cmp.Compare(a.rank(), b.rank()) }

// rank puts each object after those that it needs, and deletions last, in the opposite order.
func (it *item) rank() int {
	if it.leaves {
		return 2*len(manifest.Kinds) - it.document.Key().Rank()
	}
	return it.document.Key().Rank()
}

// read returns an item for each document that has a kind and is the first for its object.
func (p *planner) read() (items []*item) {
	seen := map[string]*item{}
	for i, text := range p.set.Documents {
		it := &item{ObjectChange: model.ObjectChange{Document: &i}, leaves: p.set.Mode == model.ModeDelete}
		if it.document, it.err = read(text); it.document == nil {
			p.report(&p.plan.Problems, it, it.err)
			continue
		}
		key := it.document.Key()
		it.Object, it.public = key.String(), manifest.Public(it.document)
		if first := seen[key.Folded()]; first != nil && !p.areNamesakes(first.document.Key(), key) {
			twice := manifest.Errorf("name", "two documents describe it").WithAction("remove or rename one of them")
			p.report(&p.plan.Problems, first, twice)
			p.report(&p.plan.Problems, it, twice)
			continue
		}
		seen[key.Folded()], items = it, append(items, it)
	}
	return items
}

// areNamesakes reports whether there are two objects whose names differ only in case.
func (p *planner) areNamesakes(a, b manifest.Key) bool {
	return p.view.ID(a.Kind, a.Path()) != p.view.ID(b.Kind, b.Path())
}

// rehearse returns the items in an order that works, and those for which there is none. It tries a refused
// one again after the others, which may free the quota or create the object that it needs.
func (p *planner) rehearse(ctx context.Context, items []*item) (done, failed []*item) {
	var pending []*item
	for _, it := range items {
		if it.err != nil {
			failed = append(failed, it)
		} else {
			pending = append(pending, it)
		}
	}
	for before := -1; len(done) > before; {
		before = len(done)
		pending = slices.DeleteFunc(pending, func(it *item) bool {
			if it.err = p.converge(ctx, it); it.err == nil {
				done = append(done, it)
			}
			return it.err == nil
		})
	}
	for _, it := range failed {
		it.err = errors.Join(it.err, p.view.CheckReferences(it.document))
	}
	return done, append(failed, pending...)
}

// converge takes an object through all its operations.
func (p *planner) converge(ctx context.Context, it *item) error {
	if p.set.Mode == model.ModeForget {
		return p.forget(it)
	}
	for ctx.Err() == nil && it.Action != model.ActionRelease {
		t, op, err := p.next(it)
		switch {
		case err != nil:
			return err
		case op != nil && p.world == nil:
			if err := p.fork(ctx); err != nil {
				return err
			}
			continue
		case len(it.Steps) == 0:
			p.classify(it, t, op)
		}
		if op == nil {
			p.warn(it, t)
			return nil
		}
		if err := it.checkProgress(t, op); err != nil {
			return err
		}
		if err := p.perform(ctx, it, op); err != nil {
			return op.Explain(it.document.Key().Kind, err)
		}
		it.Steps, it.created = append(it.Steps, op.PlanStep), it.created || op.Creates
	}
	return ctx.Err()
}

func (p *planner) next(it *item) (*target, *objects.Operation, error) {
	t, err := locate(p.view, it.document, "")
	if err != nil {
		return nil, nil, err
	}
	if it.leaves {
		if isNamesake := len(it.Steps) > 0 && t.Entity.ID != it.ObjectID; isNamesake {
			return t, nil, nil
		}
		return t, t.NextRemoval(), nil
	}
	if err := t.compare(it.public); err != nil || p.set.Mode == model.ModeCompare {
		return t, nil, err
	}
	operated := slices.ContainsFunc(it.Steps, func(s model.PlanStep) bool { return s.ID != "" })
	op, err := t.Next(t.record.Unfinished || operated)
	return t, op, err
}

// checkProgress refuses a document that its object would never match.
func (it *item) checkProgress(t *target, op *objects.Operation) error {
	repeats := op.ID != "" && slices.ContainsFunc(it.Steps, func(s model.PlanStep) bool { return s.ID == op.ID })
	switch fixed := t.Changed.Fixed(); {
	case it.created && len(fixed) > 0:
		return objects.Unreachable(fixed[0])
	case repeats && len(op.Differences) > 0:
		return objects.Unreachable(op.Differences[0])
	case repeats:
		return manifest.Errorf("name", "the step %q would not lead to an object of this name that you may view", op.Summary).WithAction("choose another name")
	}
	return nil
}

// classify sums up a change from the object's first state. An item without an action is unchanged.
func (p *planner) classify(it *item, t *target, first *objects.Operation) {
	it.ObjectID, it.Differences, it.Action = t.Entity.ID, t.Changed, ""
	it.Adopts = p.adopts(it, t)
	remembered := t.record.Document == it.public && t.record.Set == p.set.Name && !t.record.Unfinished && !it.Adopts &&
		(p.set.Layout == nil || t.record.Origin == it.Origin)
	switch {
	case it.leaves && first == nil:
		it.Action = model.ActionRelease
	case it.leaves:
		it.Action = model.ActionDelete
	case !t.Exists():
		it.Action = model.ActionCreate
	case len(t.Changed.Fixed()) > 0:
		it.Action = model.ActionReplace
	case first != nil, len(t.Changed) > 0:
		it.Action = model.ActionUpdate
	case p.set.Mode == model.ModeCompare, !remembered && manages(p.view, t.Entity):
		it.Action = model.ActionTrack
	}
	p.noteRecord(it, t)
	if p.set.Mode == model.ModeCompare && t.Exists() {
		it.Current = manifest.Public(t.Current)
	}
	if it.Drift = nil; first != nil {
		it.Drift = driftOf(p.view, it.document.Key())
	}
}

func (p *planner) fork(ctx context.Context) error {
	user, world, err := p.user.Rehearse(ctx)
	if err != nil {
		return err
	}
	p.user, p.world, p.view = user, world, objects.View{Types: world.Types(), Require: user.Require}
	if p.projects, _, err = store.Projects.List(world.Store, store.Query{}); err != nil {
		return err
	}
	return world.Ledger.Refresh()
}

// perform carries an operation out in the fork.
func (p *planner) perform(ctx context.Context, it *item, op *objects.Operation) error {
	switch {
	case op.Running != nil:
		return p.world.Settle(ctx, op.Running.Entity)
	case op.Upload != nil:
		if err := p.user.Require(policy.Create, objects.System); err != nil {
			return err
		}
		image, err := p.world.Upload(ctx, op.Upload)
		if err != nil {
			return err
		}
		return p.world.Settle(ctx, image)
	}
	task, preview, err := Try(ctx, p.user, p.world, op.Request)
	if err != nil {
		return err
	}

	op.Losses, op.Notes = preview.Losses, preview.Notes
	if preview.LosesData() {
		op.Effect = model.EffectDataLoss
	}

	for _, s := range task.Steps {
		for _, warning := range s.Warnings {
			p.report(&p.plan.Warnings, it, &warning)
		}
	}
	return p.world.Settle(ctx, task.Entity)
}

// Try sends a request to a fork, and returns its task and what it destroys.
func Try(ctx context.Context, u User, world *rehearsal.World, request objects.Request) (*model.Task, model.ChangePreview, error) {
	watched, preview := world.Losses.Watch(ctx)
	task, err := send(watched, u, request)
	return task, *preview, err
}

// checkResult finds the documents that a later change would undo, such as two default subnets.
func (p *planner) checkResult(done []*item) {
	for _, it := range done {
		if it.leaves {
			continue
		}
		switch t, _, err := p.next(it); {
		case err != nil:
			p.report(&p.plan.Problems, it, err)
		case len(t.Changed) > 0:
			p.report(&p.plan.Problems, it, objects.Unreachable(t.Changed[0]))
		}
	}
}
