package nodeimage

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/nodeimage/internal/upstream"
)

// chooseKubernetes returns the release for the options and, unless it is empty, an operator's recipe.
func chooseKubernetes(t *testing.T, o Options, recipe string) (*release, error) {
	t.Helper()
	if recipe != "" {
		o.Recipe = t.TempDir()
		check(t, writeFiles(o.Recipe, map[string]string{"recipe.yaml": recipe}))
	}
	r, _, err := findRecipe(Kubernetes)
	check(t, err)
	return r.chooseRelease(o, runtime.GOARCH)
}

func componentOf(rel *release, name string) component {
	return rel.components[slices.IndexFunc(rel.components, func(c component) bool { return c.Name == name })]
}

func TestUpstreamHasEverythingButOurOwn(t *testing.T) {
	source, err := chooseKubernetes(t, Options{}, "")
	check(t, err)
	if len(source.pulls) > 0 || len(source.compilation(FromSource).components) != len(source.components) {
		t.Errorf("got the images %v and the origins %+v by default, want everything compiled", source.pulls, source.compilation(FromSource))
	}
	rel, err := chooseKubernetes(t, Options{From: FromUpstream}, "")
	check(t, err)
	own := rel.compilation(FromUpstream)
	if got, want := join(own.components), "etcd-backup flannel-cni network-policy pleiad-addons pleiad-csi"; got != want || own.native {
		t.Errorf("got %+v to compile, want %s without a C compiler; a release must have these programs", own, want)
	}
	have := map[string]bool{}
	for i, c := range rel.components {
		for _, name := range c.binaryNames() {
			have[name] = true
		}
		for _, bin := range source.components[i].Binaries {
			if bin.Node != "" && !have[bin.Name] {
				t.Errorf("got no file for %s", bin.Node)
			}
		}
	}
	pulled := 0
	for _, img := range rel.recipe.Images {
		if rel.pulls[img.Name] != "" {
			pulled++
			continue
		}
		for _, name := range img.Files {
			if !have[name] {
				t.Errorf("image %s: got neither a reference nor the binary %s", img.Name, name)
			}
		}
	}
	if pulled != len(rel.pulls) {
		t.Errorf("got references for %d images, of which the recipe has %d", len(rel.pulls), pulled)
	}

	sidecars := componentOf(rel, "csi-sidecars")
	mod, err := fs.ReadFile(sidecars.folder, "modules/csi-sidecars/module.mod")
	check(t, err)
	for image := range rel.recipe.separateImages() {
		_, tag, _ := strings.Cut(rel.pulls[image], ":")
		project := strings.NewReplacer("csi-", "external-", "snapshot-controller", "external-snapshotter").Replace(image)
		if module := "github.com/kubernetes-csi/" + project + "/" + strings.Split(tag, ".")[0]; !requiresExactly(string(mod), module, tag) {
			t.Errorf("got %s %s in upstream.yaml, want the version in module.mod", image, tag)
		}
	}
}

