package diskspace

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// fakeMount gives the script a file as its disk, and stands in for the programs that need a device.
const fakeMount = `lsblk() { echo disk serial; }
chattr() { :; }
mount() { echo mounted; exit; }
`

func TestOnlyABlankDiskIsFormatted(t *testing.T) {
	const blank, used = "truncate -s 600M disk", "truncate -s 600M disk; mkfs.ext4 -q disk"
	for name, tt := range map[string]struct {
		prepare            string
		formatted, mounted bool
	}{
		"blank":                {blank, true, true},
		"used":                 {used, false, true},
		"unreadable":           {"mkdir disk", false, false},
		"damaged superblock":   {used + "; dd if=/dev/zero of=disk bs=4K count=1 conv=notrunc", false, false},
		"zeros at the start":   {used + "; fallocate --punch-hole --length 100M disk", false, false},
		"interrupted creation": {"echo half >disk; touch formatting-serial; " + blank, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			run := func(script string) (string, error) {
				cmd := exec.CommandContext(t.Context(), "sh", "-ec", script, "sh", "data", "root", "serial")
				cmd.Dir, cmd.Env = dir, append(os.Environ(), "PATH=/usr/sbin:/usr/bin")
				out, err := cmd.CombinedOutput()
				return string(out), err
			}
			if out, err := run(tt.prepare); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			local := strings.NewReplacer("/etc/", "./", "/var/lib/pleiad/", "./", "sync --file-system", "sync", "mkfs.ext4", "echo formatted && mkfs.ext4")
			out, err := run(fakeMount + local.Replace(MountScript))
			if strings.Contains(out, "formatted") != tt.formatted || strings.Contains(out, "mounted") != tt.mounted || (err == nil) != tt.mounted {
				t.Errorf("got %q and %v, want formatted: %t, mounted: %t", out, err, tt.formatted, tt.mounted)
			}
		})
	}
}

func TestFileSystemGrows(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("it needs a loop device")
	}
	const script = `truncate -s 600M disk && mkfs.ext4 -q disk && mkdir data && mount -o loop disk data
if sh -c "$0" sh data 1073741824; then exit 1; fi
truncate -s 1G disk && losetup --set-capacity "$(findmnt -no SOURCE data)"
# Only CAP_SYS_RESOURCE can enlarge a mounted file system.
setpriv --dump | grep -q sys_resource || offline='resize2fs() { exec 3<"$1"; umount data; e2fsck -fp "$1"; command resize2fs "$1"; mount "$1" data; };'
sh -c "$offline $0" sh data 1073741824
fallocate --length 800M data/file`
	cmd := exec.CommandContext(t.Context(), "unshare", "--mount", "sh", "-ec", script, GrowScript)
	cmd.Dir = t.TempDir()
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("got %v, want room for the file:\n%s", err, out)
	}
}
