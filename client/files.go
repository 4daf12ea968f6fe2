package client

import (
	"context"
	"net/url"
	"strings"

	"github.com/pleiad/pleiad/client/types"
)

// Files is the client for objects that are described as files.
type Files struct{ c *Client }

// Export describes the objects that the caller may view. The filters are kind, name, in and objectId.
func (f Files) Export(ctx context.Context, filters ...Filter) (*types.FileExport, error) {
	query := url.Values{}
	for _, filter := range filters {
		if filter.Value != "" {
			query.Set(filter.Field, filter.Value)
		}
	}
	return get[types.FileExport](ctx, f.c, strings.TrimSuffix(at("files")+"?"+query.Encode(), "?"))
}

// Plan shows what Apply would do, and changes nothing. What is wrong with the files is in the plan's Problems.
func (f Files) Plan(ctx context.Context, set types.FileSet) (*types.FilePlan, error) {
	return post[types.FilePlan](ctx, f.c, at("files", "plans"), set)
}

// Step starts the next step of a planned change. Most programs use [Apply] instead.
func (f Files) Step(ctx context.Context, spec types.StepSpec) (*types.StepResult, error) {
	return post[types.StepResult](ctx, f.c, at("files", "steps"), spec)
}
