package nodeimage

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/pleiad/pleiad/nodeimage/archive"
	"github.com/pleiad/pleiad/nodeimage/internal/kindrecipe"
)

// recipe is the content of a versions.yaml. The comments there explain the fields.
type recipe struct {
	Format      int            `json:"format"`
	Base        baseRecipe     `json:"base"`
	Units       []string       `json:"units"`
	Disabled    []string       `json:"disabled"`
	Directories []string       `json:"directories"`
	Components  []component    `json:"components"`
	Images      []imageRecipe  `json:"images"`
	Layers      []layerRecipe  `json:"layers"`
	Registry    string         `json:"registry"`
	Oldest      string         `json:"oldest"`
	Releases    []releaseEntry `json:"releases"`

	published map[string]published // by component

	files  fs.FS // the recipe's folder
	common fs.FS // the folder that all recipes share
	addOns []addOn
	folder *kindFolder // if the recipe is from a kind's folder, which has no versions.yaml
}

type baseRecipe struct {
	Suite    string   `json:"suite"`
	Packages []string `json:"packages"`
	// Clients adds clientPackages, which otherwise only disks have. The format deb leaves them to its template.
	Clients bool `json:"clients,omitempty"`
}

type component struct {
	Name     string   `json:"name"`
	Version  string   `json:"version"`
	Date     string   `json:"date,omitempty"`
	Module   string   `json:"module"`
	Requires string   `json:"requires,omitempty"`
	CGO      bool     `json:"cgo,omitempty"`
	Tags     []string `json:"tags,omitempty"`
	LDFlags  []string `json:"ldflags,omitempty" input:"text"`
	Binaries []binary `json:"binaries"`

	folder fs.FS // the folder of the recipe or add-on, which contains modules/
	// pinned is the version in the module, if the operator has chosen another.
	pinned    string
	origin    origin
	downloads []publishedFile   // if it is downloaded
	source    kindrecipe.Source // if it is supplied
}

func (c component) id() string { return c.Name + "@" + c.Version }

// binary is a program: a Go package to compile, or another name for a binary
// that was listed before it.
type binary struct {
	Name    string `json:"name"`
	Package string `json:"package,omitempty"`
	Link    string `json:"link,omitempty"`
	Node    string `json:"node,omitempty"`
}

type imageRecipe struct {
	Name       string            `json:"name"`
	Bare       bool              `json:"bare,omitempty"`
	Layers     []string          `json:"layers,omitempty"`
	Files      map[string]string `json:"files,omitempty"`
	Entrypoint []string          `json:"entrypoint,omitempty" input:"text"`
	Cmd        []string          `json:"cmd,omitempty" input:"text"`
	User       string            `json:"user,omitempty"`
	Archive    string            `json:"archive,omitempty"`

	folder fs.FS // the folder of the add-on, which contains the archive
}

type layerRecipe struct {
	Name      string              `json:"name"`
	Programs  []string            `json:"programs"`
	Libraries []string            `json:"libraries,omitempty"`
	Files     []string            `json:"files,omitempty"`
	Links     map[string][]string `json:"links,omitempty"`
	Applets   string              `json:"applets,omitempty"`
}

type releaseEntry struct {
	Version    string            `json:"version"`
	Components []string          `json:"components,omitempty"`
	Packages   map[string]string `json:"packages,omitempty"`
	Tags       map[string]string `json:"tags,omitempty"`
}

// release is one release of a recipe with its components resolved.
type release struct {
	recipe     *recipe
	version    string
	components []component
	packages   map[string]string
	tags       map[string]string
	// pulls has the references of the container images that come from registries, by name. The
	// build appends their digests.
	pulls map[string]string
	// packageDir has the packaged components and manifests, or is empty.
	packageDir string
	// additions is the operator's recipe for Kubernetes, or nil if it adds nothing.
	additions *kindFolder
}

