package attention

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/client/types"
)

var now = time.UnixMilli(1_800_000_000_000)

func meta(name string) types.Meta { return types.Meta{ID: name + "-id", Name: name} }

func world() World {
	return World{Tenants: []types.Tenant{{Meta: meta("acme")}}, Projects: []types.Project{{Meta: meta("web"), TenantID: "acme-id"}}}
}

func cluster(name string, status types.HealthStatus, problem string) types.Cluster {
	return types.Cluster{Meta: meta(name), ProjectID: "web-id", Health: &types.Health{Status: status, Problem: problem}}
}

func task(id, name string, state types.TaskState, age time.Duration, code types.Code) types.Task {
	at := now.Add(-age).UnixMilli()
	return types.Task{
		ID: id, Operation: "CREATE_VM", State: state, Entity: types.Entity{Kind: "vm"}, EntityName: name, ProjectID: "web-id",
		QueuedTime: at, EndTime: at, Steps: []types.Step{{Errors: []types.Error{{Code: code, Message: "no room"}}}},
	}
}

func checkEntries(t *testing.T, w World, want ...string) {
	t.Helper()
	var got []string
	for _, e := range Of(w, now).Entries {
		got = append(got, fmt.Sprintf("%s|%s|%s|%s|%s", e.Level, e.Project, e.Name, e.Message, e.Action))
	}

	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestCausesAndOutagesComeFirst(t *testing.T) {
	w, down := world(), &types.Health{Status: types.HealthDown, Problem: "no answer"}
	w.Clusters = []types.Cluster{
		cluster("fine", types.HealthHealthy, ""), cluster("new", types.HealthPending, "it is being created"),
		cluster("slow", types.HealthDegraded, "no backup"), cluster("db", types.HealthDown, "no primary"),
	}
	w.Hosts = []types.Host{{Meta: meta("rack"), Health: down}}
	w.VMs = []types.VM{{Meta: meta("db-server-0"), ClusterID: "db-id", Health: down}, {Meta: meta("box"), ProjectID: "web-id", Health: down}}

	checkEntries(t, w,
		"problem||rack|DOWN: no answer|pleiad host show rack",
		"problem|acme/web|db|DOWN: no primary|pleiad cluster check db --project acme/web",
		"problem|acme/web|slow|DEGRADED: no backup|pleiad cluster check slow --project acme/web",
		"problem|acme/web|box|DOWN: no answer|pleiad vm show box --project acme/web")
}

func TestOnlyFailuresThatStillMatterCount(t *testing.T) {
	w := world()
	w.Tasks = []types.Task{
		task("1", "old", types.TaskError, 25*time.Hour, types.CodeQuotaError),
		task("2", "retried", types.TaskError, 2*time.Hour, types.CodeQuotaError),
		task("3", "retried", types.TaskCompleted, time.Hour, ""),
		task("4", "canceled", types.TaskError, time.Hour, types.CodeTaskCanceled),
		task("5", "failed", types.TaskError, time.Hour, types.CodeQuotaError),
		task("6", "running", types.TaskStarted, time.Minute, ""),
	}

	checkEntries(t, w, "failed|acme/web|failed|CREATE_VM: no room|pleiad task show 5", "running|acme/web|running|CREATE_VM (task 6)|")
}

func TestQuotaGetsANoteWhenItIsNearlyFull(t *testing.T) {
	w := world()
	w.Projects[0].Quota = &types.Quota{Items: map[string]types.QuotaStatus{
		"vm": {Limit: 10, Usage: 8}, "vm.cpu": {Limit: 10, Usage: 9}, "unlimited": {Usage: 5},
	}}

	checkEntries(t, w, "note|acme/web||90% of vm.cpu in use|")
}
