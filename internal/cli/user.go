package cli

import (
	"context"
	"errors"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
)

var users = resource[types.User, client.Users]{
	noun: "user", short: "Manage local users", example: "ada",
	client: func(c *client.Client) client.Users { return c.Users },
	ref:    func(u types.User) ref { return ref{u.ID, u.Name} },
	columns: []column[types.User]{
		{"ID", func(u types.User) string { return u.ID }},
		{"Name", func(u types.User) string { return u.Name }},
		{"Disabled", func(u types.User) string { return strconv.FormatBool(u.Disabled) }},
	},
	list:   all(client.Users.List),
	get:    client.Users.Get,
	remove: client.Users.Delete,
}

func init() { register(forOperators, userCommand) }

func userCommand(s *session) *cobra.Command {
	var file string
	create := &cobra.Command{
		Use: "create NAME", Short: "Create a local user", Args: args(1, 1), Example: "  pleiad user create ada",
		Long: "Create a local user. The user has no rights until you grant a role with \"pleiad access grant\".",
		RunE: s.run(func(ctx context.Context, api *client.Client, args []string) error {
			password, err := readNewPassword(s, file, "password-file")
			if err != nil {
				return err
			}
			task, err := api.Users.Create(ctx, types.UserCreateSpec{Name: args[0], Password: password})
			if err != nil {
				return err
			}
			return users.finish(ctx, s, task, args[0])
		}),
	}
	setPassword := users.action(s, "set-password", "Set a user's password and revoke their tokens",
		func(c client.Users, ctx context.Context, id string) (*types.Task, error) {
			password, err := readNewPassword(s, file, "password-file")
			if err != nil {
				return nil, err
			}
			return c.Update(ctx, id, types.UserUpdateSpec{Password: password})
		})
	passwordFileFlag(create, &file)
	passwordFileFlag(setPassword, &file)
	setDisabled := func(name, short string, disabled bool) *cobra.Command {
		return users.action(s, name, short, func(c client.Users, ctx context.Context, id string) (*types.Task, error) {
			return c.Update(ctx, id, types.UserUpdateSpec{Disabled: &disabled})
		})
	}
	return users.command(s, create, setPassword,
		setDisabled("disable", "Disable a user and revoke their tokens", true), setDisabled("enable", "Enable a user", false))
}

func passwordFileFlag(c *cobra.Command, file *string) {
	c.Flags().StringVar(file, "password-file", "", "`FILE` with the password (default: ask for it)")
}

// readNewPassword reads a password from a file, or asks for it twice.
func readNewPassword(s *session, file, flag string) (string, error) {
	password, err := s.prompt.readSecret(file, flag, "New password")
	if err != nil || file != "" {
		return password, err
	}
	again, err := s.prompt.readSecret("", flag, "Repeat the password")
	if err == nil && (again != password || password == "") {
		err = errors.New("the passwords are empty or differ")
	}
	return password, err
}

func authChangePassword(s *session) *cobra.Command {
	var file, newFile string
	c := &cobra.Command{
		Use: "change-password", Short: "Change your password and end all your sessions", Args: args(0, 0), Example: "  pleiad auth change-password",
		RunE: s.run(func(ctx context.Context, api *client.Client, _ []string) (err error) {
			var spec types.PasswordChangeSpec
			if spec.Password, err = s.prompt.readSecret(file, "password-file", "Current password"); err != nil {
				return err
			}
			if spec.NewPassword, err = readNewPassword(s, newFile, "new-password-file"); err != nil {
				return err
			}
			if _, err = api.Auth.ChangePassword(ctx, spec); err == nil {
				s.out.say("Password changed; log in again")
			}
			return err
		}),
	}
	passwordFileFlag(c, &file)
	c.Flags().StringVar(&newFile, "new-password-file", "", "`FILE` with the new password (default: ask for it)")
	return c
}
