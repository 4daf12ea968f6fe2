package idp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/pleiad/pleiad/internal/model"
)

// OIDC is an OpenID Connect provider. The server redeems all codes itself, so users never
// see the client secret or the provider's tokens.
type OIDC struct {
	Issuer string `json:"issuer"`
	// Client serves the web page, and the flows without a client of their own.
	Client
	CommandLine *Client `json:"commandLine"`
	// DeviceCode defaults to CommandLine.
	DeviceCode *Client `json:"deviceCode"`
	// RedirectURI is where the browser returns to the command line.
	RedirectURI   string   `json:"redirectUri"`
	CA            string   `json:"ca"`
	CAFile        string   `json:"caFile"`
	Scopes        []string `json:"scopes"`
	UsernameClaim string   `json:"usernameClaim"`
	GroupsClaim   string   `json:"groupsClaim"`
	// Parameters are added to the URL that the browser opens.
	Parameters map[string]string `json:"parameters"`
	// SkipUserInfo limits the claims to those of the ID token.
	SkipUserInfo bool `json:"skipUserInfo"`
	// SkipRevocation leaves refresh tokens valid after their sessions have ended.
	SkipRevocation bool `json:"skipRevocation"`

	http       *http.Client
	discovered atomic.Pointer[discovery]
}

// Client is a registration of Pleiad at a provider. A public client has no secret.
type Client struct {
	ClientID         string `json:"clientId"`
	ClientSecret     string `json:"clientSecret"`
	ClientSecretFile string `json:"clientSecretFile"`
}

func (c *Client) complete(dir folder) (err error) {
	if c.ClientID == "" {
		return errors.New("clientId must be set")
	}
	c.ClientSecret, err = dir.secret("clientSecret", c.ClientSecret, c.ClientSecretFile)
	return err
}

// Flow is a way to log in. Some providers require a client for each.
type Flow string

// Flows. Sessions of releases with one client have none, which selects the same client as flowWeb.
const (
	flowWeb         Flow = "web"
	flowCommandLine Flow = "commandLine"
	flowDeviceCode  Flow = "deviceCode"
)

func flowOf(redirectURI string) Flow {
	switch {
	case redirectURI == "":
		return flowDeviceCode
	case strings.HasPrefix(redirectURI, "http://"):
		return flowCommandLine
	}
	return flowWeb
}

func (o *OIDC) clientFor(flow Flow) *Client {
	switch flow {
	case flowDeviceCode:
		return cmp.Or(o.DeviceCode, o.CommandLine, &o.Client)
	case flowCommandLine:
		return cmp.Or(o.CommandLine, &o.Client)
	}
	return &o.Client
}

// CanReplace reports whether one login of a user can have replaced the refresh token of another.
func (o *OIDC) CanReplace(later, earlier Identity) bool {
	sameUser := earlier.Subject == "" || earlier.Subject == later.Subject
	return sameUser && o.clientFor(later.Flow).ClientID == o.clientFor(earlier.Flow).ClientID
}

var loopbackRedirect = regexp.MustCompile(`^http://(?:127\.0\.0\.1|localhost)(?::([0-9]+))?/callback$`)

// IsLoopbackRedirect reports whether a URI leads to the command line on the user's own machine.
func IsLoopbackRedirect(uri string) bool {
	found := loopbackRedirect.FindStringSubmatch(uri)
	if found == nil {
		return false
	}
	port, err := strconv.ParseUint(cmp.Or(found[1], "80"), 10, 16)
	return err == nil && port > 0
}

