package cli

import (
	"context"
	"slices"
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

var webhookColumns = []column[types.Webhook]{
	{"ID", func(w types.Webhook) string { return w.ID }},
	{"Name", func(w types.Webhook) string { return w.Name }},
	{"For", webhookScopeText},
	{"Host", func(w types.Webhook) string { return w.Host }},
	{"Pending", func(w types.Webhook) string { return strconv.Itoa(w.Delivery.Pending) }},
	{"Error", func(w types.Webhook) string { return w.Delivery.Error }},
}

var webhooks = resource[types.Webhook, client.Webhooks]{
	noun: "webhook", short: "Send changes of clusters' conditions to a URL", example: "chat",
	client:  func(c *client.Client) client.Webhooks { return c.Webhooks },
	ref:     func(w types.Webhook) ref { return ref{w.ID, w.Name} },
	columns: webhookColumns,
	details: slices.Concat(webhookColumns, []column[types.Webhook]{
		{"Failing since", func(w types.Webhook) string { return timeText(w.Delivery.ErrorTime) }},
		{"Last delivery", func(w types.Webhook) string { return timeText(w.Delivery.DeliveredTime) }},
		{"Dropped", func(w types.Webhook) string { return strconv.Itoa(w.Delivery.Dropped) }},
		{"Signed", func(w types.Webhook) string { return strconv.FormatBool(w.Signed) }},
	}),
	list:   all(client.Webhooks.List),
	get:    client.Webhooks.Get,
	remove: client.Webhooks.Delete,
}

func webhookScopeText(w types.Webhook) string {
	switch {
	case w.ClusterID != "":
		return "cluster " + w.ClusterID
	case w.ProjectID != "":
		return "project " + w.ProjectID
	}
	return "all clusters"
}

func init() { register(forTenants, webhookCommand) }

func webhookCommand(s *session) *cobra.Command {
	return webhooks.command(s, webhookCreate(s), webhooks.action(s, "test", "Send a test event to a webhook", client.Webhooks.Test))
}

// webhookFlags are the flags of "webhook create".
type webhookFlags struct {
	urlFile, secretFile, cluster string
	allClusters                  bool
}

func webhookCreate(s *session) *cobra.Command {
	var flags webhookFlags
	c := &cobra.Command{
		Use: "create NAME", Short: "Create a webhook", Args: args(1, 1),
		Long: `Send the changes of conditions to a URL: those of the project's clusters, of one cluster, or
of all clusters. The URL is a secret, so the command reads it from a file or asks for it.
Requests are signed if the webhook has a secret.`,
		Example: `  pleiad webhook create chat
  pleiad webhook create pager --cluster demo --url-file url.txt --secret-file secret.txt`,
	}
	c.RunE = s.run(func(ctx context.Context, api *client.Client, args []string) error {
		task, err := flags.create(ctx, s, api, args[0])
		if err != nil {
			return err
		}
		return webhooks.finish(ctx, s, task, args[0])
	})
	flagGroup(c, ownFlags, func(f *pflag.FlagSet) {
		f.StringVar(&flags.urlFile, "url-file", "", "read the receiver's URL from `FILE`")
		f.StringVar(&flags.secretFile, "secret-file", "", "read the secret that signs the requests from `FILE`")
		f.StringVar(&flags.cluster, "cluster", "", "`ID|NAME` of the only cluster to report on")
		f.BoolVar(&flags.allClusters, "all-clusters", false, "report on the clusters of all projects (for operators)")
	})
	clusters.completeFlag(s, c, "cluster")
	s.scope.addFlags(c, inProject)
	return c
}

func (f webhookFlags) create(ctx context.Context, s *session, api *client.Client, name string) (*types.Task, error) {
	if f.allClusters && f.cluster+s.scope.projectName+s.scope.tenantName != "" {
		return nil, usagef("--all-clusters excludes --cluster, --project and --tenant")
	}
	spec, err := f.spec(s.prompt, name)
	if err != nil {
		return nil, err
	}
	if f.allClusters {
		return api.Webhooks.CreateForSystem(ctx, spec)
	}
	if f.cluster != "" {
		found, err := clusters.resolve(ctx, s, f.cluster)
		if err != nil {
			return nil, err
		}
		return api.Webhooks.CreateForCluster(ctx, found.ID, spec)
	}
	project, err := s.scope.project(ctx)
	if err != nil {
		return nil, err
	}
	return api.Webhooks.CreateForProject(ctx, project.ID, spec)
}

func (f webhookFlags) spec(p *prompter, name string) (spec types.WebhookCreateSpec, err error) {
	spec.Name = name
	if spec.URL, err = p.readSecret(f.urlFile, "url-file", "URL"); err != nil {
		return spec, err
	}
	if f.secretFile != "" || f.urlFile == "" && p.attended() {
		spec.Secret, err = p.readSecret(f.secretFile, "secret-file", "Secret for signatures (optional)")
	}
	return spec, err
}
