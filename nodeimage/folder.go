package nodeimage

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"go.yaml.in/yaml/v3"

	"github.com/pleiad/pleiad/internal/base/vocabulary"
	"github.com/pleiad/pleiad/internal/input/folderfile"
	"github.com/pleiad/pleiad/internal/kind/declared"
	"github.com/pleiad/pleiad/kinds"
	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/internal/kindrecipe"
)

// maxDefinitionSize leaves room in the manifest for the components and payloads.
const maxDefinitionSize = archive.MaxManifestSize - 32<<10

// basePackages are what Pleiad and the scripts of all kinds can rely on. The images of all folders
// share one Debian base with them.
var basePackages = []string{
	"ca-certificates", "conntrack", "curl", "dbus", "dnsmasq-base", "e2fsprogs", "ethtool", "iproute2", "iptables", "jq", "keepalived", "kmod",
	"mount", "netbase", "nftables", "openssl", "passwd", "procps", "systemd-resolved", "systemd-sysv", "udev", "util-linux",
}

// kindFolder is the validated folder of a kind. An operator's additions to Kubernetes are one
// without a kind and a definition.
type kindFolder struct {
	*kindrecipe.Recipe
	kind        *declared.Kind
	clusterType string
	definition  map[string]string
	// components are the versions of the software. The build adds those that the recipe does not state.
	components map[string]string
}

// CheckFolder validates the definition and the recipe in a kind's folder, and the checksums of its
// files. It needs neither root nor a network. Each line of the error starts with a file and a line.
func CheckFolder(dir string) error {
	folder, err := openFolder(dir)
	if err != nil {
		return err
	}
	_, err = kindrecipe.Check(folder)
	return errors.Join(new(kindFolder).loadDefinition(folder), err)
}

// shippedKinds returns the types of the kinds that are folders.
func shippedKinds() []string {
	files, _ := fs.Glob(kinds.Shipped, "*/"+kindrecipe.FileName) // the pattern is valid
	types := make([]string, len(files))
	for i, name := range files {
		types[i] = strings.ToUpper(path.Dir(name))
	}
	return types
}

// findFolder returns the folder of a kind that ships with Pleiad, or else the directory of that name.
func findFolder(kind string) (fs.FS, error) {
	if slices.Contains(Kinds, strings.ToUpper(kind)) {
		return kinds.Folder(kind), nil
	}
	if _, err := os.Stat(kind); err != nil && !strings.Contains(kind, "/") {
		if meant, found := vocabulary.Type(kind, Kinds); found {
			return nil, fmt.Errorf("unknown node image kind %q; did you mean %s?", kind, strings.ToLower(meant))
		}
		return nil, fmt.Errorf("unknown node image kind %q, available: %s, or the path of a kind's folder", strings.ToUpper(kind), strings.Join(Kinds, ", "))
	}
	return openFolder(kind)
}

func openFolder(dir string) (fs.FS, error) {
	folder := os.DirFS(dir)
	switch _, err := folderfile.Find(folder, "kind.yaml"); {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, syscall.ENOTDIR):
		return nil, fmt.Errorf("%s is not a folder with a kind.yaml; \"pleiad kind init\" writes one", dir)
	case errors.Is(err, fs.ErrPermission):
		return nil, fmt.Errorf("%s: %w", dir, err)
	case err != nil:
		return nil, err
	}
	return folder, nil
}

// loadFolder reports the mistakes of the definition and of the recipe together.
func loadFolder(folder fs.FS) (*kindFolder, error) {
	f := &kindFolder{components: map[string]string{}}
	var recipeErr error
	f.Recipe, recipeErr = kindrecipe.Load(folder)
	if err := errors.Join(f.loadDefinition(folder), recipeErr); err != nil {
		return nil, err
	}
	return f, nil
}

func (f *kindFolder) loadDefinition(folder fs.FS) (err error) {
	if f.definition, err = kinds.Definition(folder); err != nil {
		return err
	}
	if f.kind, err = kinds.Load(folder); err != nil {
		return err
	}
	if f.clusterType = string(f.kind.Type()); f.clusterType == Kubernetes || f.clusterType == archive.Plain {
		var keys struct{ Type yaml.Node }
		_ = yaml.Unmarshal([]byte(f.definition["kind.yaml"]), &keys) // Load has read the file
		return fmt.Errorf("kind.yaml:%d: type: Pleiad uses the name %s itself; choose another", keys.Type.Line, f.clusterType)
	}
	encoded, err := json.Marshal(f.definition)
	if err != nil {
		return err
	}
	if len(encoded) > maxDefinitionSize {
		return fmt.Errorf("kind.yaml:1: with its scripts and templates, the kind has %d bytes as JSON, limit is %d; move large files to files/",
			len(encoded), maxDefinitionSize)
	}
	return nil
}

// recipe returns the parts of the folder that all kinds of recipes have.
func (f *kindFolder) recipe(common fs.FS) *recipe {
	var releases []releaseEntry
	for _, version := range f.Versions() {
		releases = append(releases, releaseEntry{Version: version})
	}
	return &recipe{
		Base:        baseRecipe{Suite: f.Suite, Packages: basePackages},
		Units:       append(slices.Clone(f.Units), "pleiad-agent.service"),
		Disabled:    []string{"keepalived.service", "nftables.service"},
		Directories: []string{"etc/keepalived"},
		Releases:    releases,
		common:      common,
		folder:      f,
	}
}

// suiteWarnings tells the author of a recipe without a suite how to leave Debian 12.
func (f *kindFolder) suiteWarnings() []string {
	if !f.SuiteImplied {
		return nil
	}
	return []string{fmt.Sprintf(`%s names no suite, so the image is based on Debian 12, which is past its regular support; add "suite: %s" for Debian 13`,
		kindrecipe.FileName, kindrecipe.Debian13)}
}

// describe adds the definition and the versions of the software to a manifest.
func (f *kindFolder) describe(m *archive.Manifest) {
	m.Definition = maps.Clone(f.definition)
	declared.Stamp(m.Definition)
	image := map[string]string{"customize": f.Script}
	maps.Copy(image, f.Files)
	declared.StampFiles(m.Definition, image)
	f.describeSoftware(m.Components)
}

func (f *kindFolder) describeSoftware(versions map[string]string) {
	for _, p := range f.Packages {
		if p.Version != "" {
			versions[p.Component] = p.Version
		}
	}
	for _, s := range f.Sources {
		if s.Version != "" {
			versions[s.Name] = s.Version
		}
	}
	maps.Copy(versions, f.components)
}

// nodeFiles returns the files that all nodes have, replaced or joined by the folder's own.
func (f *kindFolder) nodeFiles(common fs.FS) (map[string]string, error) {
	shared, err := fs.Sub(embedded, "folder")
	if err != nil {
		return nil, err
	}
	files, err := recipeFiles(common, shared)
	if err != nil {
		return nil, err
	}
	maps.Copy(files, f.Files)
	return files, nil
}

// packagedRelease returns the release of a Debian package that was built earlier. If the recipe has
// sources, the operator may have replaced them, and only the image's version is known.
func (r *recipe) packagedRelease(version string) (*release, error) {
	f := r.folder
	if f == nil {
		return r.release(version)
	}
	if err := f.ChooseSuite("", version); err != nil {
		return nil, err
	}
	if len(f.Sources) == 0 && f.VersionFrom == "" || cmp.Or(version, f.Version) == f.Version {
		return r.release(version)
	}
	f.Sources = nil
	return &release{recipe: r, version: version}, f.SetVersion(version)
}
