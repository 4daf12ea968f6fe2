package webhooks

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/webhook"
	"github.com/pleiad/pleiad/internal/store"
)

// Courier delivers events. Its ids are those of outboxes.
type Courier struct {
	tasks.Base
	Sender *Sender
}

// Name implements reconcile.Noun.
func (Courier) Name() string { return "webhook-delivery" }

// Place implements reconcile.Noun. The webhooks of a project share a place, so that its slow
// receivers leave workers for the others.
func (c Courier) Place(id string) (string, bool) {
	box, err := Outboxes.Get(c.Store, id)
	if err != nil {
		return "", false
	}
	if hook, err := store.Webhooks.Get(c.Store, box.WebhookID); err == nil {
		return cmp.Or(hook.ProjectID, hook.ID), true
	}
	return id, true
}

// IDs implements reconcile.Noun.
func (c Courier) IDs() ([]string, error) {
	return reconcile.IDs(c.Store, Outboxes, func(o *webhook.Outbox) string { return o.ID })
}

// Watch implements reconcile.Noun.
func (c Courier) Watch(w *reconcile.Waker) {
	wake := func(index, id string) {
		all, _, err := Outboxes.List(c.Store, store.Query{Index: index, Value: id})
		if err != nil {
			c.Log.Error("cannot list the outboxes of webhooks", index, id, "error", err)
		}
		for _, box := range all {
			w.Wake(box.ID)
		}
	}
	reconcile.Follow(w, Outboxes, func(e store.Event[webhook.Outbox]) { w.Wake(e.ID) })
	onDeletion(w, store.Webhooks, func(id string) { wake("webhookId", id) })
	onDeletion(w, store.Clusters, func(id string) { wake("clusterId", id) })
}

// Reconcile implements reconcile.Noun. It sends one event; storing the result wakes it for the next.
func (c Courier) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (time.Duration, error) {
	box, err := Outboxes.Get(c.Store, id)
	if err != nil {
		return 0, store.IgnoreNotFound(err)
	}
	// A deleted cluster's last events get their chance, unless the receiver has long been failing.
	finished := len(box.Pending) == 0 || box.Backoff == webhook.MaxBackoff
	if gone(c.Store, store.Webhooks, box.WebhookID) || finished && gone(c.Store, store.Clusters, box.ClusterID) {
		return 0, w.Update(ctx, func(tx *store.Tx) error { return store.IgnoreNotFound(Outboxes.Delete(tx, id)) })
	}
	if len(box.Pending) == 0 {
		return 0, nil
	}
	if wait := time.Duration(box.RetryTime-c.Now()) * time.Millisecond; wait > 0 {
		return wait, nil
	}
	event := box.Pending[0]
	err = c.Sender.send(ctx, box.WebhookID, event)
	cause, failed := errors.AsType[*model.Error](err)
	if ctx.Err() != nil || err != nil && !failed {
		return 0, err
	}
	var again time.Duration
	err = w.Update(ctx, func(tx *store.Tx) error {
		box, err := Outboxes.Get(tx, id)
		if err != nil {
			return store.IgnoreNotFound(err)
		}
		if !failed {
			box.Delivered(event, c.Now())
		} else if !box.Failed(cause.Message, c.Now()) {
			again = box.Backoff
			return nil
		}
		return Outboxes.Put(tx, box)
	})
	return again, err
}
