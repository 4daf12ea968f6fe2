package main

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-go/tftypes"

	api "github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/rules/manifest"
)

// A subnet is the only object that keeps its id under a new name. The server compares references by name, so until
// the subnet is renamed, the provider asks it about the name that the subnet still has.

// subnetReferences are the attributes that name subnets, at any depth.
var subnetReferences = []string{"subnet", "subnets", "additional_subnets"}

// renames reports whether a plan gives a subnet another name.
func (n noun) renames(state, plan attributes) bool {
	from, to := state.text(attrName), plan.text(attrName)
	return n.kind == manifest.KindSubnet && from != "" && to != "" && !strings.EqualFold(from, to)
}

// inPresentNames returns a plan with the names that its subnets have now.
func (n noun) inPresentNames(state, plan attributes) attributes {
	present := maps.Clone(plan)
	for name, value := range plan {
		if !value.IsNull() {
			present[name] = n.withPresentSubnets(name, value)
		}
	}

	if n.renames(state, plan) {
		present[attrName] = state[attrName]
	}
	return present
}

func (p *pleiad) withPresentSubnets(attribute string, value tftypes.Value) tftypes.Value {
	rename := func(at *tftypes.AttributePath, v tftypes.Value) (tftypes.Value, error) {
		innermost := attribute
		for _, step := range at.Steps() {
			if name, ok := step.(tftypes.AttributeName); ok {
				innermost = string(name)
			}
		}

		if slices.Contains(subnetReferences, innermost) && v.Type().Is(tftypes.String) {
			if name, ok := p.renaming.Load(strings.ToLower(as[string](v))); ok {
				return text(name.(string)), nil
			}
		}
		return v, nil
	}

	renamed, _ := tftypes.Transform(value, rename) // that keeps all types, and never fails
	return renamed
}

// rename gives a subnet the name in its plan, and lets the server's record of the resource follow.
func (r objectResource) rename(ctx context.Context, state, plan attributes) error {
	task, err := r.client.Subnets.Update(ctx, state.text(attrObjectID), api.SubnetUpdateSpec{Name: plan.text(attrName)})
	if err != nil {
		return err
	}
	if _, err := r.client.Tasks.Wait(ctx, task.ID, nil); err != nil {
		return err
	}
	r.renaming.Delete(strings.ToLower(plan.text(attrName)))

	if err := r.forget(ctx, state); err != nil {
		return err
	}
	c, err := r.soundPlan(ctx, plan, "")
	if err != nil || c.Action != api.ActionTrack {
		return err
	}
	return c.run(ctx, r.client)
}
