// Package webhooks sends the changes of clusters' conditions to the URLs that users have registered.
//
// The Announcer compares each cluster with what its webhooks were last told, and stores the difference
// as events in an outbox for each webhook and cluster. The Courier sends an outbox's events one at a
// time, and removes each after the receiver has accepted it. So delivery is in order and at least once,
// whichever replica continues it. Both have their own workers, and delay no other reconciler.
package webhooks

import (
	"context"
	"errors"
	"net/netip"

	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/webhook"
	"github.com/pleiad/pleiad/internal/store"
)

// MaxPerScope is how many webhooks a cluster, a project and the system can each have.
const MaxPerScope = 10

const kind = "webhook"

// target is the secret part of a webhook. The API has no access to it.
type target struct {
	ID     string `json:"id"` // of the webhook
	URL    string `json:"url"`
	Secret string `json:"secret,omitempty"`
}

var targets = store.NewCollection("webhook-targets", store.Schema[target]{ID: func(t *target) string { return t.ID }})

// TargetOf returns the secrets of a webhook, for comparing them. No answer may have them.
func TargetOf(r store.Reader, id string) (address, secret string, _ error) {
	t, err := targets.Get(r, id)
	if err != nil {
		return "", "", err
	}
	return t.URL, t.Secret, nil
}

// Outboxes holds the events that wait for delivery. A webhook has none for a cluster that has always been healthy.
var Outboxes = store.NewCollection("webhook-outboxes", store.Schema[webhook.Outbox]{
	ID: func(o *webhook.Outbox) string { return o.ID },
	Index: map[string]func(*webhook.Outbox) []string{
		"webhookId": func(o *webhook.Outbox) []string { return []string{o.WebhookID} },
		"clusterId": func(o *webhook.Outbox) []string { return []string{o.ClusterID} },
	},
})

// Service carries out users' operations on webhooks.
type Service struct {
	tasks.Base
	tasks.Writer
	Sender *Sender
}

// CreateSystemWebhook creates a webhook for all clusters.
func (s *Service) CreateSystemWebhook(ctx context.Context, spec model.WebhookCreateSpec) (*model.Task, error) {
	return s.create(ctx, model.Webhook{}, spec)
}

// CreateProjectWebhook creates a webhook for the clusters of a project.
func (s *Service) CreateProjectWebhook(ctx context.Context, projectID string, spec model.WebhookCreateSpec) (*model.Task, error) {
	return s.create(ctx, model.Webhook{ProjectID: projectID}, spec)
}

// CreateClusterWebhook creates a webhook for one cluster.
func (s *Service) CreateClusterWebhook(ctx context.Context, clusterID string, spec model.WebhookCreateSpec) (*model.Task, error) {
	cl, err := store.Lookup(s.Store, store.Clusters, clusterID, model.CodeClusterNotFound)
	if err != nil {
		return nil, err
	}
	if cl.Warm {
		return nil, model.Errorf(model.CodeStateError, "cluster %s is waiting in a warm pool", cl.Name).WithAction("create the webhook after the cluster is claimed")
	}
	return s.create(ctx, model.Webhook{ProjectID: cl.ProjectID, ClusterID: cl.ID}, spec)
}

func (s *Service) create(ctx context.Context, hook model.Webhook, spec model.WebhookCreateSpec) (*model.Task, error) {
	u, err := webhook.CheckSpec(spec)
	if err != nil {
		return nil, err
	}
	// This check only saves the user a test. The one that counts is made for each connection.
	if a, err := netip.ParseAddr(u.Hostname()); err == nil && webhook.Judge(a, s.Sender.settings().WebhookNetworks) == webhook.Denied {
		return nil, denied(model.CodeInvalidEntity, u.Hostname())
	}
	hook.Meta, hook.Host, hook.Signed = s.NewMeta(kind, spec.Name), u.Host, spec.Secret != ""
	return s.record(ctx, "CREATE_WEBHOOK", &hook, func(tx *store.Tx) error {
		n, err := store.Webhooks.Count(tx, store.Query{Index: "scope", Value: hook.Scope()})
		if err != nil {
			return err
		}
		if n >= MaxPerScope {
			return model.Errorf(model.CodeInvalidEntity, "there are already %d webhooks for these clusters, which is the limit", n).
				WithAction("delete one with 'pleiad webhook delete NAME'")
		}
		return errors.Join(store.Webhooks.Put(tx, &hook), targets.Put(tx, &target{hook.ID, u.String(), spec.Secret}))
	})
}

// DeleteWebhook deletes a webhook. Its pending events are discarded.
func (s *Service) DeleteWebhook(ctx context.Context, id string) (*model.Task, error) {
	hook, err := store.Lookup(s.Store, store.Webhooks, id, model.CodeWebhookNotFound)
	if err != nil {
		return nil, err
	}
	return s.record(ctx, "DELETE_WEBHOOK", hook, func(tx *store.Tx) error { return remove(tx, id) })
}

// TestWebhook sends a test event, once. The error says why the receiver did not accept it.
func (s *Service) TestWebhook(ctx context.Context, id string) (*model.Task, error) {
	hook, err := store.Lookup(s.Store, store.Webhooks, id, model.CodeWebhookNotFound)
	if err != nil {
		return nil, err
	}
	e := webhook.Event{ID: tasks.NewID(), Type: webhook.TypeTest, Time: s.Now(), Text: "This is a test of Pleiad's webhook " + hook.Name}
	if err := s.Sender.send(ctx, id, e); err != nil {
		return nil, err
	}
	return s.record(ctx, "TEST_WEBHOOK", hook, func(*store.Tx) error { return nil })
}

// Delivery says how well the events of a webhook reach their receiver.
func (s *Service) Delivery(id string) (model.WebhookDelivery, error) {
	all, _, err := Outboxes.List(s.Store, store.Query{Index: "webhookId", Value: id})
	return webhook.Summarize(all), err
}

// record commits a change together with its task.
func (s *Service) record(ctx context.Context, operation string, hook *model.Webhook, change func(*store.Tx) error) (*model.Task, error) {
	task := s.CompletedTask(operation, model.Entity{ID: hook.ID, Kind: kind})
	task.EntityName = hook.Name
	return task, s.Update(ctx, func(tx *store.Tx) error {
		if hook.ProjectID != "" {
			if err := tasks.SetProject(tx, task, hook.ProjectID); err != nil {
				return err
			}
		}
		if err := change(tx); err != nil {
			return err
		}
		return store.Tasks.Put(tx, task)
	})
}

// remove deletes a webhook. The Courier deletes its outboxes, which can be too many for one transaction.
func remove(tx *store.Tx, id string) error {
	return errors.Join(store.IgnoreNotFound(store.Webhooks.Delete(tx, id)), store.IgnoreNotFound(targets.Delete(tx, id)))
}
