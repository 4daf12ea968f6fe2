package systemcmd

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/backupcmd"
	"github.com/pleiad/pleiad/internal/cli/clustercmd"
	"github.com/pleiad/pleiad/internal/cli/hostcmd"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/lookup"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/input"
	"github.com/pleiad/pleiad/internal/model"
)

var deployments = kit.Resource[types.Deployment, client.Deployments]{
	Noun: "deployment", Short: "Manage the settings of the installation", Example: "ID",
	Client: func(c *client.Client) client.Deployments { return c.Deployments },
	Ref:    func(d types.Deployment) kit.Ref { return kit.Ref{ID: d.ID, Name: d.Name} },
	Columns: []kit.Column[types.Deployment]{
		{"ID", func(d types.Deployment) string { return d.ID }},
		{"State", func(d types.Deployment) string { return string(d.State) }},
		{"Cluster types", func(d types.Deployment) string {
			types := make([]string, len(d.ClusterConfigurations))
			for i, c := range d.ClusterConfigurations {
				types[i] = string(c.Type)
			}
			return strings.Join(types, ",")
		}},
	},
	Details: slices.Concat([]kit.Column[types.Deployment]{
		{"ID", func(d types.Deployment) string { return d.ID }},
		{"State", func(d types.Deployment) string { return string(d.State) }},
		{"Auth enabled", func(d types.Deployment) string { return strconv.FormatBool(d.Auth.Enabled) }},
		{"Image datastores", func(d types.Deployment) string { return strings.Join(d.ImageDatastores, ",") }},
		{"Cluster types", func(d types.Deployment) string {
			types := make([]string, len(d.ClusterConfigurations))
			for i, c := range d.ClusterConfigurations {
				types[i] = fmt.Sprintf("%s: image %s", c.Type, c.ImageID)
			}
			return strings.Join(types, "\n")
		}},
	}, nouns.EgressColumns(func(d types.Deployment) types.Egress { return d.Egress }), []kit.Column[types.Deployment]{
		{"Separate tenants", func(d types.Deployment) string { return strconv.FormatBool(d.SeparateTenants) }},
	}),
	ForPeople: append([]kit.Column[types.Deployment]{
		{"Creator owns", func(d types.Deployment) string { return strconv.FormatBool(d.CreatorOwns != nil && *d.CreatorOwns) }},
		{"Address limit", func(d types.Deployment) string { return d.AddressLimit }},
		{"Undo", backupcmd.UndoText},
		{"CPU overcommit", func(d types.Deployment) string {
			return nouns.OvercommitText(d.CPUOvercommit, d.EffectiveCPUOvercommit, "default")
		}},
		{"Webhook networks", func(d types.Deployment) string { return strings.Join(d.WebhookNetworks, ",") }},
		{"Webhook proxy hosts", func(d types.Deployment) string { return strings.Join(d.WebhookProxyHosts, ",") }},
	}, clustercmd.CompanyColumns(func(d types.Deployment) types.Egress { return d.Egress },
		func(d types.Deployment) []string { return d.PasswordsFor })...),
	List: kit.All(client.Deployments.List),
	Get:  client.Deployments.Get,
}

func init() { kit.Register(kit.ForOperators, deploymentCommand) }

func deploymentCommand(s *kit.Session) *cobra.Command {
	show := &cobra.Command{
		Use: "show [ID]", Short: "Show the settings of the installation", Args: kit.Args(0, 1),
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			id, err := nouns.ResolveDeployment(ctx, api, args)
			if err != nil {
				return err
			}
			d, err := api.Deployments.Get(ctx, id)
			if err != nil {
				return err
			}
			return deployments.Print(ctx, s, *d)
		}),
	}
	return deployments.Command(s, append(deploymentSettings(s), show, deploymentUpdate(s), deploymentHosts(s), deploymentVMs(s),
		clusterTypeCommand(s, "deployment", "enable-cluster-type", "Enable a cluster type", client.Deployments.EnableClusterType),
		clusterTypeCommand(s, "deployment", "disable-cluster-type", "Disable a cluster type", client.Deployments.DisableClusterType))...)
}

