package accesscmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

var serviceAccounts = kit.Resource[types.ServiceAccount, client.ServiceAccounts]{
	Noun: "service-account", Short: "Manage the accounts of a project's programs", Example: "ci", Scope: kit.InProject,
	Client: func(c *client.Client) client.ServiceAccounts { return c.ServiceAccounts },
	Ref:    func(a types.ServiceAccount) kit.Ref { return kit.Ref{ID: a.ID, Name: a.Name} },
	Columns: []kit.Column[types.ServiceAccount]{
		{"ID", func(a types.ServiceAccount) string { return a.ID }},
		{"Name", func(a types.ServiceAccount) string { return a.Name }},
		{"Principal", func(a types.ServiceAccount) string { return a.Principal }},
	},
	List:   client.ServiceAccounts.List,
	Get:    client.ServiceAccounts.Get,
	Remove: client.ServiceAccounts.Delete,
}

func init() { kit.Register(kit.ForTenants, serviceAccountCommand) }

func serviceAccountCommand(s *kit.Session) *cobra.Command {
	var role string
	create := &cobra.Command{
		Use: "create NAME", Short: "Create a service account", Args: kit.Args(1, 1), Example: "  pleiad service-account create ci --role contributor",
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			project, err := s.Scope.Project(ctx)
			if err != nil {
				return err
			}
			task, err := api.ServiceAccounts.Create(ctx, project.ID, types.ServiceAccountCreateSpec{Name: args[0], Role: types.Role(role)})
			if err != nil {
				return err
			}
			return serviceAccounts.Finish(ctx, s, task, args[0])
		}),
	}
	create.Flags().StringVarP(&role, "role", "r", "", "`ROLE` on the project: contributor or viewer (default: none)")
	s.Scope.AddFlags(create, kit.InProject)

	var flags tokenFlags
	token := serviceAccounts.ObjectCommand(s, "create-token", "Create a token for a service account", func(ctx context.Context, api *client.Client, args []string) error {
		account, err := serviceAccounts.Resolve(ctx, s, args[0])
		if err != nil {
			return err
		}
		return flags.create(s, func(spec types.TokenSpec) (*types.Token, error) {
			return api.ServiceAccounts.CreateToken(ctx, account.ID, spec)
		})
	})
	token.Long = "Create a token for a service account. It is shown only once. \"pleiad auth token\" lists and revokes tokens."
	token.Example += " --name deploy --ttl 720h"
	flags.add(token)
	return serviceAccounts.Command(s, create, token)
}
