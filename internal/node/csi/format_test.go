package csi

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestDiskWithoutItsSuperblockIsNotFormatted(t *testing.T) {
	needRoot(t)
	dir, target := t.TempDir(), t.TempDir()
	device, err := run("sh", "-ec", `cd "$0"; mkdir files; echo precious >files/data
truncate -s 600M disk; mkfs.ext4 -q -d files disk
dd if=/dev/zero of=disk bs=4K count=1 conv=notrunc status=none
losetup --find --show disk`, dir)
	check(t, err)
	t.Cleanup(func() { check(t, errOf(run("losetup", "--detach", device))) })

	n := NewNode("node", dir).(*node)
	if err := n.mountDisk(t.Context(), device, target, nil); err == nil { // fsck may have found the spare one
		check(t, n.mounter.Unmount(target))
	}
	got, err := run("debugfs", "-c", "-b", "4096", "-s", "32768", "-R", "cat data", filepath.Join(dir, "disk"))
	if !strings.Contains(got, "precious") {
		t.Errorf("got %q and %v, want the file's contents", got, err)
	}
}
