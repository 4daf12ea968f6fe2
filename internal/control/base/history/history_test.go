package history

import (
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/storetest"
)

func TestFlappingCondition(t *testing.T) {
	s, cl := storetest.Open(t), &model.Cluster{Meta: model.Meta{ID: "demo"}}
	after := func(change func(*store.Tx) error) []model.ClusterEvent {
		t.Helper()
		if _, err := s.Update(t.Context(), "", change); err != nil {
			t.Fatal(err)
		}
		events, err := (&Service{s}).Events(cl.ID)
		if err != nil {
			t.Fatal(err)
		}
		return events
	}
	for i := range 2*maxStored + 8 {
		changes, before := i/2, cl.Conditions // each status is reported twice
		cl.Conditions = []model.Condition{{Type: "Ready", Status: []string{"True", "False"}[changes%2], Time: int64(i)}}
		events := after(func(tx *store.Tx) error { return NoteConditions(tx, cl, before) })
		level := []string{"info", "warning"}[changes%2]
		if len(events) != min(changes, maxStored) || changes > 0 && (events[0].Time != int64(2*changes) || events[0].Level != level) {
			t.Fatalf("after %d changes: got %+v, want the latest ones, starting with level %s", changes, events, level)
		}
	}
	if events := after(func(tx *store.Tx) error { return Forget(tx, cl.ID) }); len(events) > 0 {
		t.Errorf("got %+v, want nothing", events)
	}
}
