package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

// makeTemplate installs the node package $1 in a new Debian system with cloud-init, as
// docs/hosts/images.md describes, and packs it as an LXD image. It uses this machine's mirror.
const makeTemplate = `mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | head -n 1)
apt-config dump Acquire::http Acquire::https >apt.conf
mmdebstrap --quiet --variant=minbase --aptopt=apt.conf --include="cloud-init,netplan.io,$(dpkg-deb --field "$1" Depends)" bookworm rootfs "$mirror"
dpkg --root rootfs --install "$1"
chroot rootfs systemctl mask apt-daily.timer apt-daily-upgrade.timer
echo 'locale: false' >rootfs/etc/cloud/cloud.cfg.d/minimal.cfg # a minimal system has no locales
truncate -s 0 rootfs/etc/machine-id
echo "{architecture: $(uname -m), creation_date: $(date +%s)}" >metadata.yaml
tar --create --xattrs --exclude 'rootfs/dev/*' metadata.yaml rootfs | gzip -1 >golden.tar.gz`

// TestOwnTemplate creates a cluster from a company's own template.
func TestOwnTemplate(t *testing.T) {
	deb := os.Getenv("PLEIAD_NODE_PACKAGE")
	if deb == "" {
		t.Skip("installs Debian, which takes minutes: run it with `make test-template`")
	}
	build := exec.CommandContext(t.Context(), "sh", "-ec", makeTemplate, "sh", deb)
	build.Dir = t.TempDir()
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the template: %v\n%s", err, tail(out, 4000))
	}
	b := newBox(t)
	version := get[[]model.Image](t, b, "image", "list")[0].Node.Version
	b.run(t, 10*time.Minute, "image", "create", filepath.Join(build.Dir, "golden.tar.gz"), "-n", "golden", "-i", "ON_DEMAND",
		"--cluster-type", "kubernetes", "--version", version)
	b.run(t, 15*time.Minute, "cluster", "create", "-n", "own", "-k", "KUBERNETES", "-c", "0", "-i", "golden", "--add-on", "none")
	b.kube(t, "own", "wait", "--for", "condition=Ready", "node/own-master-0")

	host, instance := b.instanceOf(t, b.node(t, "own", "own-master-0"))
	if got := b.lxc(t, host, "exec", instance, "--", "sh", "-c", "cloud-init status --wait --long; true"); !strings.Contains(got, "status: done") {
		t.Errorf("got cloud-init's status\n%s\nwant done", got)
	}
}
