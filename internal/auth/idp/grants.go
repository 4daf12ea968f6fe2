package idp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"

	"github.com/pleiad/pleiad/internal/model"
)

// Start starts a login in a browser or, without a redirect URI, with a device code.
func (o *OIDC) Start(ctx context.Context, spec model.LoginStartSpec) (model.LoginPrompt, error) {
	ctx, c, err := o.discover(ctx, flowOf(spec.RedirectURI))
	if err != nil {
		return model.LoginPrompt{}, err
	}
	if c.RedirectURL = spec.RedirectURI; c.RedirectURL == "" {
		return startDeviceFlow(ctx, c)
	}
	var options []oauth2.AuthCodeOption
	for name, value := range o.Parameters {
		options = append(options, oauth2.SetAuthURLParam(name, value))
	}
	// The challenge doubles as the nonce. That ties the code to the verifier even if the
	// provider ignores PKCE, and any replica can finish the login.
	options = append(options, oidc.Nonce(spec.CodeChallenge),
		oauth2.SetAuthURLParam("code_challenge", spec.CodeChallenge), oauth2.SetAuthURLParam("code_challenge_method", "S256"))
	return model.LoginPrompt{URL: c.AuthCodeURL(spec.State, options...)}, nil
}

// verifierMark separates a device code from its PKCE verifier. The client passes both on as one
// code, so any replica can finish the login.
const verifierMark = "~pkce~"

func startDeviceFlow(ctx context.Context, c *oauth2.Config) (model.LoginPrompt, error) {
	const fix = "allow the device grant for the client, or set deviceCode to a client that has it"
	if c.Endpoint.DeviceAuthURL == "" {
		return model.LoginPrompt{}, &Mismatch{"the identity provider offers no device codes, so the login needs a browser", fix}
	}
	var options []oauth2.AuthCodeOption
	if c.ClientSecret != "" {
		options = append(options, oauth2.SetAuthURLParam("client_secret", c.ClientSecret))
	}
	d, err := c.DeviceAuth(ctx, options...)
	// Keycloak can require PKCE here. RFC 8628 does not define it, so other providers do not get it.
	suffix := ""
	if answer, ok := errors.AsType[*oauth2.RetrieveError](err); ok && answer.ErrorCode == "invalid_request" {
		verifier := oauth2.GenerateVerifier()
		suffix = verifierMark + verifier
		d, err = c.DeviceAuth(ctx, append(options, oauth2.S256ChallengeOption(verifier))...)
	}
	if answer, ok := errors.AsType[*oauth2.RetrieveError](err); ok && answer.ErrorCode != "" && !isTemporary(answer.Response.StatusCode) {
		return model.LoginPrompt{}, &Mismatch{"the identity provider gives Pleiad no device code (" + codeOf(answer) + "), so the login needs a browser", fix}
	}
	if err != nil {
		return model.LoginPrompt{}, fmt.Errorf("request a device code: %w", err)
	}
	return model.LoginPrompt{URL: d.VerificationURI, UserCode: d.UserCode, DeviceCode: d.DeviceCode + suffix, IntervalSeconds: cmp.Or(d.Interval, 5)}, nil
}

// Redeem finishes a login with an authorization code or a device code.
func (o *OIDC) Redeem(ctx context.Context, spec model.LoginSpec) (Identity, error) {
	flow := flowOf(spec.RedirectURI)
	if spec.DeviceCode != "" {
		flow = flowDeviceCode
	}
	ctx, c, err := o.discover(ctx, flow)
	if err != nil {
		return Identity{}, err
	}
	g := grant{clientID: c.ClientID}
	if spec.DeviceCode != "" {
		g.token, err = pollOnce(ctx, c, spec.DeviceCode)
	} else {
		c.RedirectURL, g.nonce = spec.RedirectURI, oauth2.S256ChallengeFromVerifier(spec.CodeVerifier)
		g.token, err = c.Exchange(ctx, spec.Code, oauth2.VerifierOption(spec.CodeVerifier))
	}
	if err != nil {
		return Identity{}, grantError(err)
	}
	id := Identity{Upstream: g.token.RefreshToken, Flow: flow}
	if id.Upstream == "" {
		id.warn("renewal", "the provider issued no refresh token, so the session ends after five minutes", refreshFix)
	}
	err = o.identify(ctx, g, &id)
	return id, err
}

