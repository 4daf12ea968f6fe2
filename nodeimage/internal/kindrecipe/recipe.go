// Package kindrecipe reads the recipe.yaml of a kind's folder, and applies the operator's changes to
// it. docs/reference/recipe-yaml.md describes the format.
package kindrecipe

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/pleiad/pleiad/internal/input/folderfile"
	"github.com/pleiad/pleiad/internal/input/yamlfile"
)

// FileName is the name of the recipe in a folder.
const FileName = "recipe.yaml"

// Recipe says which software the nodes of a kind have.
type Recipe struct {
	Version      string            `yaml:"version" input:"version"`
	VersionFrom  string            `yaml:"versionFrom"`
	Suite        string            `yaml:"suite" input:"keyword bookworm|trixie"`
	OtherSuites  []OtherSuite      `yaml:"otherSuites"`
	Repositories []Repository      `yaml:"repositories"`
	Packages     []Package         `yaml:"packages"`
	Sources      []Source          `yaml:"sources"`
	Users        []string          `yaml:"users"`
	Directories  map[string]string `yaml:"directories"`
	Customize    string            `yaml:"customize"`
	Units        []string          `yaml:"units"`
	Notice       string            `yaml:"notice" input:"text ..1024"`

	// SuiteImplied is true if nobody has named a suite. Such a recipe stays on Debian 12, whose packages it names.
	SuiteImplied bool
	// Script is the content of the file that Customize names.
	Script string
	// Files is the content of the folder files/, by path in the image.
	Files map[string]string
	// Origin is the whole file.
	Origin Origin
}

func init() { yamlfile.Register[Recipe](FileName) }

// GivesVersion reports whether VersionFrom names a package. A * at its end stands for any number.
func (r *Recipe) GivesVersion(p Package) bool {
	prefix, isPattern := strings.CutSuffix(r.VersionFrom, "*")
	if !isPattern {
		return p.Name == r.VersionFrom
	}

	number, hasPrefix := strings.CutPrefix(p.Name, prefix)
	return hasPrefix && number != "" && strings.Trim(number, "0123456789") == ""
}

// Repository is a signed apt repository.
type Repository struct {
	Name       string   `yaml:"name"`
	URL        string   `yaml:"url"`
	Suite      string   `yaml:"suite"`
	Components []string `yaml:"components"`
	Key        string   `yaml:"key"`

	// Keyring is the content of the file that Key names.
	Keyring []byte
	Origin  Origin `json:"-"`
}

// Package is a Debian package, written as NAME or NAME=VERSION.
type Package struct {
	Name string
	// Version is the upstream version, or "" for any.
	Version string
	// Component is the name under which the image lists the package's version, if it does.
	Component string
	Origin    Origin `json:"-"`
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (p *Package) UnmarshalYAML(n *yaml.Node) error {
	*p = parsePackage(n.Value)
	return nil
}

func parsePackage(text string) Package {
	name, version, pinned := strings.Cut(text, "=")
	if !pinned {
		return Package{Name: name}
	}
	return Package{Name: name, Version: version, Component: name}
}

// Source is a file with software, or a lock, which lists many.
type Source struct {
	Name     string  `yaml:"name"`
	Version  string  `yaml:"version"`
	File     string  `yaml:"file"`
	URL      string  `yaml:"url"`
	Maven    string  `yaml:"maven"`
	Conda    string  `yaml:"conda"`
	SHA256   string  `yaml:"sha256"`
	Install  Install `yaml:"install"`
	Hint     string  `yaml:"hint" input:"text ..1024"`
	Optional bool    `yaml:"optional"`

	// Folder contains File, Maven or Conda.
	Folder fs.FS
	// Locked is the content of Maven or Conda.
	Locked []Locked
	Origin Origin
}

// Supplied reports whether the source has a file, an address or a lock.
func (s Source) Supplied() bool { return s.File != "" || s.URL != "" || s.IsLock() }

// Install maps names in an archive to paths in the image. The empty name is the source's file itself.
type Install map[string]string

// UnmarshalYAML implements yaml.Unmarshaler for the short form, a single path.
func (i *Install) UnmarshalYAML(n *yaml.Node) error {
	*i = Install{"": n.Value}
	return nil
}

// Origin is where a value was written: a place in the recipe, or a flag.
type Origin struct {
	file *yamlfile.File
	path string // or the flag, if there is no file
}

// At returns the origin of a key or list item below o.
func (o Origin) At(key string) Origin {
	if o.file != nil {
		o.path = strings.TrimPrefix(o.path+"."+key, ".")
	}
	return o
}

func (o Origin) item(list string, i int) Origin { return o.At(list).At(strconv.Itoa(i)) }

// Errorf returns an error that starts with the file and line, or with the flag.
func (o Origin) Errorf(format string, args ...any) error {
	if o.file == nil {
		return fmt.Errorf("%s: %w", o.path, fmt.Errorf(format, args...))
	}
	return o.file.Errorf(o.path, format, args...)
}

// Load reads and validates the recipe of a folder, and the files that it names. It uses no network.
func Load(folder fs.FS) (*Recipe, error) {
	r, err := Check(folder)
	if err != nil {
		return nil, err
	}
	return r, r.readFiles(folder)
}

// Check is like Load, but leaves the contents in Files empty.
func Check(folder fs.FS) (*Recipe, error) {
	name, data, err := folderfile.Read(folder, FileName)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s:1: the file is missing; it needs at least a version, such as \"version: v1.0.0\"", FileName)
	}
	if err != nil {
		return nil, err
	}
	r := new(Recipe)
	if r.Origin.file, err = yamlfile.Decode(name, data, r); err != nil {
		return nil, err
	}
	r.Suite, r.SuiteImplied = cmp.Or(r.Suite, Debian12), r.Suite == ""
	if err := errors.Join(imageVersion.check(r.Origin.At("version"), r.Version), r.checkOtherSuites(), r.loadParts(folder)); err != nil {
		return nil, err
	}
	return r, nil
}

// loadParts validates all keys but the version, and the files that they name.
func (r *Recipe) loadParts(folder fs.FS) error {
	errs := []error{r.check()}
	for i := range r.Repositories {
		repo := &r.Repositories[i]
		repo.Origin = r.Origin.item("repositories", i)
		errs = append(errs, repo.load(folder))
	}
	errs = append(errs, r.checkPackages(r.Origin, r.Packages))
	for i := range r.Sources {
		s := &r.Sources[i]
		s.Origin, s.Folder = r.Origin.item("sources", i), folder
		errs = append(errs, s.load(r.Sources[:i]))
	}
	return errors.Join(append(errs, r.loadScript(folder), r.listFiles(folder))...)
}
