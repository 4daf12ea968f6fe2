package webhooks

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/pleiad/pleiad/internal/control/base/reconcile"
	"github.com/pleiad/pleiad/internal/control/base/tasks"
	"github.com/pleiad/pleiad/internal/control/cluster/observer"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/health"
	"github.com/pleiad/pleiad/internal/rules/webhook"
	"github.com/pleiad/pleiad/internal/store"
)

// staleInterval is how often a cluster with webhooks is looked at, because a condition becomes
// stale without a change in the store.
const staleInterval = 10 * time.Second

// Announcer turns the changes of conditions into events. Its ids are those of clusters.
type Announcer struct {
	tasks.Base
	Observer *observer.Observer
}

// Name implements reconcile.Noun.
func (Announcer) Name() string { return "webhook-announcement" }

// Place implements reconcile.Noun.
func (Announcer) Place(id string) (string, bool) { return id, true }

// IDs implements reconcile.Noun.
func (a Announcer) IDs() ([]string, error) { return reconcile.IDs(a.Store, store.Clusters, clusterID) }

func clusterID(cl *model.Cluster) string { return cl.ID }

// Watch implements reconcile.Noun.
func (Announcer) Watch(w *reconcile.Waker) {
	reconcile.Follow(w, store.Clusters, func(e store.Event[model.Cluster]) { w.Wake(e.ID) })
	reconcile.Follow(w, store.Webhooks, func(e store.Event[model.Webhook]) {
		if e.New != nil {
			reconcile.WakeAll(w, store.Clusters, clusterID)
		}
	})
}

// Reconcile implements reconcile.Noun.
func (a Announcer) Reconcile(ctx context.Context, w *reconcile.Writer, id string) (again time.Duration, _ error) {
	cl, err := store.Clusters.Get(a.Store, id)
	if err != nil {
		return 0, store.IgnoreNotFound(err)
	}
	var hooks []*model.Webhook
	for _, scope := range []string{model.SystemWebhooks, cl.ProjectID, cl.ID} {
		found, _, err := store.Webhooks.List(a.Store, store.Query{Index: "scope", Value: scope})
		if err != nil {
			return 0, err
		}
		hooks = append(hooks, found...)
	}
	if len(hooks) == 0 {
		return 0, nil
	}
	settling := a.Observer.Settling()
	observed, failedTask, err := a.explain(cl)
	if err != nil {
		return 0, err
	}
	for _, hook := range hooks {
		err = errors.Join(err, a.announce(ctx, w, hook.ID, &observed, failedTask, settling))
	}
	return staleInterval, err
}

// explain returns a cluster with the verdict and the advice that "cluster check" gives, and the id of the task that has made it fail.
func (a Announcer) explain(cl *model.Cluster) (_ model.Cluster, failedTask string, _ error) {
	f, err := a.Observer.Facts(cl)
	if err != nil {
		return model.Cluster{}, "", err
	}

	for _, t := range f.Tasks {
		if t.State == model.TaskError && health.Failed(cl) {
			failedTask = t.ID
		}
	}
	f.Cluster.Health = health.OfCluster(f)
	return health.Explain(*f.Cluster, f.Tasks), failedTask, nil
}

func (a Announcer) announce(ctx context.Context, w *reconcile.Writer, hookID string, cl *model.Cluster, failedTask string, settling bool) error {
	known, err := outboxOf(a.Store, hookID, cl.ID)
	if err != nil || len(known.News(cl, failedTask, settling)) == 0 && known.KnowsTargets(cl.EndpointTargets) {
		return err
	}
	from := webhook.Cluster{
		ID: cl.ID, Name: cl.Name, ProjectID: cl.ProjectID, Project: a.projectName(cl.ProjectID), Health: cl.Health.Status,
	}
	return w.Update(ctx, func(tx *store.Tx) error {
		box, err := outboxOf(tx, hookID, cl.ID)
		if err != nil {
			return err
		}
		box.Announce(from, box.News(cl, failedTask, settling), a.Now())
		box.AnnounceTargets(from, cl.EndpointTargets, a.Now())
		box.FailedTask = cmp.Or(failedTask, box.FailedTask)
		return Outboxes.Put(tx, box)
	})
}

// outboxOf returns the stored outbox, or an empty one.
func outboxOf(r store.Reader, hookID, clusterID string) (*webhook.Outbox, error) {
	id := hookID + "." + clusterID
	box, err := Outboxes.Get(r, id)
	if errors.Is(err, store.ErrNotFound) {
		return &webhook.Outbox{ID: id, WebhookID: hookID, ClusterID: clusterID}, nil
	}
	return box, err
}

func (a Announcer) projectName(id string) string {
	p, err := store.Projects.Get(a.Store, id)
	if err != nil {
		return id
	}
	t, err := store.Tenants.Get(a.Store, p.TenantID)
	if err != nil {
		return p.Name
	}
	return t.Name + "/" + p.Name
}
