package devbox

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/archive/archivetest"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

const queueKind = `type: QUEUE
endpoint: {scheme: tcp, port: 5672}
roles: [{name: broker, group: controlPlane, count: 1, ports: ["5672"], ready: queuectl ping}]
access:
  env: {QUEUE_URL: "{{.Cluster.URL}}"}
  example: queuectl ping
`

// queueImage writes an image of another type than Kubernetes. Its content makes it differ from other builds.
func queueImage(t *testing.T, content string) string {
	t.Helper()
	dir := t.TempDir()
	check(t, os.MkdirAll(filepath.Join(dir, "root"), 0o755))
	check(t, os.WriteFile(filepath.Join(dir, "root", "content"), []byte(content), 0o644))

	squashfs := filepath.Join(dir, "squashfs")
	check(t, exec.CommandContext(t.Context(), "mksquashfs", filepath.Join(dir, "root"), squashfs, "-quiet", "-no-progress").Run())
	rootfs, err := os.ReadFile(squashfs)
	check(t, err)

	m := archivetest.Manifest("v1.0.0")
	m.Kind, m.Images, m.Definition = "QUEUE", nil, map[string]string{"kind.yaml": queueKind}
	payload, err := archive.DescribeReader(bytes.NewReader(rootfs), "lxd/rootfs.squashfs", archive.LXDSquashfs)
	check(t, err)
	wrapped, err := archive.Wrap(m, payload, bytes.NewReader(rootfs))
	check(t, err)
	data, err := io.ReadAll(wrapped)
	check(t, err)

	file := filepath.Join(dir, "queue.tar")
	check(t, os.WriteFile(file, data, 0o600))

	return file
}

func TestASecondTypeLeavesTheFirstAlone(t *testing.T) {
	s := newSite(t)
	s.Cluster = ""
	check(t, s.tryUp())
	check(t, s.quiet(t.Context(), io.Discard, "-n", "image", "create", queueImage(t, "a user's"), "--name", "mine-20270103"))

	kubernetes := s.Image
	for _, build := range []string{"first", "second"} {
		s.Image = queueImage(t, build)
		check(t, s.tryUp())
	}

	images, err := s.list(t.Context(), "image", "list")
	check(t, err)
	second, err := readImage(s.Image)
	check(t, err)
	if len(images) != 3 || !images.has("name", "mine-20270103") || !images.has("name", second.Name) {
		t.Errorf("got the images %v, want Kubernetes, the user's, and the second build", images)
	}

	for _, program := range []string{"pleiad", "kubectl", "queuectl"} {
		if _, err := os.Stat(s.path("bin", program)); err != nil {
			t.Errorf("got %v, want a link to %s", err, program)
		}
	}

	s.Cluster, s.Image = "demo", kubernetes
	s.up()

	s.Image = second.File
	if err := s.tryUp(); err == nil || !strings.Contains(err.Error(), "pass --cluster queue") {
		t.Errorf("got %v for a name that Kubernetes has, want advice", err)
	}
}
