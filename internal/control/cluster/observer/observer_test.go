package observer

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/infra/nodes"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/health"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/storetest"
)

type idle struct{ reconcile.Noun }

func (idle) Reconcile(context.Context, *reconcile.Writer, string) (time.Duration, error) {
	return 0, nil
}

func TestReplicasAgreeOnWhatIsStale(t *testing.T) {
	ctx, now, alive := t.Context(), time.Now(), []string{"owner", "other"}
	st, err := store.Open(ctx, storetest.Options(t))
	if err != nil {
		t.Fatal(err)
	}
	defer st.Close()
	lease, err := st.OpenSession(ctx, "owner", time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	defer lease.Close(ctx)
	writes := 0
	update := func(ctx context.Context, fn func(*store.Tx) error) error {
		writes++
		_, err := st.Update(ctx, "", func(tx *store.Tx) error { tx.Under(lease); return fn(tx) })
		return err
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	cl := &model.Cluster{Meta: model.Meta{ID: "c"}, State: model.ClusterReady, Conditions: []model.Condition{{Status: health.True}}}
	must(update(ctx, func(tx *store.Tx) error { return store.Clusters.Put(tx, cl) }))
	must(update(ctx, func(tx *store.Tx) error {
		return store.Replicas.Put(tx, &model.Replica{Meta: model.Meta{ID: "owner"}, Shards: []int{reconcile.ShardOf(cl.ID)}})
	}))
	start := func(replica string) *Observer {
		base := tasks.Base{Store: st, Clock: func() time.Time { return now }, Log: slog.New(slog.DiscardHandler)}
		describe := func(*model.Cluster) (model.ClusterKind, error) { return model.ClusterKind{}, nil }
		return New(base, nodes.NewTracker(0), replica, func() ([]string, error) { return alive, nil }, describe)
	}
	owner, other := start("owner"), start("other")
	pass := func() {
		_, err := owner.Track(idle{}).Reconcile(ctx, nil, cl.ID)
		must(err)
	}
	expect := func(when, want string, wantWrites int) {
		t.Helper()
		writes = 0
		for _, o := range []*Observer{owner, other} {
			must(o.Review(ctx, func(string) bool { return o == owner }, update))
			if got := o.Observe(cl).Conditions[0].Status; got != want || writes != wantWrites {
				t.Errorf("%s: got %s on %s after %d writes, want %s after %d", when, got, o.replica, writes, want, wantWrites)
			}
		}
	}

	now = now.Add(time.Hour)
	pass()
	expect("while the owner works", health.True, 0)
	now = now.Add(health.MaxAge + time.Second)
	expect("when the owner hangs", health.Unknown, 1)
	expect("while it still hangs", health.Unknown, 0)
	pass()
	expect("when it works again", health.True, 1)
	alive = []string{"other"}
	expect("just after it is lost", health.True, 0)
	now = now.Add(health.MaxAge + time.Second)
	expect("when nobody takes over", health.Unknown, 0)
}
