package objects

import (
	"github.com/pleiad/pleiad/internal/control/cluster/webhooks"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/manifest"
	"github.com/pleiad/pleiad/internal/rules/webhook"
	"github.com/pleiad/pleiad/internal/store"
)

func init() {
	nouns[manifest.KindWebhook] = &noun[model.Webhook, *manifest.Webhook]{
		kind: "webhook", path: "/webhooks", stored: store.Webhooks,
		id: func(o *model.Webhook) string { return o.ID },
		key: func(v View, w *model.Webhook) manifest.Key {
			d := nameWebhook(v, w)
			if outlivedScope := w.ProjectID != "" && d.Project == "" || w.ClusterID != "" && d.Cluster == ""; outlivedScope {
				return manifest.Key{}
			}
			return d.Key()
		},
		describe: describeWebhook, align: alignWebhook, create: createWebhook,
	}
}

func nameWebhook(v View, w *model.Webhook) *manifest.Webhook {
	d := manifest.Carry[manifest.Webhook](w)
	d.Project, d.Cluster = projectKey(v, get(v, store.Projects, w.ProjectID)).Path(), get(v, store.Clusters, w.ClusterID).Name
	return d
}

func describeWebhook(v View, w *model.Webhook) *manifest.Webhook {
	d := nameWebhook(v, w)
	d.URL = manifest.Placeholder(d.Key(), "url")
	if w.Signed {
		d.Secret = manifest.Placeholder(d.Key(), "secret")
	}
	return d
}

func alignWebhook(v View, w *model.Webhook, want, have *manifest.Webhook) error {
	if u, err := webhook.CheckSpec(model.WebhookCreateSpec{Name: w.Name, URL: want.URL.Value}); err == nil {
		want.URL.Value = u.String()
	}
	address, secret, err := webhooks.TargetOf(v.Store, w.ID)
	v.reveal(&have.URL, address, EntityOf(manifest.KindWebhook, w.ID))
	v.reveal(&have.Secret, secret, EntityOf(manifest.KindWebhook, w.ID))
	return store.IgnoreNotFound(err)
}

func createWebhook(v View, d *manifest.Webhook) (*Operation, error) {
	spec, scope := manifest.Carry[model.WebhookCreateSpec](d), ""
	spec.URL, spec.Secret = d.URL.Value, d.Secret.Value
	switch {
	case d.Cluster != "":
		scope = "/clusters/" + v.ID(manifest.KindCluster, d.Key().In)
	case d.Project != "":
		scope = v.projectPath(d.Project)
	}
	return post(scope+"/webhooks", spec), nil
}
