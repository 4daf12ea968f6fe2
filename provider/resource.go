package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	api "github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/rules/manifest"
)

// objectResource implements resource.Resource for a kind of document.
type objectResource struct{ noun }

var _ interface {
	resource.ResourceWithValidateConfig
	resource.ResourceWithModifyPlan
	resource.ResourceWithImportState
} = objectResource{}

func (r objectResource) Metadata(_ context.Context, _ resource.MetadataRequest, resp *resource.MetadataResponse) {
	resp.TypeName = r.typeName()
}

func (r objectResource) Schema(_ context.Context, _ resource.SchemaRequest, resp *resource.SchemaResponse) {
	all := schemaOf(r.kind.Type())
	for name, doc := range r.outputs() {
		all[name] = schema.StringAttribute{Computed: true, Description: doc}
	}
	all[attrAppliedAt] = schema.StringAttribute{Computed: true, Description: "When the resource was last applied."}
	resp.Schema = schema.Schema{Attributes: all, Blocks: timeoutsSchema()}
}

func (r objectResource) ValidateConfig(_ context.Context, req resource.ValidateConfigRequest, resp *resource.ValidateConfigResponse) {
	_, err := r.document(attributesOf(req.Config.Raw))
	report(&resp.Diagnostics, "Invalid "+r.kind.Noun(), errors.Join(err, checkTimeouts(req.Config.Raw)))
}

// wanted returns a plan with the secrets, which only the configuration has.
func (r objectResource) wanted(plan tfsdk.Plan, config tfsdk.Config) attributes {
	a := attributesOf(plan.Raw)
	maps.Copy(a, r.only(attributesOf(config.Raw), isSecret))
	return a
}

// isSetting reports whether the kind's objects exist without being created.
func (r objectResource) isSetting() bool {
	return r.kind == manifest.KindInstallation || r.kind == manifest.KindClusterType
}

func (r objectResource) Create(ctx context.Context, req resource.CreateRequest, resp *resource.CreateResponse) {
	limited, cancel := withTimeout(ctx, req.Plan.Raw, "create")
	defer cancel()
	summary := "Cannot create the " + r.kind.Noun()
	c, err := r.soundPlan(limited, r.inPresentNames(nil, r.wanted(req.Plan, req.Config)), "")
	if err == nil && c.Action != api.ActionCreate && !r.isSetting() {
		err = fmt.Errorf("it exists already; choose another name, or import it with the id %q", c.document.Key().Path())
	}
	if report(&resp.Diagnostics, summary, err) {
		return
	}
	// An object that has failed is in the state too, so that it can be destroyed.
	if failed := report(&resp.Diagnostics, summary, c.run(limited, r.client)); !failed || c.ObjectID != "" {
		resp.State.Raw = r.result(ctx, req.Plan.Raw, c.ObjectID, resp.Private, &resp.Diagnostics)
	}
}

func (r objectResource) Update(ctx context.Context, req resource.UpdateRequest, resp *resource.UpdateResponse) {
	limited, cancel := withTimeout(ctx, req.Plan.Raw, "update")
	defer cancel()

	id, err := r.update(limited, attributesOf(req.State.Raw), r.wanted(req.Plan, req.Config), req.Private)
	if !report(&resp.Diagnostics, "Cannot update the "+r.kind.Noun(), err) {
		resp.State.Raw = r.result(ctx, req.Plan.Raw, id, resp.Private, &resp.Diagnostics)
	}
}

// update returns the object's id, which is another one if an image has new content.
func (r objectResource) update(ctx context.Context, state, plan attributes, private privateState) (string, error) {
	c, err := r.soundPlan(ctx, r.inPresentNames(state, plan), "")
	if err != nil {
		return "", err
	}

	id := state.text(attrObjectID)
	if c.Action == api.ActionReplace || c.Action != "" && c.ObjectID != id {
		return "", errors.New("it has been deleted or replaced since the plan; plan again")
	}
	if err := r.checkReviewed(ctx, c, state, private); err != nil {
		return "", err
	}

	c.ObjectID = id
	if err := c.run(ctx, r.client); err != nil || !r.renames(state, plan) {
		return c.ObjectID, err
	}
	return id, r.rename(ctx, state, plan)
}

