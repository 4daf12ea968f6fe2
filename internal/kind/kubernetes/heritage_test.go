package kubernetes

import (
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
)

func TestHeritageHasOnlyWhatUsersHaveSet(t *testing.T) {
	pool := model.Pool{Name: "gpu", Labels: map[string]string{"of-pool": "a"}}
	s := software{&kind.View{Cluster: &model.Cluster{Pools: []model.Pool{pool}}}}
	worker := new(node)
	worker.Spec.Pool = pool.Name

	for output, want := range map[string]string{
		"":   "",
		"\n": "",
		`{"disktype":"ssd","example.com/team":"","of-pool":"a"}`:                             "disktype=ssd\nexample.com/team=",
		`{"kubernetes.io/hostname":"a","node.k8s.io/b":"c","topology.csi.example/zone":"d"}`: "",
		`{"node-role.kubernetes.io/edge":"","node-role.kubernetes.io/control-plane":""}`:     "node-role.kubernetes.io/edge=",
		`{"a.node-restriction.kubernetes.io/b":"c","notkubernetes.io/d":"e"}`:                "a.node-restriction.kubernetes.io/b=c\nnotkubernetes.io/d=e",
		"\n" + `[{"key":"team","value":"db","effect":"NoSchedule"}]`:                         "team=db:NoSchedule",
		"\n" + `[{"key":"node.kubernetes.io/unschedulable","effect":"NoSchedule"}]`:          "",
	} {
		if got := s.Heritage(worker, output); got != want {
			t.Errorf("%s: got %q, want %q", output, got, want)
		}
	}
}
