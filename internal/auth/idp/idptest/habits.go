package idptest

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/oauth2"
)

// Paths of the provider's endpoints.
const (
	TokenPath    = "/oauth/token"
	DevicePath   = "/device_authorization"
	UserInfoPath = "/userinfo"
	RevokePath   = "/revoke"
	GraphPath    = "/v1.0/me/getMemberObjects"
)

// Habits make the provider answer as other products do.
type Habits struct {
	// IDToken and UserInfo replace the user's claims, unless they are nil.
	IDToken, UserInfo map[string]any
	// Graph offers the user's groups as Microsoft Graph does for Entra ID.
	Graph bool
	// OneRefreshToken accepts only the newest refresh token of each client, as Dex does.
	OneRefreshToken bool
	// DevicePKCE requires PKCE for device codes, as Keycloak can.
	DevicePKCE bool
	// RefreshedIDToken replaces the ID token in the answer to a refresh, unless it is nil.
	RefreshedIDToken *string
	// Failures replace the answers at some paths.
	Failures map[string]Failure
}

// Failure is an error of OAuth 2.0.
type Failure struct {
	Status      int    `json:"-"`
	Code        string `json:"error"`
	Description string `json:"error_description"`
}

// Imitate replaces the provider's habits.
func (o *OIDC) Imitate(h Habits) { o.users.habits.Store(&h) }

// RefreshTokens returns how many refresh tokens are valid.
func (o *OIDC) RefreshTokens(t testing.TB) (valid int) {
	o.imitator.mu.Lock()
	defer o.imitator.mu.Unlock()
	for _, token := range o.imitator.issued {
		if _, _, err := o.users.GetRefreshTokenInfo(t.Context(), "", token); err == nil {
			valid++
		}
	}
	return valid
}

// AwaitRefreshTokens waits until revocations have left at most n valid refresh tokens.
func (o *OIDC) AwaitRefreshTokens(t testing.TB, n int) {
	t.Helper()
	for deadline := time.After(time.Minute); o.RefreshTokens(t) > n; {
		select {
		case <-o.imitator.served:
		case <-deadline:
			t.Fatalf("got %d valid refresh tokens, want %d", o.RefreshTokens(t), n)
		}
	}
}

// Authorize opens the page of a login, and returns the code that the provider sends back.
func (o *OIDC) Authorize(t testing.TB, page string) string {
	return visit(t, o.Browser, page, nil).Query().Get("code")
}

// visit gets a page or posts a form, and returns the URL where the provider's redirects end or leave it.
func visit(t testing.TB, browser *http.Client, page string, form url.Values) *url.URL {
	t.Helper()
	method := http.MethodGet
	if form != nil {
		method = http.MethodPost
	}
	request, err := http.NewRequestWithContext(t.Context(), method, page, strings.NewReader(form.Encode()))
	check(t, err)
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	last := request.URL
	staying := http.Client{Transport: browser.Transport, CheckRedirect: func(r *http.Request, _ []*http.Request) error {
		if last = r.URL; r.URL.Host != request.URL.Host {
			return http.ErrUseLastResponse
		}
		return nil
	}}
	answer, err := staying.Do(request)
	check(t, err)
	defer answer.Body.Close()
	if answer.StatusCode >= http.StatusBadRequest {
		t.Fatalf("%s: got %s, want a page or a redirect", last, answer.Status)
	}
	return last
}

// imitator applies the habits to the requests and answers of the provider.
type imitator struct {
	provider http.Handler
	users    *users
	// served has a value if there was a request since it was last read.
	served chan struct{}

	mu         sync.Mutex // also protects the provider's storage, which reads some maps without its own lock
	issued     []string
	newest     map[string]string // refresh tokens by client
	challenges map[string]string // by device code
}

func (m *imitator) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.mu.Lock()
	defer m.mu.Unlock()
	select {
	case m.served <- struct{}{}: // a reader sees the effect, because it needs the lock
	default:
	}
	habits := m.users.habits.Load()
	if f := m.failureOf(r, habits); f.Status != 0 {
		writeJSON(w, f.Status, f)
		return
	}
	if r.URL.Path == GraphPath { // it accepts the same tokens as UserInfo
		r = r.Clone(r.Context())
		r.URL.Path = UserInfoPath
		answer := httptest.NewRecorder()
		m.provider.ServeHTTP(answer, r)
		writeJSON(w, answer.Code, map[string]any{"value": m.users.groups.Load()})
		return
	}
	answer := httptest.NewRecorder()
	m.provider.ServeHTTP(answer, r)
	var body map[string]any
	if answer.Code == http.StatusOK && json.Unmarshal(answer.Body.Bytes(), &body) == nil {
		m.amend(r, habits, body)
		writeJSON(w, answer.Code, body)
		return
	}
	maps.Copy(w.Header(), answer.Header())
	w.WriteHeader(answer.Code)
	_, _ = answer.Body.WriteTo(w)
}

func clientOf(r *http.Request) string {
	name, _, _ := r.BasicAuth()
	return cmp.Or(name, r.FormValue("client_id"))
}

func (m *imitator) failureOf(r *http.Request, h *Habits) Failure {
	refreshToken, deviceCode := r.FormValue("refresh_token"), r.FormValue("device_code")
	switch f, failing := h.Failures[r.URL.Path]; {
	case failing:
		return f
	case h.OneRefreshToken && refreshToken != "" && refreshToken != m.newest[clientOf(r)]:
		return Failure{http.StatusBadRequest, "invalid_request", "Refresh token is invalid or has already been claimed by another client."}
	case h.DevicePKCE && r.URL.Path == DevicePath && r.FormValue("code_challenge_method") != "S256":
		return Failure{Status: http.StatusBadRequest, Code: "invalid_request"}
	case h.DevicePKCE && deviceCode != "" && oauth2.S256ChallengeFromVerifier(r.FormValue("code_verifier")) != m.challenges[deviceCode]:
		return Failure{Status: http.StatusBadRequest, Code: "invalid_grant"}
	}
	return Failure{}
}

// amend notes and changes a successful answer.
func (m *imitator) amend(r *http.Request, h *Habits, body map[string]any) {
	if code, ok := body["device_code"].(string); ok {
		m.challenges[code] = r.FormValue("code_challenge")
	}
	if token, ok := body["refresh_token"].(string); ok {
		m.issued, m.newest[clientOf(r)] = append(m.issued, token), token
	}
	if h.RefreshedIDToken != nil && r.FormValue("grant_type") == "refresh_token" {
		body["id_token"] = *h.RefreshedIDToken
	}
	if h.Graph && body["issuer"] != nil {
		body["msgraph_host"] = r.Host
	}
}

func writeJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // the client notices a failure
}
