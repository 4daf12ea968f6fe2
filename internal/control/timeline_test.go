package control_test

import (
	"slices"
	"testing"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
)

func TestTimelineOutlastsThePlans(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, func(*controltest.World) {})
	s := w.Start()
	w.SetUp(s, controltest.Memory(8), "h1")
	task := w.Finished(s.Clusters.CreateCluster(t.Context(), w.Project, controltest.WithMasters("demo", 1, 1)))
	line, err := s.TaskTimeline(t.Context(), task)
	if err != nil {
		t.Fatal(err)
	}
	// The credentials have left the worker's plan by now.
	for _, title := range []string{"Create the VM", "Boot and register", "Write the credentials for joining", "Join the cluster"} {
		got := slices.DeleteFunc(slices.Clone(line.Spans), func(s model.Span) bool { return s.Node != "demo-worker-0" || s.Title != title })
		if len(got) != 1 || got[0].State != model.TaskCompleted {
			t.Errorf("got %+v, want one completed span %q", got, title)
		}
	}
}
