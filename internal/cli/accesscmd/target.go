package accesscmd

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/auth/pki"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/serverlogin"
	"github.com/pleiad/pleiad/internal/input"
)

func init() { kit.Register(kit.ForEveryone, targetCommand) }

func targetCommand(s *kit.Session) *cobra.Command {
	return kit.GroupCommand("target", "Choose a server and log in to it",
		targetSet(s), targetShow(s), targetLogin(s), targetLogout(s), targetInfo(s))
}

func targetSet(s *kit.Session) *cobra.Command {
	var fingerprint string
	var noCheck bool
	c := &cobra.Command{
		Use: "set URL [URL ...]", Short: "Choose the server to use", Args: kit.Args(1, kit.MaxTargets),
		Long: `Choose the server to use. You can give several servers of the same installation: if one
does not answer, the next one is used. "pleiad target login" finds the other servers by itself.

If this machine does not trust the server's certificate, you have to confirm the SHA-256 of
its CA. The web page has it under Account > Command line, and "pleiad server" prints it when it
starts. Compare it with the one shown here, or give it with --fingerprint.
From then on only this CA is accepted.

--nocertcheck accepts the CA that the server shows now without asking. An attacker in the
network could impersonate the server at this moment. Unlike Photon, later calls check that
the CA is still the same.`,
		Example: `  pleiad target set https://pleiad.example:9443
  pleiad target set https://10.0.0.1:9443 --fingerprint a90f490c…`,
		RunE: func(cmd *cobra.Command, args []string) error {
			targets := make([]string, len(args))
			for i, text := range args {
				var err error
				if targets[i], err = input.ServerURL(text); err != nil {
					return kit.UsageError{Err: err}
				}
			}
			target := targets[0]
			var err error
			if fingerprint != "" {
				if fingerprint, err = pki.ParseFingerprint(fingerprint); err != nil {
					return kit.UsageError{Err: fmt.Errorf("--%w", err)}
				}
			}
			pin, err := TrustServer(cmd.Context(), s, target, fingerprint, noCheck)
			if err != nil {
				return err
			}
			for _, other := range targets[1:] {
				if err := s.Conn.CheckSameInstallation(cmd.Context(), target, other, pin); err != nil {
					return err
				}
			}
			if kept, err := s.Config.SetAsideIfDamaged(); err != nil {
				return err
			} else if kept != "" {
				fmt.Fprintf(s.Env.Stderr, "Warning: the context file was not valid; its content is now in %s.\n", kept)
			}
			err = s.Config.Change(func(c *kit.Config) {
				same := pin != "" && slices.Contains(c.Servers(), target)
				if (c.Target != target && !same) || c.Fingerprint != pin {
					*c = kit.Config{} // the token and ids belong to the other installation
				}
				c.Target, c.Others, c.Fingerprint = target, targets[1:], pin
			})
			if err != nil {
				return err
			}
			s.Out.Say("API target set to '%s'", strings.Join(targets, "', '"))
			return nil
		},
	}
	c.Flags().StringVar(&fingerprint, "fingerprint", "", "`SHA256` of the server's CA")
	c.Flags().BoolVarP(&noCheck, "nocertcheck", "c", false, "accept the CA that the server shows now without asking")
	return c
}

