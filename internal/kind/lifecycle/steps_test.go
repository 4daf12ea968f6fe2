package lifecycle

import (
	"testing"

	"github.com/pleiad/pleiad/internal/kind/floating"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/plan"
)

func TestMayReturn(t *testing.T) {
	for name, c := range map[string]struct {
		pool, planOf, step string
		want               bool
	}{
		"a worker that is drained":          {"workers", "leader", "drain/old", true},
		"a node of the service":             {model.ServiceGroup, "leader", "init", false},
		"a voter that is drained":           {"", "leader", "drain/old", false},
		"a voter that leaves etcd":          {"", "leader", "member/old", false},
		"a voter that is demoted":           {"", "leader", "demote/old", false},
		"a voter that releases the address": {"", "id", floating.StepRelease, false},
		"another voter releases it":         {"", "leader", floating.StepRelease, true},
		"another node is removed":           {"", "leader", "remove/older", true},
		"a unit has the voter's name":       {"", "leader", "start/old", true},
	} {
		node := &model.VM{Meta: model.Meta{ID: "id", Name: "old"}, Pool: c.pool}
		if got := MayReturn(node, map[string][]plan.Step{c.planOf: {{ID: c.step}}}); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
