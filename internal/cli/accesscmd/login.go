package accesscmd

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/oauth2"

	"github.com/pleiad/pleiad/client"
	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/cli/kit"
)

// loginTimeout is how long the user has to log in at an identity provider.
const loginTimeout = 10 * time.Minute

// login holds the flags of "target login".
type login struct {
	*kit.Session
	token, tokenFile                 string
	username, password, passwordFile string
	provider                         string
	deviceCode                       bool
	port                             uint16
}

func targetLogin(s *kit.Session) *cobra.Command {
	l := &login{Session: s}
	c := &cobra.Command{
		Use: "login [TOKEN]", Short: "Log in to the server", Args: kit.Args(0, 1),
		Long: `Log in to the server. If it has an OpenID Connect provider, this opens your browser, or shows
a code if there is no browser. Local users log in with --username NAME, users of a directory
with --username NAME@PROVIDER or PROVIDER\NAME. A session renews itself and lasts 12 hours.
The next login asks for the password of the same user.

Programs log in with a token. The server writes the first administrator's token to the file
admin.token. A token also works as an argument, as in Photon, but other users of this machine
can see it while the command runs.`,
		Example: "  pleiad target login\n  pleiad target login --username ada\n  pleiad target login --token-file admin.token",
		RunE: s.Run(func(ctx context.Context, api *client.Client, args []string) error {
			if len(args) == 1 {
				l.token = args[0]
			}
			t, err := l.getToken(ctx, api)
			if err != nil {
				return err
			}
			c, err := s.Config.Load()
			if err != nil {
				return err
			}
			tried := *c
			tried.Token, tried.RefreshToken = t.AccessToken, ""
			if err := s.Conn.CheckToken(ctx, tried); err != nil {
				return err
			}
			others := s.Conn.DiscoverServers(ctx, tried)
			if err := s.Config.Remember(func(c *kit.Config) {
				c.Token, c.RefreshToken, c.Others, c.Username = t.AccessToken, t.RefreshToken, others, l.username
			}); err != nil {
				return err
			}
			s.Out.Say("Login successful")
			return nil
		}),
	}
	f := c.Flags()
	f.StringVarP(&l.username, "username", "u", "", "`NAME` of a local user, or NAME@PROVIDER")
	passwordFileFlag(c, &l.passwordFile)
	f.StringVarP(&l.password, "password", "p", "", "`PASSWORD`; --password-file is safer")
	f.StringVar(&l.provider, "provider", "", "`NAME` of the OpenID Connect provider (default: the first one)")
	l.addFlowFlags(c)
	f.StringVar(&l.tokenFile, "token-file", "", "`FILE` with the access token")
	f.StringVarP(&l.token, "access-token", "t", "", "access `TOKEN`; --token-file is safer")
	kit.Must(c.MarkFlagFilename("token-file"))
	kit.Refuse(c, "Log in to Active Directory with --username NAME@PROVIDER", "windows/w")
	f.Lookup("windows").NoOptDefVal = "true" // takes no value
	return c
}

// addFlowFlags adds the flags of a login with OpenID Connect.
func (l *login) addFlowFlags(c *cobra.Command) {
	c.Flags().BoolVar(&l.deviceCode, "device-code", false, "show a code to enter on another device instead of opening a browser")
	c.Flags().Uint16Var(&l.port, "callback-port", 0, "local `PORT` that the browser returns to (default: the provider's, or a free one)")
}

// getToken logs in the way that the flags and the server suggest.
func (l *login) getToken(ctx context.Context, api *client.Client) (_ *types.Token, err error) {
	switch {
	case l.token != "":
		return &types.Token{AccessToken: l.token}, nil
	case l.username != "":
		if l.password == "" {
			if l.password, err = l.Prompt.ReadSecret(l.passwordFile, "password-file", "Password of "+l.username); err != nil {
				return nil, err
			}
		}
		return api.Auth.Login(ctx, types.LoginSpec{Username: l.username, Password: l.password})
	case l.tokenFile == "" && l.provider == "" && (l.Prompt.Interactive || l.deviceCode):
		info, err := api.Auth.Info(ctx)
		if err != nil {
			return nil, err
		}
		if info.SetupRequired && l.Prompt.Attended() {
			fmt.Fprintln(l.Env.Stderr, `No administrator can sign in to this server yet; "pleiad setup" creates one.`)
		}
		if i := slices.IndexFunc(info.Providers, func(p types.IdentityProvider) bool { return p.Type == "oidc" }); i >= 0 {
			l.provider = info.Providers[i].Name
		}
	}
	if last := l.Config.Loaded.Username; last != "" && l.provider == "" && l.tokenFile == "" && l.Prompt.Attended() {
		l.username = last
		return l.getToken(ctx, api)
	}
	if l.provider == "" {
		token, err := l.Prompt.ReadSecret(l.tokenFile, "token-file", "Access token (to log in with a password, use --username)")
		return &types.Token{AccessToken: token}, err
	}
	var token *types.Token
	err = l.atProvider(ctx, api, func(ctx context.Context, spec types.LoginSpec) (err error) {
		token, err = api.Auth.Login(ctx, spec)
		return err
	})
	return token, err
}

// redeemer hands the code of a login to the server.
type redeemer func(context.Context, types.LoginSpec) error

// atProvider has the user log in at an OpenID Connect provider.
func (l *login) atProvider(ctx context.Context, api *client.Client, redeem redeemer) error {
	ctx, cancel := context.WithTimeoutCause(ctx, loginTimeout, errors.New("the login was not completed in time"))
	defer cancel()
	if browser := kit.ThisMachine(l.Env.Getenv).Browser(); browser != nil && !l.deviceCode {
		return l.withBrowser(ctx, api, browser, redeem)
	}
	return l.withDeviceCode(ctx, api, redeem)
}

