package nodeimage

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/kinds"
)

// writeFolder writes Swarm's folder as the kind OWN, with changed files.
func writeFolder(t *testing.T, changes map[string]string) string {
	t.Helper()
	files, err := kinds.Definition(kinds.Folder(Swarm))
	check(t, err)
	files["kind.yaml"] = strings.Replace(files["kind.yaml"], "type: SWARM", "type: OWN", 1)
	files["recipe.yaml"] = "version: v1.0.0\n"
	maps.Copy(files, changes)
	dir := filepath.Join(t.TempDir(), "my kind")
	check(t, writeFiles(dir, files))
	return dir
}

func TestManifestCarriesTheKind(t *testing.T) {
	dir := writeFolder(t, map[string]string{"recipe.yaml": "version: v1.0.0\nsuite: trixie\npackages: [runc=1.1]\nsources: [{name: db, version: '1', hint: ask}]"})
	check(t, CheckFolder(dir))
	want, err := kinds.Definition(os.DirFS(dir))
	check(t, err)
	for version, components := range map[string]map[string]string{"v1.0.0": {"db": "1", "runc": "1.1"}, "v2.0.0": {"runc": "1.1"}} {
		m, err := Manifest(dir, version)
		check(t, err)
		declared.Stamp(want)
		declared.StampFiles(want, map[string]string{"customize": ""})
		if m.Kind != "OWN" || m.Version != version || !maps.Equal(m.Definition, want) || !maps.Equal(m.Components, components) {
			t.Errorf("got %s %s with %v and %d files, want OWN %s with %v and %d", m.Kind, m.Version, m.Components, len(m.Definition), version, components, len(want))
		}
	}
}

// A mend must not reach a folder in which an operator has changed anything that runs on the nodes.
func TestDefinitionDiffersWithTheImagesFiles(t *testing.T) {
	digests := map[string]bool{}
	for _, changes := range []map[string]string{
		nil, {"files/etc/own": "a"}, {"files/etc/own": "b"}, {"recipe.yaml": "version: v1.0.0\ncustomize: own.sh", "own.sh": "true"},
	} {
		m, err := Manifest(writeFolder(t, changes), "")
		check(t, err)
		if digest := declared.Digest(m.Definition); digests[digest] {
			t.Errorf("with %v: got the digest of another folder, want a new one", changes)
		} else {
			digests[digest] = true
		}
	}
}

func TestBuildRefusesAFolderFirst(t *testing.T) {
	broken := writeFolder(t, map[string]string{"templates/join.json": "{\n{{.Nothing}}", "recipe.yaml": "version: 1"})
	swarm, err := kinds.Shipped.ReadFile("swarm/kind.yaml")
	check(t, err)
	reserved := strings.Replace(string(swarm), "type: SWARM", "type: PLAIN", 1)
	cache := t.TempDir()
	for want, o := range map[string]Options{
		"templates/join.json:2:":           {Kind: broken},
		"recipe.yaml:1: version:":          {Kind: broken},
		"is not a folder with a kind":      {Kind: t.TempDir()},
		"type: Pleiad uses the name PLAIN": {Kind: writeFolder(t, map[string]string{"kind.yaml": reserved})},
		"available: KUBERNETES, ":          {Kind: "mainframe"},
		`unknown version "v1.0.0"`:         {Kind: "swarm", Version: "v1.0.0"},
		"--source db: the recipe has no":   {Kind: "swarm", Sources: []string{"db=file"}},
		"are only for KUBERNETES":          {Kind: "swarm", From: FromUpstream},
	} {
		o.CacheDir = cache
		_, err := Build(t.Context(), o)
		wantError(t, err, want)
	}
	wantError(t, CheckFolder(broken), "templates/join.json:2:")
	if left, _ := os.ReadDir(cache); len(left) > 0 {
		t.Errorf("got %v in the cache, want no stage started", left)
	}
}

func TestWrongChecksumStopsTheBuildAtItsStart(t *testing.T) {
	url, _ := serveRepository(t)
	dir := writeFolder(t, map[string]string{
		"recipe.yaml": fmt.Sprintf("version: v1.0.0\nsources:\n- name: db\n  url: %s/db_1.0-1.deb\n  sha256: %s", url, strings.Repeat("a", 64)),
	})
	var steps []string
	b := newFolderBuilder(t, dir)
	b.report.listen = func(e Event) { steps = append(steps, e.Step) }
	_, err := b.build(t.Context())
	wantError(t, err, "recipe.yaml:5: sources.0.sha256: "+url+"/db_1.0-1.deb has the SHA-256")
	if got := slices.Compact(steps); !slices.Equal(got, []string{"source db"}) {
		t.Errorf("got the steps %q, want only the source's", got)
	}
}

// newFolderBuilder returns a builder that does not need root for its first stages.
func newFolderBuilder(t *testing.T, dir string) folderBuilder {
	t.Helper()
	r, kind, err := findRecipe(dir)
	check(t, err)
	work := t.TempDir()
	b := &builder{
		arch: "amd64", cache: testCache(t), report: &reporter{}, agentFile: os.DevNull,
		options: Options{Kind: kind, CacheDir: work, Output: filepath.Join(work, "output")},
	}
	b.release, err = r.chooseRelease(b.options, b.arch)
	check(t, err)
	return folderBuilder{b, r.folder}
}

