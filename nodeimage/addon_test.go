package nodeimage

import (
	"archive/tar"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/pleiad/pleiad/nodeimage/internal/upstream"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got error %v, want one with %q", err, want)
	}
}

const webAddOn = "version: v1.0.0\ndescription: A web server\n"

// writeAddOn writes a valid add-on called web, changes some files, and returns its directory.
func writeAddOn(t *testing.T, changes map[string]string) string {
	t.Helper()
	files := map[string]string{
		"addon.yaml": webAddOn, "images.yaml": "images: [{name: web, archive: web.tar}]",
		"manifests/web.yaml": webNamespace, "web.tar": "",
	}
	maps.Copy(files, changes)
	dir := filepath.Join(t.TempDir(), "web")
	check(t, writeFiles(dir, files))
	return dir
}

func TestOwnAddOn(t *testing.T) {
	r, kind, err := findRecipe(Kubernetes, writeAddOn(t, nil)+"/.")
	check(t, err)
	for _, version := range r.versions() {
		rel, err := r.release(version)
		check(t, err)
		m := rel.manifest(kind, "amd64")
		if got := m.AddOns[len(m.AddOns)-1].Name; got != "web" || m.Images["web"] != "pleiad.local/web:node" {
			t.Errorf("%s: got add-on %s with image %q, want web with pleiad.local/web:node", version, got, m.Images["web"])
		}
	}
	root := t.TempDir()
	check(t, r.addOns[len(r.addOns)-1].install(t.Context(), root, modulesFromGo))
	_, err = os.Stat(filepath.Join(root, addOnsPath, "web/manifests/web.yaml"))
	check(t, err)
}

func TestAddOnErrors(t *testing.T) {
	for _, tt := range []struct{ file, content, want string }{
		{"addon.yaml", webAddOn + "requires: [database]", "database"},
		{"images.yaml", "imagse: []", "imagse"},
		{"images.yaml", "images: [{name: coredns, archive: web.tar}]", "image coredns already exists"},
		{"images.yaml", "images: [{name: web, archive: other.tar}]", "other.tar"},
		{"images.yaml", "images: [{name: web, archive: ../web/web.tar}]", "invalid argument"},
		{"images.yaml", "images: [{name: web, archive: web.tar, user: root}]", "complete image"},
		{"images.yaml", "images: [{name: web, files: {web: web}}]", "unknown binary"},
		{"images.yaml", "layers: [{name: busybox}]", "defined twice"},
	} {
		_, _, err := findRecipe(Kubernetes, writeAddOn(t, map[string]string{tt.file: tt.content}))
		wantError(t, err, tt.want)
	}
	_, _, err := findRecipe(Swarm, writeAddOn(t, nil))
	wantError(t, err, "cannot have add-ons")
}

// writeArchives writes an image as docker.tar and oci.tar. Its second layer deletes a file.
func writeArchives(t *testing.T, dir string) {
	image, err := mutate.ConfigFile(empty.Image, &v1.ConfigFile{OS: "linux", Architecture: "amd64", Config: v1.Config{User: "www"}})
	check(t, err)
	for _, content := range []tree{{"kept": {}, "deleted": {}}, {".wh.deleted": {}, "added": {}}} {
		layer, err := writeLayer(content.write, dir)
		check(t, err)
		image, err = mutate.AppendLayers(image, layer)
		check(t, err)
	}
	check(t, tarball.WriteToFile(filepath.Join(dir, "docker.tar"), name.MustParseReference("example.com/web"), image))
	platforms := mutate.AppendManifests(empty.Index,
		mutate.IndexAddendum{Add: empty.Image, Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: "s390x"}}},
		mutate.IndexAddendum{Add: image, Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: "linux", Architecture: "amd64"}}})
	oci, err := layout.Write(t.TempDir(), mutate.AppendManifests(empty.Index, mutate.IndexAddendum{Add: platforms}))
	check(t, err)
	check(t, command{name: "tar", args: []string{"-cf", filepath.Join(dir, "oci.tar"), "."}, dir: string(oci)}.run(t.Context()))
}

