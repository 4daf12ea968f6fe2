package main

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	api "github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/notation"
)

// A saved plan carries no data of a provider to the apply, except for the state that the plan was made from. So a
// refresh notes the whole object in the private part of that state, and an update takes a step only if the fields
// that it changes are still as they were then. Unlike a list of steps, that also holds for a plan with unknown values.

// privateSeen is the key of the object's document at the last refresh.
const privateSeen = "seen"

// privateState is the part of a resource's state that no configuration can read. Its values are JSON.
type privateState interface {
	GetKey(ctx context.Context, key string) ([]byte, diag.Diagnostics)
	SetKey(ctx context.Context, key string, value []byte) diag.Diagnostics
}

// noteSeen keeps the object of a comparison, or forgets the earlier one if there is none.
func noteSeen(ctx context.Context, private privateState, comparison *change) diag.Diagnostics {
	if comparison == nil || comparison.Current == "" {
		return private.SetKey(ctx, privateSeen, nil)
	}
	return private.SetKey(ctx, privateSeen, []byte(comparison.Current))
}

// checkReviewed refuses a change with a step that the plan cannot have shown.
func (r objectResource) checkReviewed(ctx context.Context, c *change, state attributes, private privateState) error {
	if len(c.Steps) == 0 {
		return nil
	}

	now, err := r.plan(ctx, state, api.ModeCompare)
	if err != nil {
		return err
	}
	now.Differences = slices.DeleteFunc(now.Differences, func(d api.Difference) bool {
		f := r.fields()[nameOf(d.Path[0])]
		return f == nil || !isObserved(f) // no state has it
	})
	seen, _ := private.GetKey(ctx, privateSeen) // only a key's name can be wrong

	if step := firstUnreviewed(c.Steps, string(seen), now.ObjectChange); step != nil {
		return fmt.Errorf("it has changed since it was refreshed, and the plan has not shown the step %q; nothing was changed, so plan again",
			notation.Step(*step))
	}
	return nil
}

// firstUnreviewed returns the first step that would undo a change since the refresh, or nil. seen is the object's
// document at that time, if it is known. now compares the object with the state.
func firstUnreviewed(steps []api.PlanStep, seen string, now api.ObjectChange) *api.PlanStep {
	hasMoved := func(d api.Difference) bool {
		leftState := slices.ContainsFunc(now.Differences, func(drift api.Difference) bool { return overlap(drift.Path, d.Path) })
		return leftState || seen != "" && !reflect.DeepEqual(valueAt(seen, d.Path), valueAt(now.Current, d.Path))
	}

	for _, step := range steps {
		isUnreviewed := step.Effect == api.EffectDataLoss // if nothing can be compared
		if now.Current != "" {
			isUnreviewed = slices.ContainsFunc(step.Differences, hasMoved)
		}
		if isUnreviewed {
			return &step
		}
	}
	return nil
}

// overlap reports whether one field is the other, or contains it.
func overlap(a, b []string) bool {
	n := min(len(a), len(b))
	return slices.EqualFunc(a[:n], b[:n], strings.EqualFold)
}

// valueAt returns a field of a document in JSON, or nil.
func valueAt(document string, path []string) (value any) {
	_ = json.Unmarshal([]byte(document), &value) // the server has written it
	for _, key := range path {
		entries, _ := value.(tree)
		value = entries[key]
	}
	return value
}
