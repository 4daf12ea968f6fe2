package webhook

import (
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/health"
)

func TestOneCauseHasOneAdvice(t *testing.T) {
	cause := model.Errorf(model.CodeStateError, "the unit is missing").WithAction("look at the node")
	tasks := []*model.Task{{Steps: []model.Step{{Errors: []model.Error{*cause}}}}}
	const want = "look at the node; to go on, run 'pleiad cluster resume demo'"
	for endpoint, wantEvents := range map[string]int{"": 1, "https://demo": 3} {
		cl := model.Cluster{Meta: model.Meta{Name: "demo"}, State: model.ClusterRecoverableError, ErrorReason: cause.Error(), Endpoint: endpoint}
		for _, name := range []string{"ControlPlaneReady", "NodesReady", "DNSReady"} {
			cl.Conditions = append(cl.Conditions, model.Condition{Type: name, Status: health.False})
		}
		if got := health.Check(health.Facts{Cluster: &cl, Tasks: tasks}).Findings; len(got) != 1 || got[0].Action != want {
			t.Errorf("endpoint %q: got %+v, want one finding with %q", endpoint, got, want)
		}
		events := Changes(nil, new(health.Explain(cl, tasks)), false)
		differs := func(c model.Condition) bool { return c.Action != want || !strings.Contains(c.Message, cause.Message) }
		if len(events) != wantEvents || slices.ContainsFunc(events, differs) {
			t.Errorf("endpoint %q: got %+v, want %d events with the cause and %q", endpoint, events, wantEvents, want)
		}
	}
}

func TestSecondFailureIsNews(t *testing.T) {
	cl := &model.Cluster{State: model.ClusterRecoverableError, Conditions: []model.Condition{{Type: "ControlPlaneReady", Status: health.False}}}
	box := Outbox{FailedTask: "first"}
	box.Announce(Cluster{}, box.News(cl, "first", false), 1)
	for task, want := range map[string]int{"first": 0, "second": 1} {
		if got := box.News(cl, task, false); len(got) != want {
			t.Errorf("after the %s task: got %+v, want %d events", task, got, want)
		}
	}
}
