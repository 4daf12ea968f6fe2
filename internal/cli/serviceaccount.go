package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

var serviceAccounts = resource[types.ServiceAccount, client.ServiceAccounts]{
	noun: "service-account", short: "Manage the accounts of a project's programs", example: "ci", scope: inProject,
	client: func(c *client.Client) client.ServiceAccounts { return c.ServiceAccounts },
	ref:    func(a types.ServiceAccount) ref { return ref{a.ID, a.Name} },
	columns: []column[types.ServiceAccount]{
		{"ID", func(a types.ServiceAccount) string { return a.ID }},
		{"Name", func(a types.ServiceAccount) string { return a.Name }},
		{"Principal", func(a types.ServiceAccount) string { return a.Principal }},
	},
	list:   client.ServiceAccounts.List,
	get:    client.ServiceAccounts.Get,
	remove: client.ServiceAccounts.Delete,
}

func init() { register(forTenants, serviceAccountCommand) }

func serviceAccountCommand(s *session) *cobra.Command {
	var role string
	create := &cobra.Command{
		Use: "create NAME", Short: "Create a service account", Args: args(1, 1), Example: "  pleiad service-account create ci --role contributor",
		RunE: s.run(func(ctx context.Context, api *client.Client, args []string) error {
			project, err := s.scope.project(ctx)
			if err != nil {
				return err
			}
			task, err := api.ServiceAccounts.Create(ctx, project.ID, types.ServiceAccountCreateSpec{Name: args[0], Role: types.Role(role)})
			if err != nil {
				return err
			}
			return serviceAccounts.finish(ctx, s, task, args[0])
		}),
	}
	create.Flags().StringVarP(&role, "role", "r", "", "`ROLE` on the project: contributor or viewer (default: none)")
	s.scope.addFlags(create, inProject)

	var flags tokenFlags
	token := serviceAccounts.objectCommand(s, "create-token", "Create a token for a service account", func(ctx context.Context, api *client.Client, args []string) error {
		account, err := serviceAccounts.resolve(ctx, s, args[0])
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
	return serviceAccounts.command(s, create, token)
}
