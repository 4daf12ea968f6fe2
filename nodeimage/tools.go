package nodeimage

import (
	"context"
	"errors"
	"fmt"
	"go/version"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// tool is a program or a file that the builder needs, with its Debian package.
type tool struct {
	program, file, debian string
}

// systemTools install and change the Debian system of every image.
var systemTools = []tool{
	{program: "mmdebstrap", debian: "mmdebstrap"},
	{program: "apt-config", debian: "apt"},
	{program: "dpkg-deb", debian: "dpkg"},
	{program: "tar", debian: "tar"},
	{program: "cp", debian: "coreutils"},
	{program: "chroot", debian: "coreutils"},
	{program: "mount", debian: "mount"},
	{program: "unshare", debian: "util-linux"},
	{file: "/usr/share/keyrings/debian-archive-keyring.gpg", debian: "debian-archive-keyring"},
}

// compilerTools are needed only to compile Kubernetes, together with Go.
var compilerTools = []tool{
	{program: "gcc", debian: "gcc"},
	{program: "pkg-config", debian: "pkg-config"},
	{program: "patch", debian: "patch"},
	{file: "/usr/include/stdlib.h", debian: "libc6-dev"},
	{file: "/usr/include/seccomp.h", debian: "libseccomp-dev"},
}

// containerTools are needed only for the format LXD.
var containerTools = []tool{
	{program: "mksquashfs", debian: "squashfs-tools"},
	{program: "unsquashfs", debian: "squashfs-tools"},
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

func (t tool) installed() bool {
	if t.program != "" {
		_, err := exec.LookPath(t.program)
		return err == nil
	}
	_, err := os.Stat(t.file)
	return err == nil
}

// compilation describes what a build compiles, apart from the agent.
type compilation struct {
	components []string
	// addOns take manifests from Go modules.
	addOns []string
	// native is true if a component needs compilerTools.
	native bool
	// alternative tells the operator how to do without Go.
	alternative string
}

func (rel *release) compilation(from string) compilation {
	all := compilation{alternative: "pass --from upstream"}
	if from == FromUpstream {
		all.alternative = "run the pleiad of a release's package or archive, which has Pleiad's own programs for nodes"
	}
	for _, c := range rel.components {
		if c.origin == compiled {
			all.components = append(all.components, c.Name)
			all.native = all.native || c.CGO || c.isPatched()
		}
	}
	for _, a := range rel.recipe.addOns {
		if slices.ContainsFunc(a.Imports, func(imp manifestImport) bool { return !rel.isPackaged(imp) }) {
			all.addOns = append(all.addOns, "the add-on "+a.Description.Name)
		}
	}
	return all
}

func neededTools(native bool, formats []string) []tool {
	needed := slices.Clone(systemTools)
	if native {
		needed = append(needed, compilerTools...)
	}
	if slices.Contains(formats, LXD) {
		needed = append(needed, containerTools...)
	}
	if anyBootable(formats) {
		needed = append(needed, diskTools...)
	}
	return needed
}

const (
	oldestGo = "go1.27"
	// switchingGo is the first release that downloads a newer one by itself.
	switchingGo = "go1.21"
	installGo   = "install Go 1.27 or newer (https://go.dev/dl/)"
)

// installedGo returns the version of this machine's Go, or "".
func installedGo(ctx context.Context) string {
	// A go.mod in the working directory could select another toolchain.
	found, err := command{name: "go", args: []string{"env", "GOVERSION"}, dir: os.TempDir()}.output(ctx)
	if err != nil {
		return ""
	}
	return found
}

func isAtLeast(goVersion, oldest string) bool {
	release, _, _ := strings.Cut(strings.TrimPrefix(goVersion, "devel "), " ")
	return version.Compare(release, oldest) >= 0
}

// checkTools returns an error that says how to install all that a build needs and the machine does not have.
func checkTools(c compilation, formats []string, goVersion string) error {
	var packages, steps []string
	for _, t := range neededTools(c.native, formats) {
		if !t.installed() {
			packages = append(packages, t.debian)
		}
	}
	if slices.Sort(packages); len(packages) > 0 {
		steps = append(steps, fmt.Sprintf(`run "apt-get install --no-install-recommends %s"`, join(slices.Compact(packages))))
	}
	if needGo := slices.Concat(c.components, c.addOns); len(needGo) > 0 && !isAtLeast(goVersion, switchingGo) {
		steps = append(steps, fmt.Sprintf("%s to build parts such as %s; or %s", installGo, needGo[0], c.alternative))
	}
	if len(steps) > 0 {
		return errors.New("missing tools: " + strings.Join(steps, ", and "))
	}
	return nil
}
