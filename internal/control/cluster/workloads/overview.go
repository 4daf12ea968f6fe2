package workloads

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/pleiad/pleiad/internal/model"
)

const (
	pageSize = 100
	// maxPages limits what is read of each type of object, and maxListed what is shown of each list.
	maxPages  = 30
	maxListed = 500
)

// workloadPaths are in the order of the overview.
var workloadPaths = []struct{ kind, path string }{
	{"Deployment", "/apis/apps/v1/deployments"},
	{"StatefulSet", "/apis/apps/v1/statefulsets"},
	{"DaemonSet", "/apis/apps/v1/daemonsets"},
	{"Job", "/apis/batch/v1/jobs"},
}

func overview(ctx context.Context, api *server) (model.WorkloadOverview, error) {
	o := model.WorkloadOverview{Workloads: []model.WorkloadSummary{}, Pods: []model.PodSummary{}, Warnings: []model.WarningEvent{}}
	for _, of := range workloadPaths {
		err := list(ctx, api, of.path, "", &o.Incomplete, func(w workload) { o.Workloads = append(o.Workloads, w.summary(of.kind)) })
		if err != nil {
			return o, err
		}
	}
	if err := list(ctx, api, "/api/v1/pods", "", &o.Incomplete, func(p pod) { o.Pods = append(o.Pods, p.summary()) }); err != nil {
		return o, err
	}
	if err := list(ctx, api, "/api/v1/events", "type=Warning", &o.Incomplete, func(e event) { o.Warnings = append(o.Warnings, e.summary(api.message)) }); err != nil {
		return o, err
	}

	slices.SortStableFunc(o.Workloads, func(a, b model.WorkloadSummary) int {
		return cmp.Or(troubledFirst(a.Troubled, b.Troubled), strings.Compare(a.Namespace, b.Namespace))
	})
	slices.SortStableFunc(o.Pods, func(a, b model.PodSummary) int { return troubledFirst(a.Troubled, b.Troubled) })
	slices.SortStableFunc(o.Warnings, func(a, b model.WarningEvent) int { return cmp.Compare(b.Time, a.Time) })
	o.Incomplete = o.Incomplete || max(len(o.Workloads), len(o.Pods), len(o.Warnings)) > maxListed
	o.Workloads, o.Pods, o.Warnings = first(o.Workloads, maxListed), first(o.Pods, maxListed), first(o.Warnings, maxListed)
	return o, nil
}

// list visits the objects of one type, and sets incomplete if there are too many.
func list[T any](ctx context.Context, api *server, path, selector string, incomplete *bool, visit func(T)) error {
	query := url.Values{"limit": {strconv.Itoa(pageSize)}, "fieldSelector": {selector}}
	for range maxPages {
		var page struct {
			Metadata struct{ Continue string }
			Items    [pageSize]*T // an array, so that a server that ignores the limit cannot fill the memory
		}
		if err := api.decode(ctx, path, query, &page); err != nil {
			return err
		}
		for _, item := range page.Items {
			if item != nil {
				visit(*item)
			}
		}
		if page.Metadata.Continue == "" {
			return nil
		}
		query.Set("continue", page.Metadata.Continue)
	}
	*incomplete = true
	return nil
}

func troubledFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

func first[T any](all []T, n int) []T { return all[:min(len(all), n)] }
