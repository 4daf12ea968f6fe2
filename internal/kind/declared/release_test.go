package declared

import (
	"flag"
	"testing"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/kind/kindtest"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

var record = flag.String("record", "", "record this release's clusters, with the node image in this `file`")

var releases = kindtest.Releases{
	Kind:    swarm,
	Prepare: func(w *kindtest.World) { w.Agents.Output = (&world{World: w}).output },
	Observe: healthyOutput,
}

func TestReleasedClustersAreLeftAlone(t *testing.T) { releases.Check(t, kindtest.ReleasesDir) }

func TestRecordRelease(t *testing.T) {
	releases.Record(t, *record, func(r *kindtest.Recorder) {
		w := r.New(1, 2)
		r.Save("1+2", w)
		w.Resize("", 3)
		r.Save("grown", w)

		w = r.New(3, 2)
		r.Save("3+2", w)
		w.Node("demo-manager-0").VM.Leaving = true
		r.Save("founder-replaced", w)
		w.View.Egress = kindtest.Restricted()
		r.Save("restricted-later", w)

		for name, managers := range map[string]int{"1+2-restricted": 1, "3+2-restricted": 3} {
			w = r.New(managers, 2)
			w.View.Egress = kindtest.Restricted()
			r.Save(name, w)
		}
	})
}

// healthyOutput returns what an observation prints in a healthy swarm, which has no problems to list.
func healthyOutput(*kind.View, *kind.Node, plan.Observation) string { return "" }
