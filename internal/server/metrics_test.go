package server

import (
	"crypto/tls"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/control/infra/deployment"
	"github.com/pleiad/pleiad/internal/hypervisor/sim"
)

// This cluster never starts, so TestMonitoringConnectsOneProject checks the metrics of clusters.
func TestDashboardsAndAlertsUseExportedMetrics(t *testing.T) {
	t.Parallel()
	fleet := sim.New()
	defer fleet.Close()
	r := startWith(t, fleet, Options{Advertise: []string{"127.0.0.1"}})
	r.createCluster(t, fleet)
	_, err := r.client(t).Files.Step(t.Context(), types.StepSpec{Set: "site", Document: "kind: Installation", Action: types.ActionTrack, ObjectID: deployment.ID})
	check(t, err)
	token, err := os.ReadFile(filepath.Join(r.dir, "admin.token"))
	check(t, err)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, r.url+"/metrics", nil)
	check(t, err)
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	answer, err := (&http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}).RoundTrip(request)
	check(t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	check(t, err)
	exported := strings.ReplaceAll(string(text), "{", " ")
	for _, name := range controltest.MetricsInUse(t, "../..") {
		if !strings.HasPrefix(name, "pleiad_cluster_") && !strings.Contains(exported, "\n"+name+" ") {
			t.Errorf("a dashboard or an alert uses %s, which is not exported", name)
		}
	}
}