func deploymentHosts(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "list-hosts [ID]", Short: "List all hosts", Args: kit.Args(0, 1),
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			id, err := nouns.ResolveDeployment(ctx, api, args)
			if err != nil {
				return err
			}
			all, err := api.Hosts.List(ctx, id)
			if err != nil {
				return err
			}
			return nouns.Hosts.PrintAll(ctx, s, all)
		}),
	}
}

func deploymentVMs(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "list-vms [ID]", Short: "List the VMs of all projects", Args: kit.Args(0, 1),
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			id, err := nouns.ResolveDeployment(ctx, api, args)
			if err != nil {
				return err
			}
			all, err := api.Deployments.VMs(ctx, id)
			if err != nil {
				return err
			}
			return nouns.VMs.PrintAll(ctx, s, all)
		}),
	}
}

func deploymentUpdate(s *kit.Session) *cobra.Command {
	var flags clustercmd.EgressFlags
	var separate, creatorOwns bool
	var prometheus, addressLimit string
	var overcommit float64
	var undoDays int
	var undoLimit string
	var webhookNetworks, webhookProxyHosts string
	c := &cobra.Command{
		Use: "update [ID]", Short: "Change the settings of the installation", Args: kit.Args(0, 1),
		Long: `Change the certificates that the nodes of all clusters trust, their proxy, registry mirrors,
passwords, DNS and time servers, and how VMs share hosts. Settings without a flag stay as they
are. An empty value removes a setting.`,
		Example: `  pleiad deployment update --trust-bundle company.pem --https-proxy http://proxy.example:3128 --no-proxy .example,10.0.0.0/8
  pleiad deployment update --trust-bundle ''
  pleiad deployment update --dns-zone corp.example=10.0.0.2 --ntp-servers time.corp.example
  pleiad deployment update --cpu-overcommit 8`,
	}
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		id, err := nouns.ResolveDeployment(ctx, api, args)
		if err != nil {
			return err
		}
		d, err := api.Deployments.Get(ctx, id)
		if err != nil {
			return err
		}
		var spec types.DeploymentUpdateSpec
		egress := flags.RequiredUpdate
		if c.Flags().Changed("separate-tenants") {
			spec.SeparateTenants, egress = &separate, flags.Update
		}
		if c.Flags().Changed("creator-owns") {
			spec.CreatorOwns, egress = &creatorOwns, flags.Update
		}
		if c.Flags().Changed("address-limit") {
			spec.AddressLimit, egress = &addressLimit, flags.Update
		}
		if c.Flags().Changed("undo-days") {
			spec.UndoDays, egress = &undoDays, flags.Update
		}
		if c.Flags().Changed("undo-limit") {
			gigabytes, err := input.Gigabytes(undoLimit)
			if err != nil {
				return kit.Usagef("--undo-limit: %v", err)
			}
			spec.UndoLimitGB, egress = new(int(gigabytes)), flags.Update
		}
		if c.Flags().Changed("prometheus-url") {
			spec.PrometheusURL, egress = &prometheus, flags.Update
		}
		if c.Flags().Changed(hostcmd.OvercommitFlag) {
			spec.CPUOvercommit, egress = &overcommit, flags.Update
		}
		if c.Flags().Changed("webhook-proxy-hosts") {
			spec.WebhookProxyHosts, egress = new(append([]string{}, input.List(webhookProxyHosts)...)), flags.Update
		}
		if c.Flags().Changed("webhook-networks") {
			spec.WebhookNetworks, egress = new(append([]string{}, kit.SplitList(webhookNetworks)...)), flags.Update
		}
		if spec.Egress, err = egress(c, d.Egress); err != nil {
			return err
		}
		if spec.Passwords, err = flags.Passwords(s.Prompt); err != nil {
			return err
		}
		task, err := api.Deployments.Update(ctx, id, spec)
		if err != nil {
			return err
		}
		return s.Tasks.Finish(ctx, task, id)
	})
	flags.Add(c, kit.OwnFlags)
	c.Flags().StringVar(&prometheus, "prometheus-url", "", "`URL` of a Prometheus that the web page links to; empty for none")
	hostcmd.AddOvercommitFlag(c.Flags(), &overcommit, fmt.Sprintf("the default of %d", model.DefaultCPUOvercommit))
	c.Flags().StringVar(&webhookProxyHosts, "webhook-proxy-hosts", "", "comma-separated `LIST` of names, such as *.example.com, that webhooks pass to the proxy unresolved")
	c.Flags().StringVar(&webhookNetworks, "webhook-networks", "", "comma-separated `LIST` of private addresses and ranges that webhooks may connect to")
	c.Flags().BoolVar(&separate, "separate-tenants", false, "place system containers only on hosts that have none of another tenant")
	c.Flags().BoolVar(&creatorOwns, "creator-owns", false, "make the creator of a new cluster its owner; on until you pass --creator-owns=false")
	c.Flags().IntVar(&undoDays, "undo-days", 0, "`DAYS` for which later deletions can be undone; 0 turns undo off")
	c.Flags().StringVar(&undoLimit, "undo-limit", "", "size in `GB` of the deleted disks that are kept for each tenant; 0 for no limit")
	c.Flags().StringVar(&addressLimit, "address-limit", "", "`LIMIT` on the addresses of new tenants in each shared subnet, such as 25%, 20 or none; empty for "+types.DefaultAddressLimit)
	return c
}

