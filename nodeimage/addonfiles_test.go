package nodeimage

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/text/encoding/unicode"

	"github.com/pleiad/pleiad/kinds"
)

const webNamespace = "apiVersion: v1\nkind: Namespace\nmetadata: {name: web}\n"

// savedByPowerShell returns a text in UTF-16 with CRLF.
func savedByPowerShell(text string) string {
	encoded, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(strings.ReplaceAll(text, "\n", "\r\n"))
	return encoded
}

func TestAddOnHoweverItWasSaved(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "web")
	check(t, writeFiles(dir, map[string]string{
		"addon.yml":           savedByPowerShell("version: 1.10\ndescription: >\n  A web\n  server\n"),
		"Images.YML":          savedByPowerShell("images: [{name: web, archive: web.tar}]\n"),
		"manifests/a.yml":     savedByPowerShell(webNamespace),
		"manifests/._a.yml":   "\x00\x05\x16\x07",
		"manifests/Thumbs.db": "\xd0\xcf",
		"manifests/a.yml.bak": "x",
		"values.yaml":         "replicas: 2",
		"web.tar":             "",
	}))
	r, _, err := findRecipe(Kubernetes, dir)
	if err != nil {
		t.Fatal(err)
	}
	got := r.addOns[len(r.addOns)-1]
	if want := map[string]string{"manifests/a.yml": webNamespace}; !maps.Equal(got.Manifests, want) {
		t.Errorf("got manifests %q, want %q", got.Manifests, want)
	}
	if d, image := got.Description, r.Images[len(r.Images)-1].Name; d.Version != "1.10" || d.Description != "A web server" || image != "web" {
		t.Errorf("got %+v with image %s, want version 1.10, one line and image web", d, image)
	}
}

func TestAddOnRecipeKeepsText(t *testing.T) {
	got, err := readAddOnRecipe(fstest.MapFS{"images.yaml": {Data: []byte(`
images: [{name: web, user: 0123, cmd: [--ratio, 1.10, --tls, on]}]
manifests: [{module: example.com/web, version: v1.0.0, files: "*.yaml"}]`)}})
	check(t, err)
	if image, want := got.Images[0], []string{"--ratio", "1.10", "--tls", "on"}; image.User != "0123" || !slices.Equal(image.Cmd, want) {
		t.Errorf("got user %s and %q, want 0123 and %q", image.User, image.Cmd, want)
	}
	if got := got.Manifests[0].Module; got != "example.com/web" {
		t.Errorf("got module %q, want example.com/web", got)
	}
	if _, err := readAddOnRecipe(fstest.MapFS{"images.yaml": {Data: []byte("# none yet\n")}}); err != nil {
		t.Errorf("got %v for a file with only a comment, want no error", err)
	}
}

func TestAddOnMistakesStopTheBuild(t *testing.T) {
	for _, tt := range []struct{ file, content, want string }{
		{"manifests/a.yaml.txt", webNamespace, "a.yaml.txt would be ignored"},
		{"manifests/a.tmpl", webNamespace, "a.tmpl would be ignored"},
		{"deployment.yaml", webNamespace, "move it to manifests/"},
		{"image.yaml", "images: []", "rename it to images.yaml"},
		{"addon.yml", webAddOn, "also has addon.yml"},
		{"images.yaml", "images: []\n---\nlayers: []", "second document"},
		{"manifests/web.yaml", "# nothing yet", "no Kubernetes object"},
		{"manifests/web.yaml", "kind: Namespace", "metadata.name are required"},
		{"manifests/web.yaml", webNamespace + webNamespace, "already defined"},
		{"manifests/web.yaml", webNamespace + "# caf\xe9", "line 4 is not valid UTF-8"},
		{"manifests/web.yaml", "metadata: {labels: {version: 1}}", "put it in quotes"},
		{"manifests/web.yaml", "[a]", "want an object"},
		{"manifests/a.yaml.tmpl", "{{if}}", "a.yaml.tmpl:1"},
		{"manifests/a.yaml.tmpl", "{{.Values.typo}}", "typo"},
	} {
		_, _, err := findRecipe(Kubernetes, writeAddOn(t, map[string]string{tt.file: tt.content}))
		wantError(t, err, tt.want)
	}
}

// The manifests are part of a cache key, and of what running clusters have.
func TestBuiltInManifestsAreUnchanged(t *testing.T) {
	r, _, err := findRecipe(Kubernetes)
	check(t, err)
	for _, a := range r.addOns {
		want, err := readFiles(os.DirFS("kubernetes/addons/"+a.Description.Name), "manifests")
		if err != nil || !maps.Equal(a.Manifests, want) {
			t.Errorf("%s: got other manifests than its folder has (%v), want the same bytes", a.Description.Name, err)
		}
	}
}

func TestKindsHoweverTheyWereSaved(t *testing.T) {
	const binaryFile = "\xff\xfe\x01\x02\r\n\x00\x01"
	for _, kind := range shippedKinds() {
		files, err := readFiles(kinds.Folder(kind), ".")
		check(t, err)
		files["files/etc/keystore"] = binaryFile
		clean, saved := fstest.MapFS{}, fstest.MapFS{}
		for name, content := range files {
			clean[name] = &fstest.MapFile{Data: []byte(content)}
			if isText := !strings.HasPrefix(name, "files/") || strings.HasPrefix(content, "#!") || strings.Contains(name, "/systemd/"); isText {
				content = savedByPowerShell(content)
			}
			if name == "kind.yaml" || name == "recipe.yaml" {
				name = strings.Replace(name, ".yaml", ".yml", 1)
			}
			saved[name] = &fstest.MapFile{Data: []byte(content)}
			for _, litter := range []string{name + "~", filepath.Join(filepath.Dir(name), "Thumbs.db"), filepath.Join(filepath.Dir(name), "._x")} {
				saved[litter] = &fstest.MapFile{Data: []byte("\x00\xff")}
			}
		}
		load := func(folder fs.FS) *kindFolder {
			f, err := loadFolder(folder)
			if err != nil {
				t.Fatalf("%s: %v", kind, err)
			}
			return f
		}
		got, want := load(saved), load(clean)
		if !maps.Equal(got.definition, want.definition) || !maps.Equal(got.Files, want.Files) || got.Script != want.Script {
			t.Errorf("%s: got other files from the folder of Windows, want those of the clean one", kind)
		}
		for name, content := range want.Files {
			if content != files["files/"+name] {
				t.Errorf("%s: got a changed %s, want its bytes", kind, name)
			}
		}

		supplied, err := os.ReadFile("../kinds/retry.sh")
		check(t, err)
		files["scripts/pleiad/retry.sh"] = string(supplied)

		for name, content := range want.definition {
			if content != files[name] {
				t.Errorf("%s: got a changed %s, want its bytes", kind, name)
			}
		}
	}
}
