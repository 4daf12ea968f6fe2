package kubernetes

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestMirrorsScript runs the script in a temporary directory. It must not change files that
// Pleiad did not write.
func TestMirrorsScript(t *testing.T) {
	dir := t.TempDir()
	read := func(registry string) string {
		b, _ := os.ReadFile(filepath.Join(dir, registry, "hosts.toml"))
		return string(b)
	}
	run := func(args ...string) {
		t.Helper()
		script := strings.ReplaceAll(mirrorsScript, "/etc/containerd/certs.d", dir)
		if out, err := exec.Command("sh", append([]string{"-c", script, "sh", mirrorsMark}, args...)...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	run() // in an empty directory
	const others = "server = \"https://other.example\"\n"
	if err := os.MkdirAll(filepath.Join(dir, "other.example"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "other.example", "hosts.toml"), []byte(others), 0o600); err != nil {
		t.Fatal(err)
	}
	hub := hostsFile([]string{"https://mirror.example:5000", "https://harbor.example/v2/hub"})
	run("docker.io", hub, "registry.example:5000", hostsFile([]string{"http://10.0.0.1"}))
	if read("docker.io") != mirrorsMark+"\n"+hub || strings.Count(hub, "override_path") != 1 || read("registry.example:5000") == "" {
		t.Errorf("got docker.io:\n%s\nregistry.example:5000:\n%s", read("docker.io"), read("registry.example:5000"))
	}
	run("docker.io", hub)
	if read("registry.example:5000") != "" || read("docker.io") == "" || read("other.example") != others {
		t.Errorf("after removing a registry: got file of others %q, docker.io %q, removed registry %q", read("other.example"), read("docker.io"), read("registry.example:5000"))
	}
}
