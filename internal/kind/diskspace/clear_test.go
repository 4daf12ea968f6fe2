package diskspace

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestOnlyNoiseIsCleared(t *testing.T) {
	const (
		blank   = "truncate -s 600M disk"
		noise   = "yes noise | head -c 161M >disk; " + blank
		summary = "stat --format %b disk; cksum disk"
	)
	for name, tt := range map[string]struct {
		prepare string
		cleared bool
	}{
		"noise":               {noise, true},
		"interrupted attempt": {noise + "; fallocate --punch-hole --length 100M disk", true},
		"blank and thin":      {blank, false},
		"file system":         {noise + "; mkfs.ext4 -q disk", false},
		"swap":                {noise + "; mkswap disk", false},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			run := func(script string, args ...string) string {
				t.Helper()
				cmd := exec.CommandContext(t.Context(), "sh", append([]string{"-ec", script, "sh"}, args...)...)
				cmd.Dir, cmd.Env = dir, append(os.Environ(), "PATH=/usr/sbin:/usr/bin")
				out, err := cmd.CombinedOutput()
				if err != nil {
					t.Fatalf("%v: %s", err, out)
				}
				return string(out)
			}

			run(tt.prepare)
			before := run(summary)
			run(fakeMount+ClearScript, "serial")
			if changed := run(summary) != before; changed != tt.cleared {
				t.Fatalf("got a changed disk: %t, want %t", changed, tt.cleared)
			}

			if tt.cleared {
				local := strings.NewReplacer("/etc/", "./", "/var/lib/pleiad/", "./", "sync --file-system", "sync")
				if out := run(fakeMount+local.Replace(MountScript), "data", "root", "serial"); !strings.Contains(out, "mounted") {
					t.Errorf("got %q, want the cleared disk to be formatted and mounted", out)
				}
			}
		})
	}
}
