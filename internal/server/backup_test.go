package server

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/pleiad/pleiad/client/types"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/backup"
	"github.com/pleiad/pleiad/internal/store/storetest"
)

// TestBackupAndRestore downloads a backup of a running server. It restores the backup to an
// embedded store and to an external etcd. The restored servers must have the same CA, tokens
// and objects, and must keep new changes.
func TestBackupAndRestore(t *testing.T) {
	t.Parallel()
	first := start(t, Options{Version: "v1.2.3"})
	c := first.client(t)
	if _, err := c.Tenants.Create(t.Context(), types.TenantCreateSpec{Name: "acme"}); err != nil {
		t.Fatal(err)
	}
	body, err := c.System.Backup(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	content, err := io.ReadAll(body)
	body.Close()
	file := filepath.Join(t.TempDir(), "backup")
	if err = errors.Join(err, os.WriteFile(file, content, 0o600)); err != nil {
		t.Fatal(err)
	}
	// Later changes must not appear in the backup.
	if _, err := c.Tenants.Create(t.Context(), types.TenantCreateSpec{Name: "later"}); err != nil {
		t.Fatal(err)
	}
	keys, err := c.System.SealKeys(t.Context())
	if err != nil || keys.InUse != keys.Wanted || len(keys.Keys) != 1 || keys.Keys[0].Values < 4 || !keys.Keys[0].InFile {
		t.Errorf("got sealing keys %+v, %v; want one key", keys, err)
	}
	if err := first.stop(); err != nil {
		t.Fatal(err)
	}
	key := filepath.Join(first.dir, "seal.key")
	quiet := slog.New(slog.DiscardHandler)

	for name, o := range map[string]Options{
		"embedded":      {DataDir: t.TempDir(), SealKey: key},
		"three members": {DataDir: t.TempDir(), SealKey: key, EtcdEndpoints: storetest.Etcd(t, 3)},
	} {
		t.Run(name, func(t *testing.T) {
			o.UnsafeNoFsync, o.Logger = true, quiet
			checked, err := CheckBackup(o, contentOfFile(t, file))
			if err != nil || checked.Version != "v1.2.3" || checked.Objects["tenants"] != 1 {
				t.Fatalf("CheckBackup: got %+v, %v; want version v1.2.3 and one tenant", checked, err)
			}
			wrong := o
			wrong.SealKey = filepath.Join(t.TempDir(), "absent")
			if _, err := Restore(t.Context(), wrong, contentOfFile(t, file)); !errors.Is(err, store.ErrKeyMissing) {
				t.Errorf("restore without the key: got %v, want ErrKeyMissing", err)
			}
			restored, err := Restore(t.Context(), o, contentOfFile(t, file))
			if err != nil || restored.SHA256 != checked.SHA256 {
				t.Fatalf("Restore: got %+v, %v; want the checksum of CheckBackup", restored, err)
			}
			if _, err := Restore(t.Context(), o, contentOfFile(t, file)); !errors.Is(err, store.ErrNotEmpty) {
				t.Errorf("second restore: got %v, want ErrNotEmpty", err)
			}
			second := start(t, o)
			if second.fingerprint != first.fingerprint {
				t.Error("the restored server has another CA")
			}
			if err := copyFile(filepath.Join(second.dir, "admin.token"), filepath.Join(first.dir, "admin.token")); err != nil {
				t.Fatal(err)
			}
			c := second.client(t) // uses the token from before the restore
			tenants, err := c.Tenants.List(t.Context())
			if err != nil || len(tenants) != 1 || tenants[0].Name != "acme" {
				t.Errorf("got tenants %+v, %v; want acme", tenants, err)
			}
			if _, err := c.Tenants.Create(t.Context(), types.TenantCreateSpec{Name: "acme"}); !errors.Is(err, types.ErrorOf(types.CodeNameTaken)) {
				t.Errorf("a name that is taken: %v", err)
			}
			if _, err := c.Tenants.Create(t.Context(), types.TenantCreateSpec{Name: "later"}); err != nil {
				t.Error(err)
			}
			if err := second.stop(); err != nil {
				t.Fatal(err)
			}
			if tenants, err := start(t, o).client(t).Tenants.List(t.Context()); err != nil || len(tenants) != 2 {
				t.Errorf("after a restart: %+v, %v", tenants, err)
			}
		})
	}
	bad := filepath.Join(t.TempDir(), "bad")
	if err := os.WriteFile(bad, bytes.TrimSuffix(content, []byte("\n")), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Restore(t.Context(), Options{DataDir: t.TempDir(), SealKey: key, Logger: quiet}, contentOfFile(t, bad)); !errors.Is(err, backup.ErrDamaged) {
		t.Errorf("truncated backup: got %v, want ErrDamaged", err)
	}
}

func copyFile(to, from string) error {
	content, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, content, 0o600)
}

func contentOfFile(t *testing.T, path string) io.ReadSeeker {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return bytes.NewReader(content)
}
