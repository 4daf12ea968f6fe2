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
	{program: "cp", debian: "coreutils"},
	{program: "chroot", debian: "coreutils"},
	{file: "/usr/include/stdlib.h", debian: "libc6-dev"},
	{file: "/usr/include/seccomp.h", debian: "libseccomp-dev"},
	{file: "/usr/share/keyrings/debian-archive-keyring.gpg", debian: "debian-archive-keyring"},
}

// Packages returns the Debian packages that the builder needs, sorted. Go is not
// one of them, because the version in Debian 12 is too old.
func Packages() []string {
	var names []string
	for _, t := range tools {
		names = append(names, t.debian)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// checkTools returns an error that lists all missing tools and how to install them.
func checkTools() error {
	var missing []string
	var errs []error
	for _, t := range tools {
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
