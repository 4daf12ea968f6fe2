// Package idptest runs real identity providers for tests: the OpenID provider of
// zitadel/oidc, which can imitate others, OpenLDAP, Dex and Samba.
package idptest

import (
	"context"
	"encoding/pem"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zitadel/oidc/v3/example/server/storage"
	"github.com/zitadel/oidc/v3/pkg/oidc"
	"github.com/zitadel/oidc/v3/pkg/op"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// OIDC is a provider with one user, ada@example.com, who is always logged in.
type OIDC struct {
	// Config configures the provider under the name sso.
	Config string
	// Browser trusts the provider.
	Browser *http.Client
	// Close stops the provider.
	Close func()

	users    *users
	imitator *imitator
}

// users adds groups to the storage of the provider's example.
type users struct {
	*storage.Storage
	groups atomic.Pointer[[]string]
	habits atomic.Pointer[Habits]
}

func (u *users) SetUserinfoFromRequest(_ context.Context, info *oidc.UserInfo, r op.IDTokenRequest, _ []string) error {
	u.describe(info, r.GetSubject(), u.habits.Load().IDToken)
	return nil
}

func (u *users) SetUserinfoFromToken(ctx context.Context, info *oidc.UserInfo, tokenID, subject, origin string) error {
	u.describe(info, subject, u.habits.Load().UserInfo)
	return u.Storage.SetUserinfoFromToken(ctx, new(oidc.UserInfo), tokenID, subject, origin)
}

func (u *users) describe(info *oidc.UserInfo, subject string, claims map[string]any) {
	if claims == nil {
		claims = map[string]any{"email": "ada@example.com", "email_verified": true, "groups": u.groups.Load()}
	}
	info.Subject, info.Claims = subject, maps.Clone(claims)
	if other, ok := claims["sub"].(string); ok {
		info.Subject = other
	}
}

// CreateAccessAndRefreshTokens records the client of a device code, without which the example refuses a refresh.
func (u *users) CreateAccessAndRefreshTokens(ctx context.Context, r op.TokenRequest, old string) (string, string, time.Time, error) {
	if device, ok := r.(*op.DeviceAuthorizationState); ok {
		r = &storage.AuthRequest{ApplicationID: device.ClientID, UserID: device.Subject, Scopes: device.Scopes}
	}
	return u.Storage.CreateAccessAndRefreshTokens(ctx, r, old)
}

func (u *users) GetClientByClientID(ctx context.Context, id string) (op.Client, error) {
	c, err := u.Storage.GetClientByClientID(ctx, id)
	return deviceClient{c}, err
}

type deviceClient struct{ op.Client }

func (c deviceClient) GrantTypes() []oidc.GrantType {
	return append(c.Client.GrantTypes(), oidc.GrantTypeDeviceCode)
}

// StartOIDC runs the provider of NewOIDC until the test ends.
func StartOIDC(t testing.TB, secret string) *OIDC {
	o, err := NewOIDC(secret)
	check(t, err)
	t.Cleanup(o.Close)
	return o
}

// NewOIDC starts a provider. Without a secret, Pleiad is a public client that
// may use any port. With one, its redirect URI must have port 1. The clients pleiad-cli and
// pleiad-device are always public.
func NewOIDC(secret string) (*OIDC, error) {
	mux := http.NewServeMux()
	server := httptest.NewTLSServer(mux)
	client := storage.NativeClient("pleiad", "http://127.0.0.1/callback", "https://127.0.0.1/v1/session/callback")
	if secret != "" {
		client = storage.WebClient("pleiad", secret, "http://127.0.0.1:1/callback", "https://127.0.0.1/v1/session/callback")
	}
	u := &users{Storage: storage.NewStorageWithClients(storage.NewUserStore(server.URL),
		map[string]*storage.Client{
			"pleiad": client, "pleiad-cli": storage.NativeClient("pleiad-cli", "http://localhost/callback"), "pleiad-device": storage.NativeClient("pleiad-device"),
		})}
	u.habits.Store(new(Habits))
	provider, err := op.NewProvider(&op.Config{
		CodeMethodS256: true, GrantTypeRefreshToken: true,
		DeviceAuthorization: op.DeviceAuthorizationConfig{Lifetime: time.Hour, PollInterval: time.Second, UserFormPath: "/device", UserCode: op.UserCodeBase20},
	}, u, op.StaticIssuer(server.URL), op.WithLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		server.Close()
		return nil, err
	}
	imitator := &imitator{provider: provider, users: u, served: make(chan struct{}, 1), newest: map[string]string{}, challenges: map[string]string{}}
	mux.Handle("/", imitator)
	mux.HandleFunc("/login/username", func(w http.ResponseWriter, r *http.Request) {
		id := r.FormValue("authRequestID")
		if err := u.CheckUsernamePassword("test-user2", "verysecure", id); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		http.Redirect(w, r, "/authorize/callback?id="+id, http.StatusFound)
	})
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	return &OIDC{fmt.Sprintf("oidc: {sso: {issuer: %q, clientId: pleiad, clientSecret: %q, ca: %q}}\n", server.URL, secret, ca), server.Client(), server.Close, u, imitator}, nil
}

// SetGroups replaces the user's groups.
func (o *OIDC) SetGroups(groups ...string) { o.users.groups.Store(&groups) }

// EnterCode confirms a login with a device code.
func (o *OIDC) EnterCode(t testing.TB, userCode string) {
	check(t, o.users.CompleteDeviceAuthorization(t.Context(), userCode, "id2"))
}

// LogOut ends the user's sessions at the provider.
func (o *OIDC) LogOut(t testing.TB) {
	o.imitator.mu.Lock()
	defer o.imitator.mu.Unlock()
	check(t, o.users.TerminateSession(t.Context(), "id2", "pleiad"))
}
