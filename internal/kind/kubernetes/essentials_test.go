package kubernetes

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind/lifecycle"
	"github.com/pleiad/pleiad/internal/kind/nodestate"
	"github.com/pleiad/pleiad/internal/model"
)

// A leader that is refused must not conclude that Pleiad's own objects are gone, and reset users' settings in them.
func TestLostEssentialsLeaveOtherObjectsAlone(t *testing.T) {
	for name, rest := range map[string][]string{"refused": {seenBlind}, "answered": systemLines()} {
		t.Run(name, func(t *testing.T) {
			w := settled(t, 2)
			w.View.Cluster.State, w.View.Cluster.TaskID = model.ClusterReady, ""
			leader := w.Node("demo-master-0")
			observe := func(lines []string) {
				w.Agents.Observe(leader.VM.Name, observeSystem, lines)
				w.Settle(t, 0)
			}
			observe(systemLines())
			before := step(t, leader, stepPutBack).Hash()

			observe(append([]string{seenLost + "ClusterRole/view", seenLost + "ConfigMap/cluster-info"}, rest...))
			if step(t, leader, stepPutBack).Hash() != before {
				t.Errorf("got another step for Pleiad's objects: %q", applied(leader))
			}
			if got := model.ConditionOf(w.Last.Conditions, lifecycle.ConditionSystem); got.Message != "missing: ClusterRole/view, ConfigMap/cluster-info" {
				t.Errorf("got %+v, want both objects", got)
			}
			state := nodestate.State{Node: leader}
			if s := state.Told(lifecycle.StepEssentials); s == nil || !strings.Contains(string(s.Command.Stdin), "kubernetes-super-admin") {
				t.Errorf("got the step %+v, want one with credentials that need no binding", s)
			}
		})
	}
}

func TestDeadAPIServiceIsNamed(t *testing.T) {
	w := settled(t, 2)
	w.View.Cluster.State, w.View.Cluster.TaskID = model.ClusterReady, ""
	leader := w.Node("demo-master-0")
	observe := func(first ...string) model.Condition {
		w.Agents.Observe(leader.VM.Name, observeSystem, append(first, systemLines()...))
		w.Settle(t, 0)
		w.View.Cluster.Conditions = w.Last.Conditions

		return model.ConditionOf(w.Last.Conditions, lifecycle.OwnersChanges.Type)
	}

	if got := observe(); got.Type != "" {
		t.Errorf("got %+v, want no condition before a finding", got)
	}
	before := step(t, leader, stepPutBack).Hash()

	got := observe(seenUnavailable + "v1.shop.example")
	if got.Status != "False" || !strings.HasSuffix(got.Action, "'kubectl delete apiservice v1.shop.example'") {
		t.Errorf("got %+v, want the command that deletes the service", got)
	}
	if step(t, leader, stepPutBack).Hash() != before {
		t.Errorf("got another step for Pleiad's objects: %q", applied(leader))
	}

	if got := observe(); got.Status != "True" {
		t.Errorf("got %+v, want True after the service is gone", got)
	}
}
