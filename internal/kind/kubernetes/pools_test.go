package kubernetes

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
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