// result returns the state after a change: its plan, with values for what that has left unknown.
func (r objectResource) result(
	ctx context.Context, plan tftypes.Value, id string, private privateState, diags *diag.Diagnostics,
) tftypes.Value {
	key, err := r.key(attributesOf(plan))
	state := attributes{attrID: idOf(key), attrObjectID: text(id), attrAppliedAt: text(time.Now().UTC().Format(time.RFC3339))}
	err = errors.Join(err, r.readOutputs(ctx, state))
	for name, planned := range attributesOf(plan) {
		if planned.IsKnown() {
			state[name] = planned
		}
	}
	if err != nil { // an error would taint an object that works
		diags.AddWarning("Cannot read the "+r.kind.Noun(), err.Error())
	}

	comparison, _ := r.plan(ctx, state, api.ModeCompare) // only a plan without a refresh would miss it
	diags.Append(noteSeen(ctx, private, comparison)...)
	return state.object(plan.Type())
}

func (r objectResource) Delete(ctx context.Context, req resource.DeleteRequest, resp *resource.DeleteResponse) {
	ctx, cancel := withTimeout(ctx, req.State.Raw, "delete")
	defer cancel()
	report(&resp.Diagnostics, "Cannot delete the "+r.kind.Noun(), r.delete(ctx, attributesOf(req.State.Raw)))
}

func (r objectResource) delete(ctx context.Context, state attributes) error {
	c, err := r.planOwn(ctx, state, api.ModeDelete)
	if errors.Is(err, errGone) {
		c, err = r.soundPlan(ctx, state, api.ModeDelete)
		if c != nil && c.Action != api.ActionRelease { // another object has its name, and its record
			return nil
		}
	}
	if err != nil {
		return err
	}
	return c.run(ctx, r.client)
}

func (r objectResource) Read(ctx context.Context, req resource.ReadRequest, resp *resource.ReadResponse) {
	state := attributesOf(req.State.Raw)
	c, err := r.planOwn(ctx, state, api.ModeCompare)
	switch {
	case errors.Is(err, errGone), err == nil && c.Action == api.ActionCreate:
		resp.State.RemoveResource(ctx)
		return
	case c == nil:
	case err != nil:
		err = r.reload(ctx, state, c.document.Key(), req.State.Raw.Type())
	default:
		err = r.takeDifferences(state, c)
	}
	if err == nil {
		err = r.readOutputs(ctx, state)
	}
	if report(&resp.Diagnostics, "Cannot read the "+r.kind.Noun(), err) {
		return
	}

	r.noteDeletion(state)
	resp.Diagnostics.Append(noteSeen(ctx, resp.Private, c)...)
	resp.State.Raw = state.object(req.State.Raw.Type())
}

// takeDifferences changes a state only where the server has found that the object differs from it.
func (r objectResource) takeDifferences(state attributes, c *change) error {
	var current tree
	err := json.Unmarshal([]byte(c.Current), &current)
	for _, d := range c.Differences {
		name := nameOf(d.Path[0])
		if f := r.fields()[name]; f == nil || !isObserved(f) {
			continue
		}
		var own any
		if !state[name].IsNull() {
			own = toJSON(state[name])
		}
		state[name] = fromJSON(state[name].Type(), patched(own, current[d.Path[0]], d.Path[1:]))
	}
	if r.kind == manifest.KindClusterType && len(c.Differences) > 0 { // it must have exactly one of them
		state["image"], state["disabled"] = fromJSON(tftypes.String, current["image"]), fromJSON(tftypes.Bool, current["disabled"])
	}
	state[attrObjectID] = text(c.ObjectID)
	return err
}

// reload replaces the values of a state that cannot be compared, such as one that names a deleted image.
func (r objectResource) reload(ctx context.Context, state attributes, key manifest.Key, t tftypes.Type) error {
	current, err := r.find(ctx, key, t)
	for name, value := range current {
		if !state[name].IsNull() {
			state[name] = value
		}
	}
	return err
}

func (r objectResource) ImportState(ctx context.Context, req resource.ImportStateRequest, resp *resource.ImportStateResponse) {
	key, t := manifest.KeyAt(r.kind, strings.TrimSpace(req.ID)), resp.State.Raw.Type()
	if r.kind == manifest.KindInstallation {
		key = manifest.Key{Kind: r.kind}
	}
	if state, err := r.find(ctx, key, t); !report(&resp.Diagnostics, "Cannot import the "+r.kind.Noun(), err) {
		resp.State.Raw = state.object(t)
	}
}
