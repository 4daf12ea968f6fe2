package steady

import (
	"reflect"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/kind"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

const minute = int64(time.Minute / time.Millisecond)

func idleView(now int64) kind.View {
	node := func() []kind.Node { return []kind.Node{{Report: &plan.Report{}, Silent: now % 10_000}} }
	return kind.View{Now: now, Cluster: &model.Cluster{}, Nodes: node(), Provider: &kind.View{Now: now, Nodes: node()}}
}

// Each case decides every 15 seconds for an hour. A change applies from the 13th minute.
func TestDecisionsAreNeverLate(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*kind.View)
		acts   func(kind.View) bool
		most   int
	}{
		"idle":                 {nil, func(kind.View) bool { return false }, 6},
		"a certificate is due": {nil, func(v kind.View) bool { return v.Now >= 13*minute }, 240},
		"a node reports": {
			func(v *kind.View) { v.Nodes[0].Report.Serial++ }, func(v kind.View) bool { return v.Nodes[0].Report.Serial > 0 }, 240,
		},
		"a node falls silent": {
			func(v *kind.View) { v.Nodes[0].Silent = 30_000 }, func(v kind.View) bool { return v.Nodes[0].Silent >= 30_000 }, 240,
		},
		"a provider's node falls silent": {
			func(v *kind.View) { v.Provider.Nodes[0].Silent = 30_000 }, func(v kind.View) bool { return v.Provider.Nodes[0].Silent >= 30_000 }, 240,
		},
		"a kind minds a short silence": {
			func(v *kind.View) { v.Nodes[0].Silent = 15_000 }, func(v kind.View) bool { return v.Nodes[0].Silent >= 15_000 }, 300,
		},
		"the clock is set back": {func(v *kind.View) { v.Now = -1 }, func(v kind.View) bool { return v.Now < 0 }, 240},
	} {
		t.Run(name, func(t *testing.T) {
			decide := func(v kind.View) kind.Decision {
				d := kind.Decision{Ready: true, Conditions: []model.Condition{{Status: "True", Time: v.Now}}}
				if c.acts(v) {
					d.Stop = []string{"node"}
				}
				return d
			}
			var decisions Decisions
			calls := 0
			for now := int64(0); now < 60*minute; now += minute / 4 {
				v := idleView(now)
				if c.change != nil && now >= 13*minute {
					c.change(&v)
				}
				got := decisions.Decide(v, func(v kind.View) kind.Decision { calls++; return decide(v) })
				if want := decide(v); !reflect.DeepEqual(timeless(got), timeless(want)) {
					t.Fatalf("after %d ms: got %+v, want %+v", now, got, want)
				}
			}
			if calls > c.most {
				t.Errorf("got %d decisions, want at most %d", calls, c.most)
			}
		})
	}
}