// TrustServer returns the fingerprint of the CA to pin, after the user has confirmed it. It
// returns "" if this machine trusts the server already.
func TrustServer(ctx context.Context, s *kit.Session, target, fingerprint string, noCheck bool) (string, error) {
	if fingerprint == "" {
		api, err := s.Conn.NewClient(kit.Config{Login: serverlogin.Login{Target: target}})
		if err != nil {
			return "", err
		}
		defer api.Close()
		err = api.System.Available(ctx)
		var untrusted *tls.CertificateVerificationError // each system reports an unknown CA differently
		if !errors.As(err, &untrusted) {
			return "", err
		}
	}
	shown, err := client.FetchCertificate(ctx, target)
	if err != nil {
		return "", err
	}
	readable := shown.Fingerprint // as the server prints it, and as the page shows it
	switch {
	case fingerprint != "":
		if shown.Fingerprint != fingerprint {
			return "", fmt.Errorf("the server's CA does not match --fingerprint; the target was not changed\n  server: %s\n  given:  %s",
				readable, fingerprint)
		}
	case noCheck:
		s.Out.Say("Accepted the server's CA without a check: SHA-256 %s\nFrom now on only this CA is accepted.", readable)
	case s.Config.Pinned(target) == shown.Fingerprint:
		// The user has already confirmed this CA.
	default:
		yes, err := false, kit.ErrNoAnswer
		if s.Prompt.Interactive {
			const question = "Do you trust this certificate for future communication? (yes/no): "
			yes, err = s.Prompt.YesNo(fmt.Sprintf("This machine does not know the CA of the server at %s.\n  Subject: %s\n  SHA-256: %s\n"+
				"Compare the SHA-256 with the one on the web page, under Account > Command line, or ask an operator for it.\n%s",
				target, kit.OneLine(shown.CA.Subject.String()), readable, question), question)
		}
		if errors.Is(err, kit.ErrNoAnswer) {
			return "", fmt.Errorf("this machine does not trust the server's CA; confirm it with --fingerprint %s", readable)
		}
		if err != nil {
			return "", err
		}
		if !yes {
			return "", errors.New("the server is not trusted; the target was not changed")
		}
	}
	return shown.Fingerprint, nil
}

func targetShow(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "show", Short: "Show the current server, user, tenant and project", Args: kit.Args(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := s.Config.Load()
			if err != nil {
				return err
			}
			if c.Target == "" {
				return kit.ErrNoTarget
			}
			columns := []kit.Column[contextView]{
				{"Target", func(v contextView) string { return v.Target }},
				{"Other servers", func(v contextView) string { return strings.Join(v.Others, " ") }},
				{"CA SHA-256", func(v contextView) string {
					if s.Out.Format == kit.FormatBare { // scripts may compare this form
						return pki.FormatFingerprint(v.Fingerprint)
					}
					return v.Fingerprint
				}},
				{"Logged in", func(v contextView) string { return strconv.FormatBool(v.LoggedIn) }},
			}
			if s.Out.Format == kit.FormatTable {
				columns = append(columns, whereColumns(cmd.Context(), s, c)...)
			}
			return kit.PrintObject(s.Out, columns, contextView{c.Target, c.Others, c.Fingerprint, c.Token != ""})
		},
	}
}

// whereColumns say as whom and in which project commands run. They must also work while the server is down.
func whereColumns(ctx context.Context, s *kit.Session, c *kit.Config) []kit.Column[contextView] {
	ctx, cancel := context.WithTimeout(ctx, kit.CompletionTimeout)
	defer cancel()

	user := ""
	if api, err := s.Conn.API(); err == nil && c.Token != "" {
		if caller, err := api.Auth.WhoAmI(ctx); err == nil {
			user = caller.Subject
		}
	}

	return []kit.Column[contextView]{
		{"User", func(contextView) string { return user }},
		{"Tenant", func(contextView) string { return cmp.Or(c.Tenant, &kit.Ref{}).Name }},
		{"Project", func(contextView) string { return cmp.Or(c.Project, &kit.Ref{}).Name }},
	}
}

// contextView is the context without the token.
type contextView struct {
	Target      string   `json:"target"`
	Others      []string `json:"others,omitempty"`
	Fingerprint string   `json:"caFingerprint,omitempty"`
	LoggedIn    bool     `json:"loggedIn"`
}

func targetInfo(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "info", Short: "Show the server's version", Args: kit.Args(0, 0),
		RunE: s.Run(func(ctx context.Context, api *client.Client, _ []string) error {
			info, err := api.System.Version(ctx)
			if err != nil {
				return err
			}
			return kit.PrintObject(s.Out, []kit.Column[types.Info]{
				{"Base version", func(i types.Info) string { return i.BaseVersion }},
				{"Full version", func(i types.Info) string { return i.FullVersion }},
				{"Git commit hash", func(i types.Info) string { return i.GitCommitHash }},
				{"Network type", func(i types.Info) string { return i.NetworkType }},
			}, *info)
		}),
	}
}
