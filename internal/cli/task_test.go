package cli

import (
	"context"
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

func (f *fakeTasks) TaskTimeline(context.Context, *model.Task) (model.Timeline, error) {
	return model.Timeline{StartTime: 1000, EndTime: 4000, OmittedNodes: 1, Spans: []model.Span{
		{Title: "CREATE_VM", State: model.TaskCompleted, StartTime: 1000, EndTime: 2000},
		{Node: "demo-1", Title: "Join", State: model.TaskError, Attempts: 3, StartTime: 2000, EndTime: 3500},
		{Node: "demo-1", Title: "Wait", State: model.TaskStarted, StartTime: 4000, EndTime: 4000},
	}}, nil
}

func TestTaskTimeline(t *testing.T) {
	server := newTestServer(t)
	server.tasks.put(model.Task{ID: taskID, Entity: model.Entity{ID: clusterID, Kind: "cluster"}})
	for flags, want := range map[string]string{
		"": `
  Start    Took  0s                        3.0s
   0.0s    1.0s  ##########....................  CREATE_VM

demo-1
   1.0s    1.5s  ..........###############.....  Join, attempt 3 (failed)
   3.0s    0.0s  .............................#  Wait (not finished)

Not shown: 1 node that finished earlier.
`,
		"-n":      "demo-1\tERROR\t2000\t3500\tJoin\n",
		"-o json": `"omittedNodes": 1`,
	} {
		if got := play(loggedIn(t, server), "$ pleiad "+flags+" task show "+taskID+" --timeline\n", strings.NewReplacer()); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s in it", got, want)
		}
	}
}
