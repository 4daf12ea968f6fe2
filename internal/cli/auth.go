package cli

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/internal/client"
	"github.com/pleiad/pleiad/internal/model"
)

func init() { register(forEveryone, authCommand) }

func authCommand(s *session) *cobra.Command {
	show := &cobra.Command{
		Use: "show", Short: "Show how to authenticate", Args: args(0, 0),
		RunE: s.run(func(ctx context.Context, api *client.Client, _ []string) error {
			auth, err := api.Auth.Info(ctx)
			if err != nil {
				return err
			}
			return printObject(s.out, []column[model.AuthInfo]{
				{"Enabled", func(a model.AuthInfo) string { return strconv.FormatBool(a.Enabled) }},
				{"Endpoint", func(a model.AuthInfo) string { return a.Endpoint }},
				{"Port", func(a model.AuthInfo) string {
					if a.Port == 0 {
						return ""
					}
					return strconv.Itoa(a.Port)
				}},
			}, *auth)
		}),
	}
	return groupCommand("auth", "Manage authentication", show, authShowLoginToken(s),
		groupCommand("token", "Manage access tokens", tokenCreate(s)))
}

func authShowLoginToken(s *session) *cobra.Command {
	return &cobra.Command{
		Use: "show-login-token", Short: "Show your own access token", Args: args(0, 0),
		Long: "Show the access token that you are logged in with, for programs that call the API on your behalf.",
		RunE: func(*cobra.Command, []string) error {
			c, err := s.config.load()
			if err != nil {
				return err
			}
			if c.Token == "" {
				return errors.New("you are not logged in; log in with \"pleiad target login\"")
			}
			return printObject(s.out, []column[model.Token]{
				{"Access token", func(t model.Token) string { return t.AccessToken }},
			}, model.Token{AccessToken: c.Token})
		},
	}
}

func tokenCreate(s *session) *cobra.Command {
	var subject string
	var ttl time.Duration
	c := &cobra.Command{
		Use: "create", Short: "Create an access token", Args: args(0, 0),
		Long:    "Create an access token. It is shown only once.",
		Example: "  pleiad auth token create --subject ada --ttl 8h",
		RunE: s.run(func(ctx context.Context, api *client.Client, _ []string) error {
			if ttl < time.Second {
				return usagef("--ttl must be at least one second (was %s)", ttl)
			}
			token, err := api.Auth.CreateToken(ctx, model.TokenCreateSpec{Subject: subject, TTLSeconds: int64(ttl / time.Second)})
			if err != nil {
				return err
			}
			accessToken := column[model.Token]{"Access token", func(t model.Token) string { return t.AccessToken }}
			if s.out.format == formatBare {
				return printRow(s.out.w, []column[model.Token]{accessToken}, *token)
			}
			return printObject(s.out, []column[model.Token]{
				accessToken,
				{"Subject", func(t model.Token) string { return t.Subject }},
				{"Expires", func(t model.Token) string { return timeText(t.ExpiresTime) }},
			}, *token)
		}),
	}
	c.Flags().StringVar(&subject, "subject", "", "`NAME` of the user that the token is for (default: yourself)")
	c.Flags().DurationVar(&ttl, "ttl", 24*time.Hour, "`DURATION` until the token expires, such as 8h or 90m")
	return c
}
