package floating

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// A keepalived that an interrupted step has started may be reading its configuration. If it finds
// the file empty, it hangs until systemd's start timeout.
func TestHoldLeavesAnOpenConfigurationWhole(t *testing.T) {
	dir := t.TempDir()
	active := filepath.Join(dir, "keepalived.conf")
	activate := func(config string) {
		t.Helper()
		script := "ip() { echo 2: eth0; }; systemctl() { :; }\n" + strings.ReplaceAll(holdScript, "/etc/keepalived", dir)
		cmd := exec.CommandContext(t.Context(), "sh", "-c", script, "sh", "10.0.0.1", "-")
		cmd.Stdin = strings.NewReader(config)
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	activate("first INTERFACE")
	starting, err := os.Open(active)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = starting.Close() }()

	activate("second INTERFACE")
	if got, err := io.ReadAll(starting); err != nil || string(got) != "first eth0" {
		t.Errorf("got %q and error %v from the open file, want the first configuration", got, err)
	}
	if got, err := os.ReadFile(active); err != nil || string(got) != "second eth0" {
		t.Errorf("got %q and error %v from the file's name, want the second configuration", got, err)
	}
}
