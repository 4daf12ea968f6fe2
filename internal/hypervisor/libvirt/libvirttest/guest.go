package libvirttest

import (
	"embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

//go:embed guest
var guestSource embed.FS

// GuestDisk is the virtual size of the image that BuildGuest returns.
const GuestDisk = 8 << 20

// BuildGuest compiles guest/guest.c and returns it as a bootable qcow2 image.
func BuildGuest(t testing.TB) []byte {
	t.Helper()
	dir := t.TempDir()
	must(t, os.CopyFS(dir, guestSource))
	build := exec.Command("sh", "-ec", fmt.Sprintf(`
		gcc -c -m16 -march=i386 -Os -Wall -ffreestanding -fno-pic -fno-stack-protector -fcf-protection=none guest/guest.c
		ld -m elf_i386 -T guest/guest.ld -o guest.raw guest.o
		truncate -s %d guest.raw
		qemu-img convert -f raw -O qcow2 guest.raw guest.qcow2`, GuestDisk))
	build.Dir = dir
	run(t, build)
	image, err := os.ReadFile(filepath.Join(dir, "guest.qcow2"))
	must(t, err)
	return image
}
