// Package archivetest builds small node image archives for tests. They are valid,
// but the root file system is whatever the test passes.
package archivetest

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/pleiad/pleiad/nodeimage/archive"
)

// Version is the version that Kubernetes puts in the manifest.
const Version = "v9.8.7"

// Kubernetes returns a node image for Kubernetes clusters on LXD hosts with the
// given root file system.
func Kubernetes(t testing.TB, rootfs []byte) []byte { return KubernetesOf(t, Version, rootfs) }

// KubernetesOf is like Kubernetes, with the given version.
func KubernetesOf(t testing.TB, version string, rootfs []byte) []byte {
	t.Helper()
	const name = "lxd/rootfs.squashfs"
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, filepath.Dir(name)), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, name), rootfs, 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := archive.Describe(filepath.Join(dir, name), name, archive.LXDSquashfs)
	if err != nil {
		t.Fatal(err)
	}
	m := &archive.Manifest{
		FormatVersion: archive.FormatVersion, Kind: "KUBERNETES", Version: version, Architecture: "amd64",
		Created: time.Unix(1_800_000_000, 0).UTC(), Components: map[string]string{}, Images: map[string]string{},
		Payloads: []archive.Payload{p},
	}
	for _, c := range []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd", "pause"} {
		m.Images[c] = "pleiad.local/" + c + ":" + version
	}
	for _, c := range []string{"kube-proxy", "coredns", "flannel"} {
		m.Images[c] = "pleiad.local/" + c + ":node"
	}
	var out bytes.Buffer
	if err := archive.Write(&out, m, dir); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}
