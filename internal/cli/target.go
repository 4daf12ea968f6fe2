package cli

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
	"github.com/pleiad/pleiad/internal/cli/serverlogin"
	"github.com/pleiad/pleiad/internal/input"
)

func init() { register(forEveryone, targetCommand) }

func targetCommand(s *session) *cobra.Command {
	return groupCommand("target", "Choose a server and log in to it",
		targetSet(s), targetShow(s), targetLogin(s), targetLogout(s), targetInfo(s))
}

func targetSet(s *session) *cobra.Command {
	var fingerprint string
	var noCheck bool
	c := &cobra.Command{
		Use: "set URL [URL ...]", Short: "Choose the server to use", Args: args(1, maxTargets),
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
					return usageError{Err: err}
				}
			}
			target := targets[0]
			var err error
			if fingerprint != "" {
				if fingerprint, err = pki.ParseFingerprint(fingerprint); err != nil {
					return usageError{Err: fmt.Errorf("--%w", err)}
				}
			}
			pin, err := s.trust(cmd.Context(), target, fingerprint, noCheck)
			if err != nil {
				return err
			}
			for _, other := range targets[1:] {
				if err := s.conn.checkSameInstallation(cmd.Context(), target, other, pin); err != nil {
					return err
				}
			}
			if kept, err := s.config.setAsideIfDamaged(); err != nil {
				return err
			} else if kept != "" {
				fmt.Fprintf(s.env.Stderr, "Warning: the context file was not valid; its content is now in %s.\n", kept)
			}
			err = s.config.change(func(c *config) {
				same := pin != "" && slices.Contains(c.servers(), target)
				if (c.Target != target && !same) || c.Fingerprint != pin {
					*c = config{} // the token and ids belong to the other installation
				}
				c.Target, c.Others, c.Fingerprint = target, targets[1:], pin
			})
			if err != nil {
				return err
			}
			s.out.say("API target set to '%s'", strings.Join(targets, "', '"))
			return nil
		},
	}
	c.Flags().StringVar(&fingerprint, "fingerprint", "", "`SHA256` of the server's CA")
	c.Flags().BoolVarP(&noCheck, "nocertcheck", "c", false, "accept the CA that the server shows now without asking")
	return c
}

// maxTargets is the largest number of servers in a context.
const maxTargets = 16

// servers returns the URLs of all known servers of the installation.
func (c config) servers() []string {
	if c.Target == "" {
		return nil
	}
	return append([]string{c.Target}, c.Others...)
}

// trust returns the fingerprint of the CA to pin, after the user has confirmed it. It
// returns "" if this machine trusts the server already.
func (s *session) trust(ctx context.Context, target, fingerprint string, noCheck bool) (string, error) {
	if fingerprint == "" {
		api, err := s.conn.newClient(config{Login: serverlogin.Login{Target: target}})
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
		s.out.say("Accepted the server's CA without a check: SHA-256 %s\nFrom now on only this CA is accepted.", readable)
	case s.config.pinned(target) == shown.Fingerprint:
		// The user has already confirmed this CA.
	default:
		yes, err := false, errNoAnswer
		if s.prompt.interactive {
			const question = "Do you trust this certificate for future communication? (yes/no): "
			yes, err = s.prompt.yesNo(fmt.Sprintf("This machine does not know the CA of the server at %s.\n  Subject: %s\n  SHA-256: %s\n"+
				"Compare the SHA-256 with the one on the web page, under Account > Command line, or ask an operator for it.\n%s",
				target, oneLine(shown.CA.Subject.String()), readable, question), question)
		}
		if errors.Is(err, errNoAnswer) {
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

func targetShow(s *session) *cobra.Command {
	return &cobra.Command{
		Use: "show", Short: "Show the current server, user, tenant and project", Args: args(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := s.config.load()
			if err != nil {
				return err
			}
			if c.Target == "" {
				return errNoTarget
			}
			columns := []column[contextView]{
				{"Target", func(v contextView) string { return v.Target }},
				{"Other servers", func(v contextView) string { return strings.Join(v.Others, " ") }},
				{"CA SHA-256", func(v contextView) string {
					if s.out.format == formatBare { // scripts may compare this form
						return pki.FormatFingerprint(v.Fingerprint)
					}
					return v.Fingerprint
				}},
				{"Logged in", func(v contextView) string { return strconv.FormatBool(v.LoggedIn) }},
			}
			if s.out.format == formatTable {
				columns = append(columns, whereColumns(cmd.Context(), s, c)...)
			}
			return printObject(s.out, columns, contextView{c.Target, c.Others, c.Fingerprint, c.Token != ""})
		},
	}
}

// whereColumns say as whom and in which project commands run. They must also work while the server is down.
func whereColumns(ctx context.Context, s *session, c *config) []column[contextView] {
	ctx, cancel := context.WithTimeout(ctx, completionTimeout)
	defer cancel()

	user := ""
	if api, err := s.conn.api(); err == nil && c.Token != "" {
		if caller, err := api.Auth.WhoAmI(ctx); err == nil {
			user = caller.Subject
		}
	}

	return []column[contextView]{
		{"User", func(contextView) string { return user }},
		{"Tenant", func(contextView) string { return cmp.Or(c.Tenant, &ref{}).Name }},
		{"Project", func(contextView) string { return cmp.Or(c.Project, &ref{}).Name }},
	}
}

// contextView is the context without the token.
type contextView struct {
	Target      string   `json:"target"`
	Others      []string `json:"others,omitempty"`
	Fingerprint string   `json:"caFingerprint,omitempty"`
	LoggedIn    bool     `json:"loggedIn"`
}

func targetInfo(s *session) *cobra.Command {
	return &cobra.Command{
		Use: "info", Short: "Show the server's version", Args: args(0, 0),
		RunE: s.run(func(ctx context.Context, api *client.Client, _ []string) error {
			info, err := api.System.Version(ctx)
			if err != nil {
				return err
			}
			return printObject(s.out, []column[types.Info]{
				{"Base version", func(i types.Info) string { return i.BaseVersion }},
				{"Full version", func(i types.Info) string { return i.FullVersion }},
				{"Git commit hash", func(i types.Info) string { return i.GitCommitHash }},
				{"Network type", func(i types.Info) string { return i.NetworkType }},
			}, *info)
		}),
	}
}
