package endpoint

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/plan"
)

func TestChooserChangesOnlyForAReason(t *testing.T) {
	own, a, b := netip.MustParseAddr("203.0.113.3"), netip.MustParseAddr("203.0.113.4"), netip.MustParseAddr("203.0.113.5")
	var c chooser
	for _, step := range []struct {
		what    string
		answers map[netip.Addr]answer
		want    netip.Addr
	}{
		{"only the node itself serves", map[netip.Addr]answer{own: serves, a: refuses, b: silent}, netip.Addr{}},
		{"another serves", map[netip.Addr]answer{a: refuses, b: serves}, b},
		{"both serve", map[netip.Addr]answer{a: serves, b: serves}, b},
		{"one answer is missing", map[netip.Addr]answer{a: serves, b: silent}, b},
		{"a second one is missing", map[netip.Addr]answer{a: serves, b: silent}, a},
		{"all are silent", map[netip.Addr]answer{a: silent, b: silent}, a},
		{"all stay silent", map[netip.Addr]answer{a: silent, b: silent}, a},
		{"it refuses", map[netip.Addr]answer{a: refuses, b: serves}, b},
		{"it is no longer a target", map[netip.Addr]answer{a: refuses}, netip.Addr{}},
	} {
		var targets []netip.Addr
		for target := range step.answers {
			targets = append(targets, target)
		}

		if c.update(own, targets, func(a netip.Addr) answer { return step.answers[a] }); c.chosen != step.want {
			t.Fatalf("%s: got %s, want %s", step.what, c.chosen, step.want)
		}
	}
}

func TestTargetKnowsWhatTheLoadBalancerHasSeen(t *testing.T) {
	now := time.Now()
	node := &target{now: func() time.Time { return now }}
	expect := func(path string, status int, want plan.TargetState) {
		t.Helper()
		w := httptest.NewRecorder()
		node.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
		if got := node.state(); w.Code != status || got != want {
			t.Fatalf("%s: got %d and %+v, want %d and %+v", path, w.Code, got, status, want)
		}
	}

	node.setServing(true)
	expect(peerPath, http.StatusOK, plan.TargetState{Serves: true})
	expect("/", http.StatusNotFound, plan.TargetState{Serves: true})
	expect(model.TargetCheckPath, http.StatusOK, plan.TargetState{Serves: true, Checked: true})

	node.setServing(false)
	for range 2 * dropAfterChecks { // from several places at once
		expect(model.TargetCheckPath, http.StatusServiceUnavailable, plan.TargetState{Checked: true})
	}
	now = now.Add(dropAfter)
	expect(model.TargetCheckPath, http.StatusServiceUnavailable, plan.TargetState{Checked: true, Dropped: true})

	now = now.Add(longestInterval)
	expect(peerPath, http.StatusServiceUnavailable, plan.TargetState{Dropped: true})
}

func TestInnerPorts(t *testing.T) {
	const sockets = `  sl  local_address rem_address   st tx_queue rx_queue
   0: 014DFEA9:1BA5 00000000:0000 0A 00000000:00000000
   1: 014DFEA9:0035 00000000:0000 0A 00000000:00000000
   2: 037100CB:0035 00000000:0000 0A 00000000:00000000
   3: 00000000:1538 00000000:0000 0A 00000000:00000000
   4: 014DFEA9:1538 014DFEA9:9000 01 00000000:00000000
   0: 0000000000000000FFFF0000014DFEA9:1F90 00000000000000000000000000000000:0000 0A 00000000:00000000
`
	if got, want := innerPorts(sockets), []string{"7077", "8080"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
