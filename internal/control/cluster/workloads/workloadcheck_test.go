package workloads_test

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

func TestTaskWarnsOfStoppedWorkloads(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, func(w *controltest.World) {
		w.Nodes.Output = func(_ bootstrap.Bootstrap, step plan.Step) string {
			return map[string]string{"workloads-after": "Deployment shop/web\n"}[step.ID]
		}
	})
	s := w.Start()
	w.SetUp(s, controltest.Memory(30), "h1")
	id := w.Done(s.Clusters.CreateCluster(t.Context(), w.Project, controltest.ClusterSpec("demo", 1)))

	old := "demo-worker-0"
	for range 2 { // each task has its own check
		task := w.Finished(s.Servicing.Replace(t.Context(), id, old, model.NodeReplaceSpec{}))
		first := task.Steps[0]
		if task.State != model.TaskCompleted || len(first.Warnings) != 1 || !strings.HasSuffix(first.Warnings[0].Message, ": Deployment shop/web") {
			t.Fatalf("got %s with the warnings %v, want one about the workload", controltest.Describe(task), first.Warnings)
		}
		if left := controltest.GetCluster(w, id).Workloads; left != nil {
			t.Errorf("got the record %+v after the task, want none", left)
		}

		old = first.Options[model.OptionSuccessor]
	}
}
