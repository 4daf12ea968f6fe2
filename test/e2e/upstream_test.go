package e2e

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/pleiad/pleiad/internal/model"
)

var fromUpstream = flag.Bool("upstream", false, "run TestUpstream")

// TestUpstream builds an image as an operator does who has a release of Pleiad, a mirror and no Go.
func TestUpstream(t *testing.T) {
	if !*fromUpstream {
		t.Skip("builds a release and a node image, which takes minutes: run it with `make test-upstream`")
	}
	dir := t.TempDir()
	check(t, os.CopyFS(dir, fstest.MapFS{
		"company/recipe.yaml":            {Data: []byte("packages: [nfs-common]\nsources: [{name: runc, version: " + newerRunc + "}]\n")},
		"company/files/etc/company.conf": {Data: []byte("owner=platform\n")},
	}))
	pleiad, image := unpackRelease(t), filepath.Join(dir, "image.tar")
	mirrors := startMirrors(t, env(t, "PLEIAD_NODE_IMAGE"))
	build := func(flags ...string) (string, error) {
		// The cache is the test's own, because it gets stand-ins under upstream's addresses.
		args := []string{"image", "build", "kubernetes", "--from", "upstream", "--recipe", "company", "--file", image, "--cache-dir", "cache"}
		cmd := exec.CommandContext(t.Context(), pleiad, append(args, flags...)...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "GOROOT=/absent", "DOCKER_CONFIG="+dir)
		out, err := cmd.CombinedOutput()
		return string(out), err
	}

	out, err := build(append(mirrors.flags, "--version", "v1.37.99")...)
	if _, statErr := os.Stat(image); err == nil || statErr == nil || !strings.Contains(out, "check that the project has released this version") {
		t.Fatalf("got %v and\n%s\nwant a refusal of the version, and no image", err, out)
	}
	out, err = build(mirrors.flags...)
	if t.Log(out); err != nil {
		t.Fatal(err)
	}
	mirrors.stop()
	check(t, os.Rename(filepath.Join(dir, "cache/upstream"), filepath.Join(dir, "carried")))
	if out, err = build("--upstream-mirror", "carried"); err != nil || !strings.Contains(out, "already up to date") {
		t.Errorf("got %v and\n%s\nwant the same image from a copy of the downloads", err, out)
	}

	t.Setenv("PLEIAD_NODE_IMAGE", image)
	b := newBox(t)
	components := get[[]model.Image](t, b, "image", "list")[0].Node.Components
	if components["runc"] != newerRunc || components["nfs-common"] == "" || !strings.HasPrefix(components["traefik.image"], "docker.io/library/traefik:") {
		t.Errorf("got the components %v, want the recipe's software and upstream's references", components)
	}
	b.run(t, 8*time.Minute, "cluster", "create", "-n", "demo", "-k", "KUBERNETES", "-c", "2", "-v", "small")
	b.run(t, 11*time.Minute, "cluster", "add-on", "wait", "demo")
	address := b.enable(t, "ingress").Addresses[0]
	b.apply(t, example("web.yaml"))
	awaitPage(t, ingressClient(t, b, "demo", address), "https://"+address, "started on")
	for host := range 2 {
		for instance := range strings.FieldsSeq(b.instances(t, host)) {
			if got := b.lxc(t, host, "exec", instance, "--", "sh", "-ec", "test -x /sbin/mount.nfs; cat /etc/company.conf"); got != "owner=platform\n" {
				t.Errorf("got %q in a node, want the recipe's file", got)
			}
		}
	}
}

// unpackRelease builds the server's archive, and returns the program in it.
func unpackRelease(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	runIn(t, dir, "env", "DIST="+dir, "PROGRAM="+env(t, "PLEIAD"), "PLATFORMS=linux/"+runtime.GOARCH, "FORMATS=tar", must(filepath.Abs("../../hack/release")))
	runIn(t, dir, "sh", "-c", "tar -xf pleiad_*_linux_*.tar.gz")
	return must(filepath.Glob(filepath.Join(dir, "pleiad_*/bin/pleiad")))[0]
}
