package server

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/api"
	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/pki"
	"github.com/pleiad/pleiad/internal/store/storetest"
)

// installation returns the identity of a new installation. The test controls its clock.
func installation(t *testing.T, now *time.Time) *identity {
	t.Helper()
	id, err := loadIdentity(t.Context(), storetest.Open(t), func() time.Time { return *now })
	if err != nil {
		t.Fatal(err)
	}
	return id
}

// issued returns a new token and the principal that it authenticates.
func issued(t *testing.T, id *identity, caller api.Principal, subject string, ttl time.Duration) (string, api.Principal) {
	t.Helper()
	token, err := id.IssueToken(t.Context(), caller, model.TokenCreateSpec{Subject: subject, TTLSeconds: int64(ttl / time.Second)})
	if err != nil {
		t.Fatal(err)
	}
	p, err := id.Authenticate(t.Context(), token.AccessToken)
	if err != nil {
		t.Fatal(err)
	}
	if token.ExpiresTime != p.Expires.UnixMilli() {
		t.Errorf("got ExpiresTime %d, but the token expires at %d", token.ExpiresTime, p.Expires.UnixMilli())
	}
	return token.AccessToken, p
}

// wholeSeconds returns the current time without fractions, as in tokens and certificates.
func wholeSeconds() time.Time { return time.Unix(time.Now().Unix(), 0) }

func TestAuthenticate(t *testing.T) {
	now := wholeSeconds()
	ours, theirs := installation(t, &now), installation(t, &now)
	admin := api.Principal{Subject: adminSubject, Admin: true, Expires: now.Add(adminTokenTTL)}
	token, p := issued(t, ours, admin, "ada", time.Hour)
	if p.Subject != "ada" || p.Admin || !p.Expires.Equal(now.Add(time.Hour)) {
		t.Errorf("got principal %+v, want ada for one hour", p)
	}
	forNodes, err := ours.tokens.Sign(pki.Claims{Subject: adminSubject, Audience: pki.AudienceNode, ID: "1", Expires: now.Add(time.Hour)})
	if err != nil {
		t.Fatal(err)
	}
	foreign, _ := issued(t, theirs, admin, adminSubject, time.Hour)
	for name, bad := range map[string]string{"other installation": foreign, "token for nodes": forNodes, "malformed": "x", "empty": ""} {
		if p, err := ours.Authenticate(t.Context(), bad); !errors.Is(err, model.ErrorOf(model.CodeInvalidAuthToken)) || p.Subject != "" {
			t.Errorf("%s: got %+v, %v; want InvalidAuthToken", name, p, err)
		}
	}
	now = now.Add(time.Hour)
	if p, err := ours.Authenticate(t.Context(), token); !errors.Is(err, model.ErrorOf(model.CodeExpiredAuthToken)) || p.Subject != "" {
		t.Errorf("expired token: got %+v, %v; want ExpiredAuthToken", p, err)
	}
}

// Users cannot extend their access by creating new tokens.
func TestTokenLifetime(t *testing.T) {
	now := wholeSeconds()
	id := installation(t, &now)
	admin := api.Principal{Subject: adminSubject, Admin: true, Expires: now.Add(2 * time.Hour)}
	_, ada := issued(t, id, admin, "ada", time.Hour)
	for _, c := range []struct {
		name    string
		caller  api.Principal
		subject string
		ttl     time.Duration
		want    time.Duration
	}{
		{"own token, longer", ada, "ada", 24 * time.Hour, time.Hour},
		{"own token, default lifetime", ada, "ada", 0, time.Hour},
		{"own token, shorter", ada, "ada", time.Minute, time.Minute},
		{"administrator's own token", admin, adminSubject, 24 * time.Hour, 2 * time.Hour},
		{"administrator for another user", admin, "ada", 24 * time.Hour, 24 * time.Hour},
	} {
		if _, p := issued(t, id, c.caller, c.subject, c.ttl); !p.Expires.Equal(now.Add(c.want)) {
			t.Errorf("%s: got lifetime %s, want %s", c.name, p.Expires.Sub(now), c.want)
		}
	}
	_, err := id.IssueToken(t.Context(), ada, model.TokenCreateSpec{Subject: adminSubject})
	if !errors.Is(err, model.ErrorOf(model.CodeAccessForbidden)) {
		t.Errorf("token for another user: got %v, want AccessForbidden", err)
	}
}

func TestAdminToken(t *testing.T) {
	now := wholeSeconds()
	id, other := installation(t, &now), installation(t, &now)
	path := filepath.Join(t.TempDir(), "admin.token")
	write := func(id *identity) string {
		t.Helper()
		if err := id.writeAdminToken(path, slog.New(slog.DiscardHandler)); err != nil {
			t.Fatal(err)
		}
		b, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		token := strings.TrimSpace(string(b))
		if p, err := id.Authenticate(t.Context(), token); err != nil || !p.Admin {
			t.Fatalf("got principal %+v, %v; want an administrator", p, err)
		}
		if st, err := os.Stat(path); err != nil || st.Mode().Perm() != 0o600 {
			t.Errorf("got mode %v, %v; want 0600", st.Mode(), err)
		}
		if left, _ := os.ReadDir(filepath.Dir(path)); len(left) != 1 {
			t.Errorf("got files %v, want only the token", left)
		}
		return token
	}
	first := write(id)
	if again := write(id); again != first {
		t.Error("a valid token was replaced")
	}
	now = now.Add(adminTokenTTL)
	if write(id) == first {
		t.Error("an expired token was kept")
	}
	ada, _ := issued(t, id, api.Principal{Subject: adminSubject, Admin: true, Expires: now.Add(time.Hour)}, "ada", time.Hour)
	foreign := write(other)
	for name, content := range map[string]string{
		"empty": "", "truncated": first[:len(first)/2], "of another installation": foreign, "token of another user": ada,
	} {
		t.Run(name, func(t *testing.T) {
			if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
				t.Fatal(err)
			}
			write(id)
		})
	}
}