// listen returns the socket that the browser returns to, and its URI as the provider knows it.
func (l *login) listen(ctx context.Context, api *client.Client) (net.Listener, string, error) {
	info, err := api.Auth.Info(ctx)
	if err != nil {
		return nil, "", err
	}
	host, port := "127.0.0.1", "0"
	for _, p := range info.Providers {
		if known, err := url.Parse(p.RedirectURI); p.Name == l.provider && p.RedirectURI != "" && err == nil {
			port = cmp.Or(known.Port(), port)
			if known.Hostname() == "localhost" {
				host = "localhost"
			}
		}
	}
	if l.port != 0 {
		port = strconv.Itoa(int(l.port))
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:"+port)
	if err != nil {
		return nil, "", fmt.Errorf("the browser cannot return to this command: %w; free the port, or pass --device-code", err)
	}
	return listener, fmt.Sprintf("http://%s:%d/callback", host, listener.Addr().(*net.TCPAddr).Port), nil
}

// withBrowser runs the authorization code flow with PKCE, as RFC 8252 describes it.
func (l *login) withBrowser(ctx context.Context, api *client.Client, browser []string, redeem redeemer) error {
	listener, redirect, err := l.listen(ctx, api)
	if err != nil {
		return err
	}
	defer listener.Close()
	verifier, state := oauth2.GenerateVerifier(), rand.Text()
	prompt, err := api.Auth.StartLogin(ctx, types.LoginStartSpec{
		Provider: l.provider, RedirectURI: redirect, State: state, CodeChallenge: oauth2.S256ChallengeFromVerifier(verifier),
	})
	if err != nil {
		return err
	}
	if !strings.HasPrefix(prompt.URL, "https://") { // other schemes can start any program
		return fmt.Errorf("the provider's login page %q is not an https URL", prompt.URL)
	}
	fmt.Fprintf(l.Env.Stderr, "Log in with your browser at %s\n", kit.OneLine(prompt.URL))
	// The browser may outlive this command. If it does not start, the user has the URL.
	cmd := exec.CommandContext(context.WithoutCancel(ctx), browser[0], append(browser[1:], prompt.URL)...)
	if cmd.Start() == nil {
		_ = cmd.Process.Release()
	}
	code, err := awaitCode(ctx, listener, state)
	if err != nil {
		return err
	}
	return redeem(ctx, types.LoginSpec{Provider: l.provider, Code: code, CodeVerifier: verifier, RedirectURI: redirect})
}

// awaitCode waits until the browser returns from the login with the given state.
func awaitCode(ctx context.Context, listener net.Listener, state string) (string, error) {
	returned := make(chan url.Values, 1)
	server := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("state") != state {
			http.NotFound(w, r)
			return
		}
		const page = "You can close this window and return to the terminal.\n"
		w.Header().Set("Content-Length", strconv.Itoa(len(page)))
		fmt.Fprint(w, page)
		_ = http.NewResponseController(w).Flush() // the server is about to close
		select {
		case returned <- r.URL.Query():
		default:
		}
	})}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) })
	defer serving.Wait()
	defer server.Close()
	select {
	case query := <-returned:
		if !query.Has("code") {
			return "", fmt.Errorf("the identity provider refused the login: %q", cmp.Or(query.Get("error_description"), query.Get("error")))
		}
		return query.Get("code"), nil
	case <-ctx.Done():
		return "", context.Cause(ctx)
	}
}

// withDeviceCode runs the device flow of RFC 8628.
func (l *login) withDeviceCode(ctx context.Context, api *client.Client, redeem redeemer) error {
	prompt, err := api.Auth.StartLogin(ctx, types.LoginStartSpec{Provider: l.provider})
	if err != nil {
		return err
	}
	fmt.Fprintf(l.Env.Stderr, "Open %s and enter the code %s\n", kit.OneLine(prompt.URL), kit.OneLine(prompt.UserCode))
	for interval := time.Duration(max(prompt.IntervalSeconds, 1)) * time.Second; ; {
		select {
		case <-time.After(interval):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		err := redeem(ctx, types.LoginSpec{Provider: l.provider, DeviceCode: prompt.DeviceCode})
		if errors.Is(err, types.ErrorOf(types.CodeTooManyRequests)) {
			interval += 5 * time.Second
		} else if !errors.Is(err, types.ErrorOf(types.CodeLoginPending)) {
			return err
		}
	}
}

func targetLogout(s *kit.Session) *cobra.Command {
	return &cobra.Command{
		Use: "logout", Short: "End your session and delete the token from the context file", Args: kit.Args(0, 0),
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := s.Config.Load()
			if err != nil {
				return err
			}
			if c.RefreshToken != "" {
				err = s.Run(endSession)(cmd, nil)
			}
			return errors.Join(
				err, os.RemoveAll(s.Config.CredentialDir()), s.Config.Remember(func(c *kit.Config) { c.Token, c.RefreshToken = "", "" }),
			)
		},
	}
}

func endSession(ctx context.Context, api *client.Client, _ []string) error {
	caller, err := api.Auth.WhoAmI(ctx)
	if err == nil {
		_, err = api.Tokens.Revoke(ctx, caller.TokenID)
	}
	if err == nil || types.AsError(err).Code.Status() == http.StatusUnauthorized { // it has already ended
		return nil
	}
	return fmt.Errorf("the session could not be ended on the server: %w", err)
}
