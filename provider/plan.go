package main

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	api "github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/manifest/local"
)

// planning completes the plan that Terraform proposes for a resource.
type planning struct {
	objectResource
	// state is empty for a new resource. plan also has the secrets.
	state, plan attributes
	resp        *resource.ModifyPlanResponse
}

func (r objectResource) ModifyPlan(ctx context.Context, req resource.ModifyPlanRequest, resp *resource.ModifyPlanResponse) {
	p := planning{objectResource: r, state: attributesOf(req.State.Raw), resp: resp}
	if req.Plan.Raw.IsNull() {
		report(&resp.Diagnostics, "Cannot destroy the "+r.kind.Noun(), p.previewDestruction(ctx))
		return
	}

	p.plan = r.wanted(req.Plan, req.Config)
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
		p.noteDeletion(p.state)
		if err := p.decideReplacement(ctx); err != nil {
			return err
		}
		p.decideRenaming(key)
	} else if len(p.unknown(identifies)) == 0 {
		p.plan[attrID] = idOf(key) // so the resources that name this one can be planned in full
		p.coming.Store(key.Folded(), true)
	}

	if err := cmp.Or(p.checkVolumes(key), p.checkProtection(key)); err != nil {
		return err
	}
	return p.preview(ctx, key)
}

func (p planning) replaces() bool { return len(p.resp.RequiresReplace) > 0 }

// decideRenaming lets the resources that name a subnet know that they keep it.
func (p planning) decideRenaming(key manifest.Key) {
	switch {
	case p.kind != manifest.KindSubnet || p.replaces():
	case !p.plan[attrName].IsKnown():
		p.plan[attrID] = unknownText
	case p.renames(p.state, p.plan):
		p.plan[attrID] = idOf(key)
		p.renaming.Store(strings.ToLower(key.Name), p.state.text(attrName))
	}
}

// noteDeletion remembers what the deletion of an object would do, because Terraform plans the successor of a tainted
// or replaced resource without its state.
func (n noun) noteDeletion(state attributes) {
	if as[bool](state[attrDeleteVolumes]) {
		n.deletingVolumes.Store(strings.ToLower(state.text(attrID)), true)
	}
	if as[bool](state["deletion_protection"]) {
		n.protected.Store(n.protectedKey(state.text(attrID)), true)
	}
}

func (n noun) protectedKey(path string) string { return n.kind.Noun() + " " + strings.ToLower(path) }

// checkProtection refuses the successor of a protected object, before Terraform destroys what depends on that.
func (p planning) checkProtection(key manifest.Key) error {
	if _, protected := p.protected.Load(p.protectedKey(key.Path())); !protected || len(p.state) > 0 {
		return nil
	}
	return errors.New(`it would be replaced, but it has deletion protection; ` +
		`if it really must go, apply deletion_protection = false by itself first, after "untaint" if it is tainted`)
}

// checkVolumes refuses a replacement that would delete volumes against the configuration. Terraform carries a
// deletion out with the values of the state.
func (p planning) checkVolumes(key manifest.Key) error {
	_, deletes := p.deletingVolumes.Load(strings.ToLower(key.Path()))
	if len(p.state) > 0 {
		deletes = p.replaces() && as[bool](p.state[attrDeleteVolumes])
	}

	if p.kind != manifest.KindCluster || !deletes || as[bool](p.plan[attrDeleteVolumes]) {
		return nil
	}
	return errors.New(`it would be replaced, and its volumes deleted, because it was last applied with delete_volumes = true; ` +
		`to keep them, apply delete_volumes = false by itself first, after "untaint" if it is tainted`)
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
	maps.Copy(assumed, p.only(p.inPresentNames(p.state, p.plan), decisive))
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
