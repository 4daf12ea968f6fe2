package webhooks

import (
	"context"
	"errors"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// Sweeper deletes the webhooks of deleted projects and clusters. Its ids are those of webhooks.
type Sweeper struct{ tasks.Base }

// Name implements reconcile.Noun.
func (Sweeper) Name() string { return kind }

// Place implements reconcile.Noun.
func (Sweeper) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (s Sweeper) IDs() ([]string, error) {
	return reconcile.IDs(s.Store, store.Webhooks, func(h *model.Webhook) string { return h.ID })
}

// Watch implements reconcile.Noun.
func (s Sweeper) Watch(w *reconcile.Waker) {
	wake := func(scope string) {
		all, _, err := store.Webhooks.List(s.Store, store.Query{Index: "scope", Value: scope})
		if err != nil {
			s.Log.Error("cannot list the webhooks of a deleted object", "id", scope, "error", err)
		}
		for _, hook := range all {
			w.Wake(hook.ID)
		}
	}
	onDeletion(w, store.Projects, wake)
	onDeletion(w, store.Clusters, wake)
	// A cluster can be deleted while its webhook is being created.
	reconcile.Follow(w, store.Webhooks, func(e store.Event[model.Webhook]) { w.Wake(e.ID) })
}

// Reconcile implements reconcile.Noun.
func (s Sweeper) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	hook, err := store.Webhooks.Get(s.Store, id)
	if err != nil || !gone(s.Store, store.Projects, hook.ProjectID) && !gone(s.Store, store.Clusters, hook.ClusterID) {
		return 0, store.IgnoreNotFound(err)
	}
	return 0, w.Update(ctx, func(tx *store.Tx) error { return remove(tx, id) })
}

// gone reports whether an id is set, but names no object.
func gone[T any](r store.Reader, of *store.Collection[T], id string) bool {
	_, err := of.Get(r, id)
	return id != "" && errors.Is(err, store.ErrNotFound)
}

func onDeletion[T any](w *reconcile.Waker, of *store.Collection[T], deleted func(id string)) {
	reconcile.Follow(w, of, func(e store.Event[T]) {
		if e.New == nil {
			deleted(e.ID)
		}
	})
}
