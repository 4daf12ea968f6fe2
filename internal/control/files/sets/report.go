package sets

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/pleiad/pleiad/internal/control/files/objects"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/policy"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// causesOf returns the parts of a joined error.
func causesOf(err error) (causes []error) {
	joined, ok := err.(interface{ Unwrap() []error })
	if !ok {
		return []error{err}
	}
	for _, part := range joined.Unwrap() {
		causes = append(causes, causesOf(part)...)
	}
	return causes
}

// maxRemarks limits the problems of a plan, and its warnings.
const maxRemarks = 1000

// report adds a remark about an item for each part of an error.
func (p *planner) report(to *[]model.Remark, it *item, err error) {
	for _, err := range causesOf(err) {
		switch cause, ok := errors.AsType[*model.Error](err); {
		case !ok:
			p.failure = err
		case len(*to) < maxRemarks:
			*to = append(*to, model.Remark{Object: it.Object, Document: it.Document, Field: model.Clip(cause.Data["field"]), Cause: *cause})
		}
	}
}

// reportFailures reports one problem for each field. It leaves out that an object is missing if the problem of
// its own document explains that.
func (p *planner) reportFailures(failed []*item) {
	slices.SortStableFunc(failed, byRank)
	explained := map[string]bool{}
	for _, it := range failed {
		reported := map[string]bool{}
		for _, err := range causesOf(it.err) {
			data := model.AsError(err).Data
			if !explained[data[manifest.MissingKey]] && !reported[data["field"]] {
				p.report(&p.plan.Problems, it, err)
			}
			reported[data["field"]] = data["field"] != ""
		}
		explained[it.document.Key().Folded()] = true
	}
}

// warn says where a plan does less than its reader may expect.
func (p *planner) warn(it *item, t *target) {
	if it.leaves {
		return
	}
	warn := func(field, format string, args ...any) {
		p.report(&p.plan.Warnings, it, manifest.Errorf(field, format, args...))
	}
	for _, d := range t.Ignored {
		warn(strings.Join(d.Path, "."), "the new value has no effect until the object is created again")
	}
	manifest.EachSecret(it.document, func(field string, s *manifest.Secret) {
		if s.Value == "" {
			warn(field, "%s has no value, so the secret is not compared", model.Clip(cmp.Or(s.Env, s.File)))
		}
	})
	if why := t.Fault(); why != "" {
		warn("", "it does not work: %s", why)
	}
	if it.created && it.document.Key().Kind == manifest.KindHost {
		warn("", "a plan does not contact a new host, and assumes that it has room and all networks")
	}
	if len(it.Steps) > 0 && t.record.Set != "" && t.record.Set != p.set.Name {
		warn("", "it was last applied from other files, the set %s", t.record.Set)
	}
	for _, step := range it.Steps {
		for _, d := range manifest.Differences(step.Differences).In("roles") {
			if d.From == "" && p.isUnknownUser(d.Path[1]) {
				warn("roles."+d.Path[1], "there is no such local user, so the role has no effect yet")
			}
		}
	}
}

func (p *planner) isUnknownUser(principal string) bool {
	_, err := store.Users.Find(p.view.Store, "name", store.Key(principal))
	return policy.IsLocal(principal) && err != nil
}

// sideBySide has the kinds whose operations take long, with a number for those that do not depend on each other.
var sideBySide = map[manifest.Kind]int{manifest.KindHost: 1, manifest.KindDisk: 2, manifest.KindCluster: 3, manifest.KindVM: 3}

func (it *item) canJoin(previous *item) bool {
	lane := sideBySide[it.document.Key().Kind]
	return lane != 0 && lane == sideBySide[previous.document.Key().Kind] && it.leaves == previous.leaves
}

// summarize lists the changes, and computes the plan's id from all that they would do.
func (p *planner) summarize(done []*item) {
	digested := []any{p.set.Name}
	var previous *item
	for _, it := range done {
		if it.Action == "" || it.Action == model.ActionTrack && !it.DecidesDeletion {
			p.plan.Unchanged++
		}
		if it.Action == "" {
			continue
		}
		if previous != nil {
			if it.Stage = previous.Stage; !it.canJoin(previous) {
				it.Stage++
			}
		}
		p.plan.Changes, previous = append(p.plan.Changes, it.ObjectChange), it
		if it.DecidesDeletion {
			digested = append(digested, it.Object, it.ObjectID, it.public, it.Adopts)
		}
		for _, step := range it.Steps {
			if step.ID != "" {
				digested = append(digested, it.Object, it.ObjectID, it.public, step.ID)
			}
		}
	}
	p.plan.ID = objects.Digest(digested...)
	if p.world != nil {
		p.compareQuotas()
	}
}

func (p *planner) compareQuotas() {
	before := map[string][]model.QuotaLineItem{}
	for _, project := range p.projects {
		before[project.ID] = project.ResourceTicket.Usage
	}
	projects, _, err := store.Projects.List(p.view.Store, store.Query{})
	p.failure = cmp.Or(p.failure, err)
	for _, project := range projects {
		own := project.ResourceTicket
		if slices.Equal(own.Usage, before[project.ID]) || !p.view.May(policy.View, objects.EntityOf(manifest.KindProject, project.ID)) {
			continue
		}
		was := usesOf(own.Limits, before[project.ID])
		for i, is := range usesOf(own.Limits, own.Usage) {
			if is.Used != was[i].Used {
				p.plan.Quotas = append(p.plan.Quotas, model.QuotaChange{
					Project: p.view.Path(manifest.KindProject, project.ID), Key: is.Key, Unit: is.Unit, Before: was[i].Used, After: is.Used, Limit: is.Limit,
				})
			}
		}
	}
}

// usesOf returns the usage of each limit, in its unit.
func usesOf(limitLines, usageLines []model.QuotaLineItem) []model.QuotaUse {
	limits, _ := quota.Parse("limits", limitLines) // an operation has just parsed both
	usage, _ := quota.Parse("usage", usageLines)
	return quota.Uses(limits, usage, usage, nil)
}
