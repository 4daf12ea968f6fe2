package files

import (
	"io"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/node/bootstrap"
	"github.com/pleiad/pleiad/internal/rules/plan"
	"github.com/pleiad/pleiad/internal/store"
)

func TestApplyRepeatsAFailedMajorUpgrade(t *testing.T) {
	s := newLoggedSite(t)
	s.describe()
	s.apply()

	var isMended atomic.Bool
	s.Nodes.Output = func(_ bootstrap.Bootstrap, step plan.Step) string {
		if step.ID == "rehearse" && !isMended.Load() {
			return "a column is odd; drop it"
		}
		return ""
	}
	for name, version := range map[string]string{"one": "v1.1.0", "two": "v2.0.0"} {
		image := controltest.KindImage(t, "LOGGED", version, logged+"versions: {upgrade: minor}",
			"restore: load", "restore: load, rehearse: try, convert: do, disk: {path: /data, sizeGb: 1}")
		s.write("images/"+name, string(must(io.ReadAll(image))))
		s.run(0, "image create DIR/images/"+name+" --name "+name)
	}
	s.applyEach(to(inProject("Cluster", "orders", "type: logged, image: one")))

	id, change := s.idOf("orders"), types.ClusterChangeVersionOperation{NewImageID: s.idOf("two")}
	for _, request := range []func(*client.Client) (*types.Task, error){
		func(c *client.Client) (*types.Task, error) { return c.Clusters.ChangeVersion(t.Context(), id, change) },
		func(c *client.Client) (*types.Task, error) {
			spec := types.ClusterUpgradeCheckSpec{ClusterChangeVersionOperation: change, Start: true}
			return c.Clusters.CheckUpgrade(t.Context(), id, spec)
		},
	} {
		if got := must(s.client().Preview(t.Context(), request)); !strings.Contains(strings.Join(got.Notes, " "), "is down while") {
			t.Errorf("got %+v, want a note on the downtime", got)
		}
	}

	s.describe(inProject("Cluster", "orders", "type: logged, image: two"))
	s.run(1, "apply -f DIR --yes", "stop the cluster to convert its data", "a column is odd")
	controltest.Await(s.World, store.Clusters, "the cluster to be READY", func() bool {
		return all(s, store.Clusters)[0].State == model.ClusterReady
	})

	isMended.Store(true)
	s.apply("version: v1.1.0 -> v2.0.0")
}
