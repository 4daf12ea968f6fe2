package api

import (
	"context"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/hours"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// Metering is the service that knows for how long projects have held their quota.
type Metering interface {
	Hours(q model.UsageQuery) ([]model.UsageHours, error)
}

const csvType = "text/csv"

type hoursInput struct {
	TenantID  string `query:"tenantId" maxLength:"64"`
	ProjectID string `query:"projectId" maxLength:"64"`
	From      string `query:"from" maxLength:"16" example:"2027-01" doc:"The first month."`
	To        string `query:"to" maxLength:"16" example:"2027-12" doc:"The last month."`
	Key       string `query:"key" maxLength:"127" example:"vm.memory" doc:"A key of quotas."`
}

type csvFile struct {
	ContentType string `header:"Content-Type"`
	Disposition string `header:"Content-Disposition"`
	Body        []byte
}

func usageHoursRoutes(s *server) {
	list := projects.op("listUsageHours", "GET /v1/usage", "List the hours of each quota key by month, for the projects that you can view")
	huma.Register(s.huma, list, func(ctx context.Context, in *hoursInput) (*answer[model.ResourceList[model.UsageHours]], error) {
		rows, err := visibleHours(ctx, s, in)
		return answered(ctx, s, model.ResourceList[model.UsageHours]{Items: rows}, err)
	})

	download := projects.op("downloadUsageHours", "GET /v1/usage.csv", "Download the same hours for a spreadsheet")
	huma.Register(s.huma, answersText(download, csvType), func(ctx context.Context, in *hoursInput) (*csvFile, error) {
		rows, err := visibleHours(ctx, s, in)
		if err != nil {
			return nil, httpError{s.userError(ctx, err)}
		}
		return &csvFile{csvType, `attachment; filename="usage.csv"`, hours.CSV(rows)}, nil
	})
}

func visibleHours(ctx context.Context, s *server, in *hoursInput) ([]model.UsageHours, error) {
	q, err := in.query()
	if err != nil {
		return nil, err
	}

	rows, err := s.Metering.Hours(q)
	if err != nil {
		return nil, err
	}

	visible := map[string]bool{}
	return slices.DeleteFunc(rows, func(row model.UsageHours) bool {
		if _, known := visible[row.ProjectID]; !known {
			visible[row.ProjectID] = mayViewHours(ctx, row)
		}
		return !visible[row.ProjectID]
	}), nil
}

// mayViewHours leaves the hours of a deleted project to its tenant, and those of a deleted tenant to the staff.
func mayViewHours(ctx context.Context, row model.UsageHours) bool {
	r := rightsOf(ctx)
	return r.onSystem(policy.View) || r.require(ctx, need(policy.View, projects), row.ProjectID) == nil ||
		r.require(ctx, need(policy.View, tenants), row.TenantID) == nil
}

func (in *hoursInput) query() (q model.UsageQuery, err error) {
	q = model.UsageQuery{TenantID: in.TenantID, ProjectID: in.ProjectID, Key: in.Key}
	if q.From, err = monthIn("from", in.From); err != nil {
		return q, err
	}
	if q.To, err = monthIn("to", in.To); err != nil {
		return q, err
	}

	if q.To != "" && q.To < q.From {
		return q, model.Errorf(model.CodeInvalidQueryParams, "from (%s) is after to (%s)", q.From, q.To).WithAction("swap them")
	}
	return q, nil
}

func monthIn(parameter, text string) (string, error) {
	if text == "" {
		return "", nil
	}

	month, err := input.Month(text)
	if err != nil {
		return "", model.Errorf(model.CodeInvalidQueryParams, "%s %v", parameter, err)
	}
	return hours.MonthOf(month), nil
}
