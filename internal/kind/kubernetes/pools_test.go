package kubernetes

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

// Labels and taints become part of the kubelet's command line, which must stay valid.
func TestValidatePool(t *testing.T) {
	label := func(key, value string) model.Pool { return model.Pool{Labels: map[string]string{key: value}} }
	taint := model.Taint{Key: "a", Effect: "NoSchedule"}
	for _, c := range []struct {
		pool model.Pool
		want string
	}{
		{label("example.com/Tier_1", ""), ""},
		{label("a", `b" --anonymous-auth`), "the value of a"},
		{label("a", "b\n"), "the value of a"},
		{label("a", strings.Repeat("b", 64)), "the value of a"},
		{label("a,b", "c"), "a key must"},
		{label("node-role.kubernetes.io/control-plane", ""), "reserved"},
		{label(poolLabel, "other"), "reserved"},
		{model.Pool{Taints: []model.Taint{{Key: "a", Effect: "Never"}}}, "the effect must"},
		{model.Pool{Taints: []model.Taint{taint, taint}}, "twice"},
	} {
		if err := validatePool(c.pool); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got error %v, want %q", c.pool, err, c.want)
		}
	}
}

func TestSlowLeaderGetsMoreTimeToListPods(t *testing.T) {
	c, leader := &model.Cluster{Pools: []model.Pool{{Autoscaling: model.Autoscaling{Max: 1}}}}, &kind.Node{}
	for i, step := range []struct {
		task, failure string
		want          int
	}{{"", "", 10}, {"", "timed out", 30}, {"", "", 30}, {"resize", "", 0}, {"", "", 10}} {
		c.TaskID, leader.Report = step.task, &plan.Report{Observed: []plan.Observed{{ID: observePods, Error: step.failure}}}
		leader.Plan = &plan.Plan{Observe: podObservations(c, leader)}
		got := 0
		for _, o := range leader.Plan.Observe {
			got = o.IntervalSeconds
		}
		if got != step.want {
			t.Errorf("step %d: got an interval of %d s, want %d", i, got, step.want)
		}
	}
}
