package mounts

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// fakeRestic writes a file in a restore, and prints it in a backup.
const fakeRestic = `#!/bin/sh
case "$*" in
  *--stdin*) head -c 3 ;;
  *dump*) printf raw ;;
  *restore*) echo "$RESTIC_PASSWORD" >volume/file ;;
  *) ls volume; cat volume/file 2>/dev/null || true ;;
esac`

// TestScriptFindsADiskByItsSerialNumber covers nodes with their own kernel, with a loop device and a copy of /sys/block.
func TestScriptFindsADiskByItsSerialNumber(t *testing.T) {
	dir := t.TempDir()
	shell := func(script string, args ...string) (string, error) {
		cmd := exec.CommandContext(t.Context(), "sh", append([]string{"-ec", script, "sh"}, args...)...)
		cmd.Dir, cmd.Stdin = dir, strings.NewReader("repository\nsecret\ncertificates")
		out, err := cmd.CombinedOutput()
		return strings.TrimSpace(string(out)), err
	}

	device, err := shell(`truncate -s 200M disk; printf %s "$1" >restic; chmod +x restic; losetup --find --show disk`, fakeRestic)
	if err != nil {
		t.Skipf("cannot create a loop device: %s", device)
	}
	t.Cleanup(func() {
		_ = exec.CommandContext(context.WithoutCancel(t.Context()), "losetup", "--detach", device).Run()
	})

	const inNode = `mount -t tmpfs none /run; mount -t tmpfs none /sys/block; mkdir -p "/sys/block/$1/device"
		printf '\0\200\0\024ABC123 \n' >"/sys/block/$1/device/vpd_pg80"; shift; exec sh -c "$@"`

	for _, step := range []struct{ action, mode, verb, want string }{
		{"backup", "files", "backup", ""}, // no pod has formatted it yet
		{"restore", "files", "restore", ""},
		{"backup", "files", "backup", "file\nlost+found\nsecret"},
		{"restore", "block", "dump", ""},
		{"backup", "block", "backup", "raw"},
	} {
		got, err := shell(`exec unshare --mount sh -ec "$@"`, inNode, "sh", filepath.Base(device),
			volumeScript, "sh", step.action, step.mode, "/unused", "abc123", filepath.Join(dir, "restic"), step.verb)
		if err != nil || got != step.want {
			t.Fatalf("%s of %s: got %q and %v, want %q", step.action, step.mode, got, err, step.want)
		}
	}

	if left, _ := filepath.Glob(filepath.Join(dir, "work.*")); len(left) > 0 {
		t.Errorf("got %v, want no temporary files", left)
	}
}
