package api

import (
	"context"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
)

// ProjectRules is the service that keeps what projects require of their clusters.
type ProjectRules interface {
	Rules(ctx context.Context, projectID string) (model.RuleReport, error)
	SetRules(ctx context.Context, projectID string, rules model.ClusterRules) (*model.Task, error)
}

func projectRuleRoutes(s *server) {
	show := projects.op("getProjectRules", "GET /v1/projects/{id}/rules", "Show a project's rules, and the clusters that break them")
	huma.Register(s.huma, show, func(ctx context.Context, in *byID) (_ *answer[model.RuleReport], err error) {
		var report model.RuleReport
		if _, err = projects.get(ctx, s.objects, in.ID); err == nil {
			report, err = s.ProjectRules.Rules(ctx, in.ID)
		}
		return answered(ctx, s, report, err)
	})

	set := projects.op("setProjectRules", "PUT /v1/projects/{id}/rules", "Replace what a project requires of its clusters")
	change(s, set, projects, func(ctx context.Context, id string, rules model.ClusterRules) (*model.Task, error) {
		return s.ProjectRules.SetRules(ctx, id, rules)
	})
}
