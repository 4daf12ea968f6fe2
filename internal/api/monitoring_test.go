package api

import (
	"context"
	"net/http"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/pleiad/pleiad/internal/model"
)

type fakeMonitoring struct{ *calls }

func (f fakeMonitoring) IssueCredential(_ context.Context, projectID, user string) (model.ClusterCredential, error) {
	_, err := f.record("IssueCredential " + projectID + " " + user)
	return model.ClusterCredential{Token: "secret"}, err
}

func (fakeMonitoring) ProjectMetrics(string) prometheus.Collector { return prometheus.NewRegistry() }

func TestMonitoringStoreNeedsRoleOnProject(t *testing.T) {
	for _, body := range []string{`{"enable":["monitoring-store"]}`, `{"values":{"monitoring-store":{"retentionDays":"1"}}}`} {
		newSociety().walk(t, "POST /v1/clusters/cluster/add-ons", body, projectWriters, http.StatusCreated)
	}
}