func (o *OIDC) complete(dir folder) error {
	if !strings.HasPrefix(o.Issuer, "https://") {
		return errors.New("issuer must be an https URL")
	}
	if issuer, found := strings.CutSuffix(o.Issuer, "/.well-known/openid-configuration"); found {
		o.Issuer = issuer // providers show this URL more prominently than the issuer
	}
	if err := o.completeClients(dir); err != nil {
		return err
	}
	if o.RedirectURI != "" && !IsLoopbackRedirect(o.RedirectURI) {
		return errors.New("redirectUri must be http://127.0.0.1/callback or http://localhost/callback, with or without a port; " +
			"the web page's URI needs no setting")
	}
	if o.Scopes = words(o.Scopes); o.Scopes == nil {
		o.Scopes = []string{"email", "profile", oidc.ScopeOfflineAccess}
	}
	if !slices.Contains(o.Scopes, oidc.ScopeOpenID) {
		o.Scopes = slices.Insert(o.Scopes, 0, oidc.ScopeOpenID)
	}
	o.UsernameClaim, o.GroupsClaim = cmp.Or(o.UsernameClaim, "email"), cmp.Or(o.GroupsClaim, "groups")
	config, err := dir.trusting(o.CA, o.CAFile)
	o.http = &http.Client{Timeout: timeout, Transport: httpsOnly{&http.Transport{
		Proxy: http.ProxyFromEnvironment, TLSClientConfig: config, DisableKeepAlives: true,
	}}}
	return err
}

func (o *OIDC) completeClients(dir folder) error {
	if err := o.Client.complete(dir); err != nil {
		return err
	}
	for flow, c := range map[Flow]*Client{flowCommandLine: o.CommandLine, flowDeviceCode: o.DeviceCode} {
		if c == nil {
			continue
		}
		if err := c.complete(dir); err != nil {
			return fmt.Errorf("%s: %w", flow, err)
		}
	}
	return nil
}

// httpsOnly refuses the plain URLs that a provider behind a misconfigured proxy advertises.
type httpsOnly struct{ next http.RoundTripper }

func (t httpsOnly) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Scheme != "https" {
		return nil, errors.New("the provider's endpoints must use https")
	}
	return t.next.RoundTrip(r)
}

// discovery is what a provider publishes about itself.
type discovery struct {
	*oidc.Provider `json:"-"`
	RevocationURL  string `json:"revocation_endpoint"`
	// GraphHost is set by Entra ID, and differs between Microsoft's clouds.
	GraphHost    string   `json:"msgraph_host"`
	SubjectTypes []string `json:"subject_types_supported"`
}

// discover returns the provider's endpoints for a flow, and a context for calling them.
func (o *OIDC) discover(ctx context.Context, flow Flow) (context.Context, *oauth2.Config, error) {
	ctx = oidc.ClientContext(ctx, o.http)
	if o.discovered.Load() == nil {
		p, err := oidc.NewProvider(ctx, o.Issuer)
		d := &discovery{Provider: p}
		if err == nil {
			err = p.Claims(d)
		}
		if err != nil {
			return ctx, nil, fmt.Errorf("discover %s: %w", o.Issuer, err)
		}
		o.discovered.Store(d)
	}
	client := o.clientFor(flow)
	c := &oauth2.Config{ClientID: client.ClientID, ClientSecret: client.ClientSecret, Scopes: o.Scopes, Endpoint: o.discovered.Load().Endpoint()}
	// Automatic detection would repeat each refused request, which counts as polling too fast.
	c.Endpoint.AuthStyle = oauth2.AuthStyleInHeader
	if c.ClientSecret == "" {
		c.Endpoint.AuthStyle = oauth2.AuthStyleInParams
	}
	return ctx, c, nil
}

// Check reports whether the provider can be reached, and whether it fits the settings.
func (o *OIDC) Check(ctx context.Context) []model.Finding {
	if _, _, err := o.discover(ctx, flowWeb); err != nil {
		return []model.Finding{{Check: "connection", Severity: model.SeverityError, Message: err.Error(), Action: "check issuer and ca"}}
	}
	findings := []model.Finding{{Check: "connection", Severity: model.SeverityOK, Message: o.Issuer}}
	oneClient := o.clientFor(flowCommandLine).ClientID == o.ClientID && o.clientFor(flowDeviceCode).ClientID == o.ClientID
	if o.UsernameClaim == "sub" && !oneClient && slices.Contains(o.discovered.Load().SubjectTypes, "pairwise") {
		findings = append(findings, model.Finding{Check: "user", Severity: model.SeverityWarning,
			Message: "the claim sub can differ between clients, so one user would have several principals", Action: "choose another usernameClaim"})
	}
	return findings
}