// clusterTypeCommand returns a command of parent that enables or disables a cluster type.
func clusterTypeCommand(s *kit.Session, parent, name, short string,
	send func(client.Deployments, context.Context, string, types.ClusterConfigurationSpec) (*types.Task, error),
) *cobra.Command {
	var clusterType, image string
	enable := strings.HasPrefix(name, "enable")
	c := &cobra.Command{
		Use: name + " [ID]", Short: short, Args: kit.Args(0, 1),
		Example: "  pleiad " + parent + " " + name + " --type KUBERNETES",
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			id, err := nouns.ResolveDeployment(ctx, api, args)
			if err != nil {
				return err
			}
			question := kit.Question{Flag: "type", Prompt: "Cluster type", Value: &clusterType, Fallback: clustercmd.DefaultClusterType}
			if err := s.Prompt.Ask(question); err != nil {
				return err
			}
			spec := types.ClusterConfigurationSpec{Type: clustercmd.TypeMeant(ctx, api, clusterType)}
			if enable {
				if err := askForNodeImage(ctx, s, spec.Type, &image); err != nil {
					return err
				}
				found, err := nouns.Images.Resolve(ctx, s, image)
				if err != nil {
					return err
				}
				spec.ImageID = found.ID
			}
			task, err := send(api.Deployments, ctx, id, spec)
			if err != nil {
				return err
			}
			return s.Tasks.Finish(ctx, task, spec.Type)
		}),
	}
	c.Flags().StringVarP(&clusterType, "type", "k", "", "cluster `TYPE`, as in the node image")
	kit.Must(c.RegisterFlagCompletionFunc("type", nouns.ClusterTypes(s)))
	if enable {
		c.Example += " --image-id kubernetes-v1.37.1"
		c.Flags().StringVarP(&image, "image-id", "i", "", "`ID|NAME` of the image for the nodes of new clusters")
		nouns.Images.CompleteFlag(s, c, "image-id")
	}
	return c
}

