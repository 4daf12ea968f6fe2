package install

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/pleiad/pleiad/internal/base/version"
	"github.com/pleiad/pleiad/internal/testutil/tofutest"
)

const root = "../.."

var (
	number        = strings.TrimPrefix(version.Number, "v")
	debName       = fmt.Sprintf("pleiad_%s_%s.deb", number, runtime.GOARCH)
	clientArchive = fmt.Sprintf("pleiad-cli_%s_linux_%s.tar.gz", number, runtime.GOARCH)
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func env(t *testing.T, name string) string {
	t.Helper()
	if os.Getenv(name) == "" {
		t.Fatalf("%s is not set: run these tests with `make release-test`, `make test-install` or `make test-windows`", name)
	}
	return os.Getenv(name)
}

// try runs a command and returns all its output. It also works while a test cleans up.
func try(command ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Minute)
	defer cancel()
	out, err := exec.CommandContext(ctx, command[0], command[1:]...).CombinedOutput()
	return string(out), err
}

func run(t *testing.T, command ...string) string {
	t.Helper()
	out, err := try(command...)
	if err != nil {
		t.Fatalf("%q: %v\n%s", command, err, out)
	}
	return out
}

func expect(t *testing.T, got string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		if !regexp.MustCompile("(?m)" + pattern).MatchString(got) {
			t.Errorf("got\n%.3000s\nwant %s", got, pattern)
		}
	}
}

func read(t *testing.T, path ...string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(path...))
	check(t, err)
	return string(content)
}

// buildDeb packs the built program, and returns the package's file.
func buildDeb(t *testing.T) string {
	t.Helper()
	dist := t.TempDir()
	run(t, "env", "DIST="+dist, "PROGRAM="+env(t, "PLEIAD"), "PLATFORMS=linux/"+runtime.GOARCH, "FORMATS=deb", root+"/hack/release")
	return filepath.Join(dist, debName)
}

