package client

import (
	"context"
	"io"
	"maps"
	"net/url"

	"github.com/pleiad/pleiad/client/types"
)

// Usage returns the hours of each quota key by month, for the projects that the caller can view.
func (p Projects) Usage(ctx context.Context, q types.UsageQuery) ([]types.UsageHours, error) {
	list, err := get[types.ResourceList[types.UsageHours]](ctx, p.c, at("usage")+usageQuery(q))
	if err != nil {
		return nil, err
	}
	return list.Items, nil
}

// UsageCSV is like Usage, and returns a file for spreadsheets. The caller must close it.
func (p Projects) UsageCSV(ctx context.Context, q types.UsageQuery) (io.ReadCloser, error) {
	return p.c.download(ctx, at("usage.csv")+usageQuery(q))
}

func usageQuery(q types.UsageQuery) string {
	values := url.Values{"tenantId": {q.TenantID}, "projectId": {q.ProjectID}, "from": {q.From}, "to": {q.To}, "key": {q.Key}}
	maps.DeleteFunc(values, func(_ string, value []string) bool { return value[0] == "" })
	return "?" + values.Encode()
}
