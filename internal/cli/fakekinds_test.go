package cli

import (
	"net/http"
	"strings"
	"sync"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/clustercmd"
	"github.com/pleiad/pleiad/internal/cli/convert"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kubernetes"
	"github.com/pleiad/pleiad/internal/model"
)

const batchID = "00000000-0000-4000-8000-000000000072"

// batchKind has a role in each group.
var batchKind = model.ClusterKind{
	Type: "BATCH", Title: "Batch", Description: "Runs jobs.", Example: "batch status",
	Features: []model.KindFeature{model.FeatureBackups},
	Roles: []model.NodeRole{
		{Name: "server", Description: "Schedules jobs.", Group: model.GroupControlPlane, Counts: []int{1, 3, 5}, DefaultCount: 3, DataDiskGB: 10},
		{Name: "zookeeper", Group: model.GroupService, Counts: []int{1, 3}, DefaultCount: 1},
		{Name: "agent", Group: model.GroupWorkers, DefaultCount: 2},
		{Name: "cron", Group: model.GroupExtra, Untested: "it has never run"},
	},
	Settings: []model.ClusterSetting{
		{Name: "debug", Type: "boolean", Description: "Log more.", Default: "false"},
		{Name: "slots", Type: "integer", Description: "Jobs on each agent.", Default: "4", Minimum: 1, Maximum: new(int64(64)), Change: model.ChangeRestart},
	},
	Actions:    []model.ClusterAction{{Name: "pause", Description: "Start no more jobs.", NeedsNode: true}},
	LoginRoles: []model.LoginRole{{Name: "submitter", Description: "Submits jobs."}},
}

var batchCluster = model.Cluster{
	Meta: meta(batchID, "jobs"), Type: batchKind.Type, State: model.ClusterReady, ProjectID: projectID, Endpoint: "https://100.64.10.30:5050",
	ControlPlane: model.NodeGroup{Count: 3}, Service: model.NodeGroup{Count: 1}, WorkerCount: 3, DataDiskGB: 20,
	Pools:    []model.Pool{{Name: "workers", NodeGroup: model.NodeGroup{Count: 2}}, {Name: "cron", Role: "cron", NodeGroup: model.NodeGroup{Count: 1}}},
	Settings: map[string]string{"debug": "true", "slots": "4"},
	Logins:   []model.ClusterLogin{{Name: "ci", Role: "submitter", User: "ci_abcd2345", Creator: "ada"}},
}

// fakeKinds has batchKind and Kubernetes enabled.
type fakeKinds struct {
	mu sync.Mutex
	// credential, if set, is issued for all clusters.
	credential *model.ClusterCredential
	// earlier makes the server one of a release without the routes for types.
	earlier bool
}

func (f *fakeKinds) change(change func(*fakeKinds)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change(f)
}

func (*fakeKinds) Carried() ([]string, error) { return nil, nil }

func (*fakeKinds) DescribeEnabled() ([]model.ClusterKind, error) {
	return []model.ClusterKind{batchKind, kind.Describe(kubernetes.Kind{})}, nil
}

func (f *fakeKinds) Describe(c *model.Cluster) (model.ClusterKind, error) {
	all, err := f.DescribeEnabled()
	if k := nouns.KindNamed(convert.To[[]types.ClusterKind](all), string(c.Type)); k != nil {
		return convert.To[model.ClusterKind](k), err
	}
	return convert.To[model.ClusterKind](clustercmd.AssumedKind(string(c.Type))), err
}

// hideRoutes lets an earlier server answer for the routes of types as for any unknown one.
func (f *fakeKinds) hideRoutes(api http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		f.mu.Lock()
		if f.earlier && (r.URL.Path == "/v1/cluster-types" || strings.HasSuffix(r.URL.Path, "/type")) {
			r.URL.Path += "-is-unknown"
		}
		f.mu.Unlock()
		api.ServeHTTP(w, r)
	})
}
