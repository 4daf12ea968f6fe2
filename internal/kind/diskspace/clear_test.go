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
		noise   = "head -c 2M /dev/urandom >disk; " + blank + "; echo noise | dd of=disk bs=1M seek=159 conv=notrunc"
		text    = noise + "; yes row | head -c 4K | dd of=disk conv=notrunc"
		summary = "stat --format %b disk; cksum disk"
	)
	for name, tt := range map[string]struct {
		prepare, raw string
		cleared      bool
	}{
		"noise":                      {noise, "true", true},
		"interrupted attempt":        {noise + "; fallocate --punch-hole --offset 1M --length 100M disk", "true", true},
		"leftovers on a data disk":   {text, "false", true},
		"a header in a raw volume":   {text, "true", false},
		"blank and thin":             {blank, "false", false},
		"file system on a data disk": {noise + "; mkfs.ext4 -q disk", "false", false},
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
			run(fakeMount+ClearScript, "serial", tt.raw)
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
