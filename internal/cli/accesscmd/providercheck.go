package accesscmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/hostcmd"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/model"
)

func authCheckProvider(s *kit.Session) *cobra.Command {
	l := &login{Session: s}
	c := &cobra.Command{
		Use: "check-provider PROVIDER [USER]", Short: "Show what an identity provider answers for a user", Args: kit.Args(1, 2),
		Long: `Show what an identity provider answers for a user, and which roles follow. Only administrators
can run it. It starts no session. The exit code is 1 if the check finds errors.

A directory needs no password of the user. Without USER, only its servers are checked.

An OpenID Connect provider answers only about users who log in. With USER, the server asks with
that user's session. Without, this command starts a login, which anyone can finish who gets the
code of --device-code.`,
		Example: "  pleiad auth check-provider corp ada\n  pleiad auth check-provider sso ada@example.com\n  pleiad auth check-provider sso --device-code",
	}
	c.RunE = s.Run(func(ctx context.Context, api *client.Client, args []string) error {
		spec := types.ProviderCheckSpec{Provider: strings.ToLower(args[0])}
		if len(args) == 2 {
			spec.Username = args[1]
		}
		info, err := api.Auth.Info(ctx)
		if err != nil {
			return err
		}
		isDirectory := func(p types.IdentityProvider) bool { return p.Name == spec.Provider && p.Type == "ldap" }
		logsIn := spec.Username == "" && !slices.ContainsFunc(info.Providers, isDirectory)
		if !logsIn && (l.deviceCode || l.port != 0) {
			return kit.Usagef("--device-code and --callback-port apply only to an OpenID Connect provider without USER")
		}
		check, err := api.Auth.CheckProvider(ctx, spec)
		if err == nil && logsIn && providerCheckFailure(check) == nil {
			check, err = l.checkLogin(ctx, api, spec.Provider)
		}
		if err != nil {
			return err
		}
		if err := printProviderCheck(s.Out, check); err != nil {
			return err
		}
		return providerCheckFailure(check)
	})
	l.addFlowFlags(c)
	return c
}

func (l *login) checkLogin(ctx context.Context, api *client.Client, provider string) (check *types.ProviderCheck, err error) {
	l.provider = provider
	err = l.atProvider(ctx, api, func(ctx context.Context, proof types.LoginSpec) (err error) {
		check, err = api.Auth.CheckProvider(ctx, types.ProviderCheckSpec{
			Provider: provider, Code: proof.Code, CodeVerifier: proof.CodeVerifier, RedirectURI: proof.RedirectURI, DeviceCode: proof.DeviceCode,
		})
		return err
	})
	return check, err
}

func providerCheckFailure(check *types.ProviderCheck) error {
	failed := slices.DeleteFunc(slices.Clone(check.Findings), func(f types.Finding) bool { return f.Severity != types.SeverityError })
	if len(failed) > 0 {
		return fmt.Errorf("the check found %s", model.Count(len(failed), "error"))
	}
	return nil
}

func printProviderCheck(p *kit.Printer, check *types.ProviderCheck) error {
	if p.Format.Structured() {
		return p.PrintDocument(check)
	}
	if err := hostcmd.PrintReport(p, types.HostReport{Findings: check.Findings}, ""); err != nil || p.Format == kit.FormatBare {
		return err
	}
	if len(check.Answers) > 0 {
		p.Say("")
		if err := kit.PrintTable(p, providerAnswerColumns, check.Answers); err != nil {
			return err
		}
	}
	if check.Subject == "" {
		return nil
	}
	p.Say("")
	return kit.PrintObject(p, []kit.Column[*types.ProviderCheck]{
		{"Principal", func(c *types.ProviderCheck) string { return c.Subject }},
		{"Groups", func(c *types.ProviderCheck) string { return cmp.Or(strings.Join(c.Groups, "\n"), "none") }},
		{"Roles", func(c *types.ProviderCheck) string { return cmp.Or(kit.Joined(c.Roles, "\n", heldRoleText), "none") }},
	}, check)
}

var providerAnswerColumns = []kit.Column[types.ProviderAnswer]{
	{"Source", func(a types.ProviderAnswer) string { return a.Source }},
	{"Name", func(a types.ProviderAnswer) string { return a.Name }},
	{"Value", func(a types.ProviderAnswer) string { return a.Value }},
}

func heldRoleText(g types.Grant) string {
	return kit.Joined(g.Roles, " and ", func(r types.Role) string { return string(r) }) + " on " + g.From + ", as " + g.Principal
}
