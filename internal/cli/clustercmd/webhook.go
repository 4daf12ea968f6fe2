package clustercmd

import (
	"context"
	"slices"
	"strconv"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

var webhookColumns = []kit.Column[types.Webhook]{
	{"ID", func(w types.Webhook) string { return w.ID }},
	{"Name", func(w types.Webhook) string { return w.Name }},
	{"For", webhookScopeText},
	{"Host", func(w types.Webhook) string { return w.Host }},
	{"Pending", func(w types.Webhook) string { return strconv.Itoa(w.Delivery.Pending) }},
	{"Error", func(w types.Webhook) string { return w.Delivery.Error }},
}

var webhooks = kit.Resource[types.Webhook, client.Webhooks]{
	Noun: "webhook", Short: "Send changes of clusters' conditions to a URL", Example: "chat",
	Client:  func(c *client.Client) client.Webhooks { return c.Webhooks },
	Ref:     func(w types.Webhook) kit.Ref { return kit.Ref{ID: w.ID, Name: w.Name} },
	Columns: webhookColumns,
	Details: slices.Concat(webhookColumns, []kit.Column[types.Webhook]{
		{"Failing since", func(w types.Webhook) string { return kit.TimeText(w.Delivery.ErrorTime) }},
		{"Last delivery", func(w types.Webhook) string { return kit.TimeText(w.Delivery.DeliveredTime) }},
		{"Dropped", func(w types.Webhook) string { return strconv.Itoa(w.Delivery.Dropped) }},
		{"Signed", func(w types.Webhook) string { return strconv.FormatBool(w.Signed) }},
	}),
	List:   kit.All(client.Webhooks.List),
	Get:    client.Webhooks.Get,
	Remove: client.Webhooks.Delete,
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

func init() { kit.Register(kit.ForTenants, webhookCommand) }

func webhookCommand(s *kit.Session) *cobra.Command {
	return webhooks.Command(s, webhookCreate(s), webhooks.Action(s, "test", "Send a test event to a webhook", client.Webhooks.Test))
}

// webhookFlags are the flags of "webhook create".
type webhookFlags struct {
	urlFile, secretFile, cluster string
	allClusters                  bool
}

func webhookCreate(s *kit.Session) *cobra.Command {
	var flags webhookFlags
	c := &cobra.Command{
		Use: "create NAME", Short: "Create a webhook", Args: kit.Args(1, 1),
		Long: `Send the changes of conditions to a URL: those of the project's clusters, of one cluster, or
of all clusters. The URL is a secret, so the command reads it from a file or asks for it.
Requests are signed if the webhook has a secret.`,
		Example: `  pleiad webhook create chat
  pleiad webhook create pager --cluster demo --url-file url.txt --secret-file secret.txt`,
	}
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		task, err := flags.create(ctx, s, api, args[0])
		if err != nil {
			return err
		}
		return webhooks.Finish(ctx, s, task, args[0])
	})
	kit.FlagGroup(c, kit.OwnFlags, func(f *pflag.FlagSet) {
		f.StringVar(&flags.urlFile, "url-file", "", "read the receiver's URL from `FILE`")
		f.StringVar(&flags.secretFile, "secret-file", "", "read the secret that signs the requests from `FILE`")
		f.StringVar(&flags.cluster, "cluster", "", "`ID|NAME` of the only cluster to report on")
		f.BoolVar(&flags.allClusters, "all-clusters", false, "report on the clusters of all projects (for operators)")
	})
	nouns.Clusters.CompleteFlag(s, c, "cluster")
	s.Scope.AddFlags(c, kit.InProject)
	return c
}

func (f webhookFlags) create(ctx context.Context, s *kit.Session, api *client.Client, name string) (*types.Task, error) {
	if f.allClusters && f.cluster+s.Scope.ProjectName+s.Scope.TenantName != "" {
		return nil, kit.Usagef("--all-clusters excludes --cluster, --project and --tenant")
	}
	spec, err := f.spec(s.Prompt, name)
	if err != nil {
		return nil, err
	}
	if f.allClusters {
		return api.Webhooks.CreateForSystem(ctx, spec)
	}
	if f.cluster != "" {
		found, err := nouns.Clusters.Resolve(ctx, s, f.cluster)
		if err != nil {
			return nil, err
		}
		return api.Webhooks.CreateForCluster(ctx, found.ID, spec)
	}
	project, err := s.Scope.Project(ctx)
	if err != nil {
		return nil, err
	}
	return api.Webhooks.CreateForProject(ctx, project.ID, spec)
}

func (f webhookFlags) spec(p *kit.Prompter, name string) (spec types.WebhookCreateSpec, err error) {
	spec.Name = name
	if spec.URL, err = p.ReadSecret(f.urlFile, "url-file", "URL"); err != nil {
		return spec, err
	}
	if f.secretFile != "" || f.urlFile == "" && p.Attended() {
		spec.Secret, err = p.ReadSecret(f.secretFile, "secret-file", "Secret for signatures (optional)")
	}
	return spec, err
}
