package nodeimage

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/pleiad/pleiad/nodeimage/internal/kindrecipe"
)

// The values of Options.From.
const (
	// FromSource compiles Kubernetes and its add-ons.
	FromSource = "source"
	// FromUpstream takes the programs and container images that their projects have released.
	FromUpstream = "upstream"
)

// origin says where the programs of a component come from.
type origin int

const (
	compiled   origin = iota
	downloaded        // from its project
	supplied          // in a file that the operator has named
	packaged          // with this release of Pleiad
)

// published is an entry of upstream.yaml. The comments there explain the fields.
type published struct {
	Files  []publishedFile   `json:"files"`
	Images map[string]string `json:"images"`
}

type publishedFile struct {
	Address   string   `json:"address"`
	Checksums string   `json:"checksums"`
	Binaries  []string `json:"binaries"`
}

func (r *recipe) loadPublished() error {
	data, err := fs.ReadFile(r.files, "upstream.yaml")
	if err == nil {
		err = yaml.UnmarshalStrict(data, &r.published)
	}
	if err != nil {
		return fmt.Errorf("upstream.yaml: %w", err)
	}
	return nil
}

// hosts returns the hosts that a build from upstream reads from, sorted.
func (r *recipe) hosts(locked []kindrecipe.Locked) []string {
	var hosts []string
	for _, p := range r.published {
		for _, f := range p.Files {
			hosts = append(hosts, hostOf(f.Address))
		}
		for _, reference := range p.Images {
			hosts = append(hosts, hostOf(reference))
		}
	}
	for _, l := range locked {
		hosts = append(hosts, hostOf(l.Address))
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

func hostOf(address string) string {
	host, _, _ := strings.Cut(address, "/")
	return host
}

// separateImages returns the repositories of the container images whose version is not their
// component's, by the images' names.
func (r *recipe) separateImages() map[string]string {
	repositories := map[string]string{}
	for _, p := range r.published {
		for name, reference := range p.Images {
			if !strings.Contains(reference, "${") {
				repositories[name], _, _ = strings.Cut(reference, ":")
			}
		}
	}
	return repositories
}

// overridable returns the names that an operator's sources can override, sorted.
func (r *recipe) overridable() []string {
	names := slices.Collect(maps.Keys(r.separateImages()))
	for _, c := range r.Components {
		if _, isPublished := r.published[c.Name]; isPublished || c.Requires != "" {
			names = append(names, c.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// fill replaces the variables of upstream.yaml.
func (c component) fill(text, arch string) string {
	return strings.NewReplacer("${version}", c.Version, "${number}", strings.TrimPrefix(c.Version, "v"), "${arch}", arch).Replace(text)
}

// chooseOrigins applies the operator's overrides, and decides where each component comes from.
func (rel *release) chooseOrigins(from, arch string, overrides []kindrecipe.Source) error {
	rel.pulls = map[string]string{}
	byName := map[string]kindrecipe.Source{}
	for _, s := range overrides {
		byName[s.Name] = s
	}
	var errs []error
	for i := range rel.components {
		c := &rel.components[i]
		s := byName[c.Name]
		p, isPublished := rel.recipe.published[c.Name]
		if c.Name == mainComponent && cmp.Or(s.Version, c.Version) != c.Version {
			errs = append(errs, s.Origin.At("version").Errorf("the image is for %s; use the recipe's own key version, or --version", rel.version))
			continue
		}
		c.setVersion(cmp.Or(s.Version, c.Version))
		switch uncompilable := c.pinned != "" && !c.compilesInAnyVersion(); {
		case s.Supplied():
			c.supply(s)
		case isPublished && (from == FromUpstream || uncompilable):
			rel.download(c, p, arch)
		case uncompilable:
			errs = append(errs, s.Origin.At("version").Errorf("the add-on patches %s %s; change the version in its folder", c.Name, c.pinned))
		}
	}
	for name, repository := range rel.recipe.separateImages() {
		switch s := byName[name]; {
		case s.Supplied():
			errs = append(errs, s.Origin.Errorf("%s comes from a registry; give only its version, and use --upstream-mirror for another registry", name))
		case s.Version != "":
			rel.pulls[name] = repository + ":" + s.Version
		}
	}
	return errors.Join(errs...)
}

func (c *component) setVersion(version string) {
	if version != c.Version {
		c.pinned, c.Version = cmp.Or(c.pinned, c.Version), version
	}
}

// compilesInAnyVersion is false if our patches, or our own source, tie a component to its pinned version.
func (c component) compilesInAnyVersion() bool { return c.Requires != "" && !c.isPatched() }

func (c component) isPatched() bool {
	_, err := fs.Stat(c.folder, path.Join("modules", c.Module, patchedSum))
	return err == nil
}

func (c *component) supply(s kindrecipe.Source) {
	if s.Version == "" && c.Name != mainComponent {
		c.Version = "sha256:" + s.SHA256
	}
	c.origin, c.source = supplied, s
	c.keepBinaries(func(string) bool { return true })
}

func (rel *release) download(c *component, p published, arch string) {
	c.origin = downloaded
	var binaries []string
	for _, f := range p.Files {
		f.Address = c.fill(f.Address, arch)
		f.Checksums = path.Join(path.Dir(f.Address), c.fill(f.Checksums, arch))
		c.downloads, binaries = append(c.downloads, f), append(binaries, f.Binaries...)
	}
	c.keepBinaries(func(name string) bool { return slices.Contains(binaries, name) })
	for name, reference := range p.Images {
		rel.pulls[name] = c.fill(reference, arch)
	}
}

// keepBinaries drops the other binaries, and makes each remaining one a program of its own.
func (c *component) keepBinaries(keep func(name string) bool) {
	var kept []binary
	for _, bin := range c.Binaries {
		if keep(bin.Name) {
			kept = append(kept, binary{Name: bin.Name, Node: bin.Node})
		}
	}
	c.Binaries = kept
}
