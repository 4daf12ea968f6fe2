package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/model"
)

// The fake's task does not exist, so these also show that the files do not wait for the nodes.
func TestLoginWritesItsFiles(t *testing.T) {
	c := withCredential(t, model.ClusterCredential{})
	dir := filepath.Join(c.home, "shop")
	path := filepath.Join(dir, "keytab")

	stdout, _, _ := c.run("", "cluster", "login", "create", "jobs", "shop", "--role", "with keytab", "--dir", dir, "--shell", "sh")
	if !strings.Contains(stdout, "export KEYTAB=") || !strings.Contains(stdout, path) {
		t.Errorf("got %q, want the variable with %s", stdout, path)
	}

	if content, err := os.ReadFile(path); string(content) != "\x05\x02\xff\x00" {
		t.Errorf("got %q and %v, want the decoded bytes", content, err)
	}
	if info, err := os.Stat(path); err != nil || info.Mode() != 0o600 {
		t.Errorf("got %v and %v, want mode 0600", info, err)
	}
}

func TestLoginKeepsItsFilesInTheirDirectory(t *testing.T) {
	c := withCredential(t, model.ClusterCredential{})

	stdout, stderr, _ := c.run("", "cluster", "login", "create", "jobs", "shop", "--role", "with ../keytab", "--dir", filepath.Join(c.home, "shop"))
	if !strings.Contains(stdout, "SECRET") || !strings.Contains(stderr, "not a plain file name") {
		t.Errorf("got %q and %q, want the password and a refusal", stdout, stderr)
	}

	if _, err := os.Stat(filepath.Join(c.home, "keytab")); err == nil {
		t.Error("got a file outside the directory, want none")
	}
}
