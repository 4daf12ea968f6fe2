package nodeimage

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
)

// tool is a program or a file that the builder needs, with its Debian package.
type tool struct {
	program, file, debian string
}

var tools = []tool{
	{program: "mmdebstrap", debian: "mmdebstrap"},
	{program: "mksquashfs", debian: "squashfs-tools"},
	{program: "unsquashfs", debian: "squashfs-tools"},
	{program: "gcc", debian: "gcc"},
	{program: "pkg-config", debian: "pkg-config"},
	{program: "apt-config", debian: "apt"},
	{program: "patch", debian: "patch"},
	{program: "tar", debian: "tar"},
	{program: "cp", debian: "coreutils"},
	{program: "chroot", debian: "coreutils"},
	{file: "/usr/include/stdlib.h", debian: "libc6-dev"},
	{file: "/usr/include/seccomp.h", debian: "libseccomp-dev"},
	{file: "/usr/share/keyrings/debian-archive-keyring.gpg", debian: "debian-archive-keyring"},
}

// diskTools are needed only for bootable disks.
var diskTools = []tool{
	{program: "debugfs", debian: "e2fsprogs"},
	{program: "mke2fs", debian: "e2fsprogs"},
	{program: "mkfs.fat", debian: "dosfstools"},
	{program: "mcopy", debian: "mtools"},
	{program: "qemu-img", debian: "qemu-utils"},
	{program: "sfdisk", debian: "fdisk"},
}

// checkTools returns an error that lists all missing tools and how to install them.
func checkTools(disks bool) error {
	needed := tools
	if disks {
		needed = slices.Concat(tools, diskTools)
	}
	var missing []string
	var errs []error
	for _, t := range needed {
		var err error
		if t.program != "" {
			_, err = exec.LookPath(t.program)
		} else {
			_, err = os.Stat(t.file)
		}
		if err != nil {
			missing = append(missing, t.debian)
			errs = append(errs, err)
		}
	}
	if _, err := exec.LookPath("go"); err != nil {
		errs = append(errs, fmt.Errorf("install Go 1.26 or newer (https://go.dev/dl/): %w", err))
	}
	if len(errs) == 0 {
		return nil
	}
	if slices.Sort(missing); len(missing) > 0 {
		errs = append(errs, fmt.Errorf("install with: apt-get install --no-install-recommends %s", join(slices.Compact(missing))))
	}
	return fmt.Errorf("missing tools: %w", errors.Join(errs...))
}
