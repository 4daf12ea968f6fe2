package api

import (
	"context"
	"crypto/rand"
	"net/http"
	"net/url"
	"regexp"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"golang.org/x/oauth2"

	"github.com/pleiad/pleiad/internal/control/tenant/accounts"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/rules/policy"
)

// Browsers is the service that renews sessions for the web page and for its kubeconfigs.
type Browsers interface {
	Resume(ctx context.Context, refreshToken string) (model.Caller, error)
	// ResumeByID returns the holder of a token, for a caller who has proved to hold it in another way.
	ResumeByID(ctx context.Context, tokenID string) (model.Caller, error)
	IssueClusterToken(ctx context.Context, caller model.Caller, cl *model.Cluster) (model.Token, error)
	ResumeForCluster(ctx context.Context, clusterID, token string) (model.Caller, error)
	// Prolong returns a session's token with an access token that lasts as long as the session.
	Prolong(model.Token) (model.Token, error)
}

// Session tells the web page who is signed in, and what every user may know about the system.
type Session struct {
	Subject       string               `json:"subject"`
	Groups        []string             `json:"groups,omitempty"`
	Can           []policy.Permission  `json:"can" doc:"The caller's permissions on the system."`
	Version       string               `json:"version"`
	ClusterTypes  []EnabledClusterType `json:"clusterTypes"`
	Paused        bool                 `json:"paused,omitempty"`
	PrometheusURL string               `json:"prometheusUrl,omitempty"`
}

// EnabledClusterType is a type of cluster that users can create, with its default image.
type EnabledClusterType struct {
	Type    model.ClusterType `json:"type"`
	ImageID string            `json:"imageId"`
}

// SignInSpec starts a session in a browser.
type SignInSpec struct {
	Username string `json:"username" maxLength:"255" doc:"NAME of a local user, or NAME@PROVIDER for LDAP."`
	Password string `json:"password" maxLength:"1024"`
}

// The prefix of the cookies keeps other hosts of the same domain from setting them.
const (
	sessionCookie = "__Host-pleiad-session" // holds the refresh token
	signInCookie  = "__Host-pleiad-sign-in" // holds the state of a visit to an identity provider
	signInTime    = 10 * time.Minute
	deleteCookie  = -time.Second
)

func newCookie(name, value string, lifetime time.Duration) *http.Cookie {
	c := &http.Cookie{Name: name, Value: value, Path: "/", MaxAge: int(lifetime.Seconds()), Secure: true, HttpOnly: true, SameSite: http.SameSiteStrictMode}
	if name == signInCookie {
		c.SameSite = http.SameSiteLaxMode // it must come along from the provider's site
	}
	return c
}

// checkOrigin refuses a request that another site has made a browser send.
func checkOrigin(r *http.Request) error {
	probe := *r
	probe.Method = http.MethodPost // Check allows every GET, but ours can open a console
	if new(http.CrossOriginProtection).Check(&probe) != nil {
		return model.Errorf(model.CodeAccessForbidden, "the request comes from another site").
			WithAction("use Pleiad's own page; a proxy must pass on the Host header")
	}
	return nil
}

func sessionRoutes(s *server) {
	read(s, operation("getSession", "GET /v1/session", accessTag, "Show your session and your permissions on the system"),
		func(ctx context.Context) (Session, error) { return sessionOf(ctx, s, rightsOf(ctx)) })

	o := operation("signIn", "POST /v1/session", accessTag, "Start a session in a browser, and set its cookie")
	o.DefaultStatus = http.StatusCreated
	huma.Register(s.huma, withRoute(o, func(rt *route) { rt.maxBody = maxLoginBody }), func(ctx context.Context, in *withSpec[SignInSpec]) (*signedIn, error) {
		out, err := signIn(ctx, s, in.Body)
		if err != nil {
			return nil, httpError{s.userError(ctx, err)}
		}
		return out, nil
	})

	o = whilePaused(operation("signOut", "DELETE /v1/session", accessTag, "Revoke the session or token of this request, and delete the cookie"))
	huma.Register(s.huma, o, func(ctx context.Context, _ *struct{}) (*signedOut, error) {
		if _, err := s.Authenticator.RevokeToken(ctx, rightsOf(ctx).TokenID); err != nil {
			return nil, httpError{s.userError(ctx, err)}
		}
		return &signedOut{newCookie(sessionCookie, "", deleteCookie).String()}, nil
	})

	s.handle("GET /v1/session/start", route{}, func(w http.ResponseWriter, r *http.Request) { leaveForProvider(s, w, r) })
	s.handle("GET "+accounts.CallbackPath, route{}, func(w http.ResponseWriter, r *http.Request) { returnFromProvider(s, w, r) })
}

