package api

import (
	"context"
	"math"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/quota"
)

// limitWarnings returns the warnings about the limits of a ticket or a project.
func limitWarnings(ctx context.Context, from objects, limits []model.QuotaLineItem) ([]string, error) {
	if quota.Plain(limits) {
		return nil, nil
	}
	all, err := flavors.source(from).List(ctx, Query{Limit: math.MaxInt32})
	return warningTexts(quota.ChargesOf(all).LimitWarnings(limits)), err
}

func costWarnings(cost []model.QuotaLineItem) []string { return warningTexts(quota.CostWarnings(cost)) }

func warningTexts(warnings []model.Error) (texts []string) {
	for _, w := range warnings {
		texts = append(texts, w.Message+"; "+w.Action)
	}
	return texts
}
