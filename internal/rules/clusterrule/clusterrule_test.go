package clusterrule

import (
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

var strict = model.ClusterRules{
	Backups: true, ThreeVoters: true, DeletionProtection: true, AllowedSources: true, Types: []string{"my-db"}, Flavors: []string{"Small"},
}

// good returns a cluster that keeps all rules, after a change.
func good(change func(*Subject)) Subject {
	s := Subject{
		Cluster: &model.Cluster{Type: "MY_DB", ControlPlane: model.NodeGroup{Count: 3, Flavor: "small"}},
		Kind:    model.ClusterKind{Features: []model.KindFeature{model.FeatureBackups}},
	}
	s.DeletionProtection, s.AllowedSources = true, "none"
	change(&s)
	return s
}

func pool(flavor string, count, most int) model.Pool {
	group := model.NodeGroup{Count: count, Flavor: flavor}
	return model.Pool{Name: flavor + strings.Repeat("x", count), NodeGroup: group, Autoscaling: model.Autoscaling{Max: most}}
}

func names(all []Breach) (text string) {
	for _, b := range all {
		text += b.Rule + b.Flavor + " "
	}
	return strings.TrimSpace(text)
}

func TestBreaches(t *testing.T) {
	one := model.NodeGroup{Count: 1, Flavor: "small"}
	for name, c := range map[string]struct {
		change func(*Subject)
		want   string
	}{
		"none":                 {func(*Subject) {}, ""},
		"another type":         {func(s *Subject) { s.Type = "SWARM" }, "types"},
		"type without backups": {func(s *Subject) { s.Kind.Features = nil }, "backups"},
		"one etcd node":        {func(s *Subject) { s.Service = one }, "threeVoters"},
		"three etcd nodes":     {func(s *Subject) { s.Service, s.ControlPlane = s.ControlPlane, one }, ""},
		"one shared etcd node": {func(s *Subject) { s.Provider = &model.Cluster{Service: one} }, "threeVoters"},
		"all addresses":        {func(s *Subject) { s.AllowedSources = "vm:a,0.0.0.0/0" }, "allowedSources"},
		"empty pool":           {func(s *Subject) { s.Pools = []model.Pool{pool("gpu", 0, 0)} }, ""},
		"pool that can grow":   {func(s *Subject) { s.Pools = []model.Pool{pool("gpu", 0, 1)} }, "flavorsgpu"},
		"two pools":            {func(s *Subject) { s.Pools = []model.Pool{pool("gpu", 1, 0), pool("gpu", 2, 0)} }, "flavorsgpu"},
	} {
		if got := names(Breaches(strict, good(c.change))); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAdded(t *testing.T) {
	before := good(func(s *Subject) { s.ControlPlane.Count, s.Pools = 1, []model.Pool{pool("gpu", 1, 0)} })
	after := good(func(s *Subject) {
		s.ControlPlane.Count, s.Pools, s.DeletionProtection = 2, []model.Pool{pool("gpu", 2, 0), pool("huge", 1, 0)}, false
	})
	if got := names(Added(strict, before, after)); got != "flavorshuge" {
		t.Errorf("got %q, want only the new flavor", got)
	}
}
