package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	api "github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/rules/manifest"
)

func (n noun) hasData() bool {
	return n.kind == manifest.KindCluster || n.kind == manifest.KindVM || n.kind == manifest.KindDisk
}

// mayLoseData also holds for what backups need.
func (n noun) mayLoseData() bool {
	others := []manifest.Kind{manifest.KindImage, manifest.KindHost, manifest.KindFlavor, manifest.KindZone}
	return n.hasData() || slices.Contains(others, n.kind)
}

// preview shows the server's own plan in warnings, which is the only free text that Terraform's plans have.
func (p planning) preview(ctx context.Context, key manifest.Key) error {
	steps, err := p.steps(ctx, key)
	if err != nil || len(p.state) == 0 {
		return err
	}

	if p.replaces() {
		removal, err := p.removal(ctx)
		if err != nil {
			return err
		}

		creation := slices.IndexFunc(steps, func(s api.PlanStep) bool { return s.Effect == api.EffectCreate })
		steps = append(removal, steps[max(creation, 0):]...)
	} else if p.renames(p.state, p.plan) {
		steps = append(steps, api.PlanStep{Summary: "rename the subnet (in place)"})
	}

	if len(steps) > 0 {
		p.plan[attrAppliedAt] = unknownText
		p.show(steps)
	}
	return nil
}

// steps returns those that lead to the plan. A value that is not known yet counts as unchanged.
func (p planning) steps(ctx context.Context, key manifest.Key) ([]api.PlanStep, error) {
	unknown := p.unknown(func(*manifest.Field) bool { return true })
	if len(unknown) > 0 && (len(p.state) == 0 || p.replaces()) {
		return nil, nil
	}

	assumed := p.inPresentNames(p.state, p.plan)
	if p.replaces() {
		assumed[attrName] = p.plan[attrName]
	}
	for _, name := range unknown {
		assumed[name] = p.state[name]
	}

	c, err := p.noun.plan(ctx, assumed, "")
	switch {
	case len(unknown) > 0 && (err != nil || len(c.Plan.Problems) > 0): // the real values may be in order
		return nil, nil
	case err != nil:
		return nil, err
	case len(c.Plan.Problems) > 0:
		return nil, p.judge(key, c.Plan.Problems)
	case p.hasData() && p.replaces() && c.Action != api.ActionCreate && !strings.EqualFold(key.Path(), p.state.text(attrID)):
		return nil, fmt.Errorf("it would be replaced, but %s exists already; choose another name", key)
	case len(c.Plan.Warnings) > 0:
		p.resp.Diagnostics.AddWarning("About "+c.document.Key().String(), remarks(c.Plan.Warnings))
	}

	if c.Action == api.ActionCreate && !p.replaces() {
		return nil, nil
	}
	return c.Steps, nil
}

// removal describes a deletion from the state, whose values carry it out. It is empty if the server would refuse
// that now, because other resources of the plan may be destroyed first. Only protection is an error.
func (p planning) removal(ctx context.Context) ([]api.PlanStep, error) {
	c, err := p.soundPlan(ctx, p.state, api.ModeDelete)
	if c != nil && slices.ContainsFunc(c.Plan.Problems, isProtection) {
		return nil, fmt.Errorf("%w\n\nIn Terraform, apply deletion_protection = false by itself first", err)
	}

	if err == nil && p.isOwn(c, p.state) {
		return c.Steps, nil
	}
	return nil, nil
}

func isProtection(r api.Remark) bool { return r.Cause.Code == api.CodeDeletionProtected }

// previewDestruction says what goes with an object, which the configuration no longer decides. Protection must fail the plan,
// because an apply would first destroy what depends on the object, such as the logins of a database.
func (p planning) previewDestruction(ctx context.Context) error {
	if p.client == nil || !p.mayLoseData() {
		return nil
	}

	steps, err := p.removal(ctx)
	if slices.ContainsFunc(steps, func(s api.PlanStep) bool { return s.Effect == api.EffectDataLoss || len(s.Losses)+len(s.Notes) > 0 }) {
		p.show(steps)
	}
	return err
}

func (p planning) show(steps []api.PlanStep) {
	var lines []string
	for _, step := range steps {
		lines = append(lines, notation.Step(step))
		lines = append(lines, notation.Losses(step.Losses, step.Notes)...)
	}

	key, _ := p.key(p.state) // it has been applied
	p.resp.Diagnostics.AddWarning("Steps for "+key.String(), strings.Join(lines, "\n"))
}

// judge only warns of most problems, because other resources of the same plan may remove their cause, such as by
// raising a quota. But no data must be destroyed for a successor that the server refuses.
func (p planning) judge(key manifest.Key, problems []api.Remark) error {
	awaited, sound := 0, 0
	for _, r := range problems {
		if accepted, coming := p.coming.Load(r.Cause.Data[manifest.MissingKey]); coming {
			awaited++
			if accepted.(bool) {
				sound++
			}
		}
	}
	if sound == len(problems) { // the server can say nothing useful yet
		return nil
	}

	p.coming.CompareAndSwap(key.Folded(), true, false)
	if p.hasData() && p.replaces() {
		return fmt.Errorf("it would be replaced, but the server refuses that; if another change removes the cause, apply it first with -target\n\n%s", remarks(problems))
	}
	if awaited == 0 {
		p.resp.Diagnostics.AddWarning("The server would refuse "+key.String()+" now", remarks(problems)+"\n\nThe apply fails unless its other changes remove the cause.")
	}
	return nil
}
