package clustercmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/nouns"
	"github.com/pleiad/pleiad/internal/cli/workstation"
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
	var (
		role  string
		files envFlags
	)
	c := nouns.Clusters.ObjectCommand(s, "create", "Create a login for an application", func(ctx context.Context, api *client.Client, args []string) error {
		shell, err := shellNamed(s, files.shell)
		if err != nil {
			return err
		}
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
		if err := installLogin(ctx, s, login, files, shell); err != nil {
			return kit.WithAction(fmt.Errorf("write the files of login %s: %w", login.Name, err),
				"delete the login, and create it again with another --dir")
		}
		task, err := api.Tasks.Get(ctx, login.TaskID)
		if err != nil {
			return err
		}
		_, err = s.Tasks.Follow(ctx, *task, found.Name)
		return err
	})
	c.Use, c.Args = "create CLUSTER NAME", kit.Args(2, 2)
	c.Long = "Create a user with a password, print its URL, and wait until all nodes accept it.\nIt is valid until you delete it. If the cluster's type needs files, such as a keytab, this writes them too."
	c.Example = "  pleiad cluster login create db shop\n  pleiad cluster login create db reports --role reader -o json"
	c.Flags().StringVar(&role, "role", "", "one `ROLE` of the login roles in \"pleiad kind show\" (default: the first)")
	files.addOutput(c)
	return c
}

// installLogin writes the files of a login, if it has any. A program finds them in the answer, and so gets them only with --dir.
func installLogin(ctx context.Context, s *kit.Session, login *types.IssuedLogin, flags envFlags, shell workstation.Shell) error {
	if login.Environment == nil || s.Out.Format.Structured() && flags.dir == "" {
		return nil
	}

	env := *login.Environment
	env.Login = nil // only people exchange their credential for a token
	if err := CheckEnvironment(env); err != nil {
		return err
	}

	dir, err := flags.directory(s.Config.CredentialDir(), login.User)
	if err != nil {
		return err
	}

	variables, err := installEnvironment(ctx, env, nil, dir)
	if err != nil || s.Out.Format != kit.FormatTable {
		return err
	}

	s.Out.Say("\nGive the application the files in %s, and these variables:", dir)
	return export(s.Out.W, shell, variables)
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
