package nodeimage

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
)

// TestOnlyDebian13KeepsTheDriversOfServers lets dpkg unpack drivers from the places where each release has them.
func TestOnlyDebian13KeepsTheDriversOfServers(t *testing.T) {
	const debian12, debian13 = "lib/modules/6.1/kernel/drivers/", "usr/lib/modules/6.12/kernel/drivers/"
	kept := map[string]bool{
		debian12 + "net/ethernet/intel/e1000/e1000.ko":          true,
		debian12 + "net/ethernet/amazon/ena/ena.ko":             true,
		debian12 + "net/ethernet/intel/ixgbe/ixgbe.ko":          false,
		debian13 + "net/ethernet/intel/ixgbe/ixgbe.ko.xz":       true,
		debian13 + "net/ethernet/mellanox/mlx5/mlx5_core.ko.xz": true,
		debian13 + "gpu/drm/amd/amdgpu/amdgpu.ko.xz":            true,
	}

	dir := t.TempDir()
	files := map[string]string{
		"kernel/DEBIAN/control":    "Package: kernel\nVersion: 1\nArchitecture: all\nMaintainer: Pleiad\nDescription: drivers\n",
		"root/var/lib/dpkg/status": "",
	}
	for name := range kept {
		files["kernel/"+name] = ""
	}
	if err := writeFiles(dir, files); err != nil {
		t.Fatal(err)
	}

	config, err := embedded.ReadFile("machine/disk/files/etc/dpkg/dpkg.cfg.d/10-virtual-hardware")
	if err != nil {
		t.Fatal(err)
	}
	unpack := []string{"--root=" + dir + "/root", "--log=/dev/null", "--force-not-root", "--force-bad-path"}
	for _, rule := range regexp.MustCompile(`(?m)^path-.*`).FindAllString(string(config), -1) {
		unpack = append(unpack, "--"+rule)
	}

	for _, args := range [][]string{{"--build", "kernel"}, append(unpack, "--unpack", "kernel.deb")} {
		dpkg := exec.CommandContext(t.Context(), "dpkg", args...)
		dpkg.Dir = dir
		if out, err := dpkg.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}

	for name, want := range kept {
		if _, err := os.Stat(filepath.Join(dir, "root", name)); (err == nil) != want {
			t.Errorf("%s: got error %v, want the driver to be kept: %t", name, err, want)
		}
	}
}
