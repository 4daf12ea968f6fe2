package api

import (
	"context"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/control/base/usage"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// Usage is the service that knows how much of everything is in use.
type Usage interface {
	Series(id string, span time.Duration) (model.UsageSeries, error)
	Figures(object any) (usage.Figures, error)
}

// History is the service that remembers what happened to clusters.
type History interface {
	Events(clusterID string) ([]model.ClusterEvent, error)
}

// Previews is the service that shows what a request would do.
type Previews interface {
	PreviewCluster(ctx context.Context, projectID string, spec model.ClusterCreateSpec) (model.ClusterPreview, error)
}

// insightRoutes serve what the server works out about objects.
func insightRoutes(s *server) {
	usageRoute(s, hosts.op("getHostUsage", "GET /v1/hosts/{id}/usage", "Show what the VMs on a host have used"), hosts)
	usageRoute(s, vms.op("getVMUsage", "GET /v1/vms/{id}/usage", "Show what a VM has used"), vms)
	usageRoute(s, clusters.op("getClusterUsage", "GET /v1/clusters/{id}/usage", "Show what the nodes of a cluster have used"), clusters)

	o := clusters.op("getClusterHistory", "GET /v1/clusters/{id}/history", "List what happened to a cluster, the newest event first")
	huma.Register(s.huma, o, func(ctx context.Context, in *byID) (_ *answer[model.ResourceList[model.ClusterEvent]], err error) {
		var list model.ResourceList[model.ClusterEvent]
		if _, err = clusters.get(ctx, s.objects, in.ID); err == nil {
			list.Items, err = s.History.Events(in.ID)
		}
		return answered(ctx, s, list, err)
	})

	o = clusters.op("checkCluster", "GET /v1/clusters/{id}/health", "List what is wrong with a cluster, and what to do about it")
	huma.Register(s.huma, o, func(ctx context.Context, in *byID) (_ *answer[model.HealthReport], err error) {
		var report model.HealthReport
		if _, err = clusters.get(ctx, s.objects, in.ID); err == nil {
			report, err = s.Observer.Check(in.ID)
		}
		return answered(ctx, s, report, err)
	})

	o = clusters.op("previewCluster", "POST /v1/projects/{id}/cluster-previews", "Show what a request for a cluster would do, without storing anything")
	o = withRoute(whilePaused(withBody(o)), func(rt *route) { rt.readOnly = true })
	huma.Register(s.huma, o, func(ctx context.Context, in *previewInput) (*answer[model.ClusterPreview], error) {
		p, err := previewCluster(ctx, s, in.ID, in.Body)
		if err == nil && !in.Incomplete {
			err = p.Incomplete
		}
		return answered(ctx, s, p, err)
	})
}

// previewInput is the input of a cluster's preview.
type previewInput struct {
	ID         string `path:"id"`
	Incomplete bool   `query:"incomplete" doc:"List a missing cluster type or subnet among the shortages, instead of answering with an error."`
	Body       model.ClusterCreateSpec
}

func previewCluster(ctx context.Context, s *server, projectID string, spec model.ClusterCreateSpec) (p model.ClusterPreview, err error) {
	if !validID(projectID) {
		return p, projects.missing(projectID)
	}
	if err := rightsOf(ctx).requireReferences(ctx, spec); err != nil {
		return p, err
	}
	spec.EndpointInRange = !rightsOf(ctx).onSystem(policy.Change)
	p, err = s.Previews.PreviewCluster(ctx, projectID, spec)
	clusters.complete(&p.Cluster)
	noteOf(ctx).scanned += len(p.Nodes) * scanSize / 10 // placing ten nodes counts as one more read
	return p, err
}

// usageInput is the input of a usage series.
type usageInput struct {
	ID    string `path:"id"`
	Range string `query:"range" enum:"hour,day" default:"hour"`
}

func usageRoute(s *server, o huma.Operation, n locator) {
	spans := map[string]time.Duration{"hour": time.Hour, "day": 24 * time.Hour}
	huma.Register(s.huma, o, func(ctx context.Context, in *usageInput) (_ *answer[model.UsageSeries], err error) {
		var series model.UsageSeries
		if _, err = n.locate(ctx, s.objects, in.ID); err == nil {
			series, err = s.Usage.Series(in.ID, spans[in.Range])
		}
		return answered(ctx, s, series, err)
	})
}
