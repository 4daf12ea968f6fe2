package webhook

import (
	"slices"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

func TestOnlyTheLatestTargetsWait(t *testing.T) {
	old := []model.EndpointTarget{{Node: "a", Address: "203.0.113.2", Serves: true}}
	latest := append(slices.Clone(old), model.EndpointTarget{Node: "b", Address: "203.0.113.3"})

	var o Outbox
	for _, targets := range [][]model.EndpointTarget{nil, old, latest, latest} {
		o.AnnounceTargets(Cluster{Name: "db"}, targets, 1)
	}
	if len(o.Pending) != 1 || o.Pending[0].Sequence != 2 || !slices.Equal(o.Pending[0].Targets, latest) {
		t.Fatalf("got %+v, want only the second event, with the latest targets", o.Pending)
	}

	o.Announce(Cluster{}, make([]model.Condition, MaxPending), 2)
	if o.KnowsTargets(latest) {
		t.Error("got targets that count as known, want them announced again after their event was dropped")
	}
}
