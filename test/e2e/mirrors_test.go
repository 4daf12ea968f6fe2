package e2e

import (
	"encoding/binary"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/klauspost/compress/gzip"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/pleiad/pleiad/nodeimage/archive"
)

// newerRunc is the only version under which the mirrors offer runc.
const newerRunc = "v1.5.4"

// mirrors are a web server and a registry that stand in for upstream. They have the programs of a
// node image, packed as the projects pack theirs.
type mirrors struct {
	flags []string // of "image build"
	stop  func()
}

func startMirrors(t *testing.T, image string) mirrors {
	t.Helper()
	work := t.TempDir()
	f := must(os.Open(image))
	defer f.Close()
	versions := must(archive.ReadManifest(f)).Components
	runIn(t, work, "sh", "-ec", `tar -xf "$1" lxd/rootfs.squashfs; unsquashfs -quiet -dest node lxd/rootfs.squashfs`, "sh", image)
	runIn(t, work, "sh", must(filepath.Abs("testdata/publish.sh")), runtime.GOARCH,
		versions["kubernetes"], versions["etcd"], versions["containerd"], newerRunc, versions["cni-plugins"], versions["cri-tools"])

	files := httptest.NewServer(http.FileServer(http.Dir(filepath.Join(work, "files"))))
	images := httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	m := mirrors{flags: []string{"--upstream-mirror", files.URL}, stop: func() { files.Close(); images.Close() }}
	t.Cleanup(m.stop)
	for _, host := range []string{"registry.k8s.io", "docker.io", "ghcr.io", "quay.io"} {
		m.flags = append(m.flags, "--upstream-mirror", host+"="+images.URL+"/"+host)
	}
	var pushes errgroup.Group
	pushes.SetLimit(runtime.NumCPU())
	for reference, program := range upstreamImages(versions) {
		pushes.Go(func() error {
			tag := must(name.NewTag(images.Listener.Addr().String() + "/" + reference))
			return remote.Write(tag, repack(t, filepath.Join(work, "node"), program), remote.WithContext(t.Context()))
		})
	}
	check(t, pushes.Wait())
	return m
}

// upstreamImages returns the path of each image's program in our own image, by upstream's reference.
func upstreamImages(v map[string]string) map[string]string {
	all := map[string]string{
		"registry.k8s.io/pause:" + v["pause"][1:]:                              "pause",
		"docker.io/coredns/coredns:" + v["coredns"][1:]:                        "coredns",
		"ghcr.io/flannel-io/flannel:" + v["flannel"]:                           "opt/bin/flanneld",
		"docker.io/library/traefik:" + v["traefik"]:                            "traefik",
		"quay.io/metallb/controller:" + v["metallb"]:                           "controller",
		"quay.io/metallb/speaker:" + v["metallb"]:                              "speaker",
		"registry.k8s.io/metrics-server/metrics-server:" + v["metrics-server"]: "metrics-server",
	}
	for _, daemon := range []string{"kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy"} {
		all["registry.k8s.io/"+daemon+":"+v["kubernetes"]] = "usr/local/bin/" + daemon
	}
	for component, programs := range map[string]string{"victoria-metrics": "victoria-metrics vmagent vmalert vmauth", "victoria-logs": "victoria-logs vlagent"} {
		for program := range strings.FieldsSeq(programs) {
			all["docker.io/victoriametrics/"+program+":"+v[component]] = program
		}
	}
	for program, version := range map[string]string{
		"csi-provisioner": v["csi-sidecars"], "csi-attacher": "v4.13.1", "csi-resizer": "v2.3.1", "csi-snapshotter": "v8.7.1", "snapshot-controller": "v8.7.1",
	} {
		all["registry.k8s.io/sig-storage/"+program+":"+version] = program
	}
	return all
}

// repack returns the container image of a node that has a program, in two compressed layers. As
// upstream's, CoreDNS runs as a named user, and two programs have a capability.
func repack(t *testing.T, node, program string) v1.Image {
	file := must(filepath.Glob(filepath.Join(node, "var/lib/containerd/*.overlayfs/snapshots/*/fs", program)))[0]
	root := strings.TrimSuffix(file, program)
	config := v1.Config{Entrypoint: []string{"/" + program}, Env: []string{"PATH=/usr/local/bin:/usr/sbin:/usr/bin"}}
	if program == "coredns" {
		config.User = "nonroot:nonroot"
		for name, line := range map[string]string{"passwd": "nonroot:x:65532:65532::/:/sbin/nologin\n", "group": "nonroot:x:65532:\n"} {
			must(0, os.WriteFile(filepath.Join(root, "etc", name), []byte(line), 0o644))
		}
	}
	attributes := "--no-xattrs"
	if program == "coredns" || program == "usr/local/bin/kube-apiserver" {
		const revision2Effective = 0x02000001 // see capabilities(7)
		value := must(binary.Append(nil, binary.LittleEndian, []uint32{revision2Effective, 1 << unix.CAP_NET_BIND_SERVICE, 0, 0, 0}))
		must(0, unix.Setxattr(file, "security.capability", value, 0))
		attributes = "--xattrs-include=security.capability"
	}
	layer := func(args ...string) v1.Layer {
		packed := must(os.CreateTemp(filepath.Dir(node), "layer-"))
		defer packed.Close()
		z := must(gzip.NewWriterLevel(packed, gzip.BestSpeed))
		cmd := exec.CommandContext(t.Context(), "tar", append([]string{"--create"}, args...)...)
		cmd.Dir, cmd.Stdout = root, z
		must(0, cmd.Run())
		must(0, z.Close())
		return must(tarball.LayerFromFile(packed.Name()))
	}
	image := must(mutate.ConfigFile(empty.Image, &v1.ConfigFile{OS: "linux", Architecture: runtime.GOARCH, Config: config}))
	return must(mutate.AppendLayers(image, layer("--exclude=./"+program, "."), layer(attributes, program)))
}
