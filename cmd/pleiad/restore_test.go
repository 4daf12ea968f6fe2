package main

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/cli"
	"github.com/pleiad/pleiad/internal/store"
	"github.com/pleiad/pleiad/internal/store/backup"
	"github.com/pleiad/pleiad/internal/store/storetest"
)

// TestRestoreCommand checks a restore, and the errors of wrong command lines.
func TestRestoreCommand(t *testing.T) {
	o := storetest.Options(t)
	s, err := store.Open(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	var content bytes.Buffer
	if err := backup.Write(t.Context(), &content, s, backup.Header{Installation: "inst", Time: time.Unix(1_800_000_000, 0).UTC()}); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	file, dir, key := filepath.Join(t.TempDir(), "backup"), filepath.Join(t.TempDir(), "data"), filepath.Join(o.DataDir, "key")
	if err := os.WriteFile(file, content.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	run := func(args ...string) (stdout, stderr string, code int) {
		var out, errs strings.Builder
		env := cli.Env{Stdin: strings.NewReader(""), Stdout: &out, Stderr: &errs, Version: "test"}
		code = cli.Run(t.Context(), env, append([]string{"restore"}, args...), restoreCommand())
		return out.String(), errs.String(), code
	}
	for want, args := range map[string][]string{
		"--data-dir":    {file},
		"--seal-key":    {file, "--etcd-endpoints", "http://127.0.0.1:1"},
		"no key file":   {file, "--data-dir", dir},
		"is damaged":    {key, "--data-dir", dir, "--seal-key", key},
		"no such file":  {file + "x", "--data-dir", dir, "--seal-key", key},
		"accepts 1 arg": {"--data-dir", dir},
	} {
		if _, stderr, code := run(args...); code == cli.ExitOK || !strings.Contains(stderr, want) {
			t.Errorf("%q: got exit %d and %q, want an error with %q", args, code, stderr, want)
		}
	}
	if out, stderr, code := run(file, "--seal-key", key, "--check"); code != cli.ExitOK || !strings.HasPrefix(out, "Checked 0 objects of 2027-01-15T08:00:00Z") {
		t.Errorf("--check: exit %d: %s%s", code, out, stderr)
	}
	if _, err := os.Stat(filepath.Join(dir, "store")); !os.IsNotExist(err) {
		t.Errorf("--check created a store: %v", err)
	}
	out, stderr, code := run(file, "--data-dir", dir, "--seal-key", key, "-o", "json")
	var summary backup.Summary
	if err := json.Unmarshal([]byte(out), &summary); code != cli.ExitOK || err != nil || summary.Installation != "inst" {
		t.Errorf("exit %d: %s%s, %v", code, out, stderr, err)
	}
	if _, err := os.Stat(filepath.Join(dir, "store", "etcd")); err != nil {
		t.Error(err)
	}
	if _, stderr, code := run(file, "--data-dir", dir, "--seal-key", key); code != cli.ExitError || !strings.Contains(stderr, "there is a store already") {
		t.Errorf("restore over a store: got exit %d and %q, want an error", code, stderr)
	}
}
