package server

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/control/controltest"
	"github.com/pleiad/pleiad/internal/model"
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

// wholeSeconds returns the current time without fractions, as in tokens and certificates.
func wholeSeconds() time.Time { return time.Unix(time.Now().Unix(), 0) }

func TestAdminToken(t *testing.T) {
	t.Parallel()
	w := controltest.New(t, nil)
	c, path := w.Controller("a"), filepath.Join(t.TempDir(), "admin.token")
	start := func() model.Caller {
		t.Helper()
		check(t, writeAdminToken(t.Context(), c, path, "a", slog.New(slog.DiscardHandler)))
		token, err := os.ReadFile(path)
		check(t, err)
		caller, _ := c.Accounts.Auth.Authenticate(t.Context(), strings.TrimSpace(string(token)))
		return caller
	}
	if first := start(); !first.Admin || start().TokenID != first.TokenID {
		t.Errorf("got %+v, want an administrator's token that a restart keeps", first)
	}
	if w.Clock.Advance(adminTokenTTL); !start().Admin {
		t.Error("an expired token was kept")
	}
	check(t, os.WriteFile(path, []byte("of another installation"), 0o600))
	w.Done(c.Accounts.Auth.RevokeToken(t.Context(), start().TokenID))
	if w.Clock.Advance(2 * adminTokenTTL); start().Admin {
		t.Error("a restart replaced a revoked token")
	}
	if check(t, os.Remove(path)); !start().Admin {
		t.Error("got no new token after deleting the file")
	}
}