func TestImportArchive(t *testing.T) {
	dir := t.TempDir()
	writeArchives(t, dir)
	for _, file := range []string{"docker.tar", "oci.tar"} {
		out, err := layout.Write(t.TempDir(), empty.Index)
		check(t, err)
		img := imageRecipe{Archive: file, folder: os.DirFS(dir)}
		wantError(t, importArchive(t.Context(), out, img, "web", "arm64"), "linux/arm64")
		check(t, importArchive(t.Context(), out, img, "web", "amd64"))
		index, err := out.ImageIndex()
		check(t, err)
		image, err := upstream.ImageFor(index, "amd64")
		check(t, err)
		config, err := image.ConfigFile()
		check(t, err)
		var files []string
		for r := tar.NewReader(mutate.Extract(image)); ; {
			h, err := r.Next()
			if err == io.EOF {
				break
			}
			check(t, err)
			files = append(files, h.Name)
		}
		if layers := len(config.RootFS.DiffIDs); layers != 1 || join(files) != "added kept" || config.Config.User != "www" {
			t.Errorf("%s: got %d layers with %v for user %q, want 1 with [added kept] for www", file, layers, files, config.Config.User)
		}
	}
}

// cachedModule returns a module that needs no download, because the test depends on it.
func cachedModule(t *testing.T) pinnedModule {
	out, err := command{name: "go", args: []string{"list", "-m", "-f", "{{.Path}} {{.Version}} {{.Sum}}", "golang.org/x/sync"}}.output(t.Context())
	check(t, err)
	fields := strings.Fields(out)
	return pinnedModule{fields[0], fields[1], fields[2]}
}

func TestImportManifests(t *testing.T) {
	m, dir := cachedModule(t), t.TempDir()
	check(t, manifestImport{m, "errgroup/*p.go"}.copyTo(t.Context(), dir, modulesFromGo))
	_, err := os.Stat(filepath.Join(dir, "00-errgroup.go"))
	check(t, err)
	wantError(t, manifestImport{m, "*.yaml"}.copyTo(t.Context(), dir, modulesFromGo), "no file")
	m.Sum = "h1:other"
	wantError(t, manifestImport{m, "LICENSE"}.copyTo(t.Context(), dir, modulesFromGo), "checksum")
}

func TestPatches(t *testing.T) {
	m, dir := cachedModule(t), t.TempDir()
	file := m.Module + "/go.mod"
	files := map[string]string{
		"go.mod":   join([]string{"require", m.Module, m.Version}),
		patchedSum: join([]string{m.Module, m.Version, m.Sum}),
		"a.patch":  "--- a/" + file + "\n+++ b/" + file + "\n@@ -1 +1 @@\n-module " + m.Module + "\n+module patched\n",
	}
	check(t, writeModule(t.Context(), dir, files))
	if got, err := os.ReadFile(filepath.Join(dir, "patched", file)); !strings.HasPrefix(string(got), "module patched") {
		t.Errorf("got %q, %v, want the patched go.mod", got, err)
	}
	files["b.patch"] = files["a.patch"]
	wantError(t, writeModule(t.Context(), t.TempDir(), files), "b.patch")
}

// TestNodeSource checks that the embedded source has all packages that its programs import.
func TestNodeSource(t *testing.T) {
	files, err := moduleFiles(nil, ownModule)
	check(t, err)
	dir := t.TempDir()
	check(t, writeModule(t.Context(), dir, files))
	if _, err := (command{name: "go", args: []string{"list", "-deps", "./cmd/..."}, dir: dir}).output(t.Context()); err != nil {
		t.Errorf("add the missing packages to source.go: %v", err)
	}
}

func TestImageWithoutBuiltInAddOns(t *testing.T) {
	r, _, err := findRecipe(Kubernetes, "none", writeAddOn(t, nil))
	check(t, err)
	if len(r.addOns) != 1 {
		t.Errorf("got the add-ons %v, want only the operator's", r.describeAddOns())
	}

	rel, err := r.release("")
	check(t, err)
	if got := join(rel.compilation(FromSource).components); strings.Contains(got, "traefik") || !strings.Contains(got, "coredns") {
		t.Errorf("got the components %s, want those of Kubernetes alone", got)
	}
}