var (
	nameRule    = regexp.MustCompile(`^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$`)
	versionRule = regexp.MustCompile(`^v[0-9]+\.[0-9]+\.[0-9]+([.-][0-9A-Za-z.-]+)?$`)
	tagRule     = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9._-]{0,127}$`)
)

// loadRecipe reads and validates the recipe in the folder files. common is the
// folder that all recipes share.
func loadRecipe(files, common fs.FS) (*recipe, error) {
	data, err := fs.ReadFile(files, "versions.yaml")
	if err != nil {
		return nil, err
	}
	r := &recipe{files: files, common: common}
	if err := yaml.UnmarshalStrict(data, r); err != nil {
		return nil, fmt.Errorf("versions.yaml: %w", err)
	}
	for i := range r.Components {
		r.Components[i].folder = files
	}
	if err := r.check(); err != nil {
		return nil, fmt.Errorf("versions.yaml: %w", err)
	}
	return r, nil
}

// release returns the release of a version; "" means the recipe's default.
func (r *recipe) release(version string) (*release, error) {
	for i := range r.Releases {
		if version == "" || r.Releases[i].Version == version {
			return r.resolve(&r.Releases[i])
		}
	}
	if r.Oldest != "" {
		return r.derive(version)
	}
	return nil, fmt.Errorf("unknown version %q, available: %s", version, strings.Join(r.versions(), ", "))
}

func (r *recipe) versions() []string {
	var all []string
	for _, rel := range r.Releases {
		all = append(all, rel.Version)
	}
	return all
}

func (r *recipe) resolve(e *releaseEntry) (*release, error) {
	rel := &release{recipe: r, version: e.Version, packages: e.Packages, tags: e.Tags}
	for _, id := range e.Components {
		i := slices.IndexFunc(r.Components, func(c component) bool { return c.id() == id })
		if i < 0 {
			return nil, fmt.Errorf("release %s: component %s is not defined", e.Version, id)
		}
		rel.components = append(rel.components, r.Components[i])
	}
	return rel, nil
}

// reference returns the full reference of one of the release's images.
func (rel *release) reference(image string) string {
	return rel.recipe.Registry + "/" + image + ":" + rel.tags[image]
}

// references returns the references of the release's images, by image name.
func (rel *release) references() map[string]string {
	all := map[string]string{}
	for _, img := range rel.recipe.Images {
		all[img.Name] = rel.reference(img.Name)
	}
	return all
}

// manifest describes the release's software. It has no payloads and no time.
func (rel *release) manifest(kind, arch string) archive.Manifest {
	m := archive.Manifest{
		FormatVersion: archive.FormatVersion, Kind: kind, Version: rel.version, Architecture: arch,
		Components: map[string]string{"debian": rel.recipe.Base.Suite}, Images: rel.references(),
		AddOns: rel.recipe.describeAddOns(),
	}
	if rel.additions != nil {
		rel.additions.describeSoftware(m.Components)
	}
	for _, c := range rel.components {
		m.Components[c.Name] = c.Version
	}
	for name, reference := range rel.pulls {
		m.Components[name+".image"] = reference
	}
	maps.Copy(m.Components, rel.packages)
	if f := rel.recipe.folder; f != nil {
		f.describe(&m)
	}
	return m
}

// expand replaces variables such as ${version} in one of the component's linker flags.
func (c component) expand(flag string) (string, error) {
	major, rest, _ := strings.Cut(strings.TrimPrefix(c.Version, "v"), ".")
	minor, _, _ := strings.Cut(rest, ".")
	values := map[string]string{"version": c.Version, "major": major, "minor": minor, "date": c.Date}
	var unknown error
	out := os.Expand(flag, func(name string) string {
		if values[name] == "" {
			unknown = fmt.Errorf("component %s: ldflags: no value for ${%s}", c.Name, name)
		}
		return values[name]
	})
	return out, unknown
}

func (r *recipe) check() error {
	if r.Format != 1 {
		return fmt.Errorf("format %d is not supported, want 1", r.Format)
	}
	var errs []error
	bad := func(format string, args ...any) { errs = append(errs, fmt.Errorf(format, args...)) }
	if !nameRule.MatchString(r.Base.Suite) || len(r.Base.Packages) == 0 {
		bad("base: invalid suite %q or no packages", r.Base.Suite)
	}
	for _, p := range r.Base.Packages {
		if !nameRule.MatchString(p) {
			bad("base: invalid package %q", p)
		}
	}
	if len(r.Images) > 0 && !nameRule.MatchString(r.Registry) {
		bad("invalid registry %q", r.Registry)
	}
	for _, u := range slices.Concat(r.Units, r.Disabled) {
		if !nameRule.MatchString(u) {
			bad("invalid unit %q", u)
		}
	}
	for _, d := range r.Directories {
		if !fs.ValidPath(d) {
			bad("invalid directory %q", d)
		}
	}
	seen := map[string]bool{}
	for _, c := range r.Components {
		if seen[c.id()] {
			bad("component %s is defined twice", c.id())
		}
		seen[c.id()] = true
		if err := c.check(); err != nil {
			bad("component %s: %w", c.id(), err)
		}
	}
	for i, l := range r.Layers {
		if slices.ContainsFunc(r.Layers[:i], func(other layerRecipe) bool { return other.Name == l.Name }) {
			bad("layer %s is defined twice", l.Name)
		}
	}
	for _, img := range r.Images {
		if img.Archive != "" {
			if err := img.checkArchive(); err != nil {
				bad("image %s: %w", img.Name, err)
			}
		}
	}
	if len(r.Releases) == 0 {
		bad("no releases")
	}
	for i := range r.Releases {
		if err := r.checkRelease(&r.Releases[i]); err != nil {
			bad("release %s: %w", r.Releases[i].Version, err)
		}
	}
	return errors.Join(errs...)
}

func (c component) check() error {
	if !nameRule.MatchString(c.Name) || !versionRule.MatchString(c.Version) || !nameRule.MatchString(c.Module) {
		return fmt.Errorf("invalid name %q, version %q or module %q", c.Name, c.Version, c.Module)
	}
	if len(c.Binaries) == 0 {
		return errors.New("no binaries")
	}
	compiled := map[string]bool{}
	for _, b := range c.Binaries {
		if !nameRule.MatchString(b.Name) || b.Node != "" && !fs.ValidPath(b.Node) {
			return fmt.Errorf("invalid binary name %q or path %q", b.Name, b.Node)
		}
		if (b.Package == "") == (b.Link == "") || b.Link != "" && !compiled[b.Link] {
			return fmt.Errorf("binary %s needs either a package or a link to a compiled binary, has package %q and link %q", b.Name, b.Package, b.Link)
		}
		compiled[b.Name] = b.Link == ""
	}
	for _, f := range c.LDFlags {
		if _, err := c.expand(f); err != nil {
			return err
		}
	}
	if c.Module == ownModule {
		return nil
	}
	mod, err := fs.ReadFile(c.folder, path.Join("modules", c.Module, "module.mod"))
	if err != nil {
		return err
	}
	if c.Requires != "" && !requiresExactly(string(mod), c.Requires, c.Version) {
		return fmt.Errorf("modules/%s/module.mod does not require %s %s", c.Module, c.Requires, c.Version)
	}
	return nil
}

// requiresExactly reports whether a go.mod requires this version of a module.
func requiresExactly(mod, module, version string) bool {
	for line := range strings.Lines(mod) {
		line, _, _ = strings.Cut(line, "//")
		fields := strings.Fields(strings.TrimPrefix(strings.TrimSpace(line), "require "))
		if len(fields) == 2 && fields[0] == module && fields[1] == version {
			return true
		}
	}
	return false
}

func (r *recipe) checkRelease(e *releaseEntry) error {
	if !versionRule.MatchString(e.Version) {
		return errors.New("invalid version")
	}
	rel, err := r.resolve(e)
	if err != nil {
		return err
	}
	for p := range e.Packages {
		if !nameRule.MatchString(p) {
			return fmt.Errorf("invalid package %q", p)
		}
	}
	binaries, names := map[string]bool{}, map[string]bool{}
	for _, c := range rel.components {
		if names[c.Name] {
			return fmt.Errorf("component %s is listed in two versions", c.Name)
		}
		names[c.Name] = true
		for _, b := range c.Binaries {
			if binaries[b.Name] {
				return fmt.Errorf("binary %s is built by two components", b.Name)
			}
			binaries[b.Name] = true
		}
	}
	for _, img := range r.Images {
		if !nameRule.MatchString(img.Name) || !tagRule.MatchString(e.Tags[img.Name]) {
			return fmt.Errorf("image %q has the invalid tag %q", img.Name, e.Tags[img.Name])
		}
		for p, b := range img.Files {
			if !fs.ValidPath(p) || !binaries[b] {
				return fmt.Errorf("image %s: unknown binary %q or invalid path %q", img.Name, b, p)
			}
		}
		for _, name := range img.Layers {
			if !slices.ContainsFunc(r.Layers, func(l layerRecipe) bool { return l.Name == name }) {
				return fmt.Errorf("image %s: unknown layer %q", img.Name, name)
			}
		}
	}
	if len(e.Tags) != len(r.Images) {
		return fmt.Errorf("%d tags for %d images", len(e.Tags), len(r.Images))
	}
	return nil
}
