package clustercmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
)

var LoginRoleColumns = []kit.Column[types.LoginRole]{
	{"Login role", func(r types.LoginRole) string { return r.Name }},
	{"Description", func(r types.LoginRole) string { return r.Description }},
}

var clusterLoginColumns = []kit.Column[types.ClusterLogin]{
	{"Name", func(l types.ClusterLogin) string { return l.Name }},
	{"Role", func(l types.ClusterLogin) string { return l.Role }},
	{"User", func(l types.ClusterLogin) string { return l.User }},
	{"Created", func(l types.ClusterLogin) string { return kit.TimeText(l.CreatedTime) }},
	{"Creator", func(l types.ClusterLogin) string { return l.Creator }},
}

var issuedLoginColumns = []kit.Column[types.IssuedLogin]{
	{"User", func(l types.IssuedLogin) string { return l.User }},
	{"Password", func(l types.IssuedLogin) string { return l.Password }},
	{"Role", func(l types.IssuedLogin) string { return l.Role }},
	{"Endpoint", func(l types.IssuedLogin) string { return l.Endpoint }},
	{"Read endpoint", func(l types.IssuedLogin) string { return l.ReadEndpoint }},
}

func clusterLogins(s *kit.Session) *cobra.Command {
	list := nouns.Clusters.ObjectCommand(s, "list", "List the logins of a cluster", func(ctx context.Context, _ *client.Client, args []string) error {
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		return kit.PrintList(s.Out, clusterLoginColumns, append([]types.ClusterLogin{}, found.Logins...), nil)
	})
	list.Use, list.Example = "list CLUSTER", "  pleiad cluster login list db"
	return kit.GroupCommand("login", "Manage the logins of applications", clusterLoginCreate(s), list, clusterLoginDelete(s))
}

func clusterLoginCreate(s *kit.Session) *cobra.Command {
	var role string
	c := nouns.Clusters.ObjectCommand(s, "create", "Create a login for an application", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		login, err := api.Clusters.CreateLogin(ctx, found.ID, types.ClusterLoginSpec{Name: args[1], Role: role})
		if err != nil {
			return err
		}
		// The password comes first, because the login exists even if the wait fails.
		if err := printLogin(s.Out, login, found.Name); err != nil {
			return err
		}
		task, err := api.Tasks.Get(ctx, login.TaskID)
		if err != nil {
			return err
		}
		_, err = s.Tasks.Follow(ctx, *task, found.Name)
		return err
	})
	c.Use, c.Args = "create CLUSTER NAME", kit.Args(2, 2)
	c.Long = "Create a user with a password, print its URL, and wait until all nodes accept it.\nIt is valid until you delete it."
	c.Example = "  pleiad cluster login create db shop\n  pleiad cluster login create db reports --role reader -o json"
	c.Flags().StringVar(&role, "role", "", "one `ROLE` of the login roles in \"pleiad kind show\" (default: the first)")
	return c
}

// printLogin gives people the URL first, and then its parts.
func printLogin(out *kit.Printer, login *types.IssuedLogin, cluster string) error {
	columns := issuedLoginColumns
	if out.Format == kit.FormatTable && login.URL != "" {
		columns = append([]kit.Column[types.IssuedLogin]{
			{"URL", func(l types.IssuedLogin) string { return l.URL }},
			{"URL for reads", func(l types.IssuedLogin) string { return l.ReadURL }},
		}, columns[:3]...)
	}
	if err := kit.PrintObject(out, columns, *login); err != nil {
		return err
	}

	out.Say("\nSave the password now: Pleiad does not show it again.")
	if login.Advice != "" {
		out.Say("%s", kit.OneLine(login.Advice))
	}
	out.Say("\"pleiad cluster ca %s\" prints the CA.", cluster)
	return nil
}

func clusterLoginDelete(s *kit.Session) *cobra.Command {
	c := nouns.Clusters.ObjectCommand(s, "delete", "Revoke the login of an application", func(ctx context.Context, api *client.Client, args []string) error {
		found, err := nouns.Clusters.Find(ctx, s, args[0])
		if err != nil {
			return err
		}
		if err := s.Prompt.Confirm("revoke the login " + args[1] + " of cluster " + found.Name); err != nil {
			return err
		}
		task, err := api.Clusters.DeleteLogin(ctx, found.ID, args[1])
		if err != nil {
			return err
		}
		return s.Tasks.Finish(ctx, task, found.Name)
	})
	c.Use, c.Args, c.Aliases = "delete CLUSTER NAME", kit.Args(2, 2), []string{"revoke"}
	c.Example = "  pleiad cluster login delete db shop"
	return c
}
