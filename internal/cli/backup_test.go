package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
	"github.com/pleiad/pleiad/internal/store"
)

// demoBackup is a backup that contains one key.
const demoBackup = `{"pleiadBackup":1,"installation":"inst","version":"v1","revision":7,"time":"2026-11-21T12:00:00Z","keys":["00000001"]}
{"k":"g/x","v":"eA=="}
{"end":{"pairs":1,"objects":{"images":2},"sha256":"1c584bcbb2912718cd511c213895ac3346a644aaaad7599b13da9f108f921c28"}}
`

// TestTruncatedBackup checks that a truncated download does not replace the previous backup.
func TestTruncatedBackup(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	const yesterdays = `{"pleiadBackup":1}` + "\n"
	file := writeFile(t, filepath.Join(c.home, "backup"), yesterdays)
	server.backups.backup = demoBackup[:len(demoBackup)-30]
	_, stderr, code := c.run("", "backup", file)
	if code != ExitError || !strings.Contains(stderr, "back up the store") || !strings.Contains(stderr, "damaged") {
		t.Errorf("got exit %d and %q, want an error", code, stderr)
	}
	if content, err := os.ReadFile(file); err != nil || string(content) != yesterdays {
		t.Errorf("got %q, %v; want the previous backup", content, err)
	}
	if left, err := filepath.Glob(filepath.Join(c.home, ".backup-*")); err != nil || len(left) > 0 {
		t.Errorf("got temporary files %v, %v; want none", left, err)
	}
	server.backups.backup = demoBackup
	if stdout := c.mustRun("", "backup", file, "-o", "json"); !strings.Contains(stdout, `"installation": "inst"`) {
		t.Errorf("got %s, want a summary of the backup", stdout)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm() != 0o600 || info.Size() != int64(len(demoBackup)) {
		t.Errorf("got %v, %v; want the whole backup with mode 0600", info, err)
	}
}

func TestBackupReplacesNoOtherFile(t *testing.T) {
	server := newTestServer(t)
	server.backups.backup = demoBackup
	c := loggedIn(t, server)
	key := writeFile(t, filepath.Join(c.home, "seal.key"), "secret\n")

	for file, want := range map[string]string{key: "is not a backup", "list": "write ./list", "Help": "pleiad cluster backup --help"} {
		if _, stderr, code := c.run("", "-n", "backup", file); code != ExitUsage || !strings.Contains(stderr, want) {
			t.Errorf("%s: got exit %d and %q, want a refusal with %q", file, code, stderr, want)
		}
	}
	if content, err := os.ReadFile(key); err != nil || string(content) != "secret\n" {
		t.Errorf("got %q, %v, want the key", content, err)
	}

	c.mustRun("", "backup", writeFile(t, filepath.Join(c.home, "from-mktemp"), ""))
	c.mustRun("", "backup", key, "--yes")
}

// TestSealKeyRetire checks that a key can be retired only if no value is sealed with it.
func TestSealKeyRetire(t *testing.T) {
	server := newTestServer(t)
	c := loggedIn(t, server)
	file := filepath.Join(c.home, "seal.key")
	sealer, err := store.NewFileSealer(file)
	if err == nil {
		err = sealer.Init()
	}
	if err != nil {
		t.Fatal(err)
	}
	old := sealer.Keys()[0]
	fresh := strings.TrimSpace(c.mustRun("", "seal-key", "add", file))
	server.backups.sealKeys = model.SealKeys{InUse: fresh, Wanted: fresh, Keys: []model.SealKey{{ID: fresh, Values: 2}, {ID: old.String(), Values: 3}}}
	for _, row := range []struct {
		id, want string
		code     int
	}{{"x", "not the id", ExitUsage}, {fresh, "in use", ExitError}, {old.String(), "3 values are still sealed", ExitError}} {
		if _, stderr, code := c.run("", "seal-key", "retire", row.id, file); code != row.code || !strings.Contains(stderr, row.want) {
			t.Errorf("%s: got exit %d and %q, want exit %d and %q", row.id, code, stderr, row.code, row.want)
		}
	}
	server.backups.sealKeys.Keys[1].Values = 0
	c.mustRun("", "seal-key", "retire", old.String(), file)
	if err := sealer.Refresh(); err != nil || fmt.Sprint(sealer.Keys()) != "["+fresh+"]" {
		t.Errorf("got keys %v, %v; want [%s]", sealer.Keys(), err, fresh)
	}
	if _, _, code := c.run("", "seal-key", "add", file+".absent"); code != ExitError {
		t.Errorf("missing key file: got exit %d, want %d", code, ExitError)
	}
	if _, err := os.Stat(file + ".absent"); !errors.Is(err, os.ErrNotExist) {
		t.Error(err)
	}
}
