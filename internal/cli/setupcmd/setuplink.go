package setupcmd

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
	"github.com/pleiad/pleiad/internal/cli/serverlogin"
)

// setupLink is the link that creates the first administrator.
type setupLink struct{ target, token string }

func (l setupLink) String() string { return l.target + "/setup#" + l.token }

var linkPattern = regexp.MustCompile(`https://[^\s#]+/setup#[A-Za-z0-9_.~=-]+`)

// parseSetupLink finds the last link in a text, such as a server's output. Its errors do not repeat
// the text, which is a secret.
func parseSetupLink(text string) (setupLink, error) {
	if all := linkPattern.FindAllString(text, -1); len(all) > 0 {
		if u, err := url.Parse(all[len(all)-1]); err == nil && u.Hostname() != "" {
			return setupLink{"https://" + u.Host, strings.TrimRight(u.Fragment, ".")}, nil
		}
	}
	return setupLink{}, kit.WithAction(errors.New("this is not a setup link of the form https://HOST:PORT/setup#TOKEN"), newLinkAdvice)
}

const newLinkAdvice = `run "sudo pleiad setup link" on the server's machine to get a link`

// localServer is the server on this machine.
type localServer struct {
	url, publicURL, fingerprint, sealKey string
	// token is the content of admin.token, or "" if the operator has removed that file.
	token string
}

// noServerError says where the command has looked for this machine's server.
type noServerError struct{ error }

const noServerAdvice = `if the server should run here, see "systemctl status pleiad", or name its directory with --data-dir`

// findMachine looks for this machine's server, in dataDir unless that is empty.
func findMachine(s *kit.Session, dataDir string) (m setupMachine) {
	m.local, m.noAccess = findLocalServer(func(name string) string {
		if name == "PLEIAD_DATA_DIR" && dataDir != "" {
			return dataDir
		}
		return s.Env.Getenv(name)
	})
	if none, ok := errors.AsType[noServerError](m.noAccess); ok {
		m.noAccess, m.noServer = nil, none
	}
	return m
}

func dataDirFlag(c *cobra.Command, dir *string) {
	c.Flags().StringVar(dir, "data-dir", "", "`DIRECTORY` of this machine's server (default: as its settings say)")
}

func setupLinkCommand(s *kit.Session) *cobra.Command {
	type printed struct {
		Link        string `json:"link"`
		ExpiresTime int64  `json:"expiresTime"`
	}
	var dataDir string
	c := &cobra.Command{
		Use: "link", Short: "Print a new link that creates the first administrator", Args: kit.Args(0, 0),
		Long: `Print a new link that creates the first administrator, in a browser or with "pleiad setup" on
another machine. The link is a secret and works once. There are no more links once an
administrator can sign in.

Run the command with sudo on the server's machine, or log in with admin.token first.`,
		Example: "  sudo pleiad setup link",
		RunE: func(c *cobra.Command, _ []string) error {
			server, public, err := serverForLink(s, dataDir)
			if err != nil {
				return err
			}
			api, err := s.Conn.NewClient(server)
			if err != nil {
				return err
			}
			defer api.Close()
			var issued *types.SetupLink
			if issued, err = api.NewSetupLink(c.Context()); err != nil {
				return err
			}
			link := setupLink{public, issued.Token}.String()
			if s.Out.Format.Structured() {
				return s.Out.PrintDocument(printed{link, issued.ExpiresTime})
			}
			if s.Out.Format == kit.FormatTable {
				fmt.Fprintf(s.Env.Stderr, "This link creates the first administrator. It works once, until %s.\n", kit.TimeText(issued.ExpiresTime))
			}
			_, err = fmt.Fprintln(s.Out.W, link)
			return err
		},
	}
	dataDirFlag(c, &dataDir)
	return c
}

// serverForLink returns this machine's server or else the target, and its URL for other machines.
func serverForLink(s *kit.Session, dataDir string) (_ kit.Config, public string, _ error) {
	m := findMachine(s, dataDir)
	local, noAccess := m.local, m.noAccess
	if dataDir != "" && local == nil {
		return kit.Config{}, "", cmp.Or(noAccess, m.noServer)
	}
	if local != nil && local.token != "" && !s.Config.Overridden() {
		return kit.Config{
			Login: serverlogin.Login{Target: local.url, Fingerprint: local.fingerprint, Token: local.token},
		}, local.publicURL, nil
	}
	c, err := s.Config.Load()
	switch {
	case err != nil:
		return kit.Config{}, "", err
	case c.Token == "" && noAccess != nil:
		return kit.Config{}, "", noAccess
	case c.Target == "" && local != nil:
		return kit.Config{}, "", kit.WithAction(errors.New("the server's data directory has no admin.token"), "restart the server, which writes a new link to setup.link there")
	case c.Target == "":
		return kit.Config{}, "", kit.WithAction(fmt.Errorf("this machine has no server, and no target is set: %w", m.noServer), noServerAdvice)
	}
	return *c, c.Target, nil
}
