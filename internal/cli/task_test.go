package cli

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestTaskCancel(t *testing.T) {
	server := newTestServer(t)
	running := model.Task{ID: taskID, Operation: model.OpResizeCluster, State: model.TaskStarted,
		Entity: model.Entity{ID: clusterID, Kind: "cluster"}, EntityName: "demo"}
	server.tasks.put(running)
	for _, c := range []struct{ session, want string }{
		{"$ pleiad task cancel " + taskID + "\n< n\n", "and return the cluster to its previous size.\n! Are you sure [y/n]? Cancelled"},
		{"$ pleiad task cancel " + taskID + "\n< y\n", "Canceled the task of cluster"},
		{"$ pleiad task cancel " + taskID + " --no-wait --yes\n", `Follow the cleanup with "pleiad task monitor`},
		{"$ pleiad task cancel " + createTask("demo")[2].ID + "\n", "cannot be canceled: it has already ended"},
	} {
		if got := play(loggedIn(t, server), c.session, strings.NewReplacer()); !strings.Contains(got, c.want) {
			t.Errorf("got %s, want %q in it", got, c.want)
		}
	}
}