// pollOnce asks for the tokens of a device code. Config.DeviceAccessToken would poll until the
// user is done; here the client does.
func pollOnce(ctx context.Context, c *oauth2.Config, deviceCode string) (*oauth2.Token, error) {
	code, verifier, hasVerifier := strings.Cut(deviceCode, verifierMark)
	form := url.Values{"grant_type": {"urn:ietf:params:oauth:grant-type:device_code"}, "device_code": {code}}
	if hasVerifier {
		form.Set("code_verifier", verifier)
	}
	request := clientcredentials.Config{
		ClientID: c.ClientID, ClientSecret: c.ClientSecret, TokenURL: c.Endpoint.TokenURL, AuthStyle: c.Endpoint.AuthStyle, EndpointParams: form,
	}
	return request.Token(ctx)
}

const refreshFix = "allow the refresh token grant for the client, and check the scope offline_access"

func (o *OIDC) refresh(ctx context.Context, was Identity) (Identity, error) {
	if was.Upstream == "" {
		return Identity{}, fmt.Errorf("%w: it issued no refresh token; check the scope offline_access", ErrRefused)
	}
	ctx, c, err := o.discover(ctx, was.Flow)
	if err != nil {
		return Identity{}, err
	}
	token, err := c.TokenSource(ctx, &oauth2.Token{RefreshToken: was.Upstream}).Token()
	if err != nil {
		return Identity{}, grantError(err)
	}
	id := Identity{Upstream: token.RefreshToken, Flow: was.Flow, Subject: was.Subject}
	err = o.identify(ctx, grant{token: token, clientID: c.ClientID, was: &was}, &id)
	return id, err
}

// Revoke ends the refresh token of an identity, if the provider offers that (RFC 7009). Google and
// some versions of Keycloak then end all of the user's tokens. After an error, try again later.
func (o *OIDC) Revoke(ctx context.Context, id Identity) error {
	if o.SkipRevocation {
		return nil
	}
	ctx, c, err := o.discover(ctx, id.Flow)
	if err != nil || o.discovered.Load().RevocationURL == "" {
		return err
	}
	form := url.Values{"token": {id.Upstream}, "token_type_hint": {"refresh_token"}}
	if c.ClientSecret == "" {
		form.Set("client_id", c.ClientID)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, o.discovered.Load().RevocationURL, strings.NewReader(form.Encode()))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	if c.ClientSecret != "" {
		request.SetBasicAuth(url.QueryEscape(c.ClientID), url.QueryEscape(c.ClientSecret))
	}
	answer, err := o.http.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	// Google answers 400 for a token that has already ended.
	if answer.StatusCode > http.StatusBadRequest {
		return fmt.Errorf("the revocation endpoint answered %s", answer.Status)
	}
	return nil
}

func isTemporary(status int) bool {
	return status >= http.StatusInternalServerError || status == http.StatusTooManyRequests || status == http.StatusRequestTimeout
}

// replacedAtDex is in Dex's answer for a refresh token that it no longer has. Dex deletes a user's
// token for a client at each login.
const replacedAtDex = "has already been claimed by another client"

func grantError(err error) error {
	answer, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok {
		return err
	}
	switch code := answer.ErrorCode; {
	case code == "authorization_pending":
		return ErrPending
	case code == "slow_down":
		return ErrSlowDown
	case isTemporary(answer.Response.StatusCode): // Dex calls a failure of its own directory invalid_request
	case strings.Contains(answer.ErrorDescription, replacedAtDex):
		return ErrReplaced
	case refusals[code]:
		return fmt.Errorf("%w: %s", ErrRefused, codeOf(answer))
	}
	return fmt.Errorf("the token endpoint answered %s %q", answer.Response.Status, codeOf(answer))
}

// refusals are the error codes after which the user must log in again.
var refusals = map[string]bool{
	"invalid_grant": true, "invalid_request": true, "access_denied": true, "expired_token": true,
	"interaction_required": true, "login_required": true, "consent_required": true, "account_selection_required": true,
	"authorization_declined": true, "bad_verification_code": true, // Entra ID
}

var entraCode = regexp.MustCompile(`^AADSTS[0-9]{1,10}`)

// codeOf drops the provider's description, which may quote a code or a token. It keeps Entra ID's
// number, under which Microsoft explains the error.
func codeOf(answer *oauth2.RetrieveError) string {
	return strings.TrimSpace(model.Clip(answer.ErrorCode) + " " + entraCode.FindString(answer.ErrorDescription))
}