// writeSoftware writes a folder whose recipe has a package from serveRepository, and sources of its own.
func writeSoftware(t *testing.T) string {
	t.Helper()
	dir := writeFolder(t, map[string]string{
		"tool":         "#!/bin/sh\n",
		"setup.sh":     "rm /var/lib/db-secret\r\nip route >/etc/routes\r\n",
		"files/etc/db": "own",
	})
	buildDeb(t, dir, "plugin", "3.0", "libdb")
	debSum, err := fileSum(filepath.Join(dir, "plugin_3.0.deb"))
	check(t, err)
	toolSum, err := fileSum(filepath.Join(dir, "tool"))
	check(t, err)
	check(t, writeFiles(dir, map[string]string{"recipe.yaml": fmt.Sprintf(`version: v1.0.0
packages: [db=1.0]
sources:
  - {name: plugin, file: plugin_3.0.deb, sha256: %s}
  - {name: tool, version: "4", file: tool, sha256: %s, install: /bin/tool}
users: [db]
directories: {/srv/db's data: db}
customize: setup.sh
`, debSum, toolSum)}))
	return dir
}

func TestFolderDeb(t *testing.T) {
	b := newFolderBuilder(t, writeSoftware(t))
	var sources []software
	for _, s := range b.folder.Sources {
		sw, err := b.software(t.Context(), s)
		check(t, err)
		sources = append(sources, sw)
	}
	system := installed{Disabled: []string{"db.service"}, entry: entry{dir: t.TempDir()}}
	check(t, writeFiles(system.entry.path("rootfs/var/lib/dpkg/info"), map[string]string{"db:amd64.list": "/etc\n/etc/db\n", "other.list": "/etc\n"}))
	res, err := b.packDeb(t.Context(), func(root string) error { return b.fillFolderDeb(root, system, sources) })
	check(t, err)
	files, err := command{name: "dpkg-deb", args: []string{"--contents", res.Path}}.output(t.Context())
	check(t, err)
	control, err := command{name: "dpkg-deb", args: []string{"--info", res.Path, "control", "postinst"}}.output(t.Context())
	check(t, err)
	for _, want := range []string{
		"./bin/tool", "./etc/db", "./" + agentPath, "Package: pleiad-node-own", ", db, plugin\n", "Replaces: db\n",
		"systemctl stop db.service", `'directory' '/srv/db'\''s data' 'db'`, "'/" + debScripts + "/customize'",
	} {
		if !strings.Contains(files+control, want) {
			t.Errorf("the package does not contain %q:\n%s\n%s", want, files, control)
		}
	}
}

// TestBuildFolder builds a real image, and takes minutes unless the cache has the Debian base.
func TestBuildFolder(t *testing.T) {
	cache := os.Getenv("PLEIAD_IMAGE_CACHE")
	if cache == "" {
		t.Skip("make test-kind-image runs this test")
	}
	url, keys := serveRepository(t)
	dir := writeSoftware(t)
	check(t, os.CopyFS(dir, keys))
	const spec = "{type: OWN, endpoint: {scheme: tcp, port: 1}, roles: [{name: db, group: controlPlane, ports: [1], services: [db], ready: tool}]}"
	check(t, writeAt(dir, "kind.yaml", []byte(spec), 0o644)) // the image has no Docker
	recipe, err := os.ReadFile(filepath.Join(dir, "recipe.yaml"))
	check(t, err)
	check(t, writeAt(dir, "recipe.yaml", append(recipe, "\nnotice: read the licence\n"...), 0o644))
	t.Cleanup(func() { check(t, removeTree(filepath.Join(cache, "kinds", "own"))) })
	o := Options{Kind: dir, CacheDir: cache, Output: filepath.Join(t.TempDir(), "own.tar"), Repositories: []string{url + " signed key=" + dir + "/acme.asc"}}
	build := func() (res Result, built []string) {
		o.Progress = func(e Event) {
			if e.State == Done && e.Step != "repository" && e.Step != "cache" {
				built = append(built, e.Step)
			}
		}
		res, err := Build(t.Context(), o)
		check(t, err)
		return res, built
	}
	res, _ := build()
	if got := strings.Join(res.Warnings, "\n"); !strings.HasSuffix(got, "read the licence") {
		t.Errorf("got the warnings %q, want the recipe's notice", got)
	}
	if want := map[string]string{"debian": "bookworm", "db": "1.0", "plugin": "3.0", "tool": "4"}; !maps.Equal(res.Manifest.Components, want) {
		t.Errorf("got the components %v, want %v", res.Manifest.Components, want)
	}
	roots, err := filepath.Glob(filepath.Join(cache, "kinds/own/node-v1.0.0/*/rootfs"))
	check(t, err)
	for script, want := range map[string]string{
		"tool && cat /etc/db":                                 "own",
		"stat -c %U:%G /srv/db*":                              "db:db",
		"systemctl is-enabled db pleiad-agent":                "disabled\nenabled",
		"cat /var/lib/db-may-start":                           "101",
		"wc -l </etc/routes":                                  "0",
		"ls -d /var/lib/db-secret /usr/sbin/policy-rc.d /etc": "/etc",
	} {
		if got, err := (command{name: "chroot", args: []string{roots[0], "sh", "-c", script}}).output(t.Context()); got != want {
			t.Errorf("%s: got %q, %v; want %q", script, got, err, want)
		}
	}
	for file, want := range map[string]string{"scripts/new.sh": "archive", "files/etc/new": "node lxd sbom archive"} {
		check(t, writeAt(dir, file, []byte("#!/bin/sh\n"), 0o644))
		if _, built := build(); join(built) != want {
			t.Errorf("after a change of %s: got the stages %q, want %s", file, built, want)
		}
	}
}
