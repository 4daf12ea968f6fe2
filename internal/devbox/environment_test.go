package devbox

import (
	"io"
	"os/exec"
	"strings"
	"testing"
)

func TestRoomAndPath(t *testing.T) {
	s := newSite(t)
	s.Cluster = ""
	overcommit := func(want float64) {
		t.Helper()
		if err := s.tryUp(); err != nil {
			t.Fatal(err)
		}
		if all, err := s.list(t.Context(), "deployment", "list"); err != nil || all[0]["cpuOvercommit"] != want {
			t.Errorf("got deployments %v, error %v; want the CPU overcommitment %g", all, err, want)
		}
	}
	overcommit(16)
	if err := s.quiet(t.Context(), io.Discard, "-n", "deployment", "update", "--cpu-overcommit", "2"); err != nil {
		t.Fatal(err)
	}
	overcommit(2)

	// The test program is not named pleiad, but kubeconfigs look for that name.
	if err := writeState(s.Dir, s.st); err != nil {
		t.Fatal(err)
	}
	env, err := Env(s.Dir, s.Exe)
	if err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), "sh", "-c", env+"command -v pleiad").Output()
	if got := strings.TrimSpace(string(out)); err != nil || got != s.path("bin", "pleiad") {
		t.Errorf("got pleiad at %q, error %v; want the devbox's link", got, err)
	}
}
