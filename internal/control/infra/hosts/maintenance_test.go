package hosts

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/ledger"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/storetest"
)

// lateWriter lets something else happen before each of its updates.
type lateWriter struct {
	store  *store.Store
	before func()
}

func (w lateWriter) Update(ctx context.Context, fn func(*store.Tx) error) error {
	w.before()
	_, err := w.store.Update(ctx, "", fn)
	return err
}

func (w lateWriter) UpdateLedgers(ctx context.Context, fn func(*store.Tx) error) error {
	return w.Update(ctx, fn)
}

func TestCanceledEvacuationKeepsTheHostsState(t *testing.T) {
	for _, want := range []model.HostState{model.HostReady, model.HostSuspended} {
		t.Run(string(want), func(t *testing.T) { cancelEvacuation(t, want) })
	}
}

// cancelEvacuation puts a host into a state just before its evacuation would end.
func cancelEvacuation(t *testing.T, want model.HostState) {
	st, ctx := storetest.Open(t), t.Context()
	base := tasks.Base{Store: st, Clock: time.Now, Log: slog.New(slog.DiscardHandler)}
	s := &Service{Base: base, Writer: lateWriter{st, func() {}}}
	h := &model.Host{Meta: base.NewMeta("host", "h1"), Address: "h1", State: model.HostReady}
	err := s.Update(ctx, func(tx *store.Tx) error {
		if err := store.Hosts.Put(tx, h); err != nil {
			return err
		}
		return ledger.OpenHost(tx, h)
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.EnterMaintenance(ctx, h.ID); err != nil {
		t.Fatal(err)
	}

	cancel := func() {
		_, err := s.ExitMaintenance(ctx, h.ID)
		if err == nil && want == model.HostSuspended {
			_, err = s.SuspendHost(ctx, h.ID)
		}
		if err != nil {
			t.Error(err)
		}
	}
	noVMs := func(context.Context, tasks.Writer, string, string) (map[string]string, error) { return nil, nil }
	if _, err := (&Reconciler{Base: base, MoveVMs: noVMs}).evacuate(ctx, lateWriter{st, cancel}, h.ID); err != nil {
		t.Fatal(err)
	}
	if got, err := store.Hosts.Get(st, h.ID); err != nil || got.State != want {
		t.Errorf("got %+v and error %v, want a host that is %s", got, err, want)
	}
}
