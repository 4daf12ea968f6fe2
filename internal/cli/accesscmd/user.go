package accesscmd

import (
	"context"
	"errors"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

var users = kit.Resource[types.User, client.Users]{
	Noun: "user", Short: "Manage local users", Example: "ada",
	Client: func(c *client.Client) client.Users { return c.Users },
	Ref:    func(u types.User) kit.Ref { return kit.Ref{ID: u.ID, Name: u.Name} },
	Columns: []kit.Column[types.User]{
		{"ID", func(u types.User) string { return u.ID }},
		{"Name", func(u types.User) string { return u.Name }},
		{"Disabled", func(u types.User) string { return strconv.FormatBool(u.Disabled) }},
	},
	List:   kit.All(client.Users.List),
	Get:    client.Users.Get,
	Remove: client.Users.Delete,
}

func init() { kit.Register(kit.ForOperators, userCommand) }

func userCommand(s *kit.Session) *cobra.Command {
	var file string
	create := &cobra.Command{
		Use: "create NAME", Short: "Create a local user", Args: kit.Args(1, 1), Example: "  pleiad user create ada",
		Long: "Create a local user. The user has no rights until you grant a role with \"pleiad access grant\".",
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			password, err := ReadNewPassword(s, file, "password-file")
			if err != nil {
				return err
			}
			task, err := api.Users.Create(ctx, types.UserCreateSpec{Name: args[0], Password: password})
			if err != nil {
				return err
			}
			return users.Finish(ctx, s, task, args[0])
		}),
	}
	setPassword := users.Action(s, "set-password", "Set a user's password and revoke their tokens",
		func(c client.Users, ctx context.Context, id string) (*types.Task, error) {
			password, err := ReadNewPassword(s, file, "password-file")
			if err != nil {
				return nil, err
			}
			return c.Update(ctx, id, types.UserUpdateSpec{Password: password})
		})
	passwordFileFlag(create, &file)
	passwordFileFlag(setPassword, &file)
	setDisabled := func(name, short string, disabled bool) *cobra.Command {
		return users.Action(s, name, short, func(c client.Users, ctx context.Context, id string) (*types.Task, error) {
			return c.Update(ctx, id, types.UserUpdateSpec{Disabled: &disabled})
		})
	}
	return users.Command(s, create, setPassword,
		setDisabled("disable", "Disable a user and revoke their tokens", true), setDisabled("enable", "Enable a user", false))
}

func passwordFileFlag(c *cobra.Command, file *string) {
	c.Flags().StringVar(file, "password-file", "", "`FILE` with the password (default: ask for it)")
}

// ReadNewPassword reads a password from a file, or asks for it twice.
func ReadNewPassword(s *kit.Session, file, flag string) (string, error) {
	password, err := s.Prompt.ReadSecret(file, flag, "New password")
	if err != nil || file != "" {
		return password, err
	}
	again, err := s.Prompt.ReadSecret("", flag, "Repeat the password")
	if err == nil && (again != password || password == "") {
		err = errors.New("the passwords are empty or differ")
	}
	return password, err
}

func authChangePassword(s *kit.Session) *cobra.Command {
	var file, newFile string
	c := &cobra.Command{
		Use: "change-password", Short: "Change your password and end all your sessions", Args: kit.Args(0, 0), Example: "  pleiad auth change-password",
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) (err error) {
			var spec types.PasswordChangeSpec
			if spec.Password, err = s.Prompt.ReadSecret(file, "password-file", "Current password"); err != nil {
				return err
			}
			if spec.NewPassword, err = ReadNewPassword(s, newFile, "new-password-file"); err != nil {
				return err
			}
			if _, err = api.Auth.ChangePassword(ctx, spec); err == nil {
				s.Out.Say("Password changed; log in again")
			}
			return err
		}),
	}
	passwordFileFlag(c, &file)
	c.Flags().StringVar(&newFile, "new-password-file", "", "`FILE` with the new password (default: ask for it)")
	return c
}