// askForNodeImage asks for a node image of a type, unless the user has named one.
func askForNodeImage(ctx context.Context, s *kit.Session, clusterType string, image *string) error {
	if *image != "" {
		return nil
	}
	all, err := nouns.Images.ListAll(ctx, s)
	if err != nil {
		return err
	}
	q := kit.Question{Flag: "image-id", Prompt: "Node image (id or name)", Value: image}
	switch usable := lookup.NodeImages(all, clusterType); len(usable) {
	case 0:
		return kit.WithAction(kit.Usagef("there is no node image of type %s", clusterType),
			`download one of the release or build one with "pleiad image build", and upload it with "pleiad image create FILE"`)
	case 1:
		q.Fallback = usable[0].Name
	default:
		names := kit.Joined(usable, ", ", func(i types.Image) string { return i.Name })
		q.Prompt, q.Missing = "Node image (one of "+names+")", "--image-id is required; choose one of "+names
	}
	return s.Prompt.Ask(q)
}

// pausedWork is the end of the help of both kinds of pause.
const pausedWork = `automatic restores of lost control planes, autoscaling, filling warm pools, and the removal of
old tasks and orphans. Scheduled backups continue. "pleiad deployment resume" ends the pause.`

// deploymentSettings returns the commands that pause the system and change its settings.
func deploymentSettings(s *kit.Session) []*cobra.Command {
	groups := &cobra.Command{
		Use: "set-security-groups GROUPS", Short: "Set the security groups that tenants and projects inherit", Args: kit.Args(1, 1),
		Long:    "Set the security groups, comma separated. Their members are system administrators.",
		Example: "  pleiad deployment set-security-groups admins,developers",
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			return changeDeployment(ctx, s, api, nil, func(d client.Deployments, ctx context.Context, id string) (*types.Task, error) {
				return d.SetSecurityGroups(ctx, id, kit.SplitList(args[0]))
			})
		}),
	}
	pause := deploymentAction(s, "pause", "Refuse all changes until the system is resumed", client.Deployments.Pause)
	pause.Long = "Refuse all changes until the system is resumed. This also stops the background work:\n" + pausedWork
	background := deploymentAction(s, "pause-background-tasks", "Pause autoscaling, cleanup and other background work", client.Deployments.PauseBackgroundTasks)
	background.Long = "Pause the background work, while users can still make changes. This stops\n" + pausedWork
	return []*cobra.Command{
		pause, background,
		deploymentAction(s, "resume", "Resume a paused system", client.Deployments.Resume),
		syncHosts(s), deploymentDatastores(s), groups,
	}
}

func syncHosts(s *kit.Session) *cobra.Command {
	return deploymentAction(s, "sync-hosts-config", "Refresh the state of all hosts", client.Deployments.SyncHosts)
}

func deploymentAction(
	s *kit.Session, name, short string, start func(client.Deployments, context.Context, string) (*types.Task, error),
) *cobra.Command {
	return &cobra.Command{
		Use: name + " [ID]", Short: short, Args: kit.Args(0, 1),
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			return changeDeployment(ctx, s, api, args, start)
		}),
	}
}

func deploymentDatastores(s *kit.Session) *cobra.Command {
	var names string
	c := &cobra.Command{
		Use: "update-image-datastores [ID]", Short: "Set the datastores for images", Args: kit.Args(0, 1),
		Example: "  pleiad deployment update-image-datastores --datastores fast,slow",
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			if err := s.Prompt.Ask(kit.Question{Flag: "datastores", Prompt: "Datastores (comma separated)", Value: &names}); err != nil {
				return err
			}
			return changeDeployment(ctx, s, api, args, func(d client.Deployments, ctx context.Context, id string) (*types.Task, error) {
				return d.SetImageDatastores(ctx, id, kit.SplitList(names))
			})
		}),
	}
	c.Flags().StringVarP(&names, "datastores", "d", "", "`NAMES` or ids of datastores, comma separated")
	return c
}

// changeDeployment starts a task for the deployment and waits for it.
func changeDeployment(
	ctx context.Context, s *kit.Session, api *client.Client, args []string,
	start func(client.Deployments, context.Context, string) (*types.Task, error),
) error {
	id, err := nouns.ResolveDeployment(ctx, api, args)
	if err != nil {
		return err
	}
	task, err := start(api.Deployments, ctx, id)
	if err != nil {
		return err
	}
	return s.Tasks.Finish(ctx, task, id)
}