func TestAnyPatchOfKubernetes(t *testing.T) {
	for version, module := range map[string]string{
		"v1.37.3": "v1.37", "v1.37.0": "v1.37", "v1.36.8": "v1.36", "v1.35.12": "v1.36", "v1.38.0-rc.1": "v1.37",
	} {
		rel, err := chooseKubernetes(t, Options{Version: version, From: FromUpstream}, "")
		check(t, err)
		m, c := rel.manifest(Kubernetes, "amd64"), componentOf(rel, "kubernetes")
		got := []string{m.Version, m.Components["kubernetes"], m.Images["kube-scheduler"], m.Images["kube-proxy"], rel.pulls["kube-proxy"], c.downloads[0].Checksums, c.Module}
		want := []string{
			version, version, "pleiad.local/kube-scheduler:" + version, "pleiad.local/kube-proxy:node", "registry.k8s.io/kube-proxy:" + version,
			"dl.k8s.io/release/" + version + "/bin/linux/" + runtime.GOARCH + "/kubeadm.sha256", "kubernetes-" + module,
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		if got, want := len(rel.warnings()) > 0, strings.HasPrefix(version, "v1.38"); got != want {
			t.Errorf("%s: got the warnings %q", version, rel.warnings())
		}
		if m, err := Manifest(Kubernetes, version); err != nil || m.Version != version {
			t.Errorf("got %s and %v for a template, want %s", m.Version, err, version)
		}
	}
}

func TestOverrides(t *testing.T) {
	rel, err := chooseKubernetes(t, Options{}, `
version: 1.36.8
sources:
  - {name: runc, version: 1.5.4}
  - {name: traefik, version: v3.7.99}
  - {name: flannel, version: v0.28.4}
  - {name: csi-attacher, version: v4.13.9}`)
	check(t, err)
	if c := componentOf(rel, "runc"); c.origin != compiled || c.Version != "v1.5.4" || c.pinned == "" {
		t.Errorf("got %+v, want runc compiled in v1.5.4", c)
	}
	// Our patches must not have to apply to another version.
	const want = "map[csi-attacher:registry.k8s.io/sig-storage/csi-attacher:v4.13.9 traefik:docker.io/library/traefik:v3.7.99]"
	if got := fmt.Sprint(rel.pulls); got != want || slices.Contains(rel.compilation(FromSource).components, "traefik") {
		t.Errorf("got the images %s and the compiled %q, want %s", got, rel.compilation(FromSource).components, want)
	}
	if m := rel.manifest(Kubernetes, "amd64"); m.Version != "v1.36.8" || m.Components["runc"] != "v1.5.4" || rel.additions != nil {
		t.Errorf("got %s with %v and the additions %v, want only other versions", m.Version, m.Components, rel.additions)
	}
}

func TestBadChoicesOfSoftware(t *testing.T) {
	for _, tt := range []struct {
		o            Options
		recipe, want string
	}{
		{o: Options{Version: "v1.37"}, want: "name a patch release, such as v1.37."},
		{o: Options{Version: "v1.34.3"}, want: "from v1.35.0 on"},
		{o: Options{Version: "v2.0.0"}, want: "from v1.35.0 on"},
		{o: Options{Recipe: "/absent"}, want: "/absent does not exist"},
		{o: Options{Recipe: t.TempDir()}, want: "has no recipe.yaml"},
		{o: Options{Sources: []string{"runc=apt:runc"}}, want: "--source runc: the image has its own runc"},
		{o: Options{Sources: []string{"crun=/bin/true"}}, want: "no such source, available: cni-plugins, containerd"},
		{o: Options{Sources: []string{"csi-resizer=/bin/true"}}, want: "give only its version"},
		{recipe: "packages: [containerd]", want: "recipe.yaml:1: packages.0: the image has its own containerd"},
		{o: Options{Suite: "sid"}, want: `--suite: "sid" is not one of bookworm, trixie`},
		{recipe: "otherSuites: [{suite: bookworm}]", want: "recipe.yaml:1: otherSuites: only the folder of a kind has this key"},
		{recipe: "sources:\n- {name: containred, version: v2.4.3}", want: "recipe.yaml:2: sources.0.name: a source with only a version must name a component"},
		{recipe: "sources:\n- {name: pleiad-csi, version: v2.0.0}", want: "must name a component"},
		{recipe: "sources:\n- {name: runc, version: latest}", want: `sources.0.version: got "latest", want a version such as`},
		{recipe: "sources:\n- {name: runc}", want: "changes nothing"},
		{recipe: "sources:\n- {name: runc, version: v1.5.4, install: /bin/runc}", want: "sources.0.install: the programs of runc have their own places"},
		{recipe: "sources:\n- {name: runc, url: https://files.example/runc}", want: "sources.0.sha256"},
		{recipe: "sources:\n- {name: kubernetes, version: v1.37.3}", want: "use the recipe's own key version"},
		{recipe: "sources:\n- {name: agent, hint: Ask the vendor., install: /bin/agent}", want: "pass --source agent=FILE"},
	} {
		_, err := chooseKubernetes(t, tt.o, tt.recipe)
		wantError(t, err, tt.want)
	}
	_, err := Build(t.Context(), Options{From: "binary"})
	wantError(t, err, "--from: \"binary\" is not one of source, upstream")
	_, err = Build(t.Context(), Options{UpstreamMirrors: []string{"k8s.io=https://mirror.example"}})
	wantError(t, err, "--upstream-mirror: the host \"k8s.io\" is not one of dl.k8s.io, docker.io")
}

// fetchRunc returns the content of the program runc for a recipe, with the files of a mirror.
func fetchRunc(t *testing.T, o Options, recipe string, mirror map[string]string) (string, error) {
	t.Helper()
	rel, err := chooseKubernetes(t, o, recipe)
	check(t, err)
	dir := t.TempDir()
	check(t, writeFiles(dir, mirror))
	b := &builder{arch: runtime.GOARCH, cache: testCache(t), report: &reporter{}, release: rel, store: upstream.Store{Dir: t.TempDir()}}
	b.store.Mirrors, err = upstream.ParseMirrors([]string{dir}, nil)
	check(t, err)
	e, err := fetcherOf(b).component(t.Context(), componentOf(rel, "runc"))
	if err != nil {
		return "", err
	}
	content, err := os.ReadFile(e.path("runc"))
	return string(content), err
}

func TestFetchComponent(t *testing.T) {
	content, err := os.ReadFile("/bin/true")
	check(t, err)
	program := string(content)
	published := func(content string) map[string]string {
		const dir = "github.com/opencontainers/runc/releases/download/v1.5.4"
		name := "runc." + runtime.GOARCH
		return map[string]string{path.Join(dir, name): content, path.Join(dir, "runc.sha256sum"): fmt.Sprintf("%x  %s\n", sha256.Sum256([]byte(content)), name)}
	}
	const newer = "sources: [{name: runc, version: v1.5.4}]"
	fromUpstream := Options{From: FromUpstream}
	if got, err := fetchRunc(t, fromUpstream, newer, published(program)); got != program {
		t.Errorf("got %d bytes and %v from the mirror, want its program", len(got), err)
	}
	if got, err := fetchRunc(t, Options{Sources: []string{"runc=/bin/true"}}, "", nil); got != program {
		t.Errorf("got %d bytes and %v from a source, want its program", len(got), err)
	}
	_, err = fetchRunc(t, fromUpstream, "sources: [{name: runc, version: v1.5.99}]", published(program))
	wantError(t, err, "v1.5.99/runc.sha256sum does not exist")
	_, err = fetchRunc(t, fromUpstream, newer, published("<html>Sign in</html>"))
	wantError(t, err, "runc is not a program; want the release of runc for linux/")
}

func TestPackagedProgramsNeedNoGo(t *testing.T) {
	rel, err := chooseKubernetes(t, Options{From: FromUpstream}, "")
	check(t, err)
	own := rel.compilation(FromUpstream)
	wantError(t, checkTools(own, nil, ""), "to build parts such as etcd-backup; or run the pleiad of a release's package")
	dir := t.TempDir()
	for _, name := range own.components {
		check(t, os.WriteFile(filepath.Join(dir, name), []byte(name), 0o755))
	}
	rel.usePackage(dir)
	wantError(t, checkTools(rel.compilation(FromUpstream), nil, ""), "to build parts such as the add-on ingress")
	for _, a := range rel.recipe.addOns {
		for _, imp := range a.Imports {
			check(t, writeAt(filepath.Join(dir, imp.packagedPath()), strings.Replace(imp.Files, "*", "a", 1), nil, 0o644))
			check(t, imp.copyTo(t.Context(), t.TempDir(), rel.modules))
		}
	}
	if left := rel.compilation(FromUpstream); len(left.components)+len(left.addOns) > 0 {
		t.Errorf("got %+v, want nothing that needs Go", left)
	}
}

func TestAdditionsAreInTheDebianPackage(t *testing.T) {
	recipe := t.TempDir()
	check(t, writeFiles(recipe, map[string]string{
		"company.yaml":          "packages: [open-iscsi]\nunits: [iscsid.service]\nusers: [scanner]",
		"files/etc/company.cnf": "a=1\r\n",
	}))
	dir := t.TempDir()
	b := &builder{arch: "amd64", cache: testCache(t), report: &reporter{}, agentFile: os.DevNull, options: Options{Kind: Kubernetes, Output: filepath.Join(dir, "node.deb")}}
	var err error
	b.release, err = chooseKubernetes(t, Options{Recipe: filepath.Join(recipe, "company.yaml")}, "")
	check(t, err)
	b.extension, err = extensionOf(t.Context(), b)
	check(t, err)
	node := entry{dir: dir}
	b.extension.system.entry = node
	copied, err := b.debContent()
	check(t, err)
	for _, name := range append(copied, "var/lib/dpkg/info/format") {
		check(t, writeAt(node.path("rootfs"), name, nil, 0o644))
	}
	_, err = b.writeDeb(t.Context(), node)
	check(t, err)
	tree := filepath.Join(dir, "tree")
	check(t, command{name: "dpkg-deb", args: []string{"--raw-extract", b.options.Output, tree}}.run(t.Context()))
	for _, want := range [][2]string{
		{"etc/company.cnf", "a=1\n"}, {"DEBIAN/control", ", open-iscsi\n"}, {"DEBIAN/postinst", " iscsid.service"}, {"DEBIAN/postinst", "'user' 'scanner'"},
	} {
		if got, err := os.ReadFile(filepath.Join(tree, want[0])); !strings.Contains(string(got), want[1]) {
			t.Errorf("%s: got %q and %v, want %q in it", want[0], got, err, want[1])
		}
	}
}