func TestRelease(t *testing.T) {
	dist := env(t, "PLEIAD_RELEASE")
	shared := []string{
		`^-rwxr-xr-x .*root.*/bin/pleiad$`, `^-rw-r--r-- .*/lib/systemd/system/pleiad.service$`, `/lib/sysusers.d/pleiad.conf$`,
		`/share/man/man1/pleiad-server.1.gz$`, `/share/bash-completion/completions/pleiad$`, `/share/zsh/.*/_pleiad$`,
		`/share/pleiad/downloads/` + clientArchive, `/share/doc/pleiad/THIRD-PARTY-LICENSES.txt$`, `^-rw-r--r-- .*/server.yaml$`,
		`/share/doc/pleiad/docs/operate/troubleshooting.md$`, `/share/doc/pleiad/examples/web.yaml$`,
		`/lib/pleiad/modules/sigs.k8s.io/gateway-api@.*httproutes.yaml$`, `/share/doc/pleiad/changelog.gz$`, `/share/doc/pleiad/copyright$`,
	}

	t.Run("deb", func(t *testing.T) {
		deb, tree := filepath.Join(dist, debName), t.TempDir()
		expect(t, run(t, "dpkg-deb", "--contents", deb), shared...)
		run(t, "dpkg-deb", "--raw-extract", deb, tree)
		expect(t, read(t, tree, "DEBIAN/control"), "^Version: "+number+"$", "^Depends: systemd$")
		expect(t, read(t, tree, "DEBIAN/conffiles"), "^/etc/pleiad/server.yaml$", "^/etc/logrotate.d/pleiad$")
		expect(t, run(t, tree+"/usr/lib/pleiad/pleiad-agent", "--version"), "^"+regexp.QuoteMeta(version.Number)+"$")
		expect(t, run(t, "ls", tree+"/usr/lib/pleiad"), "^etcd-backup$", "^flannel-cni$", "^network-policy$", "^pleiad-addons$", "^pleiad-csi$")
		expect(t, run(t, tree+"/usr/lib/pleiad/restic", "version"), `^restic 0\.18\.1 `)
		expect(t, read(t, dist, "man/pleiad-cluster-create.1"), `^\.TP\n\S+--disk-size\S+ GB\nsize of`)
		expect(t, read(t, tree, "DEBIAN/postinst"), "systemd-sysusers")
		expect(t, run(t, tree+"/usr/bin/pleiad", "version"), regexp.QuoteMeta(version.Number))
		expect(t, read(t, tree, "usr/share/doc/pleiad/THIRD-PARTY-LICENSES.txt"), "^# Go$", "^# github.com/spf13/cobra$", "^# preact$", "^# k8s.io/mount-utils$")
		sum, _, _ := strings.Cut(run(t, "sha256sum", filepath.Join(dist, clientArchive)), " ")
		expect(t, read(t, tree, "usr/share/pleiad/downloads/index.json"), `"version": "`+version.Number+`"`, `"sha256": "`+sum)
	})
	t.Run("machine", func(t *testing.T) {
		deb, tree := filepath.Join(dist, strings.Replace(debName, "pleiad", "pleiad-machine", 1)), t.TempDir()
		expect(t, run(t, "dpkg-deb", "--contents", deb), "/system/pleiad-machine.service$", "/system/pleiad-node.service$", "/THIRD-PARTY-LICENSES.txt$")
		run(t, "dpkg-deb", "--raw-extract", deb, tree)
		expect(t, run(t, tree+"/usr/bin/pleiad-machine", "--version"), regexp.QuoteMeta(version.Number))
	})
	t.Run("rpm", func(t *testing.T) {
		found, err := filepath.Glob(filepath.Join(dist, "*.rpm"))
		if len(found) != 1 {
			t.Fatalf("got %v, %v; want one package", found, err)
		}
		rpm := func(args ...string) string {
			return run(t, append([]string{"rpm", "--dbpath", t.TempDir()}, append(args, found[0])...)...)
		}
		expect(t, rpm("--checksig"), "digests OK")
		expect(t, rpm("-qplv"), shared...)
		expect(t, rpm("-qp", "--queryformat", "%{VERSION}\n[%{FILEFLAGS:fflags} %{FILENAMES}\n]"), "^"+number+"$", "^cn /etc/pleiad/server.yaml$")
		expect(t, rpm("-qp", "--scripts"), "^postinstall scriptlet", "^preuninstall scriptlet", "^postuninstall scriptlet")
	})
	t.Run("archives", func(t *testing.T) {
		archive := filepath.Join(dist, fmt.Sprintf("pleiad_%s_linux_%s.tar.gz", number, runtime.GOARCH))
		expect(t, run(t, "tar", "-tvf", archive), shared...)
		expect(t, run(t, "tar", "-xOf", archive, "--wildcards", "*.service"), "^ExecStart=/usr/local/bin/pleiad server$")
		expect(t, run(t, "tar", "-tvf", filepath.Join(dist, clientArchive)), `^-rwxr-xr-x .* pleiad$`, " LICENSE$", " completions/pleiad.ps1$")
	})
	t.Run("provider", func(t *testing.T) {
		stem := filepath.Join(dist, "terraform-provider-pleiad_"+number)
		archive := stem + "_linux_" + runtime.GOARCH + ".zip"
		w := tofutest.New(t, archive)
		w.Write("main.tf", tofutest.Requirement+`resource "pleiad_zone" "east" { name = "east" }`)
		w.Run(0, "init", "pleiad/pleiad "+version.Number)
		w.Run(0, "validate")
		licenses := run(t, "unzip", "-p", archive, "THIRD-PARTY-LICENSES.txt")
		expect(t, licenses, "^# github.com/hashicorp/terraform-plugin-framework$")
		if unwanted := regexp.MustCompile("Business Source|go.etcd.io|govmomi").FindString(licenses + read(t, stem+".cdx.json")); unwanted != "" {
			t.Errorf("got %q among the provider's dependencies, want it absent", unwanted)
		}
	})
	t.Run("SBOM", func(t *testing.T) {
		var sbom struct{ Components []struct{ Purl string } }
		check(t, json.Unmarshal([]byte(read(t, dist, "pleiad_"+number+".cdx.json")), &sbom))
		all := fmt.Sprint(sbom.Components)
		expect(t, all, `pkg:golang/stdlib@1\.`, `pkg:golang/go.etcd.io/etcd/server/v3@v3\.`, `pkg:npm/%40xterm/xterm@\d`)
		if tool := regexp.MustCompile("ginkgo|esbuild|nfpm").FindString(all); tool != "" {
			t.Errorf("the SBOM lists %s, which the program does not contain", tool)
		}
	})
	t.Run("checksums", func(t *testing.T) {
		image := filepath.Join(dist, "node.tar")
		check(t, os.WriteFile(image, []byte("image"), 0o600))
		run(t, "env", "DIST="+dist, root+"/hack/release", "images", image)
		expect(t, run(t, "env", "-C", dist, "sha256sum", "--check", "--strict", "SHA256SUMS"),
			"^node.tar: OK", "deb: OK", "rpm: OK", "cdx.json: OK", "^pleiad_.*tar.gz: OK", "^pleiad-cli_.*: OK")
	})
}
