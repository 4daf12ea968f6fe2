package nodeimage

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestChooseFormats(t *testing.T) {
	for _, tt := range []struct{ formats, arch, want, err string }{
		{arch: "arm64", want: "lxd"},
		{formats: "ova lxd ova", arch: "amd64", want: "lxd ova"},
		{formats: "deb", arch: "amd64", want: "deb"},
		{formats: "deb lxd", arch: "amd64", err: "build it separately"},
		{formats: "vhd", arch: "amd64", err: "available: lxd, qcow2, ova, deb"},
		{formats: "qcow2", arch: "arm64", err: "need an amd64 machine"},
	} {
		got, err := chooseFormats(strings.Fields(tt.formats), tt.arch)
		if join(got) != tt.want || err != nil && !strings.Contains(err.Error(), tt.err) {
			t.Errorf("%q on %s: got %q, error %v; want %q, %q", tt.formats, tt.arch, got, err, tt.want, tt.err)
		}
	}
}

// TestDeb packs a node of empty files, and reads the package with dpkg-deb.
func TestDeb(t *testing.T) {
	dir := t.TempDir()
	r, kind, err := findRecipe(Kubernetes)
	check(t, err)
	b := &builder{arch: "amd64", report: &reporter{}, agentFile: os.DevNull, options: Options{Kind: kind, Output: filepath.Join(dir, "node.deb")}}
	b.release, err = r.release("")
	check(t, err)
	b.cache, err = openCache(t.Context(), dir, func() {})
	check(t, err)
	defer func() { check(t, b.cache.close()) }()
	copied, err := b.debContent()
	check(t, err)
	node := entry{dir: dir}
	for _, name := range copied {
		check(t, writeAt(node.path("rootfs"), name, nil, 0o644))
	}
	res, err := b.writeDeb(t.Context(), node)
	check(t, err)

	files, err := command{name: "dpkg-deb", args: []string{"--contents", res.Path}}.output(t.Context())
	check(t, err)
	control, err := command{name: "dpkg-deb", args: []string{"--info", res.Path, "control", "preinst", "postinst", "prerm"}}.output(t.Context())
	check(t, err)
	for text, want := range map[string]bool{
		"./" + agentPath: true, "./usr/bin/kubelet": true, "./" + containerdStore: true, "./etc/modules-load.d/pleiad.conf": true,
		"Package: pleiad-node-kubernetes": true, ", keepalived,": true, "kubelet.service network-policy.service pleiad-agent.service": true,
		"systemd-udev-trigger": false, "${": false,
	} {
		if got := strings.Contains(files+control, text); got != want {
			t.Errorf("the package contains %q: got %v, want %v\n%s\n%s", text, got, want, files, control)
		}
	}
}
