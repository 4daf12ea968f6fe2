package tenancy

import (
	"context"
	"slices"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
	"github.com/pleiad/pleiad/internal/store"
)

// charges returns what the flavors charge. It reads the cache, because limits need not conflict
// with a flavor that is created at the same time.
func (s *Service) charges() (quota.Charges, error) {
	flavors, _, err := store.Flavors.List(s.Store, store.Query{})
	return quota.ChargesOf(flavors), err
}

// accept checks the lines of a request as strictly as its sender wants.
func accept(
	ctx context.Context, c quota.Charges, field string, lines, stored, ticket []model.QuotaLineItem,
) ([]model.QuotaLineItem, error) {
	if tasks.IsLenient(ctx) {
		return c.Tolerate(field, lines, stored, ticket)
	}
	return c.Accept(field, lines, stored, ticket)
}

// acceptTicketLimits checks the new limits of a ticket, and adds the warnings about them to the task.
func (s *Service) acceptTicketLimits(ctx context.Context, task *model.Task, lines, stored []model.QuotaLineItem) (quota.Set, error) {
	if err := requireLimit(lines); err != nil {
		return nil, err
	}
	charges, err := s.charges()
	if err != nil {
		return nil, err
	}
	if lines, err = accept(ctx, charges, "limits", lines, stored, nil); err != nil {
		return nil, err
	}
	task.Steps[0].Warnings = charges.LimitWarnings(lines)
	return quota.Parse("limits", lines)
}

// acceptCost checks the cost of a new flavor, and returns it in the known spelling.
func (s *Service) acceptCost(ctx context.Context, spec model.FlavorCreateSpec) ([]model.QuotaLineItem, error) {
	flavors, _, err := store.Flavors.List(s.Store, store.Query{})
	if err != nil {
		return nil, err
	}
	// A flavor with a mistake must not make that mistake a known key for the next one.
	flavors = slices.DeleteFunc(slices.Clone(flavors), func(f *model.Flavor) bool { return len(quota.CostWarnings(f.Cost)) > 0 })
	flavors = append(flavors, &model.Flavor{Kind: spec.Kind, Name: spec.Name, Devices: spec.Devices})
	cost, err := accept(ctx, quota.ChargesOf(flavors), "cost", spec.Cost, nil, nil)
	if err != nil {
		return nil, err
	}
	return cost, quota.ValidateFlavor(spec.Kind, cost)
}
