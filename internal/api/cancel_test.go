package api

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/danielgtaylor/huma/v2"

	"github.com/pleiad/pleiad/internal/model"
	operations "github.com/pleiad/pleiad/internal/rules/operation"
)

// taskEntities has the objects of the society's tasks, whose ids are their operations.
var taskEntities = map[string]model.Entity{
	model.OpCreateCluster:        {ID: "cluster", Kind: "cluster"},
	model.OpChangeClusterVersion: {ID: "cluster", Kind: "cluster"},
	model.OpResumeCluster:        {ID: "cluster", Kind: "cluster"},
	model.OpUpdateCluster:        {ID: "cluster", Kind: "cluster"},
	model.OpRunAction:            {ID: "cluster", Kind: "cluster"},
	model.OpRestartNode:          {ID: "cluster", Kind: "cluster"},
	model.OpCreateBackup:         {ID: "backup", Kind: "backup"},
	model.OpCreateVM:             {ID: "vm", Kind: "vm"},
	model.OpCreateDisk:           {ID: "persistent-disk", Kind: "persistent-disk"},
	model.OpEnterMaintenance:     {ID: "host", Kind: "host"},
	"DELETE_CLUSTER":             {ID: "cluster", Kind: "cluster"},
}

// Having requested a task, as cluster-viewer has, gives no right to cancel it.
func TestOnlyStartersCancel(t *testing.T) {
	s := newSociety()
	for operation, allowed := range map[string]string{
		model.OpCreateCluster:        projectWriters,
		model.OpChangeClusterVersion: clusterWriters,
		model.OpResumeCluster:        clusterWriters,
		model.OpUpdateCluster:        clusterOwners,
		model.OpRunAction:            clusterWriters,
		model.OpRestartNode:          clusterWriters,
		model.OpCreateBackup:         projectWriters, // roles on a cluster do not show others' backup tasks
		model.OpCreateVM:             projectWriters,
		model.OpCreateDisk:           projectWriters,
		model.OpEnterMaintenance:     operators,
	} {
		s.walk(t, "POST /v1/tasks/"+operation+"/cancel", "", allowed, http.StatusCreated)
	}
	status, text := s.send("admin", "POST /v1/tasks/DELETE_CLUSTER/cancel", "")
	if status != http.StatusBadRequest || !strings.Contains(text, "a deletion cannot be undone") || len(s.ops.list) > 0 {
		t.Errorf("got %d %s and the calls %v, want a refusal", status, text, s.ops.list)
	}
}

func TestDrainOptionsInQueries(t *testing.T) {
	s := newSociety()
	for request, want := range map[string]string{
		"POST /v1/clusters/cluster/resume":     "ResumeCluster cluster {true 90}",
		"DELETE /v1/clusters/cluster/pools/db": "DeletePool cluster db {true 90}",
	} {
		if s.send("admin", request+"?force=true&drainTimeoutSeconds=90", ""); !slices.Equal(s.ops.list, []string{want}) {
			t.Errorf("%s: got the calls %v, want %s", request, s.ops.list, want)
		}
		for _, bad := range []string{"-1", "86401", "1m"} {
			if status, text := s.send("admin", request+"?drainTimeoutSeconds="+bad, ""); status != http.StatusBadRequest || !strings.Contains(text, "drainTimeoutSeconds") {
				t.Errorf("%s with %s: got %d %s, want a refusal that names the parameter", request, bad, status, text)
			}
		}
	}
}

// The rule of its route decides who may cancel an operation.
func TestOperationsNameRoutes(t *testing.T) {
	var routes []string
	for path, item := range newFixture(t).api.huma.OpenAPI().Paths {
		for _, op := range []*huma.Operation{item.Post, item.Patch, item.Delete} {
			if op != nil {
				routes = append(routes, op.Method+" "+path)
			}
		}
	}

	for _, op := range operations.All {
		if op.Route != "" && !slices.Contains(routes, op.Route) {
			t.Errorf("the %s has the route %s, which does not exist", op.Title, op.Route)
		}
	}
}
