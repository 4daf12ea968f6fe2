package lxdhost

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestChooseKind(t *testing.T) {
	all := programs
	t.Cleanup(func() { programs = all })
	programs = map[Kind][]string{LXD: {"lxd"}, Incus: {"incusd"}} // ignore what this machine has
	for _, test := range []struct{ installed, variable, want string }{
		{"lxd", "", "lxd"},
		{"incusd", "", "incus"},
		{"lxd incusd", "", "lxd"},
		{"lxd incusd", "incus", "incus"},
		{"lxd", "docker", `PLEIAD_DEVBOX_DAEMON is "docker"`},
		{"", "", "neither LXD nor Incus"},
	} {
		dir := t.TempDir()
		for name := range strings.FieldsSeq(test.installed) {
			if err := os.WriteFile(filepath.Join(dir, name), nil, 0o755); err != nil {
				t.Fatal(err)
			}
		}
		t.Setenv("PATH", dir)
		t.Setenv(KindVariable, test.variable)
		kind, err := chooseKind()
		if string(kind) != test.want && (err == nil || !strings.HasPrefix(err.Error(), test.want)) {
			t.Errorf("%+v: got %q, error %v", test, kind, err)
		}
	}
}

// The state of an earlier version names no kind, and has a smaller pool.
func TestExistingDaemonKeepsItsKindAndPool(t *testing.T) {
	dir, err := os.MkdirTemp("", "kind") // the paths of t.TempDir are too long for sockets
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })

	c := Config{Dir: dir, Bridge: "none", PoolSize: 100 << 30}
	if err := writeJSON(c.stateFile(), state{Config: c}); err != nil {
		t.Fatal(err)
	}

	c.PoolSize = 500 << 30
	t.Setenv(KindVariable, string(Incus))
	t.Setenv("PATH", "")
	if _, err := Up(t.Context(), c, nil); err == nil || !strings.Contains(err.Error(), "LXD is missing") {
		t.Errorf("got error %v, want Up to look for LXD", err)
	}
}
