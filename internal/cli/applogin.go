package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

var loginRoleColumns = []column[types.LoginRole]{
	{"Login role", func(r types.LoginRole) string { return r.Name }},
	{"Description", func(r types.LoginRole) string { return r.Description }},
}

var clusterLoginColumns = []column[types.ClusterLogin]{
	{"Name", func(l types.ClusterLogin) string { return l.Name }},
	{"Role", func(l types.ClusterLogin) string { return l.Role }},
	{"User", func(l types.ClusterLogin) string { return l.User }},
	{"Created", func(l types.ClusterLogin) string { return timeText(l.CreatedTime) }},
	{"Creator", func(l types.ClusterLogin) string { return l.Creator }},
}

var issuedLoginColumns = []column[types.IssuedLogin]{
	{"User", func(l types.IssuedLogin) string { return l.User }},
	{"Password", func(l types.IssuedLogin) string { return l.Password }},
	{"Role", func(l types.IssuedLogin) string { return l.Role }},
	{"Endpoint", func(l types.IssuedLogin) string { return l.Endpoint }},
	{"Read endpoint", func(l types.IssuedLogin) string { return l.ReadEndpoint }},
}

func clusterLogins(s *session) *cobra.Command {
	list := clusters.objectCommand(s, "list", "List the logins of a cluster", func(ctx context.Context, _ *client.Client, args []string) error {
		found, err := clusters.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		return printList(s.out, clusterLoginColumns, append([]types.ClusterLogin{}, found.Logins...), nil)
	})
	list.Use, list.Example = "list CLUSTER", "  pleiad cluster login list db"
	return groupCommand("login", "Manage the logins of applications", clusterLoginCreate(s), list, clusterLoginDelete(s))
}

func clusterLoginCreate(s *session) *cobra.Command {
	var role string
	c := clusters.objectCommand(s, "create", "Create a login for an application", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := clusters.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		login, err := api.Clusters.CreateLogin(ctx, found.ID, types.ClusterLoginSpec{Name: args[1], Role: role})
		if err != nil {
			return err
		}
		// The password comes first, because the login exists even if the wait fails.
		if err := printLogin(s.out, login, found.Name); err != nil {
			return err
		}
		task, err := api.Tasks.Get(ctx, login.TaskID)
		if err != nil {
			return err
		}
		_, err = s.tasks.follow(ctx, *task, found.Name)
		return err
	})
	c.Use, c.Args = "create CLUSTER NAME", args(2, 2)
	c.Long = "Create a user with a password, print its URL, and wait until all nodes accept it.\nIt is valid until you delete it."
	c.Example = "  pleiad cluster login create db shop\n  pleiad cluster login create db reports --role reader -o json"
	c.Flags().StringVar(&role, "role", "", "one `ROLE` of the login roles in \"pleiad kind show\" (default: the first)")
	return c
}

// printLogin gives people the URL first, and then its parts.
func printLogin(out *printer, login *types.IssuedLogin, cluster string) error {
	columns := issuedLoginColumns
	if out.format == formatTable && login.URL != "" {
		columns = append([]column[types.IssuedLogin]{
			{"URL", func(l types.IssuedLogin) string { return l.URL }},
			{"URL for reads", func(l types.IssuedLogin) string { return l.ReadURL }},
		}, columns[:3]...)
	}
	if err := printObject(out, columns, *login); err != nil {
		return err
	}

	out.say("\nSave the password now: Pleiad does not show it again.")
	if login.Advice != "" {
		out.say("%s", oneLine(login.Advice))
	}
	out.say("\"pleiad cluster ca %s\" prints the CA.", cluster)
	return nil
}

func clusterLoginDelete(s *session) *cobra.Command {
	c := clusters.objectCommand(s, "delete", "Revoke the login of an application", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := clusters.find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := s.prompt.confirm("revoke the login " + args[1] + " of cluster " + found.Name); err != nil {
			return err
		}
		task, err := api.Clusters.DeleteLogin(ctx, found.ID, args[1])
		if err != nil {
			return err
		}
		return s.tasks.finish(ctx, task, found.Name)
	})
	c.Use, c.Args, c.Aliases = "delete CLUSTER NAME", args(2, 2), []string{"revoke"}
	c.Example = "  pleiad cluster login delete db shop"
	return c
}