// Outputs of the operations that set the session's cookie.
type (
	signedIn struct {
		Cookie string `header:"Set-Cookie"`
		Body   Session
	}
	signedOut struct {
		Cookie string `header:"Set-Cookie"`
	}
)

func signIn(ctx context.Context, s *server, spec SignInSpec) (*signedIn, error) {
	token, err := logIn(ctx, s, model.LoginSpec{Username: spec.Username, Password: spec.Password})
	if err != nil {
		return nil, err
	}
	holder, err := s.Browsers.Resume(ctx, token.RefreshToken)
	if err != nil {
		return nil, err
	}
	caller, err := newRights(ctx, s.objects, holder)
	if err != nil {
		return nil, err
	}
	session, err := sessionOf(ctx, s, caller)
	return &signedIn{newCookie(sessionCookie, token.RefreshToken, accounts.SessionLifetime).String(), session}, err
}

func sessionOf(ctx context.Context, s *server, caller *rights) (Session, error) {
	out := Session{
		Subject: caller.Subject, Groups: caller.Groups, Can: caller.permissions(caller.systemObject()),
		Version: s.Info.BaseVersion, ClusterTypes: []EnabledClusterType{},
	}
	d, err := theDeployment(ctx, s.objects)
	if d == nil {
		return out, err
	}
	out.Paused, out.PrometheusURL = d.State == model.StatePaused, d.PrometheusURL
	for _, c := range d.ClusterConfigurations {
		out.ClusterTypes = append(out.ClusterTypes, EnabledClusterType{c.Type, c.ImageID})
	}
	return out, nil
}

// originOf returns the address under which the client knows this server.
func originOf(r *http.Request) string { return "https://" + r.Host }

// leaveForProvider sends a browser to an OpenID Connect provider. The browser keeps the state, so
// any replica can finish the sign-in.
func leaveForProvider(s *server, w http.ResponseWriter, r *http.Request) {
	provider, next, state, verifier := r.FormValue("provider"), r.FormValue("next"), rand.Text(), oauth2.GenerateVerifier()
	if err := s.limits.admitLogin(noteOf(r.Context())); err != nil {
		backToPage(s, w, r, next, err)
		return
	}
	prompt, err := s.Authenticator.StartLogin(r.Context(), model.LoginStartSpec{
		Provider: provider, RedirectURI: originOf(r) + accounts.CallbackPath, State: state, CodeChallenge: oauth2.S256ChallengeFromVerifier(verifier),
	})
	if err != nil {
		backToPage(s, w, r, next, err)
		return
	}
	kept := url.Values{"provider": {provider}, "next": {next}, "state": {state}, "verifier": {verifier}}
	http.SetCookie(w, newCookie(signInCookie, kept.Encode(), signInTime))
	http.Redirect(w, r, prompt.URL, http.StatusSeeOther)
}

func returnFromProvider(s *server, w http.ResponseWriter, r *http.Request) {
	var kept url.Values
	if c, err := r.Cookie(signInCookie); err == nil {
		kept, _ = url.ParseQuery(c.Value) // a damaged cookie fails below
	}
	if state := r.FormValue("state"); state == "" || state != kept.Get("state") {
		backToPage(s, w, r, "/", model.Errorf(model.CodeLoginFailed, "this browser did not start the sign-in"))
		return
	}
	http.SetCookie(w, newCookie(signInCookie, "", deleteCookie))
	token, err := logIn(r.Context(), s, model.LoginSpec{
		Provider: kept.Get("provider"), Code: r.FormValue("code"), CodeVerifier: kept.Get("verifier"), RedirectURI: originOf(r) + accounts.CallbackPath,
	})
	if err == nil {
		http.SetCookie(w, newCookie(sessionCookie, token.RefreshToken, accounts.SessionLifetime))
	}
	backToPage(s, w, r, kept.Get("next"), err)
}

// pagePath matches paths of the page. It excludes other sites, and the API under /v1.
var pagePath = regexp.MustCompile(`^/([a-z-]+(/[\w-]+)*)?(\?|$)`)

// backToPage redirects to a path of the page, and tells the page the code of an error.
func backToPage(s *server, w http.ResponseWriter, r *http.Request, next string, failure error) {
	to, err := url.Parse(next)
	if err != nil || !pagePath.MatchString(next) {
		to = &url.URL{Path: "/"}
	}
	query := to.Query()
	if query.Del("signInError"); failure != nil {
		query.Set("signInError", string(s.userError(r.Context(), failure).Code))
	}
	to.RawQuery = query.Encode()
	http.Redirect(w, r, to.String(), http.StatusSeeOther)
}
