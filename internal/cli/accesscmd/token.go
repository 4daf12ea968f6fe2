package accesscmd

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

var tokens = kit.Resource[types.TokenRecord, client.Tokens]{
	Noun: "auth token", Example: "deploy",
	Client: func(c *client.Client) client.Tokens { return c.Tokens },
	Ref:    func(t types.TokenRecord) kit.Ref { return kit.Ref{ID: t.ID, Name: t.Name} },
	Columns: []kit.Column[types.TokenRecord]{
		{"ID", func(t types.TokenRecord) string { return t.ID }},
		{"Subject", func(t types.TokenRecord) string { return t.Subject }},
		{"Name", func(t types.TokenRecord) string { return t.Name }},
		{"Expires", func(t types.TokenRecord) string { return kit.TimeText(t.ExpiresTime) }},
		{"Last used", func(t types.TokenRecord) string { return kit.TimeText(t.LastUsedTime) }},
		{"Revoked", func(t types.TokenRecord) string { return kit.TimeText(t.RevokedTime) }},
	},
	List: func(c client.Tokens, ctx context.Context, _ string) ([]types.TokenRecord, error) { return c.List(ctx) },
}

func tokenCommand(s *kit.Session) *cobra.Command {
	var subject string
	var flags tokenFlags
	create := &cobra.Command{
		Use: "create", Short: "Create an access token", Args: kit.Args(0, 0),
		Long: `Create an access token. It is shown only once. A token for yourself ends with the one that
you use now, so give programs a service account instead.`,
		Example: "  pleiad auth token create --subject ada --ttl 8h",
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			return flags.create(s, func(spec types.TokenSpec) (*types.Token, error) {
				return api.Auth.CreateToken(ctx, types.TokenCreateSpec{TokenSpec: spec, Subject: subject})
			})
		}),
	}
	create.Flags().StringVar(&subject, "subject", "", "`NAME` of the user that the token is for (default: yourself)")
	flags.add(create)
	list := &cobra.Command{
		Use: "list", Short: "List tokens and sessions", Args: kit.Args(0, 0),
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			all, err := api.Tokens.List(ctx, client.Filter{Field: "subject", Value: subject})
			if err != nil {
				return err
			}
			return tokens.PrintAll(ctx, s, all)
		}),
	}
	list.Flags().StringVar(&subject, "subject", "", "list only the tokens of this `PRINCIPAL`")
	return kit.GroupCommand("token", "Manage access tokens", create, list, tokens.Action(s, "revoke", "Revoke a token or a session", client.Tokens.Revoke))
}

// tokenFlags are the flags of commands that create a token.
type tokenFlags struct {
	name string
	ttl  time.Duration
}

func (f *tokenFlags) add(c *cobra.Command) {
	c.Flags().StringVarP(&f.name, "name", "n", "", "`NAME` that says what the token is for")
	c.Flags().DurationVar(&f.ttl, "ttl", 24*time.Hour, "`DURATION` until the token expires, such as 8h or 90m")
}

// create requests a token and prints it.
func (f *tokenFlags) create(s *kit.Session, request func(types.TokenSpec) (*types.Token, error)) error {
	if f.ttl < time.Second {
		return kit.Usagef("--ttl must be at least one second (was %s)", f.ttl)
	}
	token, err := request(types.TokenSpec{Name: f.name, TTLSeconds: int64(f.ttl / time.Second)})
	if err != nil {
		return err
	}
	columns := []kit.Column[types.Token]{
		{"Access token", func(t types.Token) string { return t.AccessToken }},
		{"ID", func(t types.Token) string { return t.ID }},
		{"Subject", func(t types.Token) string { return t.Subject }},
		{"Expires", func(t types.Token) string { return kit.TimeText(t.ExpiresTime) }},
	}
	if s.Out.Format == kit.FormatBare {
		columns = columns[:1]
	}
	return kit.PrintObject(s.Out, columns, *token)
}
