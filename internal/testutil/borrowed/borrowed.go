// Package borrowed builds a system for QEMU that has Debian's kernel, and borrows all programs from the
// machine that runs the test. It boots in seconds, and needs no disk.
package borrowed

import (
	_ "embed"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

var (
	//go:embed build.sh
	buildScript string
	//go:embed init.sh
	initScript []byte
)

const (
	// Share is the value of QEMU's -virtfs. The VM can read all files of this machine, and change none.
	Share = "local,path=/,mount_tag=system,security_model=none,readonly=on,multidevs=remap"
	// Parameters are those of the kernel.
	Parameters = "console=ttyS0 mitigations=off norandmaps quiet panic=-1"
)

// Build writes vmlinuz and initrd to a directory. The system has the files of the directory given in its
// /tmp, and runs main.sh there. Its network card has no address.
func Build(t testing.TB, dir, given string) {
	t.Helper()
	files := filepath.Join(dir, "files")
	err := os.CopyFS(filepath.Join(files, "given"), os.DirFS(given))
	if err := errors.Join(err, os.WriteFile(filepath.Join(files, "init"), initScript, 0o700)); err != nil {
		t.Fatal(err)
	}
	build := exec.CommandContext(t.Context(), "sh", "-c", buildScript)
	build.Dir = dir
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the system: %v\n%s", err, out)
	}
}
