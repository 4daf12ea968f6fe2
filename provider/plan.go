package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	api "github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/notation"
	"github.com/pleiad/pleiad/internal/manifest"
	"github.com/pleiad/pleiad/internal/manifest/local"
)

// planning completes the plan that Terraform proposes for a resource.
type planning struct {
	objectResource
	// state is empty for a new resource. plan also has the secrets.
	state, plan attributes
	resp        *resource.ModifyPlanResponse
}

func (r objectResource) ModifyPlan(ctx context.Context, req resource.ModifyPlanRequest, resp *resource.ModifyPlanResponse) {
	if req.Plan.Raw.IsNull() {
		return
	}
	p := planning{r, attributesOf(req.State.Raw), r.wanted(req.Plan, req.Config), resp}
	if !report(&resp.Diagnostics, "Cannot plan the "+r.kind.Noun(), p.complete(ctx, attributesOf(req.Config.Raw))) {
		maps.Copy(p.plan, r.only(attributes{}, isSecret))
		resp.Plan.Raw = p.plan.object(req.Plan.Raw.Type())
	}
}

func (p planning) complete(ctx context.Context, config attributes) error {
	if err := p.addChecksum(ctx, config); err != nil {
		return err
	}
	key, err := p.key(p.plan)
	if err != nil {
		return err
	}
	if len(p.state) > 0 {
		p.keepOutputs()
		err = p.decideReplacement(ctx)
	} else if len(p.unknown(identifies)) == 0 {
		p.plan[attrID] = idOf(key) // so the resources that name this one can be planned in full
		p.coming.Store(key.Folded(), true)
	}
	if err != nil || len(p.unknown(func(*manifest.Field) bool { return true })) > 0 {
		return err
	}
	return p.preview(ctx, key)
}

// unknown returns the names of some fields whose values depend on resources that are not applied yet.
func (p planning) unknown(match func(*manifest.Field) bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(p.only(p.plan, match))), func(name string) bool { return p.plan[name].IsFullyKnown() })
}

// addChecksum makes new content of an image's file a change.
func (p planning) addChecksum(ctx context.Context, config attributes) error {
	if p.kind != manifest.KindImage || !config[attrSHA256].IsNull() || !config["file"].IsKnown() {
		return nil
	}
	image := &manifest.Image{File: config.text("file")}
	err := local.DescribeImage(ctx, ".", image)
	p.plan[attrSHA256] = text(cmp.Or(image.SHA256, p.state.text(attrSHA256)))
	return err
}

// keepOutputs spares the resources and providers that use an output from changing with each update.
func (p planning) keepOutputs() {
	for name := range p.outputs() {
		if p.state.text(name) != "" {
			p.plan[name] = p.state[name]
		}
	}
	if p.plan.text(attrSHA256) != p.state.text(attrSHA256) { // new content is another image
		p.plan[attrObjectID] = unknownText
	}
}

// decideReplacement replaces a resource only for another name, or if the server says that a value cannot change.
// A value that is not known yet counts as unchanged. If that proves wrong, Terraform stops before any harm is done.
func (p planning) decideReplacement(ctx context.Context) error {
	decisive := func(f *manifest.Field) bool { return f.Identifies || f.Fixed }
	assumed := p.only(p.state, func(f *manifest.Field) bool { return f.Required })
	maps.Copy(assumed, p.only(p.plan, decisive))
	for _, name := range p.unknown(decisive) {
		assumed[name] = p.state[name]
		p.resp.Diagnostics.AddAttributeWarning(path.Root(name), "The plan assumes that "+name+" stays the same",
			"Its value is not known yet. If it differs, the apply stops here, and the next plan shows the replacement.")
	}
	changed := slices.DeleteFunc(slices.Sorted(maps.Keys(assumed)), func(name string) bool { return assumed[name].Equal(p.state[name]) })
	key, err := p.key(assumed)
	if err != nil {
		return err
	}
	if !strings.EqualFold(as[string](idOf(key)), p.state.text(attrID)) {
		p.replaceFor(slices.DeleteFunc(changed, func(name string) bool { return !p.fields()[name].Identifies })...)
		return nil
	}
	if !slices.ContainsFunc(changed, func(name string) bool { return p.fields()[name].Fixed }) {
		return nil
	}
	c, err := p.soundPlan(ctx, assumed, api.ModeCompare)
	if err != nil {
		return err
	}
	for _, d := range c.Differences {
		if d.Fixed {
			p.replaceFor(nameOf(d.Path[0]))
		}
	}
	return nil
}

func (p planning) replaceFor(names ...string) {
	for _, name := range names {
		if isSecret(p.fields()[name]) { // Terraform replaces only for an attribute in which it sees a change
			name, p.plan[attrAppliedAt] = attrAppliedAt, unknownText
		}
		p.resp.RequiresReplace.Append(path.Root(name))
	}
}

// preview shows the server's own plan in warnings, which is the only free text that Terraform's plans have.
func (p planning) preview(ctx context.Context, key manifest.Key) error {
	c, err := p.noun.plan(ctx, p.plan, "")
	if err != nil {
		return err
	}
	if len(c.Plan.Problems) > 0 {
		return p.judge(key, c.Plan.Problems)
	}
	if len(c.Plan.Warnings) > 0 {
		p.resp.Diagnostics.AddWarning("About "+key.String(), remarks(c.Plan.Warnings))
	}
	if len(p.state) == 0 || len(c.Steps) == 0 || c.Action == api.ActionCreate {
		return nil
	}
	p.plan[attrAppliedAt] = unknownText
	steps := make([]string, len(c.Steps))
	for i, step := range c.Steps {
		steps[i] = notation.Step(step)
	}
	p.resp.Diagnostics.AddWarning("Steps for "+key.String(), strings.Join(steps, "\n"))
	return nil
}

// judge only warns of most problems, because other resources of the same plan may remove their cause, such as by
// raising a quota. But no data must be destroyed for a successor that the server refuses.
func (p planning) judge(key manifest.Key, problems []api.Remark) error {
	awaitsAnother := slices.ContainsFunc(problems, func(r api.Remark) bool {
		_, coming := p.coming.Load(r.Cause.Data[manifest.MissingKey])
		return coming
	})
	hasData := p.kind == manifest.KindCluster || p.kind == manifest.KindVM || p.kind == manifest.KindDisk
	switch {
	case awaitsAnother: // the server can say nothing useful yet
	case hasData && len(p.resp.RequiresReplace) > 0:
		return fmt.Errorf("it would be replaced, but the server refuses that; if another change removes the cause, apply it first with -target\n\n%s", remarks(problems))
	default:
		p.resp.Diagnostics.AddWarning("The server would refuse "+key.String()+" now", remarks(problems)+"\n\nThe apply fails unless its other changes remove the cause.")
	}
	return nil
}
