package client

import (
	"context"
	"net/http"

	"github.com/pleiad/pleiad/client/types"
)

// Rules returns what a project requires of its clusters, and those that break it.
func (p Projects) Rules(ctx context.Context, id string) (*types.RuleReport, error) {
	return get[types.RuleReport](ctx, p.c, at("projects", id, "rules"))
}

// SetRules replaces what a project requires of its clusters.
func (p Projects) SetRules(ctx context.Context, id string, rules types.ClusterRules) (*types.Task, error) {
	return p.c.change(ctx, http.MethodPut, at("projects", id, "rules"), rules)
}
