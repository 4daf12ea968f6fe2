package accesscmd

import (
	"context"
	"errors"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

func init() { kit.Register(kit.ForEveryone, authCommand) }

func authCommand(s *kit.Session) *cobra.Command {
	show := &cobra.Command{
		Use: "show", Short: "Show how to authenticate", Args: kit.Args(0, 0),
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			auth, err := api.Auth.Info(ctx)
			if err != nil {
				return err
			}
			return kit.PrintObject(s.Out, []kit.Column[types.AuthInfo]{
				{"Enabled", func(a types.AuthInfo) string { return strconv.FormatBool(a.Enabled) }},
				{"Endpoint", func(a types.AuthInfo) string { return a.Endpoint }},
				{"Port", func(a types.AuthInfo) string {
					if a.Port == 0 {
						return ""
					}
					return strconv.Itoa(a.Port)
				}},
				{"Providers", func(a types.AuthInfo) string {
					return kit.Joined(a.Providers, ", ", func(p types.IdentityProvider) string { return p.Name + " (" + p.Type + ")" })
				}},
			}, *auth)
		}),
	}
	return kit.GroupCommand("auth", "Manage authentication", show, authShowLoginToken(s),
		authWhoAmI(s), authCanI(s), authCheckProvider(s),
		authChangePassword(s), authRotateKey(s), tokenCommand(s))
}

func authShowLoginToken(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "show-login-token", Short: "Show your own access token", Args: kit.Args(0, 0),
		Long: "Show the access token that you are logged in with, for programs that call the API on your behalf.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := s.Config.Load()
			if err != nil {
				return err
			}
			if c.Token == "" {
				return errors.New("you are not logged in; log in with \"pleiad target login\"")
			}
			if c.RefreshToken != "" { // renews the token if it has expired
				if err := s.Conn.CheckToken(cmd.Context(), *c); err != nil {
					return err
				}
			}
			return kit.PrintObject(s.Out, []kit.Column[types.Token]{
				{"Access token", func(t types.Token) string { return t.AccessToken }},
			}, types.Token{AccessToken: c.Token})
		},
	}
}

func authWhoAmI(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "whoami", Short: "Show your principal and your groups", Args: kit.Args(0, 0),
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			caller, err := api.Auth.WhoAmI(ctx)
			if err != nil {
				return err
			}
			return kit.PrintObject(s.Out, []kit.Column[types.Caller]{
				{"Principal", func(c types.Caller) string { return c.Subject }},
				{"Groups", func(c types.Caller) string { return strings.Join(c.Groups, "\n") }},
				{"Token ID", func(c types.Caller) string { return c.TokenID }},
			}, *caller)
		}),
	}
}

func authRotateKey(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "rotate-signing-key", Short: "Replace the key that signs access tokens", Args: kit.Args(0, 0),
		Long: `Replace the key that signs the access tokens of sessions. Nobody has to log in again.
Tokens that do not start with pleiad_ and were issued by an earlier version end in five minutes.`,
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			task, err := api.Auth.RotateSigningKey(ctx)
			if err != nil {
				return err
			}
			return s.Tasks.Finish(ctx, task, "signing key")
		}),
	}
}
