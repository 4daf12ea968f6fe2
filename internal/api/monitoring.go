package api

import (
	"context"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/pleiad/pleiad/internal/control/cluster/monitoring"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// Monitoring is the service behind the monitoring stores of projects.
type Monitoring interface {
	IssueCredential(ctx context.Context, projectID, user string) (model.ClusterCredential, error)
	ProjectMetrics(projectID string) prometheus.Collector
}

func monitoringRoutes(s *server) {
	issue := whilePaused(projects.op("createMonitoringCredential", "POST /v1/projects/{id}/monitoring/credentials",
		"Create a short-lived token that reads the metrics and logs of a project's clusters"))
	issue.DefaultStatus = http.StatusCreated
	huma.Register(s.huma, issue, func(ctx context.Context, in *byID) (*answer[model.ClusterCredential], error) {
		var c model.ClusterCredential
		_, err := projects.get(ctx, s.objects, in.ID)
		if err == nil {
			c, err = s.Monitoring.IssueCredential(ctx, in.ID, rightsOf(ctx).Subject)
		}
		return answered(ctx, s, c, err)
	})
	s.handle("GET /cluster/v1/metrics", route{quiet: true}, func(w http.ResponseWriter, r *http.Request) {
		registry := prometheus.NewRegistry()
		registry.MustRegister(s.Monitoring.ProjectMetrics(r.Context().Value(clusterKey{}).(*model.Cluster).ProjectID))
		promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(w, r)
	})
}

// requireProjectForStore keeps users with a role on a single cluster from collecting the logs of
// the project's other clusters.
func requireProjectForStore(ctx context.Context, s *server, clusterID string, c model.AddOnChange) error {
	if !slices.Contains(c.Enable, monitoring.StoreAddOn) && c.Values[monitoring.StoreAddOn] == nil {
		return nil
	}
	cl, err := clusters.get(ctx, s.objects, clusterID)
	if err != nil {
		return err
	}
	return rightsOf(ctx).require(ctx, need(policy.Create, projects), cl.ProjectID)
}
